using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Views;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.Health.Sources;
using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>Each procedure finishes, or fails visibly and can be canceled, whatever is lost in whichever phase. Only a
/// patch has a client after its request.</summary>
public sealed class ProcedureTests
{
    private const string Stop = "cluster-stop", Leave = "cluster-leave/n3", Patch = "node-patch/n3";
    private const string Restart = "db-restart/db", Reclone = "db-reclone/db/n3", Roll = "rolling-restart/apis";

    private static readonly Dictionary<string, string> s_phases = new()
    {
        [Stop] = "begin stop-resources mark-nodes stop-daemons",
        [Leave] = "queued stop-daemon remove",
        [Patch] = "queued drain update probe check-reboot reboot return",
        [Restart] = "prepare restart switchover",
        [Reclone] = "prepare copy catch-up",
        [Roll] = "prepare stop verify",
    };

    public static IEnumerable<object[]> Interruptions =>
        from procedure in s_phases
        from phase in procedure.Value.Split(' ')
        from loss in (string[])["driver's daemon", "driver's host", "n3's daemon", "quorum", "all hosts", "cancel", "client"]
        where loss != "client" || procedure.Key == Patch
        select new object[] { procedure.Key, phase, loss };

    [Theory, MemberData(nameof(Interruptions))]
    public void A_procedure_survives(string key, string phase, string loss)
    {
        using var world = Started(key);
        var (scene, cluster) = (world.Scene, world.Cluster);
        scene.Until(() => world.Find(key)?.Phase == phase);
        Lose(world, key, loss);

        // The administrator starts whatever has stopped, except a node that has left.
        scene.Stays(() => true, seconds: 90);
        cluster.Hosts.Where(
            host => world.Cib.Revision == 0 || world.Cib.Configuration.Nodes.Any(one => one.Name == host.Name))
            .ToList().ForEach(host => cluster.Boot(host.Name));
        scene.Until(() => world.Find(key) is { IsActive: false } && cluster["n2"].View is { IsActive: true }, 700);

        var end = world.Find(key)!;
        Assert.True(end.State == "done" || loss != "driver's daemon", end.Error);
        if (end.State == "done")
        {
            AssertEffect(world, key);
        }
        else if (end is { State: "failed" } && (key != Patch || end.Phase != NodePatch.Queued))
        {
            scene.Stays(() => true, seconds: 10);
            Assert.Contains(Conditions.Of(world.InputOf("n2")), one => one.Kind.Code is "procedure-failed" or "patch-failed");
            world.Send("n2", "cancel", key);
            scene.Until(() => world.Find(key)?.State == "canceled");
        }

        scene.Until(() => world.IsServing && PatchLock.Of(world.Cib) is null);
        scene.Stays(() => cluster["n1"].Daemon is not null && cluster["n2"].Daemon is not null, seconds: 20);
    }

    [Theory]
    [InlineData(Leave), InlineData(Patch), InlineData(Restart), InlineData(Reclone)]
    public void Another_node_drives_if_the_coordinator_has_not_reported(string key)
    {
        using var world = Started(key, silent: "n1");
        Assert.Equal((true, "n2"), (world.Cluster["n1"].View!.IsCoordinator, world.Driver));
        List<string> phases = [];
        world.Scene.Until(() =>
        {
            phases.AddRange(world.Find(key) is { } one && !phases.Contains(one.Phase) ? [one.Phase] : []);
            return world.Find(key)?.State == "done";
        });
        Assert.Equal(s_phases[key], string.Join(' ', phases));
        AssertEffect(world, key);
    }

    [Fact]
    public void A_stop_moves_nothing_and_fences_nobody()
    {
        using var world = Started(Stop);
        world.Scene.Stays(() => world.Scene.Where("web") is "n3" or "", seconds: 30);
        Assert.All(world.Cluster.Hosts, host => Assert.True(host.Daemon is null && host.Truth.Running.Count == 0));
        world.Cluster.Boot("n1");
        world.Cluster.Boot("n2");
        world.Scene.Until(() => world.IsServing && world.Find(Stop)?.State == "done");
        Assert.Empty(world.Cib.Status.Fencing);
    }

