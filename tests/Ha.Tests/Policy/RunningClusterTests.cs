using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Policy.Live;

namespace Ha.Tests.Policy;

/// <summary>Migrations, changes to running resources and repeated failures, executed one operation at a time.</summary>
public sealed class RunningClusterTests
{
    private const string Base = """
        cluster.name = t
        nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
        rsc-defaults.resource-stickiness = 100
        fencing.power { agent = fence_lab, targets = [n1, n2, n3] }

        """;

    private const string App = """
        resources.app { agent = "ocf:lab:app", op.monitor.interval = 10s }
        constraints.location.home { rsc = app, node = n1, score = 10 }
        constraints.location.spare { rsc = app, node = n2, score = 5 }

        """;

    private const string Guest = App + "resources.app.meta.allow-migrate = true\n";

    private const string Migration = "migrate_to app n1\nmigrate_from app n2\nstop app n1\nmonitor app n2";

    private readonly PolicyWorld _world = new(0);

    [Theory]
    [InlineData("move app n2")]
    [InlineData("attribute n1 standby on")]
    public void A_guest_migrates_and_is_stopped_only_on_the_source(string command)
    {
        Begin(Guest);
        Assert.Equal(Migration, OfApp(Do(command, "settle")));
        Assert.Equal("app on n2", Do("state"));
    }

    [Theory]
    [InlineData("migrate_to app n1")]
    [InlineData("migrate_from app n2")]
    public void A_migration_continues_after_an_unrelated_change(string step)
    {
        Begin(Guest);
        var first = Do("move app n2", $"settle until {step}");
        Assert.Equal(Migration, OfApp(first + "\n" + Do("attribute n3 rack 7", "settle")));
        Assert.Equal("app on n2", Do("state"));
    }

    [Theory]
    [InlineData("migrate_to app on n1")]
    [InlineData("migrate_from app on n2")]
    public void After_a_failed_migration_the_guest_is_stopped_on_both_nodes_before_it_starts(string step)
    {
        Begin(Guest);
        var lines = OfApp(Do($"answer {step} rc 1", "attribute n1 standby on", "settle")).Split('\n');
        var before = lines.TakeWhile(line => !line.StartsWith("start", StringComparison.Ordinal)).ToList();
        Assert.Contains("stop app n1", before);
        Assert.Contains("stop app n2", before);
        Assert.Single(lines, line => line.StartsWith("start", StringComparison.Ordinal));
    }

    [Fact]
    public void A_target_that_fails_during_a_migration_is_fenced_before_the_guest_starts()
    {
        Begin(Guest);
        var log = Do("move app n2", "settle until migrate_to app n1", "die n2", "settle");
        Assert.Matches("(?s)fence n2.*start app n", log);
    }

    [Theory]
    [InlineData("n2")]
    [InlineData("n2 n1")]
    [InlineData("n2 n3")]
    [InlineData("n2 n3 n2")]
    [InlineData("n3 n2 n1 n2")]
    public void The_end_of_maintenance_mode_does_not_reopen_finished_migrations(string path)
    {
        Begin(Guest);
        Array.ForEach(path.Split(' '), node => Do($"move app {node}", "settle"));
        for (var round = 0; round < 2; round++)
        {
            var log = Do("property maintenance-mode true", "settle", "property maintenance-mode -", "settle");
            Assert.DoesNotMatch("(stop|start|migrate_to) app", log);
            Assert.Equal($"app on {path[^2..]}", Do("state"));
        }
    }

    [Fact]
    public void A_resource_whose_agent_changes_restarts_on_its_node_with_its_dependents()
    {
        const string Rest = "\nresources.web.agent = \"ocf:lab:web\"\nconstraints.order.o { first = app, then = web }";
        Begin(App + Rest);
        Do("move app n3", "settle", "move web n3", "settle");
        Configure(App + "resources.app.agent = \"ocf:lab:other\"" + Rest);
        Do("settle");
        Assert.Equal("app on n3\nweb on n3", Do("state"));
        Assert.Empty(_world.Cib.Status.Moves);
    }

    [Fact]
    public void The_agent_that_started_a_resource_stops_it()
    {
        Begin(App + "resources.app.agent = \"ocf:lab:former\"");
        Configure(App);
        var log = OfApp(Do("settle"));
        Assert.Matches("(?s)stop app n1 by the former agent\n.*start app n1\nmonitor app n1$", log);
    }

