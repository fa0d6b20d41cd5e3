using System.Collections.Concurrent;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Events;

/// <summary>A resource's state on one node, and when it entered that state, in Unix seconds.</summary>
internal sealed record StateTime(Activity State, long At);

/// <summary>Remembers when each resource last changed its state on each node. The CIB loses that time when a daemon
/// restarts, because its history is replaced by probes.</summary>
internal sealed class StateTimes
{
    private readonly StateFile<Dictionary<string, StateTime>> _file;
    private readonly ConcurrentDictionary<string, StateTime> _times;
    private long _index = -1;

    public StateTimes(string directory, Action<string> warn)
    {
        _file = new(
            Path.Combine(directory, "state-times.json"), LocalJson.Default.DictionaryStringStateTime, warn,
            "times of resource state changes, which are used only for display in the status");
        _times = new(_file.Load());
    }

    /// <summary>Returns when the resource last changed its state on the node, or null if unknown.</summary>
    public long? ChangedAt(string resource, string node) => _times.GetValueOrDefault($"{resource} {node}")?.At;

    /// <summary>Follows committed changes. After a gap, it first reads the history in the CIB.</summary>
    public void OnCommitted(Cib before, ReplicaView view, ValueList<CommittedChange> changes)
    {
        if (view.CommitIndex - changes.Count != _index)
        {
            foreach (var node in (changes.IsEmpty ? view.Cib : before).Status.Nodes)
            {
                foreach (var history in node.History)
                {
                    history.Entries.OrderBy(entry => entry.CallId).ToList()
                        .ForEach(entry => Add(history.ResourceId, node.Name, entry));
                }
            }
        }

        if (view.Cib.Revision != before.Revision)
        {
            ForgetRemoved(view.Cib.Configuration);
        }

        _index = view.CommitIndex;
        foreach (var committed in changes.Where(committed => committed.Refusal.Length == 0))
        {
            foreach (var result in OperationResults.Of(committed.Change))
            {
                Add(result.ResourceId, result.Node, result.Entry);
            }
        }
    }

    /// <summary>Stores the times of the configured resources for the next daemon.</summary>
    public void Save(Configuration configuration)
    {
        ForgetRemoved(configuration);
        _file.Save(() => _times.ToDictionary());
    }

    private void ForgetRemoved(Configuration configuration)
    {
        var ids = configuration.Resources.SelectMany(ResourceTree.Of).Select(resource => resource.Id).ToHashSet();
        foreach (var key in _times.Keys.Where(key => !ids.Contains(InstanceId.ResourceOf(key.Split(' ')[0]))))
        {
            _times.TryRemove(key, out _);
        }
    }

    private void Add(string resource, string node, HistoryEntry entry)
    {
        if (entry is not { Interval.Ticks: 0, Status: not OperationStatus.Pending }
            || entry.Operation == OperationName.Notify)
        {
            return;
        }

        var next = new StateTime(ActivityChecks.After(entry), entry.LastChange);
        _times.AddOrUpdate($"{resource} {node}", next, (_, known) =>
            next.At < known.At || (entry.Operation == OperationName.Monitor && next.State == known.State)
                ? known : next);
    }
}
