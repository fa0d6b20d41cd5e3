using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Transition;

/// <summary>Limits how many ready operations start at once, according to batch-limit, node-action-limit and
/// migration-limit. The rest start when a running operation finishes.</summary>
public static class LimitStage
{
    /// <summary>Returns the operations that fit within the limits, in their original order.</summary>
    /// <param name="operations">The operations that are ready.</param>
    /// <param name="graph">The graph, which carries the limits.</param>
    /// <param name="cib">The CIB, which shows the pending operations.</param>
    public static List<GraphAction> Within(IEnumerable<GraphAction> operations, TransitionGraph graph, Cib cib)
    {
        if (!graph.HasLimits)
        {
            return [.. operations];
        }

        var running = cib.Status.Nodes.SelectMany(node => node.History.SelectMany(history => history.Entries)
            .Where(entry => entry is { Status: OperationStatus.Pending, Interval.Ticks: 0 })
            .Select(entry => (node.Name, IsMigration: IsMigration(entry.Operation)))).ToList();
        var begun = new List<GraphAction>();
        foreach (var operation in operations)
        {
            var onNode = running.Where(one => one.Name == operation.Node).ToList();
            if ((graph.BatchLimit > 0 && running.Count >= graph.BatchLimit)
                || (graph.NodeActionLimit > 0 && onNode.Count >= graph.NodeActionLimit)
                || (graph.MigrationLimit >= 0 && IsMigration(operation.Task)
                    && onNode.Count(one => one.IsMigration) >= graph.MigrationLimit))
            {
                continue;
            }

            begun.Add(operation);
            running.Add((operation.Node, IsMigration(operation.Task)));
        }

        return begun;
    }

    private static bool IsMigration(string task) => task is OperationName.MigrateTo or OperationName.MigrateFrom;
}