    [Fact]
    public void A_promoted_instance_whose_agent_changes_is_demoted_after_its_dependents_have_stopped()
    {
        static string File(string agent) => App + $$"""
            resources.db { agent = "ocf:lab:{{agent}}" }
            clones.ms { of = db, meta.promotable = true }
            constraints.colocation.with { rsc = app, with-rsc = ms, with-rsc-role = Promoted, score = INFINITY }
            constraints.order.after { first = ms, first-action = promote, then = app, then-action = start }
            """;
        Begin(File("former"));
        Do("prefer db on n1 10", "settle");
        Configure(File("store"));
        Assert.Equal(
            ["stop app", "demote db", "stop db", "start db", "promote db", "start app"],
            Do("settle").Split('\n').Select(line => line.Split(' '))
                .Where(words => words is ["start" or "stop" or "promote" or "demote", _, "n1", ..])
                .Select(words => $"{words[0]} {words[1]}"));
    }

    [Theory]
    [InlineData("params.port = 2", "1")]
    [InlineData("agent = \"ocf:lab:other\"", "1")]
    [InlineData("meta.priority = 1", null)]
    public void The_parameters_that_a_changed_resource_was_started_with_are_found_in_the_cib(
        string change, string? port)
    {
        const string First = App + "resources.app.params.port = 1\nresources.app.";
        Begin(First + "meta.priority = 0");
        Configure(First + change);
        var history = _world.Cib.Status.Find("n1")!.History.Single(one => one.ResourceId == "app");
        Assert.Equal(port, FormerDefinitions.Of(history, _world.Cib)?.Parameters["port"]);
    }

    [Theory]
    [InlineData("params { port = 1, level = 2 }", "reload-agent app n1")]
    [InlineData("params { port = 2, level = 1 }", "stop app n1\nstart app n1")]
    [InlineData("params { port = 2, level = 2 }", "stop app n1\nstart app n1")]
    public void Only_a_change_of_reloadable_parameters_is_applied_by_a_reload(string parameters, string expected)
    {
        const string Reloading = App + "resources.app.agent = \"ocf:lab:reloading\"\nresources.app.";
        Begin(Reloading + "params { port = 1, level = 1 }");
        Configure(Reloading + parameters);
        Assert.Equal(expected + "\nmonitor app n1", OfApp(Do("settle")));
        Assert.Equal("nothing to do", Do("settle"));
    }

    [Fact]
    public void A_removed_resource_gets_no_monitor_for_the_stopped_role()
    {
        Begin(App + "resources.app.op.idle { name = monitor, interval = 11s, role = Stopped }");
        Configure("");
        Assert.Equal("stop app n1", OfApp(Do("settle")));
        Assert.Equal("nothing to do", Do("settle"));
    }

    [Theory]
    [InlineData("app", 30)]
    [InlineData("other", 30)]
    [InlineData("other", 1)]
    public void A_renamed_resource_is_probed_only_after_its_old_name_has_stopped(string agent, int uptime)
    {
        Begin(App + "resources.app.params.port = 80");
        Do($"pass {uptime}");
        Configure($"resources.aaa {{ agent = \"ocf:lab:{agent}\", params.port = {(agent == "app" ? 81 : 80)} }}");
        var log = Do("answer monitor aaa on n1 rc 0", "settle").Split('\n').ToList();
        Assert.InRange(log.IndexOf("stop app n1"), 0, log.FindIndex(line => line.StartsWith("probe aaa n1", StringComparison.Ordinal)) - 1);
    }

    [Fact]
    public void A_new_resource_with_another_agent_does_not_wait_for_a_removed_one()
    {
        Begin(App);
        Do("pass 30");
        Configure("resources.other { agent = \"ocf:lab:other\" }");
        var ready = PolicyEngine.Plan(_world.Cib, _world.Now).Graph.Ready();
        Assert.Equal(3, ready.Count(action => action is { ResourceId: "other", Task: "monitor" }));
    }

    [Theory]
    [InlineData("cluster.properties.enable-startup-probes = false")]
    [InlineData("constraints.location.home.resource-discovery = never")]
    public void A_resource_is_probed_wherever_it_may_run(string setting)
    {
        Begin(App + setting);
        Assert.Contains("probe app n1", Do("cleanup app", "settle"), StringComparison.Ordinal);
    }