    [Fact]
    public void A_stop_that_times_out_is_undone()
    {
        using var world = new ProcedureScene();
        world.Cluster["n3"].AgentFaults = new AgentFaults { StopDelay = TimeSpan.FromSeconds(15) };
        world.Send("n1", "start", Stop, timeout: 5);
        world.Scene.Until(() => world.Find(Stop) is { State: "failed", Code: ExitCode.TimedOut });
        world.Scene.Until(() => !world.IsServing);
        world.Scene.Until(() => world.IsServing);
    }

    [Theory, InlineData("n2"), InlineData("n1")]
    public void A_failover_ends_a_rolling_restart(string restarting)
    {
        using var world = Started(Restart);
        world.Scene.Until(() => DatabaseView.Find(world.Cib, "db")!.Published(restarting, "request") is not null);
        var (served, target) = (world.Served.Count, DatabaseView.Find(world.Cib, "db")!.Primary == "n3" ? "n2" : "n3");
        world.Scene.Commit(new CibChange.RequestMove("dbs", target, "", world.Scene.Now));
        world.Scene.Until(() => world.Find(Restart) is { State: "failed", Code: ExitCode.NotAchieved });
        world.Scene.Stays(() => world.Served.Count == served, seconds: 20);
    }

    [Theory, InlineData("restart", "n2"), InlineData("switchover", "n1")]
    public void A_rolling_restart_ends_if_a_server_does_not_return_as_a_replica(string phase, string node)
    {
        using var world = Started(Restart);
        world.Scene.Until(() => world.Find(Restart)?.Phase == phase);
        world.Scene.Commit(new CibChange.SetAttribute(node, "#finding-db", "database-not-replicating access denied", false, ""));
        world.Scene.Until(() => world.Find(Restart) is { State: "failed", Code: ExitCode.NotAchieved }, 40);
        Assert.Contains($"{node} has not returned as a replica (access denied)", world.Find(Restart)!.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_rolling_restart_names_the_warning_that_refuses_it_or_that_it_waits_for()
    {
        using var world = Started(Restart);
        void Report(string? note, string node = "n2") =>
            world.Scene.Commit(new CibChange.SetAttribute(node, "mariadb-note-db", note, IsPermanent: false, ""));
        string Text() => DatabaseRestart.Kind.Describe(world.Find(Restart)!);
        world.Scene.Until(() => world.Served.Count == 1);
        Report("WAL is not archived");
        world.Scene.Until(() => Text().EndsWith("because n2 reports \"WAL is not archived\".", StringComparison.Ordinal));
        Report(null);
        world.Scene.Until(() => world.Served.Count == 2);
        Assert.DoesNotContain("archived", Text(), StringComparison.Ordinal);
        world.Scene.Until(() => world.Find(Restart)?.State == "done");
        var replica = DatabaseView.Find(world.Cib, "db")!.Primary == "n2" ? "n3" : "n2";
        Report("the disk is full", replica);
        world.Scene.Stays(() => true, seconds: 5);
        var refusal = world.Send("n1", "start", Restart).Text;
        Assert.Contains($"{replica} reports \"the disk is full\"", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void A_warning_that_needs_a_restart_holds_up_a_rolling_restart_only_after_that_restart()
    {
        using var world = new ProcedureScene("");
        void Report(string? note) => Array.ForEach(
            ["fixable", "note", "unready"],
            word => world.Scene.Commit(new CibChange.SetAttribute("n2", $"mariadb-{word}-db", note, false, "")));
        world.Scene.Commit(new CibChange.RequestMove("dbs", "n1", "", world.Scene.Now));
        Report("it does not listen");
        world.Scene.Stays(() => true, seconds: 5);
        Assert.NotNull(world.Send("n3", "start", Restart, timeout: 300).Procedure);
        world.Scene.Until(() => world.Served.Count == 1);
        world.Scene.Stays(() => world.Served.Count == 1, seconds: 20);
        Assert.Contains("n2 reports \"it does not listen\"", DatabaseRestart.Kind.Describe(world.Find(Restart)!), StringComparison.Ordinal);
        Report(null);
        world.Scene.Until(() => world.Find(Restart)?.State == "done");
    }

    [Theory, InlineData("promote_0", 3), InlineData("monitor_1000", 2)]
    public void Only_failed_promotions_do_not_count_toward_a_migration_threshold_of_a_database(string key, int running)
    {
        using var scene = new Scene(3, isEmbedded: true);
        scene.Apply("""
            fencing.power.agent = fence_lab
            resources.db { agent = "ha:mariadb", meta.migration-threshold = 3 }
            clones.dbs { of = db, meta.promotable = true }
            """);
        scene.Until(() => scene.Cluster.World.CountOf("db") == 3);
        scene.Commit(new CibChange.SetAttribute("n2", $"fail-count-db#{key}", "3", IsPermanent: false, ""));
        scene.Stays(() => true, seconds: 30);
        Assert.Equal(running, scene.Cluster.World.CountOf("db"));
    }

    [Fact]
    public void A_rolling_restart_stops_one_instance_at_a_time()
    {
        using var world = Started(Roll);
        HashSet<string> seen = [];
        world.Scene.Until(
            () => !seen.Add(string.Concat(world.Cluster.World.WhereIs("api"))) && world.Find(Roll)?.State == "done");
        Assert.Equal(["n1n2", "n1n2n3", "n1n3", "n2n3"], seen.Order());
    }

    [Theory, InlineData(Roll, "api", "verify"), InlineData(Patch, "web", "drain")]
    public void A_failure_soon_after_a_start_halts_the_procedure(string key, string resource, string phase)
    {
        using var world = Started(key);
        world.Scene.Until(() => world.Find(key)?.Phase == phase);
        world.Scene.Stays(() => world.Find(key)!.Phase == phase, seconds: 8);
        var host = world.Cluster[world.Cluster.World.WhereIs(resource)[0]];
        host.Truth.Running.Remove(resource);
        host.Node!.Tell(new Actors.Execution.ExecutorMessage.MonitorNow(resource), null);
        world.Scene.Until(() => world.Find(key)!.State == "failed");
        Assert.Equal(phase, world.Find(key)!.Phase);
        Assert.Contains($"{resource} failed on {host.Name}", world.Find(key)!.Error, StringComparison.Ordinal);
        world.Scene.Until(() => world.Scene.Where("web") == "n3" && world.Cluster.World.CountOf("api") == 3);
    }

    [Fact]
    public void A_rebuild_that_the_agent_gives_up_has_failed()
    {
        using var world = Started(Reclone);
        world.AgentsGiveUp = true;
        world.Scene.Until(() => world.Find(Reclone) is { IsActive: false });
        Assert.Equal("failed", world.Find(Reclone)!.State);
    }

    [Fact]
    public void The_last_replica_leaves_with_a_warning_and_the_blocked_writes_are_an_outage()
    {
        using var world = Started(Leave);
        world.Scene.Until(() => world.Find(Leave)?.State == "done");
        world.Scene.Stays(() => true, seconds: 40);
        Assert.NotEqual("DOWN", StatusView.Of(world.InputOf("n1")).State);
        Assert.NotEmpty(world.Send("n2", "start", "cluster-leave/n2").Warning);
        world.Scene.Until(() => world.Find("cluster-leave/n2")?.State == "done");
        Assert.Contains(Conditions.Of(world.InputOf("n1")), one => one.Kind == DatabaseConditions.WritesBlocked);
    }

    [Fact]
    public void Two_nodes_that_leave_together_take_turns()
    {
        using var world = Started(Leave);
        world.Send("n2", "start", "cluster-leave/n2");
        world.Scene.Until(() => world.Cib.Configuration.Nodes.Count == 1 && world.Scene.Where("web") == "n1");
        Assert.Empty(world.Cib.Status.Fencing);
    }

    [Theory]
    [InlineData(Restart, Reclone), InlineData(Reclone, Restart), InlineData(Stop, Restart), InlineData(Patch, Patch)]
    public void A_conflicting_request_is_refused(string first, string second)
    {
        using var world = Started(first);
        world.Scene.Until(() => ProcedureRules.Of(world.Cluster["n3"].View!.Cib).Count > 0);
        Assert.True(world.Send("n3", "start", second) is { Procedure: null, Code: ExitCode.Refused });
    }

    private static ProcedureScene Started(string key, string silent = "")
    {
        var world = new ProcedureScene(silent);
        world.Scene.Commit(new CibChange.RequestMove("dbs", "n1", "", world.Scene.Now));
        world.Scene.Stays(() => true, seconds: 5);
        var decision = world.Send("n3", "start", key, timeout: 300);
        Assert.True(decision.Procedure is not null, decision.Text);
        RunPatchClient(world, world.Cluster["n3"].Truth.Boots);
        return world;
    }

    private static void RunPatchClient(ProcedureScene world, int boot)
    {
        var (cluster, host) = (world.Cluster, world.Cluster["n3"]);
        if (host.Truth.Boots != boot || cluster.Procedures!.Clients.Count == 0)
        {
            return;
        }

        var seen = host.View is { IsActive: true } ? world.Find(Patch) : null;
        if (seen is { State: "running", Phase: NodePatch.Reboot })
        {
            cluster.Leave("n3", keepsResources: false, away: TimeSpan.Zero);
            return;
        }

        if (seen is { State: "running", Phase: NodePatch.Update })
        {
            Assert.Empty(host.Truth.Running);
            world.Served.Add("update n3");
            world.Send("n3", "continue", Patch);
        }

        cluster.Scheduler.After(TimeSpan.FromSeconds(2), () => RunPatchClient(world, boot));
    }

    private static void Lose(ProcedureScene world, string key, string loss)
    {
        var cluster = world.Cluster;
        world.Scene.Until(() => cluster.Hosts.Any(host => host.View is { } view && ProcedureRules.IsDriver(view)));
        List<string> hosts = loss switch
        {
            "driver's daemon" or "driver's host" => [world.Driver],
            "n3's daemon" => ["n3"],
            "quorum" => ["n1", "n2"],
            "all hosts" => ["n1", "n2", "n3"],
            _ => [],
        };
        var isDaemon = loss.EndsWith("daemon", StringComparison.Ordinal);
        hosts.RemoveAll(name => cluster[name].Daemon is null);
        hosts.ForEach(isDaemon ? cluster.KillDaemon : cluster.PowerOff);
        cluster.Scheduler.After(TimeSpan.FromSeconds(isDaemon ? 1 : 60), () => hosts.ForEach(cluster.Boot));
        if (loss == "client")
        {
            cluster.Procedures!.Clients.Clear();
        }
        else if (loss == "cancel")
        {
            var latest = cluster.Hosts.MaxBy(host => host.View?.CommitIndex)!;
            var isTooLate = world.Find(key)!.Phase is "stop-daemons" or "stop-daemon" or "remove";
            Assert.Equal(isTooLate, world.Send(latest.Name, "cancel", key).Procedure is null);
        }
    }

    private static void AssertEffect(ProcedureScene world, string key)
    {
        var served = string.Join(", ", world.Served.Distinct());
        Assert.Equal(
            key switch { Restart => "restart n2, restart n3, restart n1", Reclone => "reclone n3", Patch => "update n3", _ => "" },
            served);
        Assert.Equal(key == Leave ? 2 : 3, MemberList.Of(world.Cib.Configuration)!.Members.Count);
        Assert.True(key != Stop || world.Cluster.Hosts.All(host => host.Incarnation > 1));
        Assert.True(key != Patch || StatusView.Of(world.InputOf("n2")).Nodes.All(node => node.State != "drained"));
    }
}
