using Ha.Actors.Coordination;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Tests.InformationBase;

namespace Ha.Tests.Policy;

public sealed class CoordinatorRulesTests
{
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
}
