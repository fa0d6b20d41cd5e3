namespace Ha.Tests.Policy;

/// <summary>A resource that fails soon after each start, on every node.</summary>
public sealed class FailingEverywhereTests
{
    private const string Base = """
        cluster.name = t
        nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
        fencing.power { agent = fence_lab, targets = [n1, n2, n3] }
        resources.app { agent = "ocf:lab:app", op.monitor.interval = 10s }

        """;

    private const string Group = """
        resources.db.agent = "ocf:lab:db"
        groups.g.members = [db, app]

        """;

    private const string Primary = """
        resources.db.agent = "ocf:lab:db"
        clones.dbc { of = db, meta.promotable = true }
        constraints.colocation.c { rsc = app, with-rsc = dbc, with-rsc-role = Promoted }
        constraints.order.o { first = dbc, first-action = promote, then = app, then-action = start }

        """;

    private const string Sticky = "rsc-defaults.resource-stickiness = 100";

    private static readonly string[] s_nodes = ["n1", "n2", "n3"];

    private readonly PolicyWorld _world = new(0);

    [Theory]
    [InlineData(Group + Sticky, "stop db ")]
    [InlineData(Group, "stop db ")]
    [InlineData(Group + "constraints.location.home { rsc = g, node = n1, score = 10 }", "stop db ")]
    [InlineData(Primary + Sticky, "demote db")]
    [InlineData(Primary, "demote db")]
    public void It_stops_moving_the_healthy_resources_that_it_depends_on(string more, string move)
    {
        Begin(more);
        Assert.InRange(FailRepeatedly(12).Count(line => line.StartsWith(move, StringComparison.Ordinal)), 2, 3);
        var later = FailRepeatedly(12);
        Assert.DoesNotContain(later, line => line.StartsWith(move, StringComparison.Ordinal));
        Assert.Contains(later, line => line.StartsWith("start app ", StringComparison.Ordinal));
    }

    [Fact]
    public void On_its_own_it_tries_each_node_in_turn()
    {
        Begin(Sticky);
        FailRepeatedly(12);
        Assert.Equal(
            3, FailRepeatedly(3).Where(line => line.StartsWith("start app ", StringComparison.Ordinal)).Distinct().Count());
    }

    private void Begin(string more)
    {
        Assert.Equal("ok", _world.Do("cluster", Base + more));
        Do("join n1 n2 n3");
        foreach (var node in s_nodes)
        {
            Do($"transient {node} master-db 10");
        }

        Do("settle");
    }

    // Returns the operations that followed the failures.
    private List<string> FailRepeatedly(int times)
    {
        var log = new List<string>();
        for (var failure = 0; failure < times; failure++)
        {
            var node = NodeOfApp();
            Assert.NotNull(node);
            Do($"answer monitor app on {node} rc 1");
            Do($"monitor app on {node}");
            Do($"answer monitor app on {node} ok");
            for (var second = 0; second == 0 || (second <= 60 && NodeOfApp() is null); second++)
            {
                log.AddRange(Do("settle").Split('\n'));
                Do("pass 1");
            }
        }

        return log;
    }

    private string? NodeOfApp()
    {
        var lines = Do("state").Split('\n');
        return s_nodes.SingleOrDefault(node => lines.Contains($"app on {node}"));
    }

    private string Do(string command) => _world.Do(command, "");
}
