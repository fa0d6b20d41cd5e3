using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.CrmSimulate;
using Ha.Policy.Scheduling.Graph;

namespace Ha.Tests.Scheduling;

/// <summary>What random clusters showed against crm_simulate, each shrunk to the little that it needs: two nodes, alpha
/// and beta. What 2.1.5 made of them by rules that Pacemaker has no more: EarlierRulesTests.</summary>
public sealed partial class RandomClusterTests
{
    private const long Now = 1_704_067_200;
    private const string NoParameters = "f2317cad3d54cec5d7d7aa7d0bf35cf8";
    // In a history: what follows is that of a third node.
    private const string Gamma = "</lrm_resources></lrm></node_state><node_state id='3' uname='gamma' in_ccm='true' "
        + "crmd='online' join='member' expected='member'><lrm id='3'><lrm_resources>";

    private const string NoFencing = "<nvpair id='o' name='fencing-enabled' value='false'/>";

    [Theory]
    [InlineData("only-green", "yellow", "", "YELLOW")]              // as bad as red for placement, still yellow
    [InlineData("only-green", "-5", "", "")]
    [InlineData("only-green", "red", "", "RED")]
    [InlineData("custom", "-60", "", "")]                           // yellow is worth as much as green
    [InlineData("custom", "-60", "<nvpair id='y' name='node-health-yellow' value='-50'/>", "YELLOW")]
    public void A_node_has_the_colour_of_its_worst_attribute(
        string strategy, string value, string options, string colour)
    {
        var health = $"<nvpair id='v' name='#health-disk' value='{value}'/>";
        var summary = Run("", options: $"<nvpair id='h' name='node-health-strategy' value='{strategy}'/>{options}",
            beta: $"<instance_attributes id='a'>{health}</instance_attributes>").Summary;
        var isShown = colour.Length > 0;
        Assert.Equal(isShown, summary.Contains($"beta: online (health is {colour})", StringComparison.Ordinal));
        Assert.Equal(isShown, summary.Contains("health is", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(4, true)]
    public void A_container_needs_what_the_program_inside_needs(int memory, bool starts)
    {
        var bundle = "<bundle id='b'><docker image='i' replicas='1'/><network control-port='3121'/>"
            + Primitive("r", "<utilization id='u'><nvpair id='n' name='memory' value='4'/></utilization>")
            + "</bundle>";
        var graph = Run(bundle, options: "<nvpair id='h' name='placement-strategy' value='utilization'/>",
            beta: $"<utilization id='w'><nvpair id='m' name='memory' value='{memory}'/></utilization>").Graph;
        Assert.Equal(starts, graph.Contains("b-docker-0_start_0", StringComparison.Ordinal));
    }

    [Fact]
    public void A_failed_stop_makes_no_standby()
    {
        var operations = "<operations><op id='op' name='stop' interval='0' on-fail='standby'/></operations>";
        var summary = Run(Primitive("r", operations), history: History("r", "Dummy", Failed("r", "stop", 0))).Summary;
        Assert.DoesNotContain("standby", summary, StringComparison.Ordinal);
        Assert.Contains("FAILED beta (blocked)", summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "\t Stopped (unmanaged)")]
    [InlineData(false, "\t Stopped beta (UNCLEAN, unmanaged)")]
    public void A_stop_that_was_under_way_on_a_lost_node(bool isUp, string expected)
    {
        const string Pending = "<lrm_rsc_op id='r_last_0' operation='stop' operation_key='r_stop_0' interval='0' "
            + "call-id='-1' rc-code='193' op-status='-1' transition-key='1:1:0:u'/>";
        var summary = Run(Primitive("r", Unmanaged), history: History("r", "Dummy", Pending), isBetaUp: isUp,
            options: "<nvpair id='f' name='fencing-enabled' value='true'/>", isBetaExpected: true).Summary;
        Assert.Contains(expected, summary[summary.IndexOf("Revised", StringComparison.Ordinal)..].Replace(
            "maintenance", "unmanaged", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [Fact]
    public void A_stop_under_way_of_what_is_known_to_be_stopped_is_shown_where_it_is()
    {
        const string Looked = "<lrm_rsc_op id='r_monitor_45000' operation='monitor' operation_key='r_monitor_45000' "
            + "interval='45000' call-id='2' rc-code='7' op-status='0' transition-key='2:1:7:u'/>";
        const string Pending = "<lrm_rsc_op id='r_last_0' operation='stop' operation_key='r_stop_0' interval='0' "
            + "call-id='-1' rc-code='193' op-status='-1' transition-key='1:1:0:u'/>";
        var off = "<meta_attributes id='m'><nvpair id='n' name='target-role' value='Stopped'/></meta_attributes>";
        var summary = Run(Primitive("r", off), history: History("r", "Dummy", Looked + Pending)).Summary;
        Assert.Contains("\t Stopped beta (disabled)", summary[summary.IndexOf("Revised", StringComparison.Ordinal)..],
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\t FAILED beta (UNCLEAN)")]
    public void An_expired_monitor_that_found_it_promoted_on_a_lost_node(string expected)
    {
        var expires = "<meta_attributes id='m'><nvpair id='n' name='failure-timeout' value='30s'/></meta_attributes>";
        var found = Failed("r", "monitor", 10_000).Replace("rc-code='1'", "rc-code='8'", StringComparison.Ordinal);
        Assert.Contains(expected, Run(Primitive("r", expires), history: History("r", "Dummy", found), isBetaUp: false,
            options: "<nvpair id='s' name='shutdown-lock' value='true'/>").Summary,
            StringComparison.Ordinal);
    }

    [Fact]
    public void An_instance_too_many_is_nothing_to_be_with()
    {
        var one = "<meta_attributes id='m'><nvpair id='n' name='clone-max' value='1'/></meta_attributes>";
        var looked = Started("a").Replace("'start'", "'monitor'", StringComparison.Ordinal)
            .Replace("rc-code='0'", "rc-code='7'", StringComparison.Ordinal)
            .Replace("1:1:0:u", "1:1:7:u", StringComparison.Ordinal);
        var scores = Run($"<clone id='k'>{Primitive("a")}{one}</clone>{Primitive("b")}",
            "<rsc_colocation id='x' rsc='b' with-rsc='k' score='10'/>", Started("a") + Gamma + looked,
            beta: "</node><node id='3' uname='gamma'>").Scores;
        Assert.Contains("b allocation score on beta: 10\n", scores, StringComparison.Ordinal);
        Assert.Contains("b allocation score on gamma: 0\n", scores, StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_promotion_is_not_tried_again_at_once()
    {
        var result = Run(
            Promotable("p"), history: History("p", "Stateful", Failed("p", "promote", 0)), beta: Worth("p", 10));
        Assert.Contains("( Promoted -> Unpromoted beta )", result.Summary, StringComparison.Ordinal);
        Assert.Contains("Promote ", Run(result.After).Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void A_guest_is_kept_for_the_host_that_was_shut_down()
    {
        var guest = Primitive(
            "vm", "<meta_attributes id='m'><nvpair id='n' name='remote-node' value='g'/></meta_attributes>");
        var locked = "<lrm_resource id='g' class='ocf' provider='pacemaker' type='remote' shutdown-lock='1704067000'/>";
        var graph = Run(
            guest, history: locked, options: "<nvpair id='h' name='shutdown-lock' value='true'/>", isBetaUp: false).Graph;
        Assert.Contains("vm_start_0", graph, StringComparison.Ordinal);
        Assert.DoesNotContain("g_start_0", graph, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Optional", "Optional")]
    [InlineData("Serialize", "Mandatory")]
    public void Orders_that_contradict_each_other_and_are_not_both_musts_make_no_circle(string kind, string other)
    {
        var cib = Read(Primitive("a") + Primitive("b"),
            $"<rsc_order id='x' first='a' then='b' kind='{kind}'/>"
            + $"<rsc_order id='y' first='b' then='a' kind='{other}'/>");
        Assert.Null(GraphChecks.FindProblem(GraphSelection.Select(Scheduler.Run(cib, Now))));
    }

    [Fact]
    public void What_cannot_start_beside_another_is_not_watched()
    {
        var monitor = "<operations><op id='op' name='monitor' interval='10s'/></operations>";
        var off = "<meta_attributes id='m'><nvpair id='n' name='target-role' value='Stopped'/></meta_attributes>";
        var result = Run(Primitive("b") + Primitive("a", off) + Primitive("c", monitor),
            "<rsc_order id='x' first='a' then='b'/>"
            + "<rsc_colocation id='y' rsc='c' with-rsc='b' score='INFINITY' node-attribute='site'/>");
        Assert.Contains("due to colocation with b (blocked)", result.Summary, StringComparison.Ordinal);
        Assert.DoesNotContain("c_monitor_10000", result.Graph, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-5)]
    [InlineData(5)]
    public void An_instance_keeps_its_node_for_what_must_be_with_it(int score)
    {
        var summary = Run($"<clone id='k'>{Primitive("a")}</clone>{Primitive("b")}",
            $"<rsc_location id='w' rsc='k' node='beta' score='{score}'/>"
            + "<rsc_location id='x' rsc='k' node='alpha' score='-INFINITY'/>"
            + "<rsc_location id='y' rsc='b' node='beta' score='50'/>"
            + "<rsc_colocation id='z' rsc='b' with-rsc='k' score='INFINITY'/>",
            Started("a")).Summary;
        Assert.Contains("* Start      b ", summary, StringComparison.Ordinal);
        Assert.DoesNotContain("Stop ", summary, StringComparison.Ordinal);
    }

    [Fact]
    public void A_connection_to_a_bundle_that_failed_with_other_parameters_is_forgiven_for_the_next_plan()
    {
        var bundle = "<bundle id='b'><docker image='i' replicas='1'/><network control-port='3121'/>"
            + Primitive("r") + "</bundle>";
        var count = "<nvpair id='n' name='fail-count-b-0#start_0' value='INFINITY'/>";
        var result = Run(bundle, "<rsc_location id='x' rsc='b' node='alpha' score='-INFINITY'/>",
            History("b-0", "remote", Failed("b-0", "monitor", 10_000)),
            beta: $"<instance_attributes id='f'>{count}</instance_attributes>");
        Assert.Contains("clear_failcount for b-0 on beta", result.Summary, StringComparison.Ordinal);
        Assert.Contains("b-0_start_0\" on_node=\"alpha\"", result.Graph, StringComparison.Ordinal);
    }

    [Fact]
    public void Musts_that_contradict_each_other_by_a_tag_are_told()
    {
        var diagnostics = new DiagnosticList();
        Read(Primitive("a") + Primitive("b"),
            "<rsc_order id='x' first='a' then='b'/><rsc_order id='y' first='t' then='a'/>",
            more: "<tags><tag id='t'><obj_ref id='b'/></tag></tags>", diagnostics: diagnostics);
        Assert.Contains(diagnostics.Items, item => item.Code == "HA4064");
    }

    [Theory]
    [InlineData("b", true)]
    [InlineData("b c", false)]
    public void An_order_after_one_of_several_is_a_loop_only_where_there_is_no_other(string names, bool isLoop)
    {
        var diagnostics = new DiagnosticList();
        var members = string.Concat(names.Split(' ').Select(name => $"<resource_ref id='{name}'/>"));
        Read(Primitive("a") + Primitive("b") + Primitive("c"), "<rsc_order id='x' first='a' then='b'/>"
            + $"<rsc_order id='y'><resource_set id='s' sequential='false' require-all='false'>{members}</resource_set>"
            + "<resource_set id='t'><resource_ref id='a'/></resource_set></rsc_order>", diagnostics: diagnostics);
        Assert.Equal(isLoop, diagnostics.Items.Any(item => item.Code == "HA4064"));
    }

    [Theory]
    [InlineData("a allocation score on beta: -25")] // half of a must
    public void What_hangs_on_a_dependent_counts_by_both(string expected) => Assert.Contains(
        expected, Run(Primitive("a") + Primitive("b") + Primitive("c"),
            "<rsc_location id='l' rsc='c' node='beta' score='-50'/>"
            + "<rsc_colocation id='x' rsc='c' with-rsc='b' score='INFINITY'/>"
            + "<rsc_colocation id='y' rsc='b' with-rsc='a' score='500000'/>").Scores,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("p:0 promotion score on beta: 10")]
    public void Where_a_promoted_instance_would_like_to_be(string expected) => Assert.Contains(
        expected, Run(Primitive("a", "<meta_attributes id='m'><nvpair id='n' name='target-role' value='Stopped'/>"
            + "</meta_attributes>") + Promotable("p"),
            "<rsc_colocation id='x' rsc='p-clone' rsc-role='Promoted' with-rsc='a' score='10'/>",
            beta: Worth("p", 10)).Scores,
        StringComparison.Ordinal);

    [Theory]
    [InlineData(false)]
    public void To_be_away_with_one_role(bool isForAll) => Assert.Equal(isForAll, Run(
        Primitive("a") + Promotable("p"), "<rsc_location id='l' rsc='a' node='beta' score='5'/>"
            + "<rsc_colocation id='x' rsc='p-clone' rsc-role='Promoted' with-rsc='a' score='-10'/>")
        .Scores.Contains("p:0 allocation score on beta: -10", StringComparison.Ordinal));

    [Theory]
    [InlineData(1)]
    public void An_expired_monitor_of_what_moves(int monitors)
    {
        var resource = Primitive("r", "<meta_attributes id='m'><nvpair id='n' name='failure-timeout' value='30s'/>"
            + "</meta_attributes><operations><op id='op' name='monitor' interval='10s'/></operations>");
        var started = $"<lrm_rsc_op id='r_last_0' operation='start' operation_key='r_start_0' interval='0' call-id='2' "
            + $"rc-code='0' op-status='0' transition-key='1:1:0:u' op-digest='{NoParameters}'/>";
        var graph = Run(resource, "<rsc_location id='l' rsc='r' node='beta' score='-INFINITY'/>",
            History("r", "Dummy", started + Failed("r", "monitor", 10_000))).Graph;
        Assert.Equal(monitors, graph.Split("operation=\"monitor\" operation_key=\"r_monitor_10000\"").Length - 1);
    }

    [Theory]
    [InlineData(0)]
    public void An_interleaved_clone_that_is_to_be_away_from_another(int starts)
    {
        var interleaved = "<meta_attributes id='m'><nvpair id='n' name='interleave' value='true'/></meta_attributes>";
        var summary = Run(
            $"<clone id='p'>{Primitive("a")}</clone><clone id='d'>{Primitive("b")}{interleaved}</clone>",
            "<rsc_colocation id='x' rsc='d' with-rsc='p' score='-INFINITY'/>").Summary;
        Assert.Equal(starts, summary.Split("* Start      b:").Length - 1);
    }

    [Theory]
    [InlineData("true", 10)]
    [InlineData("false", 0)]        // 10 for the instance on alpha, -10 for the one that is nowhere
    public void To_be_with_a_clone_of_which_an_instance_has_no_place(string isPromotable, int expected) =>
        Assert.Contains($"a allocation score on alpha: {expected}\n", Run(
            Promotable("p").Replace("true", isPromotable, StringComparison.Ordinal) + Primitive("a"),
            "<rsc_colocation id='x' rsc='a' with-rsc='p-clone' score='10'/>", isBetaUp: false).Scores,
            StringComparison.Ordinal);

    [Theory]
    [InlineData(10)]
    public void To_be_with_a_clone_with_roles_that_has_a_node_too_few(int expected) =>
        Assert.Contains($"a allocation score on beta: {expected}\n", Run(Promotable("p") + Primitive("a"),
            "<rsc_colocation id='x' rsc='a' with-rsc='p-clone' score='10'/>",
            beta: Worth("p", 10) + "</node><node id='3' uname='gamma'>").Scores,
            StringComparison.Ordinal);

    [Fact]
    public void A_replica_that_must_be_with_a_clone_needs_its_room_once()
    {
        static string Memory(string id, int amount) =>
            $"<utilization id='{id}'><nvpair id='{id}-n' name='memory' value='{amount}'/></utilization>";
        var bundle = "<bundle id='b'><docker image='i' replicas='1'/><network control-port='3121'/>"
            + Primitive("r", Memory("u1", 2)) + "</bundle>";
        var summary = Run($"<clone id='k'>{Primitive("a")}</clone>" + bundle,
            "<rsc_colocation id='x' rsc='b' with-rsc='k' score='INFINITY'/>"
            + "<rsc_location id='y' rsc='b' node='beta' score='100'/>", history: Gamma,
            options: "<nvpair id='s' name='placement-strategy' value='utilization'/>",
            beta: Memory("u2", 2) + "</node><node id='3' uname='gamma'>" + Memory("u3", 10)).Summary;
        Assert.Matches(@"Start +b-docker-0 +\( +beta \)", summary);
    }

    [Fact]
    public void A_start_that_was_under_way_and_is_not_wanted_any_more_stays_in_its_group()
    {
        const string Pending = "<lrm_rsc_op id='r_last_0' operation='start' operation_key='r_start_0' interval='0' "
            + "call-id='-1' rc-code='193' op-status='-1' transition-key='1:1:0:u'/>";
        var graph = Run($"<group id='g'>{Primitive("r")}</group>",
            "<rsc_location id='x' rsc='g' node='alpha' score='-INFINITY'/>"
            + "<rsc_location id='y' rsc='g' node='beta' score='-INFINITY'/>",
            History("r", "Dummy", Pending)).Graph;
        Assert.Contains("g_start_0", graph, StringComparison.Ordinal);
        Assert.DoesNotContain("\"r_start_0", graph, StringComparison.Ordinal);
    }

    [Fact]
    public void What_is_left_alone_in_a_guest_does_not_hold_up_its_connection()
    {
        const string Off = "<nvpair id='o1' name='target-role' value='Stopped'/>";
        var guest = Primitive("vm", "<meta_attributes id='m'><nvpair id='n' name='remote-node' value='g'/>" + Off
            + "</meta_attributes>");
        var alone = Primitive("r", "<meta_attributes id='u'><nvpair id='v' name='is-managed' value='false'/>"
            + "</meta_attributes>");
        var inside = "</lrm_resources></lrm></node_state><node_state id='g' uname='g'><lrm id='g'><lrm_resources>";
        var graph = Run(guest + alone, history: Started("vm") + Started("g", "remote") + inside
            + Started("r")).Graph;
        Assert.Contains("\"g_stop_0", graph, StringComparison.Ordinal);
        Assert.DoesNotContain("\"r_stop_0", graph, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 10)]
    public void An_instance_that_would_rather_move(int own, int expected)
    {
        var scores = Run($"<clone id='k'>{Primitive("a")}</clone>{Primitive("b")}",
            $"<rsc_location id='x' rsc='k' node='beta' score='{own}'/>"
            + "<rsc_location id='y' rsc='b' node='alpha' score='50'/>"
            + "<rsc_colocation id='z' rsc='k' with-rsc='b' score='10'/>",
            Started("a")).Scores;
        Assert.Contains($"a:0 allocation score on alpha: {expected}\n", scores, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("RemoteOFFLINE: [ g ]")] // it left before anything was heard of it
    public void A_guest_that_nobody_has_seen_or_wants(string expected)
    {
        const string Probed = "<lrm_resource id='g' class='ocf' provider='pacemaker' type='remote'>"
            + "<lrm_rsc_op id='g_last_0' operation='monitor' operation_key='g_monitor_0' interval='0' call-id='1' "
            + "rc-code='7' op-status='0' transition-key='1:1:7:u'/></lrm_resource>";
        Assert.Contains(expected, Run("", history: Probed, isBetaExpected: true).Summary,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    public void Who_would_rather_be_away_from_a_clone_that_is_everywhere_stays(bool moves)
    {
        var summary = Run($"<clone id='k'>{Primitive("a")}</clone>{Primitive("b")}",
            "<rsc_colocation id='x' rsc='b' with-rsc='k' score='-100'/>"
            + "<rsc_colocation id='y' rsc='b' with-rsc='k' score='100'/>", Started("a") + Started("b")).Summary;
        Assert.Equal(moves, summary.Contains("Move       b", StringComparison.Ordinal));
    }

    [Fact]
    public void Who_must_heed_another_is_not_brought_forward_by_a_wish_of_that_one()
    {
        var summary = Run(Primitive("a") + Primitive("b"), "<rsc_colocation id='x' rsc='b' with-rsc='a' "
            + "score='-INFINITY'/><rsc_colocation id='y' rsc='a' with-rsc='b' score='100'/>"
            + "<rsc_location id='z' rsc='a' node='alpha' score='-INFINITY'/>"
            + "<rsc_location id='w' rsc='b' node='alpha' score='-INFINITY'/>").Summary;
        Assert.Contains("Start      a", summary, StringComparison.Ordinal);
        Assert.DoesNotContain("Start      b", summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]       // going down, it is the same order
    public void What_cannot_be_stopped_holds_back_the_set_before_it(string isAllNeeded)
    {
        var watched = "<operations><op id='w' name='monitor' interval='10s' on-fail='block'/></operations>";
        var set = $"sequential='false' require-all='{isAllNeeded}'";
        var summary = Run(Primitive("a") + Primitive("b", watched), "<rsc_order id='x'>"
            + $"<resource_set id='s' {set}><resource_ref id='a'/></resource_set>"
            + $"<resource_set id='t' {set}><resource_ref id='b'/></resource_set></rsc_order>"
            + "<rsc_location id='y' rsc='a' node='beta' score='-INFINITY'/>",
            Started("a") + History("b", "Dummy", Failed("b", "monitor", 10_000))).Summary;
        Assert.Matches(@"Stop +a +\( +beta \) +blocked", summary);
    }

    [Theory]
    [InlineData(true)]
    public void What_is_on_a_remote_node_stops_before_it_starts_elsewhere(bool stops)
    {
        var remote = "</lrm_resources></lrm></node_state><node_state id='g' uname='g'><lrm id='g'><lrm_resources>";
        var graph = Run(Primitive("g", type: "remote") + Primitive("a") + Primitive("b"),
            "<rsc_location id='x' rsc='a' node='g' score='-INFINITY'/>", History("g", "remote", Failed("g", "start", 0))
                + remote + Started("a") + History("b", "Dummy", Failed("b", "migrate_to", 0))).Graph;
        Assert.Contains("\"a_start_0", graph, StringComparison.Ordinal);
        Assert.Equal(stops, graph.Contains("\"a_stop_0", StringComparison.Ordinal));
    }

    [Fact]
    public void An_instance_too_many_on_a_node_that_is_down_takes_nobodys_place()
    {
        var clone = "<clone id='k'><meta_attributes id='m'><nvpair id='n' name='clone-max' value='2'/>"
            + $"</meta_attributes>{Primitive("a")}</clone>";
        var summary = Run(clone, history: Started("a") + Gamma, isBetaUp: false,
            options: "<nvpair id='l' name='shutdown-lock' value='true'/>",
            beta: "<instance_attributes id='i'><nvpair id='j' name='maintenance' value='true'/></instance_attributes>"
                + "</node><node id='3' uname='gamma'>").Summary;
        Assert.Matches(@"Start +a:0 +\( alpha \)", summary);
        Assert.Matches(@"Start +a:1 +\( gamma \)", summary);
    }

    private static SimulationResult Run(
        string resources, string constraints = "", string history = "", string options = "", string beta = "",
        bool isBetaUp = true, bool isBetaExpected = false) =>
        Run(Read(resources, constraints, history, options, beta, isBetaUp, isBetaExpected));

    private static SimulationResult Run(Cib cib) => PolicySimulation.Run(
        cib, new SimulationRequest { Now = Now, WithGraph = true, WithScores = true });

    private static string Primitive(string id, string content = "", string type = "Dummy") =>
        $"<primitive id='{id}' class='ocf' provider='pacemaker' type='{type}'>{content}</primitive>";

    private static string Promotable(string id) => $"<clone id='{id}-clone'><meta_attributes id='{id}-m'>"
        + $"<nvpair id='{id}-n' name='promotable' value='true'/></meta_attributes>"
        + Primitive(id, type: "Stateful") + "</clone>";

    private static string Worth(string id, int score) =>
        $"<instance_attributes id='w'><nvpair id='s' name='master-{id}' value='{score}'/></instance_attributes>";

    private static string History(string id, string type, string entries) =>
        $"<lrm_resource id='{id}' class='ocf' provider='pacemaker' type='{type}'>{entries}</lrm_resource>";

    private static string Started(string id, string type = "Dummy") => History(
        id, type, Failed(id, "start", 0).Replace("rc-code='1'", "rc-code='0'", StringComparison.Ordinal));

    private static string Failed(string id, string task, int intervalMs) =>
        $"<lrm_rsc_op id='{id}_last_failure_0' operation='{task}' operation_key='{id}_{task}_{intervalMs}' "
        + $"interval='{intervalMs}' call-id='3' rc-code='1' op-status='0' transition-key='1:1:0:u' "
        + $"last-rc-change='1703000000' op-digest='{NoParameters}'/>";

    private static Cib Read(
        string resources, string constraints, string history = "", string options = "", string beta = "",
        bool isBetaUp = true, bool isBetaExpected = false, string more = "", DiagnosticList? diagnostics = null)
    {
        var state = isBetaUp ? "in_ccm='true' crmd='online' join='member' expected='member'"
            : $"in_ccm='false' crmd='offline' join='down' expected='{(isBetaExpected ? "member" : "down")}'";
        var fencing = isBetaExpected ? "" : NoFencing;
        var text = $"""
            <cib validate-with='pacemaker-3.9' crm_feature_set='3.19.0' have-quorum='1'><configuration>
            <crm_config><cluster_property_set id='p0'>{fencing}{options}</cluster_property_set></crm_config>
            <nodes><node id='1' uname='alpha'/><node id='2' uname='beta'>{beta}</node></nodes>
            <resources>{resources}</resources><constraints>{constraints}</constraints>{more}</configuration>
            <status><node_state id='1' uname='alpha' in_ccm='true' crmd='online' join='member' expected='member'/>
            <node_state id='2' uname='beta' {state}>
            <lrm id='2'><lrm_resources>{history}</lrm_resources></lrm></node_state>
            </status></cib>
            """;
        var cib = CibXmlReader.Read(text, "test", diagnostics ?? new DiagnosticList());
        Assert.NotNull(cib);
        return cib;
    }
}
