using System.Text;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Tests.Execution;

/// <summary>A host that was lost, whose service runs elsewhere by now, comes back.</summary>
public sealed class ReturnTests
{
    private const string Text = """
        cluster { name = t, properties { fencing-enabled = false } }
        nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
        resources { web { agent = "ocf:lab:web" }, app { agent = "ocf:lab:app" } }
        constraints { order { first { first = web, then = app } } }
        """;

    [Fact]
    public void What_runs_well_is_not_stopped_for_what_the_host_said_before_it_was_lost()
    {
        var read = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(Text))]);
        Assert.NotNull(read.Configuration);
        EpochMember One(string name) => new(name, "i" + name);
        var cib = new CibChange[]
        {
            new CibChange.SetConfiguration(read.Configuration, Text, null, ""),
            new CibChange.StartEpoch(1, [One("n1"), One("n2"), One("n3")], ["n1", "n2", "n3"], "n1", [], 1),
            new CibChange.ReportNode("n1", "in1.0", [], 0, 1),
            new CibChange.ReportNode("n2", "in2.0", [], 0, 1),
            new CibChange.ReportNode("n3", "in3.0", [], 0, 1),
            Result("n1", "web", "monitor", 7, 1), Result("n1", "app", "monitor", 7, 2),
            Result("n3", "web", "monitor", 7, 1), Result("n3", "app", "monitor", 7, 2),
            Result("n2", "app", "monitor", 7, 1),
            Result("n2", "web", "start", 0, 2),
            Result("n3", "app", "start", 0, 3),
            new CibChange.StartEpoch(2, [One("n1"), One("n3")], ["n1", "n3"], "n1", [], 10),
            Result("n1", "web", "start", 0, 3),
            new CibChange.StartEpoch(3, [One("n1"), One("n2"), One("n3")], ["n1", "n2", "n3"], "n1", [], 20),
        }.Aggregate(Cib.Empty, static (cib, change) => CibChanges.Apply(cib, change).Cib);

        Assert.DoesNotContain(Stops(cib), _ => true);
        var joined = CibChanges.Apply(cib, new CibChange.ReportNode("n2", "in2.1", [], cib.Status.Sequence, 21)).Cib;
        Assert.DoesNotContain(Stops(joined), _ => true);
    }

    private static IEnumerable<string> Stops(Cib cib) => PolicyEngine.Plan(cib, 21).Graph.Ready()
        .Where(action => action.Task == "stop").Select(action => $"{action.Key} on {action.Node}");

    private static CibChange.RecordResult Result(string node, string resource, string operation, int code, int call) =>
        new(node, resource, new AgentName("ocf", "lab", resource), new HistoryEntry
        {
            Id = $"{resource}_last_0",
            Operation = operation,
            OperationKey = $"{resource}_{operation}_0",
            TransitionKey = $"{call}:{node}:{code}:t",
            CallId = call,
            ExitCode = code,
        }, null, 1);
}
