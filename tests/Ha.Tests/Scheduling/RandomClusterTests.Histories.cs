namespace Ha.Tests.Scheduling;

/// <summary>What operations of the past, or under way, say of what is now.</summary>
public sealed partial class RandomClusterTests
{
    private const string Standby =
        "<instance_attributes id='i'><nvpair id='j' name='standby' value='true'/></instance_attributes>";

    [Fact]
    public void Who_is_being_started_is_not_promoted()
    {
        const string Pending = "<lrm_rsc_op id='p_last_0' operation='start' operation_key='p_start_0' interval='0' "
            + "call-id='-1' rc-code='193' op-status='-1' transition-key='1:1:0:u'/>";
        var summary = Run(
            Promotable("p"), history: History("p", "Stateful", Pending + Failed("p", "promote", 0))).Summary;
        Assert.Contains("FAILED beta", summary, StringComparison.Ordinal);
    }

    [Fact]
    public void What_was_migrating_and_is_stopped_in_both_places_is_stopped()
    {
        // All in the second in which the plan is carried out: which was first, only times can tell between two nodes.
        static string AtOnce(string history) =>
            history.Replace("1703000000", $"{Now}", StringComparison.Ordinal);
        var given = Started("a").Replace("_start_", "_migrate_to_", StringComparison.Ordinal)
            .Replace("'start'", "'migrate_to' migrate_source='beta' migrate_target='gamma'", StringComparison.Ordinal)
            .Replace("call-id='3'", "call-id='9'", StringComparison.Ordinal);
        var summary = Run("", history: AtOnce(given) + Gamma + AtOnce(Started("a")),
            beta: "</node><node id='3' uname='gamma'>").Summary;
        Assert.Contains("ORPHANED Started", summary, StringComparison.Ordinal);
        Assert.DoesNotContain(
            "ORPHANED", summary[summary.IndexOf("Revised", StringComparison.Ordinal)..], StringComparison.Ordinal);
    }

    [Fact]
    public void What_may_run_nowhere_after_its_failure_waits_for_no_room_in_bundles()
    {
        const string Watched = "<utilization id='u'><nvpair id='n' name='memory' value='1'/></utilization>"
            + "<operations><op id='w' name='monitor' interval='10s' on-fail='stop'/></operations>";
        var bundle = "<bundle id='b'><docker image='i' replicas='1'/><network control-port='3121'/>"
            + Primitive("r") + "</bundle>";
        var graph = Run($"<clone id='k'>{Primitive("a", Watched)}</clone>{bundle}",
            history: History("a", "Dummy", Failed("a", "monitor", 10_000)),
            options: "<nvpair id='s' name='placement-strategy' value='utilization'/>").Graph;
        Assert.Contains("load_stopped_beta", graph, StringComparison.Ordinal);
        Assert.DoesNotContain("load_stopped_b-0", graph, StringComparison.Ordinal);
    }

    [Fact]
    public void A_remote_node_whose_connection_is_to_stop_on_a_lost_host_is_not_unfenced()
    {
        const string Device = "<primitive id='f' class='stonith' type='fence_scsi'><meta_attributes id='fm'>"
            + "<nvpair id='fn' name='provides' value='unfencing'/></meta_attributes></primitive>";
        var graph = Run(Device + Primitive("a") + Primitive("g", Unmanaged, "remote"),
            history: History("g", "remote", Failed("g", "monitor", 60_000)), isBetaUp: false,
            isBetaExpected: true).Graph;
        Assert.Contains("stonith-beta-reboot", graph, StringComparison.Ordinal);
        Assert.DoesNotContain("stonith-g-on", graph, StringComparison.Ordinal);
    }

