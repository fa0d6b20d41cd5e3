using Ha.Actors.Checks;
using Ha.Cli.Commands.Queries;
using Ha.Daemon.Hosts;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Checks;

namespace Ha.Tests.Health;

/// <summary>What follows from the record of a check that has passed.</summary>
public sealed class CheckRecordTests
{
    private const string Checked = "resources.web.check { http = /, port = 80, remote = false }";

    private const string Cloned = """
        resources.shop { agent = "ocf:lab:shop", op.monitor.interval = 10s, check { http = /, port = 80 } }
        clones.shops.of = shop
        """;

    private static readonly ProbeResult s_rejected = new("status 404") { IsDoubtful = true };

    [Fact]
    public void The_outage_is_alerted_and_comes_with_the_last_output()
    {
        var world = new HealthWorld(Checked);
        Reject(world, "web", "n2");
        var present = Conditions.Of(new HealthInput(world.View, world.Plan, world.Now, LocalFacts.None));
        var (seen, _) = ConditionMachine.Step(default, present, [], world.Now, world.Cib.Configuration, []);
        var (_, changes) = ConditionMachine.Step(seen, present, [], world.Now + 60, world.Cib.Configuration, []);
        var alerted = Assert.Single(changes).Record;
        Assert.Equal(("resource-down/web", "critical"), (alerted.Key, alerted.Severity));
        Assert.Equal(["web"], LogsCommand.FailingIn(world.Status));
        Assert.Equal(CheckRecord.Of(world.Cib, "web")!.FailedAt, ResourceJournal.LastFailureOf(world.Cib, "n2", "web"));
        Assert.Null(ResourceJournal.LastFailureOf(world.Cib, "n1", "web"));
    }

    [Fact]
    public void A_monitor_of_a_release_that_keeps_no_record_ends_the_outage()
    {
        var world = new HealthWorld(Checked);
        Reject(world, "web", "n2");
        Assert.Equal("DOWN", world.Status.State);
        world.Do("pass 1; answer monitor web on n2 rc 0; monitor web on n2");
        Assert.Equal("HEALTHY", world.Status.State);
    }

    [Fact]
    public void A_clone_is_down_only_while_all_of_its_instances_fail()
    {
        var world = new HealthWorld(Cloned);
        Reject(world, "shop", "n1");
        Reject(world, "shop", "n2");
        Assert.NotEqual("DOWN", world.Status.State);
        Reject(world, "shop", "n3");
        Assert.Equal("DOWN", world.Status.State);
        Record(world, "shop", "n2", ProbeResult.Passed);
        Assert.Equal("n1 n3", CheckRecord.Of(world.Cib, "shop")!.FailingOn);
        Assert.NotEqual("DOWN", world.Status.State);
    }

    [Fact]
    public void The_record_is_removed_with_its_check()
    {
        var world = new HealthWorld(Checked);
        Record(world, "web", "n2", ProbeResult.Passed);
        Assert.Null(CheckRecord.PendingRemoval(world.Cib));
        world.Configure("");
        world.Apply(CheckRecord.PendingRemoval(world.Cib)!);
        Assert.Equal((null, null), (CheckRecord.Of(world.Cib, "web"), CheckRecord.PendingRemoval(world.Cib)));
    }

    private static void Reject(HealthWorld world, string id, string node)
    {
        Record(world, id, node, ProbeResult.Passed, s_rejected, s_rejected, s_rejected);
        world.Do($"pass 1; answer monitor {id} on {node} rc {OcfExit.Degraded} rejected; monitor {id} on {node}");
    }

    private static void Record(HealthWorld world, string id, string node, params ProbeResult[] results)
    {
        var first = new CheckedRun(id, CheckAttributes.Of(world.Cib.Configuration)[id], CheckStreak.None, false, false);
        var run = results.Aggregate(first, (before, result) => before.After(result));
        world.Apply(CheckRecordRules.Next(world.Cib, node, run, isProgramDue: false, world.Now)!.Store(world.Cib, id));
    }
}
