using Ha.Actors.Replication;
using Ha.Api.Procedures;
using Ha.Api.Procedures.ClusterTests;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary><c>ha test cluster</c> passes on a sound cluster, names what is wrong with another, and leaves each service
/// where it was.</summary>
public sealed class ClusterTestTests
{
    private const string Key = ProcedureNames.ClusterTest;

    private const string Services = """
        rsc-defaults.resource-stickiness = 100
        resources { web.agent = "ocf:lab:a", mail.agent = "ocf:lab:b" }
        """;

    private const string TwoLevels = """
        fencing { bmc.agent = fence_lab, pdu.agent = fence_lab }
        fencing-levels { n1 = [[bmc], [pdu]], n2 = [[bmc], [pdu]] }
        """;

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_sound_cluster_passes_and_has_its_failovers_proved(int nodes)
    {
        using var scene = Started(nodes);
        var run = RunToEnd(scene, new TestOptions(HangDaemon: true, CutLink: true));
        Assert.Equal((TestRun.Passed, "", null), (run.Verdict, Find(scene)!.Error, run.NotRestored));
        Assert.Equal(
            ["inspect", "health", "move", "kill", "restart-daemon", "fence", "failover", "hang-daemon", "cut-link"],
            run.Steps.Where(step => step.State == TestStep.Passed).Select(step => step.Kind).Distinct());
        Assert.Equal(
            run.Steps.Count(step => step is { ResetsHost: true, State: TestStep.Passed }),
            scene.Cluster.Hosts.Sum(host => host.Truth.Boots - 1));
        Assert.Equal(("HEALTHY", "", ""), (Status(scene).State, ChangesOf(scene, "web"), ChangesOf(scene, "mail")));

        scene.Apply($"{Services}\nfencing.other.agent = fence_lab\nresources.web.params.port = 81");
        Assert.Equal(("definition fencing", "fencing"), (ChangesOf(scene, "web"), ChangesOf(scene, "mail")));
    }

    [Fact]
    public void A_pair_without_fencing_has_its_failover_proved()
    {
        using var scene = Started(2, "cluster.properties { fencing-enabled = false, failover-without-fencing = true }");
        scene.Cluster.AllowSplitBrain();
        scene.Commit(new Acknowledgment(Status(scene).Conditions!.Single().Key).Store());
        var run = RunToEnd(scene, new TestOptions(CutLink: true));
        Assert.Equal((TestRun.Passed, ""), (run.Verdict, Find(scene)!.Error));
        Assert.Contains(run.Steps, step => step is { Kind: TestStep.Isolate, State: TestStep.Passed });
        Assert.Equal(("proved", "proved"), (ResultOf(scene, "web"), ResultOf(scene, "mail")));
    }

    [Theory]
    [InlineData(3, "", true, "")]
    [InlineData(3, "fencing.power.agent = fence_lab", true, "")]
    [InlineData(2, "cluster.properties.witness-store = \"https://store.invalid/bucket\"", true, "")]
    [InlineData(3, "", false, "n1 n2 n3")]
    [InlineData(3, "fencing.power.agent = fence_lab", false, "n1 n2 n3")]
    public void Watchdog_fencing_is_unproven_until_the_watchdog_has_reset_each_host(
        int nodes, string more, bool resets, string unproven)
    {
        using var scene = new Scene(
            nodes, isEmbedded: true, lostAfter: LostAfterOption.Default, hasProcedures: true, hasStore: nodes == 2,
            watchdog: TimeSpan.FromSeconds(10), prepare: cluster =>
            {
                cluster.WaitsForOwnFencing = true;
                cluster.WatchdogDelay = resets ? null : _ => TimeSpan.FromDays(1);
                cluster.Hosts.ToList().ForEach(host => host.Reports =
                    [.. host.Reports, new Actors.Reports.ReportSource.Known(AttributeKeys.WatchdogDriver.Name, _ => "softdog")]);
            });
        scene.Apply($"cluster.properties.fencing-watchdog-timeout = 20s\n{more}\n{Services}");
        PublishLevels(scene.Cluster, 0);
        scene.Stays(() => true, seconds: 60);
        Assert.Equal(("HEALTHY", nodes), (Status(scene).State, Unproven().Count()));
        Assert.Equal(resets ? TestRun.Passed : TestRun.Failed, RunToEnd(scene, new TestOptions(Only: "web")).Verdict);
        scene.Stays(() => true, seconds: 10);
        Assert.Equal(unproven, string.Join(' ', Unproven()));

        IEnumerable<string> Unproven() =>
            Status(scene).Conditions!.Where(one => one.Code == "watchdog-unproven").Select(one => one.Subject);
    }