    [Fact]
    public void What_is_in_a_failed_container_stops_before_anybody_looks_for_the_next_connection()
    {
        var watched = "<operations><op id='w' name='monitor' interval='10s'/></operations>";
        var bundle = "<bundle id='b'><docker image='i' replicas='1'/><network control-port='3121'/>"
            + Primitive("r", watched) + "</bundle>";
        const string Inside = "</lrm_resources></lrm></node_state><node_state id='b-0' uname='b-0'><lrm id='b-0'>"
            + "<lrm_resources>";
        var container = History("b-docker-0", "docker", Failed("b-docker-0", "start", 0)).Replace(
            "rc-code='1'", "rc-code='0'", StringComparison.Ordinal);
        var summary = Run(bundle, history: container + Started("b-0", "remote") + Inside + Started("r")).Summary;
        Assert.Matches(@"Restart +b-docker-0", summary);
        Assert.DoesNotContain("Transition failed", summary, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_two_instances_that_cannot_stay_the_one_that_runs_gets_the_free_node()
    {
        var clone = "<clone id='k'><meta_attributes id='m'><nvpair id='n' name='clone-max' value='2'/>"
            + $"</meta_attributes>{Primitive("a")}</clone>";
        var summary = Run("<primitive id='f' class='stonith' type='fence_xvm'/>" + clone,
            history: Started("a") + Gamma + Started("a"), isBetaUp: false, isBetaExpected: true,
            beta: "</node><node id='3' uname='gamma'>" + Standby).Summary;
        Assert.Matches(@"Move +a:1 +\( gamma -> alpha \)", summary);
    }

    [Theory]
    [InlineData(0)]
    public void An_expired_monitor_that_was_set_up_since(int monitors)
    {
        var resource = Primitive("r", "<meta_attributes id='m'><nvpair id='n' name='failure-timeout' value='30s'/>"
            + "</meta_attributes><operations><op id='op' name='monitor' interval='10s'/></operations>");
        var watched = "<lrm_rsc_op id='r_monitor_10000' operation='monitor' operation_key='r_monitor_10000' "
            + "interval='10000' call-id='2' rc-code='0' op-status='0' transition-key='1:1:0:u' "
            + "op-digest='4811cef7f7f94e3a35a70be7916cb2fd'/>";
        var graph = Run(resource, history: History("r", "Dummy", watched + Failed("r", "monitor", 10_000))).Graph;
        Assert.Equal(monitors, graph.Split("operation=\"monitor\" operation_key=\"r_monitor_10000\"").Length - 1);
    }

    [Theory]
    [InlineData(false)]
    public void An_instance_that_cannot_start_is_told_of_no_others(bool isTold)
    {
        var graph = Run(Groups("<nvpair id='n' name='notify' value='true'/>"),
            history: History("a", "Dummy", Failed("a", "monitor", 10_000)
                .Replace("rc-code='1'", "rc-code='7'", StringComparison.Ordinal))).Graph;
        Assert.Contains("b:1_post_notify_start_0\" on_node=\"alpha", graph, StringComparison.Ordinal);
        Assert.Equal(isTold, graph.Contains("b:0_post_notify_start_0\" on_node=\"beta", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    public void A_group_with_a_member_that_is_left_alone_keeps_its_node_first(bool moves)
    {
        var summary = Run(Groups(""), "<rsc_location id='x' rsc='k' node='beta' score='100'/>",
            Started("b") + History("a", "Dummy", Failed("a", "monitor", 10_000)) + Gamma
                + Started("a") + History("b", "Dummy", Failed("b", "monitor", 20_000)),
            beta: "</node><node id='3' uname='gamma'>").Summary;
        Assert.Equal(moves, summary.Contains("Move ", StringComparison.Ordinal));
    }

    // A clone of groups of a, which is left alone once it failed, and b.
    private static string Groups(string meta)
    {
        const string Blocks = "<operations><op id='w' name='monitor' interval='10s' on-fail='block'/></operations>";
        return $"<clone id='k'><meta_attributes id='m'>{meta}</meta_attributes>"
            + $"<group id='g'>{Primitive("a", Blocks)}{Primitive("b")}</group></clone>";
    }
}
