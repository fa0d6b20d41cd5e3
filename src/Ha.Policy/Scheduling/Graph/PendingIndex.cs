using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Graph;

/// <summary>An index by resource of the non-recurring operations that are pending on online nodes.</summary>
internal sealed class PendingIndex
{
    private readonly Dictionary<(string History, int Node), HistoryEntry> _entries = [];
    private readonly PolicyRun _run;

    public PendingIndex(PolicyRun run)
    {
        _run = run;
        foreach (var node in run.Nodes)
        {
            foreach (var history in node is { IsOnline: true, IsPending: false } ? node.State?.History ?? [] : [])
            {
                foreach (var entry in history.Entries)
                {
                    if (entry is { Status: OperationStatus.Pending, Interval.Ticks: 0 })
                    {
                        _entries.TryAdd((history.ResourceId, node.Index), entry);
                    }
                }
            }
        }
    }

    /// <summary>Returns a resource's pending operation and its node; null if there is none. Anonymous clone instances
    /// are distinguished by their nodes.</summary>
    public (HistoryEntry Entry, PolicyNode Node)? Of(PolicyResource resource)
    {
        if (_entries.Count == 0)
        {
            return null;
        }

        foreach (var node in _run.Nodes)
        {
            if (_entries.TryGetValue((resource.HistoryId, node.Index), out var entry)
                && (resource.IsGloballyUnique || resource.ActiveOn.Contains(node) || resource.AssignedTo == node
                    || resource.PendingNode == node))
            {
                return (entry, node);
            }
        }

        return null;
    }
}