    [Fact]
    public void Each_level_is_used_by_itself()
    {
        using var scene = Started(2, TwoLevels);
        List<string> reboots = [];
        scene.Cluster.DeviceFaults = call =>
        {
            reboots.AddRange(call.Action == "reboot" ? [$"{call.DeviceId} {call.Target}"] : []);
            return FencingFaults.None;
        };
        Assert.Equal(TestRun.Passed, RunToEnd(scene, new TestOptions(Only: "web")).Verdict);
        Assert.Equal(["bmc n1", "pdu n1", "bmc n2", "pdu n2"], reboots.SkipLast(1));
        Assert.NotEqual(scene.Where("web"), scene.Where("mail"));
    }

    [Theory]
    [InlineData("pretends", "bmc reported success, but n1 was not reset")]
    [InlineData("dead second level", "The fencing of n1 has failed: pdu: the device is not responding")]
    [InlineData("swapped", "The fencing of n1 has reset n2")]
    [InlineData("no boot", "n1 did not rejoin the cluster within 600 s")]
    public void A_planted_fault_is_named_and_nothing_runs_twice(string fault, string expected)
    {
        using var scene = Started(3, TwoLevels + "\nfencing-levels.n3 = [[bmc]]");
        scene.Cluster.DeviceFaults = call => new FencingFaults
        {
            OnlyPretends = fault == "pretends",
            IsDead = fault == "dead second level" && call is { DeviceId: "pdu", Action: "reboot" },
            Controls = fault == "swapped" && call.Target == "n1" ? "n2" : "",
        };
        scene.Cluster.BootTime = fault == "no boot" ? (TimeSpan.FromDays(1), TimeSpan.FromDays(1)) : scene.Cluster.BootTime;
        var run = RunToEnd(scene, new TestOptions(Only: "mail"));
        Assert.Equal(TestRun.Failed, run.Verdict);
        Assert.Contains(
            expected, Assert.Single(run.Steps, step => step.State == TestStep.Failed).Text, StringComparison.Ordinal);
        Assert.Equal([true, true], FailoverProof.AllOf(scene.Cib.Configuration).Values.Select(one => one.HasFailed));
    }

    [Fact]
    public void A_device_that_has_reset_another_node_is_not_used_until_its_cleanup()
    {
        using var scene = Started(3, TwoLevels + "\nfencing-levels.n3 = [[bmc]]");
        scene.Cluster.DeviceFaults =
            call => new FencingFaults { Controls = call is { DeviceId: "bmc", Target: "n1" } ? "n2" : "" };
        Assert.Equal(TestRun.Failed, RunToEnd(scene, new TestOptions(Only: "mail")).Verdict);
        bool IsReported() => Status(scene).Conditions!.Any(one => one.Code == "fence-device-wrong");
        scene.Stays(() => true, seconds: 400);
        Assert.True(IsReported());

        var boots = scene.Cluster["n2"].Truth.Boots;
        scene.Cluster.Pause("n1", TimeSpan.FromSeconds(15), withEngine: true);
        scene.Until(() => scene.Cluster["n1"].Truth.Boots == 2 && scene.Cluster["n1"].View is { IsActive: true });
        Assert.Equal(boots, scene.Cluster["n2"].Truth.Boots);
        scene.Commit(new CibChange.Cleanup("bmc", null, ""));
        scene.Until(() => !IsReported(), seconds: 10);
    }

