using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Tests.Policy;

/// <summary>Which changes leave a plan as it is: nobody plans again for them.</summary>
public sealed class AlikeStatesTests
{
    [Theory]
    [InlineData("mysql_REPL_INFO", true)] // an agent's note
    [InlineData("maintenance-mode", false)]
    [InlineData("stonith-enabled", false)] // an old name
    [InlineData("batch-limit", false)]
    public void A_property_tells_states_apart_when_planning_reads_it(string name, bool isAlike) =>
        Assert.Equal(isAlike, PolicyEngine.YieldsSamePlan(
            Cib.Empty, CibChanges.Apply(Cib.Empty, new CibChange.SetProperty(name, "1", "")).Cib));

    [Fact]
    public void A_node_that_comes_tells_states_apart() => Assert.False(PolicyEngine.YieldsSamePlan(
        Cib.Empty, CibChanges.Apply(Cib.Empty, new CibChange.StartEpoch(1, [new EpochMember("n1", "i")], ["n1"], "n1", [], 5)).Cib));
}
