using Ha.Actors.Replication;
using Ha.Daemon.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>The answers to load balancers' health checks.</summary>
public sealed class HealthCheckTests
{
    [Theory]
    [InlineData("/async", null, 200), InlineData("/sync", null, 503), InlineData("/read-only", "16MB", 200)]
    [InlineData("/replica", "1kB", 503), InlineData("/replica", "2048", 200), InlineData("/replica", "much", 503)]
    public void The_paths_and_the_lag_limit_of_Patroni_apply(string path, string? lag, int status)
    {
        var cib = CibWith(["start=0", "readable"]);
        var name = DatabaseView.Find(cib, "db")!.NameOf("behind");
        cib = CibChanges.Apply(cib, new CibChange.SetAttribute(Active(cib).Self, name, "2048", false, "")).Cib;
        Assert.Equal(status, HealthChecks.StatusOf(Active(cib), LocalFacts.None, path, lag));
    }

    [Theory]
    // The operations on this node, as name=exit code (? while pending), and the paths that return 200.
    [InlineData("monitor=7", "")]
    [InlineData("start=?", "")]
    [InlineData("start=0", "/active/db /unpromoted/db-clone")]
    [InlineData("start=0 readable", "/active/db /unpromoted/db-clone /replica")]
    [InlineData("start=0 promote=?", "")]
    [InlineData("start=0 promote=0 check=8", "/active/db /primary /promoted/db")]
    [InlineData("start=0 promote=0 check=9", "")]
    [InlineData("promote=0 demote=?", "")]
    public void A_role_is_reported_only_while_the_resource_surely_has_it(string operations, string expected)
    {
        var cib = CibWith(operations.Split(' '));
        string[] paths = ["/active/db", "/primary", "/promoted/db", "/unpromoted/db-clone", "/replica"];
        var serving = paths.Where(path => HealthChecks.StatusOf(Active(cib), LocalFacts.None, path) == 200);
        Assert.Equal(expected, string.Join(' ', serving));
        Assert.All(paths, path => Assert.Equal(503, HealthChecks.StatusOf(Alone(cib), LocalFacts.None, path)));
        Assert.All(["/", "/active/other", "/primary/db/more"], path => Assert.Equal(404, HealthChecks.StatusOf(Active(cib), LocalFacts.None, path)));
    }

    [Fact]
    public void A_node_without_quorum_reports_a_role_until_it_gives_it_up()
    {
        var cib = CibWith(["start=0", "promote=0"]);
        var kept = new LocalFacts { WasActive = true };
        var failure = new CibChange.RecordResult(
            "n1", "db", new AgentName("ha", null, "redis"), new HistoryEntry { Id = "", Operation = "monitor" },
            new OperationFailure(false), 0);
        Assert.Equal(200, HealthChecks.StatusOf(Alone(cib), kept, "/primary"));
        Assert.Equal(200, HealthChecks.StatusOf(Alone(cib), kept with { StopsBegun = ["other"] }, "/primary"));
        Assert.Equal(503, HealthChecks.StatusOf(Alone(cib), kept with { StopsBegun = ["db"] }, "/primary"));
        Assert.Equal(503, HealthChecks.StatusOf(Alone(cib), kept with { Results = [failure] }, "/primary"));
    }

    [Fact]
    public void Without_fencing_a_node_that_is_cut_off_reports_no_role()
    {
        var configuration = ClusterFileReader.ReadText(
            "cluster { name = t, properties.fencing-enabled = false }\nnodes { n1.id = 1, n2.id = 2 }").Configuration!;
        var cib = CibWith(["start=0"]);
        cib = cib with { Configuration = configuration with { Resources = cib.Configuration.Resources } };
        Assert.Equal(503, HealthChecks.StatusOf(Alone(cib), new LocalFacts { WasActive = true }, "/active/db"));
    }

    private static ReplicaView Active(Cib cib) => new("n1", cib, new EpochState.Active(1, ["n1"], "n1"), 9, ["n1"]);

    private static ReplicaView Alone(Cib cib) =>
        new("n1", cib, new EpochState.Inactive("No quorum.", true, TimeSpan.Zero), 9, ["n1"]) { Hosts = ["n1"] };

    private static Cib CibWith(string[] words)
    {
        var agent = new AgentName("ha", null, "redis");
        var entries = words.Where(word => word != "readable").Select(word => word.Split('=')).Select((pair, index) => new HistoryEntry
        {
            Id = pair[0],
            Operation = pair[0] == "check" ? "monitor" : pair[0],
            Interval = TimeSpan.FromSeconds(pair[0] == "check" ? 1 : 0),
            CallId = index,
            Status = pair[1] == "?" ? OperationStatus.Pending : OperationStatus.Done,
            ExitCode = pair[1] == "?" ? 0 : int.Parse(pair[1]),
        });
        static ValueList<AttributeSet> Set(string name) => [new AttributeSet { Values = [new NameValue(name, "true")] }];
        return Cib.Empty with
        {
            Configuration = Cib.Empty.Configuration with
            {
                Resources = [new Clone { Id = "db-clone", Child = new Primitive { Id = "db", Agent = agent }, Meta = Set("promotable") }],
            },
            Status = Cib.Empty.Status with
            {
                Nodes =
                [
                    new NodeState
                    {
                        Name = "n1", Id = "1", IsMember = true, Attributes = words.Contains("readable") ? Set("readable-db") : [],
                        History = [new ResourceHistory { ResourceId = "db", Agent = agent, Entries = entries.ToValueList() }],
                    },
                ],
            },
        };
    }
}