    [Theory]
    [InlineData(3, "The fencing of n1 has reset n2")]
    [InlineData(60, "The fencing of n1 has reset n2. Every host was reset (n1, n2), so all services were down for up")]
    public void A_node_of_a_pair_that_resets_itself_does_not_repeat_that(int bootSeconds, string expected)
    {
        using var scene = Started(2);
        scene.Cluster.BootTime = (TimeSpan.FromSeconds(bootSeconds), TimeSpan.FromSeconds(bootSeconds));
        scene.Cluster.DeviceFaults = call => new FencingFaults { Controls = call.Target == "n1" ? "n2" : "n1" };
        var failed = RunToEnd(scene, new TestOptions(Only: "mail")).Steps.Single(step => step.State == TestStep.Failed);
        Assert.StartsWith(expected, failed.Text, StringComparison.Ordinal);
        scene.Until(() => scene.Where("web").Length > 0 && scene.Where("mail").Length > 0);
        Assert.Equal(2, scene.Cluster.Hosts.Max(host => host.Truth.Boots));
    }

    [Theory]
    [InlineData(2, "n1")]
    [InlineData(2, "n2")]
    [InlineData(3, "n2")]
    public void The_services_do_not_wait_for_a_host_that_a_wrong_plug_has_reset(int nodes, string switched)
    {
        using var scene = Started(nodes);
        var start = Decide(scene, new(ProcedureRequest.Start, Key, Yes: true)).Procedure!;
        scene.Commit(start.Store(scene.Cib.Configuration));
        scene.Until(
            () => new TestState(Find(scene)!).Step is { Kind: TestStep.Fence } step && step.Node != switched, 900);
        scene.Cluster.BootTime = (TimeSpan.FromDays(1), TimeSpan.FromDays(1));
        scene.Cluster.DeviceFaults = _ => new FencingFaults { Controls = switched };
        scene.Until(() => Find(scene) is { Error.Length: > 0 }, seconds: 90);
        Assert.Contains($"has reset {switched}, unless", Find(scene)!.Error, StringComparison.Ordinal);
        scene.Until(() => scene.Where("web").Length > 0 && scene.Where("mail").Length > 0, seconds: 15);
    }

    [Fact]
    public void A_failed_fencing_disproves_the_failovers_and_outlasts_a_test_without_outages()
    {
        using var scene = Started(3);
        RunToEnd(scene, new TestOptions(Only: "mail"));
        Assert.Equal(("", "proved"), (ResultOf(scene, "web"), ResultOf(scene, "mail")));
        scene.Cluster.DeviceFaults = _ => new FencingFaults { OnlyPretends = true };
        var run = RunToEnd(scene, new TestOptions(Only: "mail"));
        Assert.NotNull(run.Steps.Single(step => step.State == TestStep.Failed).Outages);
        var decision = Decide(scene, new(ProcedureRequest.Start, Key, Test: new(NoOutages: true)));
        Assert.Contains("was not reset", decision.Text, StringComparison.Ordinal);
        Assert.Null(decision.Procedure);

        scene.Commit(Find(scene)!.Remove(scene.Cib.Configuration));
        scene.Until(() => Find(scene) is null);
        Assert.Equal(("failed", "failed"), (ResultOf(scene, "web"), ResultOf(scene, "mail")));
        scene.Cluster.DeviceFaults = _ => FencingFaults.None;
        scene.Until(() => Status(scene).State == "HEALTHY");
        RunToEnd(scene, new TestOptions(Only: "mail"));
        Assert.Equal(("failed", "proved"), (ResultOf(scene, "web"), ResultOf(scene, "mail")));
    }

