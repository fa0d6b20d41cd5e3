using Ha.Policy;

namespace Ha.Tests.Policy;

/// <summary>A running clone changes while another resource depends on it.</summary>
public sealed class CloneChangeTests
{
    private const string Base = """
        cluster.name = t
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        fencing.power { agent = fence_lab, targets = [n1, n2] }
        resources { x { agent = "ocf:lab:x", params.size = 1 }, app.agent = "ocf:lab:app" }
        clones.xc.of = x
        constraints.order.o { first = xc, then = app }
        constraints.colocation.k { rsc = app, with-rsc = xc, score = INFINITY }
        constraints.location.home { rsc = app, node = n1, score = 100 }

        """;

    private const string Unique = "clones.xc.meta.globally-unique = true\n";
    private const string Resized = "resources.x.params.size = 2\n";
    private const string SlowStop = "resources.x.op.stop.timeout = 120s\n";
    private const string Migrating = "resources.app.meta.allow-migrate = true\n";
    private const string Away = "constraints.location.home.node = n2\n";

    private readonly PolicyWorld _world = new(0);

    [Fact]
    public void An_instance_that_an_ordering_restarts_is_promoted_before_its_monitor_runs()
    {
        const string Promotable = """
            clones.xc.meta.promotable = true
            resources.x.op.monitor { interval = 9s, role = Promoted }
            resources.disk.agent = "ocf:lab:disk"
            constraints.order.storage { first = disk, then = xc }
            constraints.location.primary { rsc = xc, node = n1, role = Promoted, score = 100 }

            """;
        Start(Promotable);
        Assert.Equal(
            ["demote x n1", "stop x n1", "start x n1", "promote x n1", "monitor x n1"],
            Change(Promotable + "resources.disk.params.size = 2").Where(line => line.Split(' ') is [_, "x", "n1", ..]));
    }

    [Theory]
    [InlineData(Unique, "")]
    [InlineData("", Unique)]
    [InlineData("clones.xc.meta { clone-node-max = 2, clone-max = 4 }\n", "")]
    [InlineData(Unique + "clones.xc.meta.promotable = true\n", "clones.xc.meta.promotable = true\n")]
    public void Instances_stop_under_their_old_names_when_uniqueness_changes(string before, string after)
    {
        var started = Instances(Start(before), "start");
        var log = Change(after);
        Assert.Equal(started, Instances(log, "stop"));
        AssertAppRestartsAroundTheClone(log);
        Assert.DoesNotContain(_world.Cib.Status.Nodes.SelectMany(node => node.History), history =>
            started.Exists(line => line.StartsWith($"{history.ResourceId} ", StringComparison.Ordinal)));

        Assert.Equal(Instances(log, "start"), Instances(Change(after + Resized), "start"));
    }

    [Theory]
    [InlineData("", "resources.x.agent = \"ocf:lab:other\"")]
    [InlineData("", Resized)]
    [InlineData("", Unique + SlowStop)]
    [InlineData(Unique, SlowStop)]
    [InlineData(Unique, Resized)]
    public void A_stop_has_the_timeout_of_the_definition_that_is_running(string before, string after)
    {
        Start(before + SlowStop);
        _world.Do("pass 30", "");
        Assert.Equal("ok", _world.Do("cluster", Base + after));
        var stops = PolicyEngine.Plan(_world.Cib, _world.Now).Graph.Actions
            .Where(action => action is { Kind: ActionKind.Operation, Task: "stop", ResourceId: ['x', ..] }).ToList();
        Assert.Equal([120, 120], stops.Select(stop => stop.Timeout.TotalSeconds));
        Assert.All(stops, stop => Assert.Equal("120000", stop.Meta["timeout"]));
    }

    [Theory]
    [InlineData("")]
    [InlineData("clones.xc.meta.interleave = true\n")]
    public void A_resource_does_not_migrate_while_the_clone_below_it_restarts(string clone)
    {
        Start(clone + Migrating);
        var log = Change(clone + Migrating + Resized + Away);
        Assert.DoesNotContain(log, line => line.StartsWith("migrate", StringComparison.Ordinal));
        AssertAppRestartsAroundTheClone(log);
        Assert.Contains("start app n2", log);
    }

    [Fact]
    public void A_migration_waits_for_the_clone_to_start_on_the_target()
    {
        const string Ban = "constraints.location.ban { rsc = xc, score = -INFINITY, node = ";
        Start(Migrating + Ban + "n2 }");
        var log = Change(Migrating + Ban + "n1 }");
        Assert.Equal(
            ["start x n2", "migrate_to app n1", "migrate_from app n2", "stop app n1", "stop x n1"],
            log.Where(line => line.Split(' ') is [not ("monitor" or "probe" or "forget" or "cancel"), "x" or "app", ..]));
    }

    private static void AssertAppRestartsAroundTheClone(List<string> log)
    {
        var steps = log.Select(line => string.Join(' ', line.Split(' ', ':').Take(2)))
            .Where(step => step is "stop app" or "stop x" or "start x" or "start app").ToList();
        Assert.True(
            steps is ["stop app", .., "start app"] && steps.Count(step => step.EndsWith("app", StringComparison.Ordinal)) == 2,
            string.Join('\n', log));
    }

    private static List<string> Instances(List<string> log, string action) =>
    [
        .. log.Where(line => line.StartsWith($"{action} x", StringComparison.Ordinal))
            .Select(line => line[(action.Length + 1)..]).Order(StringComparer.Ordinal),
    ];

    private List<string> Start(string settings)
    {
        Assert.Equal("ok", _world.Do("cluster", Base + settings));
        _world.Do("join n1 n2", "");
        return Settle();
    }

    private List<string> Change(string settings)
    {
        _world.Do("pass 30", "");
        Assert.Equal("ok", _world.Do("cluster", Base + settings));
        return Settle();
    }

    private List<string> Settle() => [.. _world.Do("settle", "").Split('\n')];
}