    [Fact]
    public void Resources_stay_managed_when_too_few_votes_are_left_for_watchdog_fencing()
    {
        Assert.Equal("ok", _world.Do("cluster", "nodes.n1.id = 1\nresources.app.agent = \"ocf:lab:app\"\ncluster.properties.fencing-enabled = false"));
        Do("property fencing-enabled true", "property fencing-watchdog-timeout 20s");
        Assert.Equal("app on n1", Do("join n1", "settle", "state"));
    }

    [Fact]
    public void A_resource_that_can_stop_nowhere_gets_only_two_nodes_fenced()
    {
        Begin(App + "resources.app.meta.target-role = Stopped");
        foreach (var node in (string[])["n1", "n2", "n3"])
        {
            Do($"answer start app on {node} rc 1", $"answer stop app on {node} rc 1");
        }

        Do("meta app target-role Started", "settle", "lose n1", "join n1", "settle", "settle");
        Assert.Equal(2, _world.Cib.Status.Fencing.Count);
    }

    [Fact]
    public void The_probe_of_a_unit_may_take_as_long_as_its_start()
    {
        Configure("resources.app { agent = \"systemd:app\", op.start.timeout = 5m }");
        Do("join n1 n2 n3");
        Assert.Equal(
            TimeSpan.FromMinutes(5),
            PolicyEngine.Plan(_world.Cib, _world.Now).Graph.Ready().First(action => action.ResourceId == "app").Timeout);
    }

    [Fact]
    public void No_group_member_stops_while_another_is_being_probed_after_maintenance_mode()
    {
        Begin(App + "resources.user.agent = \"ocf:lab:user\"\ngroups.g.members = [app, user]");
        Do("meta app maintenance true", "settle", "meta app maintenance -", "begin", "meta user target-role Stopped");
        var stop = PolicyEngine.Plan(_world.Cib, _world.Now).Graph.Actions.Single(action => action.Key == "user_stop_0");
        Assert.Equal(Cause.WaitsForProbe, stop.HoldCode);
    }

    [Fact]
    public void A_move_ends_when_its_resource_fails_to_start_on_the_target()
    {
        Begin(App + "cluster.properties.start-failure-is-fatal = false\nresources.ip.agent = \"ocf:lab:ip\"\ngroups.g.members = [app, ip]");
        Do("answer start app on n2 rc 1", "move g n2", "pass 2", "settle", "pass 5", "settle", "pass 10", "settle");
        Assert.Empty(_world.Cib.Status.Moves);
    }

    [Fact]
    public void The_end_of_maintenance_mode_does_not_reopen_a_resolved_failure()
    {
        Begin(Guest);
        Do("answer migrate_from app on n2 rc 1", "move app n2", "settle");
        Assert.DoesNotMatch(
            "(stop|start) app", Do("property maintenance-mode true", "settle", "property maintenance-mode -", "settle"));
    }

