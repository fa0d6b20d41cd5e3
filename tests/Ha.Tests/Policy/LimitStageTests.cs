using Ha.Actors.Fencing;
using Ha.Actors.Transition;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Tests.Policy;

/// <summary>How many operations begin at once, and how often fencing is tried.</summary>
public sealed class LimitStageTests
{
    // What runs and what is ready, as NODE:TASK; what begins.
    [Theory]
    [InlineData(0, 0, -1, "a:start", "a:start a:stop b:start", "a:start a:stop b:start")]
    [InlineData(2, 0, -1, "a:start", "a:start b:start", "a:start")]
    [InlineData(0, 1, -1, "a:start", "a:stop b:start b:stop", "b:start")]
    [InlineData(0, 2, -1, "a:start", "a:stop a:start b:start", "a:stop b:start")]
    [InlineData(0, 0, 1, "a:migrate_to", "a:migrate_to a:start b:migrate_from b:migrate_from", "a:start b:migrate_from")]
    [InlineData(0, 0, 0, "", "a:migrate_to b:stop", "b:stop")]
    public void Begin_within_the_limits_in_their_order(
        int batch, int node, int migrations, string running, string ready, string begun)
    {
        var graph = new TransitionGraph { BatchLimit = batch, NodeActionLimit = node, MigrationLimit = migrations };
        var operations = Pairs(ready).Select((one, number) => new GraphAction
        {
            Id = number,
            Kind = ActionKind.Operation,
            Node = one.Node,
            Task = one.Task,
            Key = $"r_{one.Task}_0",
        });
        var cib = Cib.Empty with
        {
            Status = new Status
            {
                Nodes = Pairs(running).GroupBy(one => one.Node).Select(one => new NodeState
                {
                    Name = one.Key,
                    Id = one.Key,
                    History = one.Select(pair => new ResourceHistory
                    {
                        ResourceId = "r",
                        Agent = new AgentName("ocf", "heartbeat", "Dummy"),
                        Entries = [new HistoryEntry { Id = "1", Operation = pair.Task, Status = OperationStatus.Pending }],
                    }).ToValueList(),
                }).ToValueList(),
            },
        };
        Assert.Equal(begun, string.Join(' ', LimitStage.Within(operations, graph, cib).Select(one => $"{one.Node}:{one.Task}")));
    }

    [Theory]
    [InlineData(null, 3, 108)]
    [InlineData("3", 2, 104)]
    [InlineData("3", 3, 100 + 900)]
    public void Fencing_that_failed_too_often_waits_for_the_next_look(string? most, int failures, long retryAt)
    {
        var cib = Cib.Empty with
        {
            Configuration = new Configuration
            {
                Properties = most is null ? [] : [AttributeSet.Of("o", [new NameValue("fencing-max-attempts", most)])],
            },
            Status = new Status
            {
                Fencing = Enumerable.Range(0, failures).Select(number => new FencingRecord
                {
                    Id = $"{number}",
                    Target = "b",
                    Action = "reboot",
                    Executor = "a",
                    State = FencingState.Failed,
                    CompletedAt = 100,
                }).ToValueList(),
            },
        };
        Assert.Equal(retryAt, FencingNodes.RetryAt(cib, "b", 100));
    }

    private static IEnumerable<(string Node, string Task)> Pairs(string text) => text
        .Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pair => (pair.Split(':')[0], pair.Split(':')[1]));
}
