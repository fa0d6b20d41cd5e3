using System.Text;
using Ha.Actors.Execution;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Execution;

/// <summary>What a node without quorum stops by itself, for each policy.</summary>
public sealed class LocalStopTests
{
    [Theory]
    [InlineData("stop", "b a")]           // in the order of the group, from its end
    [InlineData("demote", "b a")]         // nothing here is promoted
    [InlineData("fence", "b a")]          // nobody is there to be asked
    [InlineData("suicide", "b a")]
    [InlineData("freeze", "")]
    [InlineData("ignore", "")]
    public void A_node_alone_stops_what_its_policy_says(string policy, string expected)
    {
        var cib = RunningOn("n1", policy);
        var stopped = new List<string>();
        if (LocalStopRules.MustStop(cib))
        {
            var alone = LocalStopRules.AloneWithoutQuorum(cib, "n1", stopAll: false, []);
            while (LocalStopRules.Stops(alone, cib.Configuration, "n1", stopped.Count + 1, 100) is { IsEmpty: false } stops)
            {
                var stop = Assert.Single(stops);
                stopped.Add(stop.ResourceId);
                alone = CibChanges.Apply(alone, Result("n1", stop.ResourceId, "stop", 10 + stopped.Count)).Cib;
            }
        }

        Assert.Equal(expected, string.Join(' ', stopped));
    }

    [Theory] // what ended here last, and the log does not know yet
    [InlineData("start 11, stop 12", "a")]
    [InlineData("stop 12, start 11", "a")]   // whatever the order in which it is told
    [InlineData("stop 11, start 12", "b")]
    public void What_was_done_here_counts_before_it_is_committed(string done, string expected)
    {
        var results = done.Split(", ").Select(word => word.Split(' ')).Select(word =>
        {
            var result = Result("n1", "b", word[0], int.Parse(word[1], null));
            return result with { Entry = result.Entry with { LastRun = result.At } };
        });
        var alone = LocalStopRules.AloneWithoutQuorum(RunningOn("n1", "stop"), "n1", stopAll: false, results);
        Assert.Equal([expected], LocalStopRules.Stops(alone, alone.Configuration, "n1", 1, 100).Select(stop => stop.ResourceId));
    }

    [Fact]
    public void An_agent_gets_the_configured_notify_although_no_notifications_are_sent()
    {
        var cib = RunningOn("n1", "stop", "clones.c { of = g, meta.notify = true }");
        var alone = LocalStopRules.AloneWithoutQuorum(cib, "n1", stopAll: false, []);
        Assert.Equal("true", Assert.Single(LocalStopRules.Stops(alone, cib.Configuration, "n1", 1, 100)).Meta["notify"]);
    }

    private static Cib RunningOn(string node, string policy, string more = "")
    {
        var text = $$"""
            cluster { name = t, properties { no-quorum-policy = {{policy}} } }
            nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
            fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }
            resources { a { agent = "ocf:lab:a" }, b { agent = "ocf:lab:b" } }
            groups { g { members = [a, b] } }
            {{more}}
            """;
        var read = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(text))]);
        return ((CibChange[])
        [
            new CibChange.SetConfiguration(read.Configuration!, text, null, ""),
            new CibChange.StartEpoch(
                1, [new EpochMember("n1", "i1"), new EpochMember("n2", "i2"), new EpochMember("n3", "i3")],
                ["n1", "n2", "n3"], "n2", [], 1),
            new CibChange.ReportNode("n1", "i1", [], 0, 1),
            new CibChange.ReportNode("n2", "i2", [], 0, 1),
            new CibChange.ReportNode("n3", "i3", [], 0, 1),
            Result(node, "a", "start", 1),
            Result(node, "b", "start", 2),
        ]).Aggregate(Cib.Empty, static (cib, change) => CibChanges.Apply(cib, change).Cib);
    }

    private static CibChange.RecordResult Result(string node, string resource, string operation, int call) => new(
        node, resource, new AgentName("ocf", "lab", resource),
        new HistoryEntry
        {
            Id = $"{resource}_{operation}_0",
            Operation = operation,
            OperationKey = $"{resource}_{operation}_0",
            CallId = call,
            Status = OperationStatus.Done,
            TransitionKey = $"{call}:{call}:0:test",
            LastChange = call,
        },
        null, call);

    [Theory]
    [InlineData("true", "n1 n2", false)]
    [InlineData("true", "n1", false)]       // they wait until this one is fenced
    [InlineData("false", "n1 n2", false)]   // a program is away, as while it is upgraded: nobody is there to go on
    [InlineData("false", "n1", true)]
    [InlineData("false", "", true)]         // the engine itself is gone
    public void Without_fencing_a_lost_host_may_go_on(string fencing, string seen, bool expected)
    {
        var file = Ha.InformationBase.ConfigFile.ClusterFileReader.Read([("c", System.Text.Encoding.UTF8.GetBytes(
            $"cluster {{ name = t, properties {{ fencing-enabled = {fencing} }} }}\nnodes {{ n1 {{ id = 1 }}, n2 {{ id = 2 }} }}"))]);
        Assert.Equal(expected, LocalStopRules.MayOthersTakeOver(
            Cib.Empty with { Configuration = file.Configuration! },
            seen.Split(' ', StringSplitOptions.RemoveEmptyEntries).ToValueList()));
    }
}