    [Theory]
    [InlineData(true, "n1 was drained during the test")]
    [InlineData(false, "web was stopped during the test")]
    public void A_colleagues_change_is_named_and_ends_the_test_at_once(bool isDrain, string expected)
    {
        using var scene = Started(3);
        var start = Decide(scene, new(ProcedureRequest.Start, Key, Yes: true)).Procedure!;
        scene.Commit(start.Store(scene.Cib.Configuration));
        scene.Until(() => new TestState(Find(scene)!).Step.Kind == TestStep.Move);
        scene.Commit(isDrain ? TestSteps.Standby("n1", true) : new CibChange.SetMeta("web", "target-role", "Stopped", ""));
        scene.Until(() => Find(scene) is { State: ProcedureStates.Failed }, seconds: 30);
        Assert.Contains(expected, Find(scene)!.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void The_plan_names_the_long_outage_of_a_service_that_cannot_move()
    {
        using var scene = Started(
            2, "fencing.power.agent = fence_lab\nconstraints.location.pin { rsc = web, node = n1, score = -INFINITY }");
        var plan = Decide(scene, new(ProcedureRequest.Start, Key, DryRun: true)).Text;
        Assert.Matches(@"Drain n2, .* the whole reboot for web, [^$]*Not tested: the move and the failover of web", plan);
        Assert.DoesNotContain("node of web", plan, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(TestStep.Move, TestState.Recover)]
    [InlineData(TestStep.Kill, TestState.Verify)]
    [InlineData(TestStep.Fence, TestState.Drain)]
    [InlineData(TestStep.Fence, TestState.Verify)]
    [InlineData(TestStep.Failover, TestState.Recover)]
    public void A_canceled_test_leaves_everything_where_it_was(string kind, string phase)
    {
        using var scene = Started(3);
        var run = RunToEnd(scene, new TestOptions(), () =>
        {
            scene.Until(
                () => Find(scene) is { } one && (new TestState(one).Step.Kind, one.Phase) == (kind, phase),
                seconds: 900);

            // The driver commits a phase before the other nodes see it.
            var (procedure, seen) = (Find(scene)!, Latest(scene)!);
            var cancel = (procedure with { State = ProcedureStates.Canceling }).Store(seen.Cib.Configuration);
            scene.Cluster.Propose(seen.Self, "cancel", cancel);
        });
        Assert.Equal((TestRun.Canceled, null), (run.Verdict, run.NotRestored));
        Assert.NotEqual(TestStep.Planned, run.Steps.First(step => step.Kind == kind).State);
        scene.Stays(() => Status(scene).State == "HEALTHY", seconds: 30);
    }

    [Fact]
    public void Each_member_of_a_service_is_killed_by_itself()
    {
        using var scene = Started(2, """
            fencing.power.agent = fence_lab
            resources { vip { agent = "ha:vip", params.ip = 10.0.0.100 }, proxy.agent = "ocf:lab:c", job.agent = "ocf:lab:d" }
            groups.site.members = [vip, web, proxy]
            constraints.colocation.together { rsc = job, with-rsc = site, score = INFINITY }
            """);
        scene.Commit(Decide(scene, new(ProcedureRequest.Start, Key, Yes: true, Test: new(Only: "site"))).Procedure!
            .Store(scene.Cib.Configuration));
        List<(string Step, string Failed)> failures = [];
        scene.Until(
            () =>
            {
                var step = new TestState(Find(scene)!).Step;
                failures.AddRange(FailCounts.Of(Latest(scene)!.Cib).Select(one => (step.Resource, one.Resource)));
                return step.Kind == TestStep.RestartDaemon;
            },
            seconds: 900);
        Assert.Equal([("job", "job"), ("proxy", "proxy"), ("web", "web")], failures.Distinct().Order());
        var kills = new TestState(Find(scene)!).Run.Steps.Where(step => step.Kind == TestStep.Kill).ToList();
        Assert.Equal([TestStep.Passed, TestStep.Passed, TestStep.Passed], kills.Select(step => step.State));
        Assert.Contains($"kill the processes of proxy on {scene.Where("proxy")}", kills.Select(TestText.Of));
    }

    [Theory]
    [InlineData("web", 0, "web 0", ""), InlineData("mail", 0, "", "No client measured the outage of mail.")]
    [InlineData("mail", 900, "web 900", "No client measured the outage of mail.")]
    public void No_outage_is_reported_only_of_what_was_killed(string killed, long webMs, string shown, string text)
    {
        var step = TestSteps.Measured(Cib.Empty, new(TestStep.Kill, "n1", killed), [new("web", webMs)]);
        Assert.Equal((shown, text), (string.Join(' ', step.Outages!.Select(one => $"{one.Service} {one.Ms}")), step.Text));
    }

    [Theory]
    [InlineData(TestStep.Inspect, "prepare act")]
    [InlineData(TestStep.Move, "prepare watch act verify recover measure")]
    [InlineData(TestStep.Kill, "watch act verify recover measure")]
    [InlineData(TestStep.RestartDaemon, "watch act verify recover")]
    [InlineData(TestStep.Fence, "watch drain act verify recover measure")]
    [InlineData(TestStep.Failover, "act verify")]
    [InlineData(TestStep.HangDaemon, "act verify"), InlineData(TestStep.CutLink, "act verify")]
    [InlineData(TestStep.Move, "restore")]
    public void Every_phase_has_a_way_on_after_any_daemons_restart(string kind, string phases)
    {
        foreach (var (phase, node) in phases.Split(' ').SelectMany(phase => new[] { (phase, "n1"), (phase, "n2") }))
        {
            using var scene = Started(2);
            StartWith(scene, kind);
            scene.Until(() => Find(scene)!.Phase == phase);
            RestartDaemon(scene, node);

            // A step that waited for the old daemon would end only at its limit of 600 s.
            scene.Until(() => Find(scene) is { IsActive: false }, seconds: 240);
            scene.Until(() => scene.Cluster.Hosts.All(host => host.View is { IsActive: true }));
            var error = Find(scene)!.Error;
            Assert.True(
                error.Length == 0 || error.Contains($"The ha daemon on {node} has restarted", StringComparison.Ordinal),
                $"{phase} {node}: {error}");
            Assert.DoesNotContain(FailoverProof.AllOf(scene.Cib.Configuration).Values, one => one.HasFailed);
            Assert.All(scene.Cib.Configuration.Nodes, one => Assert.Null(one.Attributes.EffectiveValue("standby")));
        }
    }

    [Theory, InlineData(TestStep.Inspect, TestState.Act), InlineData(TestStep.Fence, TestState.Drain)]
    public void An_unplanned_restart_of_a_daemon_is_named(string kind, string phase)
    {
        using var scene = Started(3);
        StartWith(scene, kind);
        scene.Until(() => Find(scene)!.Phase == phase);
        RestartDaemon(scene, "n1");
        scene.Until(() => Find(scene) is { State: ProcedureStates.Failed }, seconds: 60);
        Assert.Contains("The ha daemon on n1 has restarted", Find(scene)!.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_test_without_outages_starts_without_confirmation_and_on_a_degraded_cluster()
    {
        using var scene = Started(3);
        Assert.Contains("needs confirmation", Decide(scene, new(ProcedureRequest.Start, Key)).Text, StringComparison.Ordinal);
        scene.Commit(new CibChange.SetMeta("power", "target-role", "Stopped", ""));
        Assert.Contains("only while the cluster is HEALTHY", Decide(scene, new(ProcedureRequest.Start, Key, Yes: true)).Text, StringComparison.Ordinal);

        var request = new ProcedureRequest(ProcedureRequest.Start, Key, Test: new(NoOutages: true));
        scene.Commit(Decide(scene, request).Procedure!.Store(scene.Cib.Configuration));
        scene.Until(() => Find(scene) is { State: ProcedureStates.Failed });
        Assert.Contains("DEGRADED", Find(scene)!.Error, StringComparison.Ordinal);
        Assert.Null(scene.Cib.Configuration.Property(RecordKeys.TestRuns.Name));

        scene.Commit(new CibChange.SetMeta("power", "target-role", null, ""));
        scene.Commit(Decide(scene, request).Procedure!.Store(scene.Cib.Configuration));
        scene.Until(() => Find(scene) is { State: ProcedureStates.Done });
        Assert.All(scene.Cluster.Hosts, host => Assert.Equal(1, host.Truth.Boots));
    }

    private static TestRun RunToEnd(Scene scene, TestOptions options, Action? meanwhile = null)
    {
        var before = (scene.Where("web"), scene.Where("mail"));
        var decision = Decide(scene, new(ProcedureRequest.Start, Key, Yes: true, Test: options));
        Assert.True(decision.Procedure is not null, decision.Text);
        scene.Commit(decision.Procedure.Store(scene.Cib.Configuration));
        meanwhile?.Invoke();
        scene.Until(() => Find(scene) is { IsActive: false }, seconds: 3000);
        scene.Stays(() => true, seconds: 1);
        var run = TestRun.Parse(scene.Cib.Configuration.Property(RecordKeys.TestRuns.Name))!;
        scene.Stays(() => run.Verdict == TestRun.Failed || before == (scene.Where("web"), scene.Where("mail")), seconds: 1);
        Assert.All(scene.Cib.Configuration.Nodes, node => Assert.Null(node.Attributes.EffectiveValue("standby")));
        return run;
    }

    // Starts a test with only the first step of a kind, and the steps that it depends on count as done.
    private static void StartWith(Scene scene, string kind)
    {
        var options = new TestOptions(Only: "web", HangDaemon: true, CutLink: true);
        var state = new TestState(Decide(scene, new(ProcedureRequest.Start, Key, Yes: true, Test: options)).Procedure!);
        var fenced = state.Run.Steps.Where(step => step.Kind == TestStep.Fence)
            .Select(step => step with { State = TestStep.Passed }).ToList();
        var run = state.Run with
        {
            Steps = [.. fenced, state.Run.Steps.First(step => step.Kind == kind)],
            Hosts = [.. scene.Cluster.Hosts.Select(host => new TestedHost(host.Name, "", "", "", []))],
        };
        var procedure = fenced.Aggregate(state.With(run), (record, step) => new TestState(record).End(step).Next!);
        scene.Cluster.Propose(Latest(scene)!.Self, "start", procedure.Store(scene.Cib.Configuration));
        scene.Until(() => Find(scene) is not null);
    }

    private static void RestartDaemon(Scene scene, string node)
    {
        scene.Cluster.KillDaemon(node);
        scene.Cluster.Scheduler.After(TimeSpan.FromSeconds(1), () => scene.Cluster.StartDaemon(node));
    }

    private static ReplicaView? Latest(Scene scene) =>
        scene.Cluster.Hosts.Select(host => host.View).MaxBy(view => view?.CommitIndex);

    private static Procedure? Find(Scene scene) =>
        Latest(scene) is { } view ? Procedure.AllOf(view.Cib.Configuration).SingleOrDefault() : null;

    private static HealthInput Input(Scene scene)
    {
        var host = scene.Cluster.Hosts.First(one => one.View is { IsActive: true });
        return new(host.View!, PolicyEngine.Plan(host.View!.Cib, host.Seconds), host.Seconds, host.Local);
    }

    private static StatusReply Status(Scene scene) => StatusView.Of(Input(scene));

    private static string ChangesOf(Scene scene, string id) =>
        string.Join(' ', Status(scene).Resources.Single(one => one.Id == id).FailoverProved!.ChangedSince);

    private static string ResultOf(Scene scene, string id) => Status(scene).Resources.Single(one => one.Id == id) switch
    {
        { FailoverProved: not null } => "proved",
        { FailoverTestFailed: not null } => "failed",
        _ => "",
    };

    private static ProcedureDecision Decide(Scene scene, ProcedureRequest request) =>
        ProcedureRequestRules.Decide(Input(scene), request, new Requester("root", "", ""));

    private static Scene Started(int nodes, string fencing = "fencing.power.agent = fence_lab")
    {
        var scene = new Scene(nodes, isEmbedded: true, lostAfter: LostAfterOption.Default, hasProcedures: true);
        scene.Cluster.WaitsForOwnFencing = true;
        scene.Apply($"{fencing}\n{Services}");
        PublishLevels(scene.Cluster, 0);
        scene.Stays(() => true, seconds: 30);
        return scene;
    }

    // The simulator's daemons do not publish their feature level.
    private static void PublishLevels(SimulatedCluster cluster, int round)
    {
        foreach (var host in cluster.Hosts)
        {
            if (host.View is { IsActive: true } view
                && Actors.Reports.ReportRules.Pending(view, AttributeKeys.FeatureLevel.Name, $"{FeatureLevels.Current}") is { } level)
            {
                cluster.Propose(host.Name, $"level-{host.Name}-{round}", level);
            }
        }

        cluster.Scheduler.After(TimeSpan.FromMilliseconds(500), () => PublishLevels(cluster, round + 1));
    }
}
