using Ha.Api;
using Ha.Api.CrmTools;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Tests;

/// <summary>A built-in database agent replaces an OCF agent.</summary>
public sealed class AgentHandoverTests
{
    [Theory]
    [InlineData("pgsql", "pgdata = /d", "postgresql", "pgdata = /d/", "adopts the running servers")]
    [InlineData("pgsqlms", "pgdata = /etc/d, datadir = /d", "postgresql", "pgdata = /d", "adopts the running servers")]
    [InlineData("mysql", "", "mariadb", "datadir = /var/lib/mysql", "The replicas restart one at a time")]
    [InlineData("mariadb", "datadir = /d", "mariadb", "", "because its parameter datadir is not /d. All of them restart")]
    [InlineData("redis", "", "redis", "", "adopts the running servers")]
    public void The_servers_keep_running_if_they_are_the_same(
        string old, string oldParameters, string next, string parameters, string note)
    {
        using var scene = new Scene(3, isEmbedded: true);
        scene.Apply(FileOf($"ocf:heartbeat:{old}", oldParameters));
        scene.Commit(new CibChange.SetAttribute("n2", "master-db", "1001", IsPermanent: true, ""));
        scene.Until(() => scene.Where("vip") == "n2");
        scene.Stays(() => true, seconds: 5);

        var change = scene.ChangeOf(FileOf($"ha:{next}", parameters));
        var after = CibChanges.Apply(scene.Cib, change).Cib;
        var restarts = note.Contains("All of them", StringComparison.Ordinal);
        Assert.Contains(note, Assert.Single(HandoverNotes.Of(after)), StringComparison.Ordinal);
        Assert.Equal(restarts, PolicyEngine.Plan(after, scene.Now).Graph.Actions.Any(one => one.Task == "stop"));

        var calls = new Calls(scene.Cluster);
        scene.Cluster.AddChecker(calls);
        scene.Commit(change);
        scene.Until(() => scene.Cib.Status.Nodes.All(node => node.HistoryOf("db")?.Agent.Class == "ha"));
        scene.Stays(() => true, seconds: 10);
        calls.Old = 0;
        scene.Stays(() => scene.Where("vip") == "n2" && calls.Old == 0, seconds: 30);
        Assert.Equal(restarts, calls.Changes > 0);
        Assert.Equal(restarts ? 0 : 3, calls.Handovers);
        Assert.Equal(restarts, scene.Cib.Configuration.Nodes.Any(node => node.Attributes.FindFirst("master-db") is not null));

        // A monitor of the old agent may still be running.
        var (known, decide) = AgentTools.Find("crm_attribute");
        Assert.True(ToolOptions.TryParse(["-N", "n3", "-l", "forever", "-n", "master-db", "-v", "990"], known, out var late, out _));
        Assert.IsType<ToolOutcome.Print>(decide(late, new ToolContext(scene.Cib, "n2", true, "db:0")));
        Assert.IsType<ToolOutcome.Change>(decide(late, new ToolContext(scene.Cib, "n2", true, null)));
    }

    private static string FileOf(string agent, string parameters) => $$"""
        fencing.power.agent = fence_lab
        resources.vip.agent = "ocf:lab:a"
        resources.db { agent = "{{agent}}", params { {{parameters}} }, op.monitor.interval = 3s }
        clones.dbs { of = db, meta.promotable = true }
        constraints.colocation.with-primary { rsc = vip, with-rsc = dbs, with-rsc-role = Promoted, score = INFINITY }
        constraints.order.then { first = dbs, first-action = promote, then = vip, then-action = start }
        """;

    private sealed class Calls(SimulatedCluster cluster) : Checker(cluster)
    {
        public int Changes { get; private set; }

        public int Handovers { get; private set; }

        public int Old { get; set; }

        public override void AgentBegins(SimulatedHost host, AgentRequest request)
        {
            Changes += request.Action == OperationName.Monitor ? 0 : 1;
            Handovers += request.Meta.ContainsKey(AgentRequest.PreviousAgent) ? 1 : 0;
            Old += request.Agent.Provider == "heartbeat" ? 1 : 0;
        }
    }
}
