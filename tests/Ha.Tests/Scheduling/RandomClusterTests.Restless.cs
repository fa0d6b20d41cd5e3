using Ha.Policy.Scheduling.CrmSimulate;

namespace Ha.Tests.Scheduling;

/// <summary>What would restart, or change places, with every plan.</summary>
public sealed partial class RandomClusterTests
{
    [Theory]
    [InlineData(false)]
    public void Who_follows_a_clone_that_cannot_start_everywhere_stays(bool restarts)
    {
        // The guest g never starts, for its host failed and is left as it is; so neither does the instance in there.
        var blocked = "<operations><op id='w' name='monitor' interval='10s' on-fail='block'/></operations>";
        var cib = Read(
            Primitive("vm", Guest + blocked) + $"<clone id='k'>{Primitive("a")}</clone>"
            + $"<clone id='l'>{Primitive("b")}</clone>", "<rsc_order id='o' first='k' then='l'/>",
            History("vm", "Dummy", Failed("vm", "monitor", 10_000)),
            "<nvpair id='q' name='no-quorum-policy' value='ignore'/>");
        var request = new SimulationRequest { Now = Now, AppliesAllEffects = true };
        for (var plan = 0; plan < 3; plan++)
        {
            cib = PolicySimulation.Run(cib, request).After;
        }

        var summary = PolicySimulation.Run(cib, request).Summary;
        Assert.Equal(restarts, summary.Contains("Restart    b", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(9)]
    public void Who_is_to_be_with_an_unpromoted_instance_speaks_for_no_promotion(int expected)
    {
        var scores = Run(Promotable("a") + Primitive("b"), "<rsc_location id='x' rsc='b' node='beta' score='100'/>"
            + "<rsc_colocation id='c' rsc='b' with-rsc='a-clone' with-rsc-role='Unpromoted' score='INFINITY'/>"
            + "<rsc_location id='y' rsc='a-clone'><rule id='r' role='Promoted' score='10'>"
            + "<expression id='e' attribute='#uname' operation='defined'/></rule></rsc_location>").Scores;
        Assert.Contains($"promotion score on beta: {expected}\n", scores, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Started alpha")]
    public void What_moves_as_its_monitor_is_cancelled(string expected)
    {
        var start = Failed("a", "start", 0).Replace("rc-code='1'", "rc-code='0'", StringComparison.Ordinal)
            .Replace("_last_failure_0", "_last_0", StringComparison.Ordinal)
            .Replace("call-id='3'", "call-id='2'", StringComparison.Ordinal);
        var summary = Run(Primitive("a"), "<rsc_location id='x' rsc='a' node='beta' score='-INFINITY'/>",
            History("a", "Dummy", start + Failed("a", "monitor", 10_000))).Summary;
        Assert.Contains("cancel=10000 on beta", summary, StringComparison.Ordinal);
        Assert.EndsWith($"a\t(ocf:pacemaker:Dummy):\t {expected}\n", summary, StringComparison.Ordinal);
    }
}
