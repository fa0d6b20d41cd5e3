using Ha.Hocon;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Graph;

namespace Ha.Tests.Scheduling;

/// <summary>What is unmanaged, or watched though it is stopped.</summary>
public sealed partial class RandomClusterTests
{
    private const string Unmanaged =
        "<meta_attributes id='m'><nvpair id='n' name='is-managed' value='false'/></meta_attributes>";

    private const string WatchedWhereStopped =
        "<operations><op id='w' name='monitor' interval='45s' role='Stopped'/></operations>";

    [Fact]
    public void What_is_left_alone_in_two_places_restarts_nobody()
    {
        var summary = Run($"<group id='g'>{Primitive("a")}{Primitive("b")}</group>",
            history: Started("a") + Gamma + Started("a") + Started("b"),
            beta: "<instance_attributes id='i'><nvpair id='n' name='maintenance' value='true'/></instance_attributes>"
                + "</node><node id='3' uname='gamma'>").Summary;
        Assert.DoesNotContain("Restart", summary, StringComparison.Ordinal);
    }

    [Fact]
    public void What_is_unmanaged_and_stopped_is_watched_where_it_must_not_be()
    {
        var stopped = History("a", "Dummy", Failed("a", "monitor", 0)).Replace(
            "rc-code='1'", "rc-code='7'", StringComparison.Ordinal);
        Assert.Contains("a_monitor_45000\" on_node=\"beta\"", Run(
            Primitive("a", WatchedWhereStopped + Unmanaged), history: stopped).Graph, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("due to unrunnable b stop \\(blocked\\)")]
    public void A_new_member_before_one_that_is_left_alone_waits_for_its_stop(string expected)
    {
        var group = $"<group id='g'>{Primitive("a")}{Primitive("b", Unmanaged)}</group>";
        var summary = Run(group, history: Started("b")).Summary;
        Assert.Matches(@"Start +a +\( +beta \) *" + expected, summary);
    }

    [Theory]
    [InlineData(false)]
    public void What_failed_and_is_left_alone_starts_no_clone(bool starts)
    {
        var graph = Run(
            $"<clone id='k'>{Primitive("a")}</clone>", history: History("a", "Dummy", Failed("a", "monitor", 10)),
            beta: "<instance_attributes id='i'><nvpair id='n' name='maintenance' value='true'/></instance_attributes>",
            constraints: "<rsc_location id='x' rsc='k' node='alpha' score='-INFINITY'/>").Graph;
        Assert.Equal(starts, graph.Contains("\"k_start_0", StringComparison.Ordinal));
    }

    [Fact]
    public void An_instance_without_a_partner_is_still_watched_where_it_must_not_be()
    {
        static string Clone(string id, string child, string name) => $"<clone id='{id}'><meta_attributes id='{id}-m'>"
            + $"<nvpair id='{id}-n' name='{name}' value='true'/></meta_attributes>{child}</clone>";
        var unique = Clone("k", Primitive("a", WatchedWhereStopped), "interleave").Replace(
            "</meta_attributes>", "<nvpair id='u' name='globally-unique' value='true'/></meta_attributes>",
            StringComparison.Ordinal);
        var graph = Run(unique + Clone("l", Primitive("b"), "interleave"), "<rsc_order id='o' first='l' then='k'/>"
            + "<rsc_location id='x' rsc='l' node='alpha' score='-INFINITY'/>"
            + "<rsc_location id='y' rsc='l' node='beta' score='-INFINITY'/>").Graph;
        Assert.DoesNotContain("a:0_start_0", graph, StringComparison.Ordinal);
        Assert.Contains("a:0_monitor_45000", graph, StringComparison.Ordinal);
    }

    [Fact]
    public void Instances_of_a_node_that_all_would_like_best_do_not_change_places()
    {
        // Five on three nodes: two of them have more than their share, and one of those is where all want to be.
        string[][] places = [["a:0", "a:4"], ["a:1", "a:2"], ["a:3"]];
        var names = string.Concat(places.Select((_, at) => $"<node id='{at}' uname='n{at}'/>"));
        var status = string.Concat(places.Select((ids, at) =>
            $"<node_state id='{at}' uname='n{at}' in_ccm='true' crmd='online' join='member' expected='member'>"
            + $"<lrm id='{at}'><lrm_resources>{string.Concat(ids.Select(id => Started(id)))}</lrm_resources></lrm>"
            + "</node_state>"));
        var cib = CibXmlReader.Read(
            "<cib validate-with='pacemaker-3.9' crm_feature_set='3.19.0' have-quorum='1'><configuration><crm_config>"
            + $"<cluster_property_set id='p0'>{NoFencing}</cluster_property_set></crm_config><nodes>{names}</nodes>"
            + $"<resources><clone id='k'>{Primitive("a")}<meta_attributes id='m'><nvpair id='u' name='globally-unique' "
            + "value='true'/><nvpair id='x' name='clone-max' value='5'/><nvpair id='y' name='clone-node-max' value='2'/>"
            + "</meta_attributes></clone></resources><constraints><rsc_location id='l' rsc='k' node='n0' score='100'/>"
            + $"</constraints></configuration><status>{status}</status></cib>",
            "test", new DiagnosticList());
        Assert.DoesNotContain(
            GraphSelection.Select(Scheduler.Run(cib!, Now)), synapse => synapse.Action.Is("stop"));
    }

    [Fact]
    public void A_monitor_that_cannot_be_cancelled_does_not_keep_a_connection()
    {
        var remote = "</lrm_resources></lrm></node_state><node_state id='g' uname='g'><lrm id='g'><lrm_resources>";
        var monitor = Failed("a", "monitor", 11_000).Replace("rc-code='1'", "rc-code='0'", StringComparison.Ordinal)
            .Replace("_last_failure_0", "_monitor_11000", StringComparison.Ordinal);
        var summary = Run(
            Primitive("g", type: "remote") + $"<clone id='k'>{Primitive("a")}</clone>",
            "<rsc_location id='x' rsc='g' node='alpha' score='-INFINITY'/>"
            + "<rsc_location id='y' rsc='k' node='alpha' score='-INFINITY'/>",
            Started("g", "remote") + remote + History("a", "Dummy", monitor),
            beta: "<instance_attributes id='i'><nvpair id='n' name='standby' value='true'/></instance_attributes>")
            .Summary;
        Assert.Matches(@"Stop +g +\( *beta \) +due to node availability\n", summary);
    }
}
