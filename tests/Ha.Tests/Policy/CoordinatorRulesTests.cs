using Ha.Actors.Coordination;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Tests.InformationBase;

namespace Ha.Tests.Policy;

public sealed class CoordinatorRulesTests
{
    // who is in the epoch when alpha's look has found nothing, beta's not having ended/one of several
    [Theory]
    [InlineData("alpha beta", true)]
    [InlineData("alpha", false)]
    public void A_look_of_a_node_that_is_gone_is_not_waited_for(string members, bool isOneOfSeveral)
    {
        var cib = new CibChange[]
        {
            new CibChange.SetConfiguration(Samples.Configuration, "", null, ""),
            Epoch(1, "alpha beta"),
            Samples.Joined("alpha", "alpha-1"),
            Samples.Joined("beta", "beta-1"),
            Samples.Intent("alpha", "vip", "monitor", "1:1:7:x"),
            Samples.Intent("beta", "vip", "monitor", "2:1:7:x"),
            Epoch(2, members),
        }.Aggregate(Cib.Empty, static (soFar, change) => CibChanges.Apply(soFar, change).Cib);
        var result = (CibChange.RecordResult)Samples.Result("alpha", "vip", "monitor", 7, "1:1:7:x");
        Assert.Equal(
            isOneOfSeveral, CoordinatorRules.AwaitsOtherProbes(result, CibChanges.Apply(cib, result).Cib));
    }

    // made at 100, to be looked at again at (0: never); what there is to do; now/holds
    [Theory]
    [InlineData(0, "", 100, true)]
    [InlineData(0, "", 9999, true)]
    [InlineData(150, "", 149, true)]
    [InlineData(150, "", 150, false)]
    [InlineData(0, "start", 100, true)]
    [InlineData(0, "start", 101, false)]
    [InlineData(0, "", 99, false)]
    public void A_settled_plan_holds_until_it_asks_for_another_look(long lookAt, string task, long now, bool holds)
    {
        var plan = new Plan
        {
            Nodes = [],
            Resources = [],
            Graph = new TransitionGraph
            {
                RecheckAt = lookAt == 0 ? null : lookAt,
                Actions = task.Length == 0
                    ? [] : [new GraphAction { Id = 0, Kind = ActionKind.Operation, Task = task, Key = "vip_start_0" }],
            },
        };
        Assert.Equal(holds, CoordinatorRules.IsStillValid(plan, 100, now));
    }

    private static CibChange.StartEpoch Epoch(long number, string members)
    {
        var names = members.Split(' ');
        return new CibChange.StartEpoch(
            number, names.Select(name => new EpochMember(name, $"{name}-1")).ToValueList(), names.ToValueList(), "alpha",
            [], 900);
    }
}
