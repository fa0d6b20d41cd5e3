using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Plans the probes for resources that leave maintenance mode. An administrator may have started, stopped or
/// moved them by hand, and the cluster must not start a second copy.</summary>
/// <remarks>Unlike a cleanup, these probes keep the fail counts, and the record of how a resource was
/// started.</remarks>
public static class ResumeProbes
{
    /// <summary>Returns a graph of probes for the resources that an earlier configuration left unmanaged and the CIB's
    /// configuration does not. Returns null if there are none.</summary>
    public static TransitionGraph? Plan(Configuration before, Cib cib, long now)
    {
        var resumed = ReferenceEquals(before, cib.Configuration) || !MayBePaused(before) ? [] : Resumed(before, cib);
        if (resumed.Count == 0)
        {
            return null;
        }

        var unknown = cib.Status.Nodes.Select(state => state with
        {
            History = state.History.Where(history => !resumed.ContainsKey((history.ResourceId, state.Name)))
                .ToValueList(),
        });
        var graph = PolicyEngine.Plan(
            cib with { Status = cib.Status with { Nodes = unknown.ToValueList() } }, now, withReasons: false).Graph;
        var probes = new List<GraphAction>();

        // The pause has interrupted these migrations, and the administrator may have finished or undone them.
        var interrupted = LiveMigrations.Of(cib.Status.Nodes).Select(one => one.ResourceId).ToList();
        foreach (var state in cib.Status.Nodes)
        {
            foreach (var id in RenamedResources.NewNames(cib, state).Concat(interrupted)
                .Where(id => resumed.Remove((id, state.Name))))
            {
                probes.Add(new GraphAction
                {
                    Id = probes.Count, Kind = ActionKind.Event, Task = Tasks.LrmDelete, Key = $"{id}_delete_0",
                    Node = state.Name, ResourceId = id, TopLevelId = id,
                });
            }
        }

        foreach (var action in graph.Actions)
        {
            if (action is { Kind: ActionKind.Operation, Task: OperationName.Monitor, Interval.Ticks: 0 }
                && resumed.TryGetValue((action.ResourceId, action.Node), out var history)
                && ExpectedExitCode(history) is { } expected)
            {
                var first = probes.Count;
                foreach (var monitor in OutdatedMonitors(history, expected))
                {
                    probes.Add(new GraphAction
                    {
                        Id = probes.Count, Kind = ActionKind.Event, Task = "cancel", Key = monitor.OperationKey,
                        Node = action.Node, ResourceId = action.ResourceId, TopLevelId = action.TopLevelId,
                    });
                }

                probes.Add(action with
                {
                    Inputs = Enumerable.Range(first, probes.Count - first).ToValueList(),
                    Id = probes.Count, Hold = "", HoldCode = Cause.None, HoldEndsAfter = null,
                    TargetExitCode = expected, Meta = action.Meta.SetItem("op_target_rc", $"{expected}"),
                    Reason = "probe, because the resource's state may have changed during maintenance mode",
                });
            }
        }

        return probes.Count == 0 ? null : graph with { Actions = probes.ToValueList() };
    }

    // A probe replaces the record of a demotion. If the monitor from before the demotion stayed in the history, the
    // scheduler would conclude that the instance is still promoted, and would promote no other.
    private static IEnumerable<HistoryEntry> OutdatedMonitors(ResourceHistory history, int expected) =>
        history.Entries.Where(entry => expected != OcfExit.RunningPromoted
            && entry is { Interval.Ticks: > 0, ExpectedExitCode: OcfExit.RunningPromoted }
            && entry.Id == entry.OperationKey);

    // Returns null if a probe would overwrite what a pending recovery depends on.
    private static int? ExpectedExitCode(ResourceHistory history) => ActivityChecks.Of(history) switch
    {
        Activity.Stopped => OcfExit.NotRunning,
        Activity.Unknown => null,
        Activity.Promoted => OcfExit.RunningPromoted,
        _ => 0,
    };

    private static Dictionary<(string Resource, string Node), ResourceHistory> Resumed(Configuration before, Cib cib)
    {
        var paused = cib with { Configuration = before };
        var migrating = LiveMigrations.Of(cib.Status.Nodes).Select(one => one.ResourceId).Where(id =>
            cib.Status.Nodes.SelectMany(state => state.HistoryOf(id)?.Entries ?? [])
                .Any(entry => entry is { Status: OperationStatus.Pending, Interval.Ticks: 0 })).ToList();
        var byResource = new Dictionary<string, (bool Was, bool Is)>(StringComparer.Ordinal);
        var resumed = new Dictionary<(string, string), ResourceHistory>();

        // A resource on a node in maintenance mode is unmanaged everywhere, so it may have been moved to any node.
        var onPausedNodes = cib.Status.Nodes.Where(state => MaintenanceRules.IsNodeInMaintenance(paused, state.Name)
                && !MaintenanceRules.IsNodeInMaintenance(cib, state.Name))
            .SelectMany(ActivityChecks.PossiblyRunning).ToHashSet(StringComparer.Ordinal);
        foreach (var state in cib.Status.Nodes.Where(state => !MaintenanceRules.IsNodeInMaintenance(cib, state.Name)))
        {
            var wasPaused = MaintenanceRules.IsNodeInMaintenance(paused, state.Name);
            foreach (var history in state.History.Where(
                one => !one.Agent.IsFencing && !migrating.Contains(one.ResourceId)))
            {
                var id = history.ResourceId;
                if (!byResource.TryGetValue(id, out var unmanaged))
                {
                    byResource[id] = unmanaged = (
                        MaintenanceRules.IsUnmanaged(paused, id, ""), MaintenanceRules.IsUnmanaged(cib, id, ""));
                }

                if ((wasPaused || unmanaged.Was || onPausedNodes.Contains(id)) && !unmanaged.Is)
                {
                    resumed[(id, state.Name)] = history;
                }
            }
        }

        return resumed;
    }

    // A quick test that spares most configuration changes the comparison of every resource.
    private static bool MayBePaused(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.Of).Concat(configuration.Templates).SelectMany(one => one.Meta)
            .Concat(configuration.ResourceDefaults).Concat(configuration.Properties)
            .Concat(configuration.Nodes.SelectMany(node => node.Attributes))
            .Any(set => set.Values.Any(pair => pair.Name is "maintenance" or "maintenance-mode" or "is-managed"));
}
