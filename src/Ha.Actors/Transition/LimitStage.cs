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
            .Select(entry => (node.Name, Migrates: NodesOf(
                entry.Operation, node.Name, entry.MigrateSource, entry.MigrateTarget)))).ToList();
        var begun = new List<GraphAction>();
        foreach (var operation in operations)
        {
            var migrates = NodesOf(
                operation.Task, operation.Node, operation.Meta.GetValueOrDefault("migrate_source"),
                operation.Meta.GetValueOrDefault("migrate_target"));
            if ((graph.BatchLimit > 0 && running.Count >= graph.BatchLimit)
                || (graph.NodeActionLimit > 0 && running.Count(
                    one => one.Name == operation.Node) >= graph.NodeActionLimit)
                || (graph.MigrationLimit >= 0
                    && migrates.Any(node => running.Count(one => one.Migrates.Contains(node)) >= graph.MigrationLimit)))
            {
                continue;
            }

            begun.Add(operation);
            running.Add((operation.Node, migrates));
        }

        return begun;
    }

    // Each step of a migration counts toward the limit of both its nodes.
    private static string[] NodesOf(string task, string node, string? source, string? target) =>
        task is OperationName.MigrateTo or OperationName.MigrateFrom ? [source ?? node, target ?? node] : [];
}
