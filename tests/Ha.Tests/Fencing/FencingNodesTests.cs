using System.Text;
using Ha.Actors.Fencing;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Tests.Fencing;

/// <summary>Who fences, who waits, and who may not.</summary>
public sealed class FencingNodesTests
{
    private const long Now = 1_800_000_000;

    [Theory]
    // constraints; where the device is watched; ends of fencings so far: "executor>target" with + for done; who is next,
    // and after how many seconds
    [InlineData("", "", "", "n1 0")]
    [InlineData("", "n3", "", "n3 0")]
    [InlineData("", "", "n3>n4+", "n3 0")]
    [InlineData("", "", "n1>n2", "n3 0")]
    [InlineData("", "n3", "n3>n2", "n1 0")]
    [InlineData("", "", "n1>n2 n3>n2", "n4 0")]
    [InlineData("", "", "n1>n2 n3>n2 n4>n2", "n1 2")]
    [InlineData("", "", "n1>n2 n3>n2 n4>n2 n1>n2", "n3 0")]
    [InlineData("", "", "n1>n2 n3>n2 n4>n2 n1>n2 n3>n2 n4>n2", "n1 4")]
    [InlineData("", "", "n1>n2 n1>n2+", "n1 0")]
    [InlineData("no { rsc = power, node = n1, score = -INFINITY }", "", "", "n3 0")]
    [InlineData("no { rsc = power, node = n3, score = -INFINITY }", "", "n1>n2", "n4 0")]
    [InlineData("no { rsc = power, node = n3, score = -INFINITY }", "", "n1>n2 n4>n2", "n1 2")]
    public void Any_member_may_fence_and_who_failed_least_is_next(
        string constraints, string watchedOn, string before, string expected)
    {
        var cib = Of(constraints, "");
        cib = cib with
        {
            Status = cib.Status with
            {
                Nodes = cib.Status.Nodes.Select(node => node.Name == watchedOn ? node with { History = [Started("power", 1)] }
                    : node.Name == "n2" ? node with { IsMember = false } : node).ToValueList(),
                Fencing = before.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(RecordOf).ToValueList(),
            },
        };
        Assert.Equal(
            expected, $"{FencingNodes.ChooseExecutor(cib, "n2", "n1", Now)} {(FencingNodes.RetryAt(cib, "n2", Now) ?? Now) - Now}");
    }

    [Theory]
    [InlineData("", "n1", "")]
    [InlineData("no { rsc = power, node = n1, score = -INFINITY }", "n1", "power")]
    [InlineData("no { rsc = power, node = n1, score = -INFINITY }", "n3", "")]
    [InlineData("no { rsc = power, node = n1, score = -5 }", "n1", "power")]
    [InlineData("no { rsc = power, rule { score = -INFINITY, expressions = [{ attribute = \"#uname\", operation = ne, value = n3 }] } }", "n1", "power")]
    [InlineData("no { rsc = web, node = n1, score = -INFINITY }", "n1", "")]
    public void A_device_may_be_used_wherever_no_constraint_forbids_it(
        string constraints, string node, string expected) =>
        Assert.Equal(expected, string.Join(' ', FencingFacts.ForbiddenDevices(Of(constraints, ""), node, Now)));

    [Theory]
    // option; where web (priority 10) and other (priority 1) run; who is to be fenced, and how long that waits
    [InlineData("priority-fencing-delay = 15s", "n1", "n2", "n1", "15")]
    [InlineData("priority-fencing-delay = 15s", "n1", "n2", "n2", "0")]
    [InlineData("priority-fencing-delay = 15s", "n1", "n1", "n2", "0")]
    [InlineData("priority-fencing-delay = 15s", "", "", "n1", "-")]
    [InlineData("", "n1", "n2", "n1", "-")]
    public void The_node_with_more_to_lose_is_fenced_later(
        string option, string web, string other, string target, string expected)
    {
        var cib = Of("", option, count: 2);
        cib = cib with
        {
            Status = cib.Status with
            {
                Nodes = cib.Status.Nodes.Select(node => node with
                {
                    History = [.. new[] { (web, Started("web", 1)), (other, Started("other", 2)) }
                        .Where(pair => pair.Item1 == node.Name).Select(pair => pair.Item2)],
                }).ToValueList(),
            },
        };
        ValueList<string> present = [target == "n1" ? "n2" : "n1"];
        var delay = FencingFacts.PriorityDelay(cib, present, target, Now);
        Assert.Equal(expected, delay is { } wait ? $"{wait.TotalSeconds}" : "-");
    }

    [Theory]
    // seconds since the fencing was asked for; since the target joined; whether it gave its account; how long to wait
    [InlineData(60, 1, false, "4")]       // a new program: what was feared may be over
    [InlineData(60, 1, true, "-")]        // it did, and is feared all the same
    [InlineData(60, 5, false, "-")]       // it says nothing
    [InlineData(1, 60, false, "-")]       // it was asked for since
    public void A_target_that_has_joined_since_gives_its_account_first(
        int asked, int joined, bool isUp, string expected)
    {
        var cib = Of("", "");
        var state = cib.Status.Find("n2")! with { IsMember = true, IsProcessUp = isUp, ProcessSince = Now - joined };
        var record = new FencingRecord { Id = "f", Target = "n2", Action = "reboot", RequestedAt = Now - asked };
        var wait = FencingFacts.ReportDueIn(cib with { Status = cib.Status.With(state) }, record, Now);
        Assert.Equal(expected, wait is { } time ? $"{time.TotalSeconds}" : "-");
    }

    private static Cib Of(string constraints, string option, int count = 4)
    {
        var names = Enumerable.Range(1, count).Select(number => $"n{number}").ToList();
        var text = $$"""
            cluster { name = t, properties { {{option}} } }
            nodes { {{string.Join(", ", names.Select(name => $"{name} {{ id = {name[1..]} }}"))}} }
            fencing { power { agent = fence_t, targets = [{{string.Join(", ", names)}}] } }
            resources {
              web { agent = "ocf:t:web", meta { priority = 10 } }
              other { agent = "ocf:t:web", meta { priority = 1 } }
            }
            constraints { location { {{constraints}} } }
            """;
        var read = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(text))]);
        Assert.True(read.Configuration is not null, string.Join('\n', read.Diagnostics));
        return new CibChange[]
        {
            new CibChange.SetConfiguration(read.Configuration, text, null, ""),
            new CibChange.StartEpoch(
                1, names.Select(name => new EpochMember(name, name)).ToValueList(), names.ToValueList(), "n1", [], Now),
        }
        .Concat(names.Select(name => new CibChange.ReportNode(name, name, [], 0, Now)))
        .Aggregate(Cib.Empty, static (soFar, change) => CibChanges.Apply(soFar, change).Cib);
    }

    private static ResourceHistory Started(string id, int call) => new()
    {
        ResourceId = id,
        Agent = id == "power" ? new AgentName("stonith", null, "fence_t") : new AgentName("ocf", "t", "web"),
        Entries = [new HistoryEntry { Id = $"{id}_last_0", Operation = "start", CallId = call, TransitionKey = "1:1:0:x" }],
    };

    private static FencingRecord RecordOf(string text, int number)
    {
        var parts = text.TrimEnd('+').Split('>');
        return new FencingRecord
        {
            Id = $"{number}",
            Target = parts[1],
            Action = "reboot",
            Executor = parts[0],
            Device = "power",
            State = text.EndsWith('+') ? FencingState.Succeeded : FencingState.Failed,
            CompletedAt = Now,
        };
    }
}