    [Fact]
    public void The_end_of_maintenance_mode_probes_a_guest_whose_migration_was_interrupted()
    {
        Begin(Guest);
        Do("move app n2", "begin", "meta app maintenance true", "settle");
        Assert.Contains("forget app n3", Do("meta app maintenance -", "settle"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_dependents_of_a_renamed_resource_stop_before_it()
    {
        static string Group(string first) => $$"""
            resources { {{first}} { agent = "ocf:lab:mount" }, user { agent = "ocf:lab:user" } }
            groups.g.members = [{{first}}, user]
            constraints.location.home { rsc = g, node = n1, score = 10 }
            """;
        Begin(Group("old"));
        Do("pass 30");
        Configure(Group("new"));
        Assert.Equal(
            ["stop user n1", "stop old n1", "start new n1", "start user n1"],
            Do("settle").Split('\n').Where(line => line.Split(' ') is ["start" or "stop", not "power", _]));
    }

    [Fact]
    public void The_members_of_a_removed_group_stop_in_reverse_order()
    {
        Begin("""
            resources { a { agent = "ocf:lab:mount" }, b { agent = "ocf:lab:user" } }
            groups.g.members = [a, b]
            """);
        Do("pass 30");
        Configure("");
        var ready = PolicyEngine.Plan(_world.Cib, _world.Now).Graph.Ready();
        Assert.Equal("b", Assert.Single(ready, action => action.Task == "stop").ResourceId);
        Assert.Contains("stop a ", Do("settle"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("groups.g.members = [a, b, c]")]
    [InlineData("""
        constraints.order { ab { first = a, then = b }, bc { first = b, then = c } }
        constraints.location { la { rsc = a, node = n1, score = 9 }, lb { rsc = b, node = n2, score = 9 } }
        constraints.location { lc { rsc = c, node = n3, score = 9 } }
        """)]
    public void Removed_resources_stop_in_the_order_of_their_former_constraints(string order)
    {
        const string Resources = """
            resources { a { agent = "ocf:lab:mount" }, b { agent = "ocf:lab:db" }, c { agent = "ocf:lab:app" } }

            """;
        Begin(Resources + order);
        Do("pass 30");
        _world.Apply(FormerOrders.Record(_world.Cib, new Configuration(), "n1")!);
        Configure("");
        var graph = PolicyEngine.Plan(_world.Cib, _world.Now).Graph;
        string Before(string id) => string.Concat(
            graph.Actions.Single(action => action.Key == $"{id}_stop_0").Inputs.Select(input => graph.Actions[input].ResourceId));
        Assert.Equal(["b", "c", ""], [Before("a"), Before("b"), Before("c")]);
    }

    [Fact]
    public void A_resource_that_keeps_failing_is_delayed_and_then_moves()
    {
        Begin(App);
        Assert.Contains("start app n1", FailOnN1(), StringComparison.Ordinal);
        Assert.Equal("stop app n1", FailOnN1());
        Assert.StartsWith("flapping: ", Do("why app"), StringComparison.Ordinal);
        Assert.Contains("start app n1", Do("pass 1", "settle"), StringComparison.Ordinal);
        Assert.Contains("start app n2", FailOnN1(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("resources.app.meta { resource-stickiness = INFINITY, migration-threshold = INFINITY }", 50)]
    [InlineData("resources.app.meta.resource-stickiness = 0", 10)]
    [InlineData("resources.web.agent = \"ocf:lab:web\", groups.both.members = [app, web]", 160)]
    [InlineData("resources.web.agent = \"ocf:lab:web\", constraints.colocation.c { rsc = web, with-rsc = app, score = INFINITY }", 160)]
    public void A_start_that_is_held_back_keeps_its_node(string more, int scoreOfOther)
    {
        Begin(App + more);
        Configure($"{App}{more}\nconstraints.location.other {{ rsc = app, node = n3, score = {scoreOfOther} }}");
        Assert.Contains("start app n1", FailOnN1(), StringComparison.Ordinal);
        Assert.Equal("stop app n1", FailOnN1());
        Assert.Contains("start app n1", Do("pass 1", "settle"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_running_resource_is_not_stopped_while_its_preferred_node_backs_off()
    {
        Begin(App + "resources.app.meta.resource-stickiness = 0");
        FailOnN1();
        FailOnN1();
        Assert.Contains("start app n2", Do("attribute n1 standby on", "settle"), StringComparison.Ordinal);
        Assert.Equal("", OfApp(Do("attribute n1 standby -", "settle")));
        Assert.Contains("start app n1", Do("pass 1", "settle"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 600)]
    [InlineData("resources.app.meta.flapping-window = 0", 0)]
    public void Failures_outside_the_flapping_window_are_recovered_at_once(string more, int seconds)
    {
        Begin(App + more);
        for (var failure = 0; failure < 5; failure++)
        {
            Do($"pass {seconds}");
            Assert.Equal("stop app n1\nstart app n1\nmonitor app n1", FailOnN1());
        }
    }

    [Theory]
    [InlineData("resources.app.meta.migration-threshold = 0")]
    [InlineData("cluster.properties.start-failure-is-fatal = false")]
    public void A_start_that_always_fails_is_tried_about_once_a_minute_on_each_node(string more)
    {
        Configure(App + more);
        Do("answer start app on n1 rc 1", "answer start app on n2 rc 1", "answer start app on n3 rc 1", "join n1 n2 n3");
        int StartsIn(int seconds) => Enumerable.Range(0, seconds / 10).Sum(_ => Do("pass 10", "settle").Split('\n')
            .Count(line => line.StartsWith("start app", StringComparison.Ordinal)));
        Assert.InRange(StartsIn(300), 3, 36);
        Assert.InRange(StartsIn(120), 1, 9);
    }

    [Fact]
    public void A_dampened_deletion_takes_effect_when_it_is_due()
    {
        Configure(App + """
            constraints.location.net { rsc = app, rule { score = -INFINITY,
              expressions = [{ attribute = pingd, operation = not_defined }] } }
            """);
        Do("join n1 n2 n3", "transient n1 pingd 1", "settle");
        Assert.Equal("nothing to do", Do($"transient n1 later#pingd {DampenedValues.Entry(null, _world.Now + 5)}", "settle"));
        Assert.Equal("stop app n1", OfApp(Do("pass 5", "settle")));
    }

    [Fact]
    public void A_copy_that_was_started_by_hand_is_found_when_maintenance_ends()
    {
        Begin(App);
        var log = Do("property maintenance-mode true", "settle", "run app on n3", "property maintenance-mode -", "settle");
        Assert.Contains("stop app n3", log, StringComparison.Ordinal);
    }

    [Fact]
    public void The_preview_of_a_cleanup_predicts_no_restart()
    {
        Begin(App + "resources.web.agent = \"ocf:lab:web\"\ngroups.g.members = [app, web]");
        var preview = PreviewView.Of(_world.Cib, new CibChange.Cleanup("app", null, ""), _world.Now);
        Assert.Equal("Nothing would be started, stopped or moved.", preview.Reply.Summary);
    }

    [Fact]
    public void The_preview_counts_a_live_migration()
    {
        Begin(Guest);
        var preview = PreviewView.Of(_world.Cib, new CibChange.RequestMove("app", "n2", "", _world.Now), _world.Now);
        Assert.Equal("0 stops, 0 starts, 1 live migration.", preview.Reply.Summary);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(100, false)]
    public void A_move_is_refused_if_the_resource_would_return(int stickiness, bool isRefused)
    {
        Begin(App + $"resources.app.meta.resource-stickiness = {stickiness}");
        var move = new CibChange.RequestMove("app", "n2", "", _world.Now);
        Assert.Equal(isRefused, FeasibilityView.WhyUnachievable(_world.Cib, move, _world.Now) is not null);
    }

    [Fact]
    public void Undraining_a_node_that_a_failure_put_in_standby_suggests_a_cleanup()
    {
        Begin(App + "resources.app.op.monitor.on-fail = standby");
        FailOnN1();
        var undrain = new CibChange.SetAttribute("n1", "standby", null, IsPermanent: true, "");
        Assert.EndsWith(
            "run 'ha cleanup app --node n1'", FeasibilityView.WhyUnachievable(_world.Cib, undrain, _world.Now), StringComparison.Ordinal);
    }

    [Fact]
    public void A_ban_on_a_group_moves_what_an_inner_member_is_colocated_with()
    {
        Begin(App + """
            resources { first.agent = "ocf:lab:a", second.agent = "ocf:lab:b" }
            groups.g.members = [first, second]
            constraints.colocation.c { rsc = second, with-rsc = app }
            constraints.location.ban { rsc = g, node = n1, score = -INFINITY }
            """);
        Assert.Equal(["app on n2", "first on n2", "second on n2"], Do("state").Split('\n').Order(StringComparer.Ordinal));
    }

    // The world's clock is at 08:00 UTC.
    [Theory]
    [InlineData("", "app on n1")]
    [InlineData("cluster.properties.time-zone = \"Asia/Tokyo\"", "app on n3")]
    public void Rules_use_the_time_zone_of_the_cluster(string more, string state)
    {
        Begin(App + """
            constraints.location.evening { rsc = app, rule { score = 1000, expressions = [
              { attribute = "#uname", operation = eq, value = n3 }, { date-spec.hours = "17-20" }] } }

            """ + more);
        Assert.Equal(state, Do("state"));
    }

    private static string OfApp(string log) => string.Join('\n', log.Split('\n').Where(line =>
        line.Split(' ') is [not ("forget" or "probe"), "app", ..]));

    private void Configure(string text) => Assert.Equal("ok", _world.Do("cluster", Base + text));

    private void Begin(string text)
    {
        Configure(text);
        Do("join n1 n2 n3", "settle");
    }

    private string FailOnN1() =>
        OfApp(Do("answer monitor app on n1 rc 1", "monitor app on n1", "answer monitor app on n1 ok", "settle"));

    // Returns the answer to the last command.
    private string Do(params string[] commands) => commands.Select(command => _world.Do(command, "")).ToList()[^1];
}
