using System.Text;
using Ha.Actors.Execution;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;

namespace Ha.Tests.Execution;

/// <summary>An agent that says at the first look that no host can run its resource this way: an address, for instance,
/// that is a host's own.</summary>
public sealed class RefusalTests
{
    private const string Text = """
        cluster { name = t, properties { fencing-enabled = false } }
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        resources { web { agent = "ocf:lab:web" } }
        """;

    private static readonly AgentName s_agent = new("ocf", "lab", "web");

    [Fact]
    public void What_one_host_refuses_is_not_started_on_another_after_its_stop()
    {
        var read = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(Text))]);
        Assert.NotNull(read.Configuration);
        var members = new EpochMember[] { new("n1", "in1"), new("n2", "in2") }.ToValueList();
        var cib = new CibChange[]
        {
            new CibChange.SetConfiguration(read.Configuration, Text, null, ""),
            new CibChange.StartEpoch(1, members, ["n1", "n2"], "n1", [], 1),
            new CibChange.ReportNode("n1", "in1.0", [], 0, 1),
            new CibChange.ReportNode("n2", "in2.0", [], 0, 1),
            Answer("n1", "monitor", expected: 7, code: 6, 1),
            Answer("n2", "monitor", expected: 7, code: 7, 2),
            Answer("n1", "stop", expected: 0, code: 0, 3),
        }.Aggregate(Cib.Empty, static (cib, change) => CibChanges.Apply(cib, change).Cib);

        Assert.Empty(Starts(cib));
        Assert.Equal(["n1"], Starts(CibChanges.Apply(cib, new CibChange.Cleanup("web", null, "")).Cib).Select(start => start.Node));
    }

    private static IEnumerable<GraphAction> Starts(Cib cib) =>
        PolicyEngine.Plan(cib, 21).Graph.Actions.Where(action => action.Task == "start");

    private static CibChange.RecordResult Answer(string node, string operation, int expected, int code, int call) =>
        ResultRules.Record(
            new OperationIntent
            {
                Node = node,
                ResourceId = "web",
                Agent = s_agent,
                Entry = new HistoryEntry
                {
                    Id = "web_last_0",
                    Operation = operation,
                    OperationKey = $"web_{operation}_0",
                    TransitionKey = $"{call}:1:{expected}:t",
                },
                Timeout = TimeSpan.FromSeconds(20),
                Parameters = [],
            },
            new AgentResult(OperationStatus.Done, code, "", TimeSpan.Zero), node, isStartFailureFatal: true, 1);
}
