using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Transition;

/// <summary>An index of the operations and fencing requests that are pending in a CIB.</summary>
internal sealed class PendingWork
{
    private readonly Dictionary<(string Resource, string Node), HistoryEntry> _operations = [];
    private readonly Dictionary<(string Key, string Node), HistoryEntry> _recurring = [];
    private readonly HashSet<string> _ids = new(StringComparer.Ordinal);
    private readonly Status _status;

    public PendingWork(Cib cib)
    {
        _status = cib.Status;

        // An operation on a node that has failed never ends.
        foreach (var state in cib.Status.Nodes.Where(state => state is { IsMember: true, IsProcessUp: true }))
        {
            foreach (var history in state.History)
            {
                foreach (var entry in history.Entries)
                {
                    if (entry.Status == OperationStatus.Pending)
                    {
                        _ids.Add(entry.TransitionKey);
                        _ = entry.Interval == TimeSpan.Zero
                            ? _operations.TryAdd((history.ResourceId, state.Name), entry)
                            : _recurring.TryAdd((entry.OperationKey, state.Name), entry);
                    }
                }
            }
        }
    }

    /// <summary>True if any non-recurring operation is pending.</summary>
    public bool HasOperations => _operations.Count > 0;

    /// <summary>Returns true if the operation with this intent ID is pending.</summary>
    public bool Contains(string id) => _ids.Contains(id);

    /// <summary>Returns true if the action must wait for another operation of its resource on its node.</summary>
    public bool Blocks(GraphAction action) => _operations.ContainsKey((action.ResourceId, action.Node))
        || (action.Kind == ActionKind.Operation && _recurring.ContainsKey((action.Key, action.Node)));

    /// <summary>Returns the ID of the pending operation or fencing request that does exactly what the action would do;
    /// null if there is none.</summary>
    public string? IdOf(GraphAction action)
    {
        if (action.Kind == ActionKind.Fence)
        {
            return _status.Fencing.FirstOrDefault(record =>
                record is { State: FencingState.Pending, Action: not "on" } && record.Target == action.Node)?.Id;
        }

        var entry = action.Interval == TimeSpan.Zero
            ? _operations.GetValueOrDefault((action.ResourceId, action.Node))
            : _recurring.GetValueOrDefault((action.Key, action.Node));
        return action.Kind == ActionKind.Operation && entry is not null && entry.OperationKey == action.Key
            && entry.Digest == action.Digest && entry.ExpectedExitCode == action.TargetExitCode
            && entry.MigrateTarget == action.Meta.GetValueOrDefault("migrate_target")
            ? entry.TransitionKey : null;
    }
}
