using Akka.Actor;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>The recurring monitors of a node, one per operation key.</summary>
/// <param name="timers">The executor's timers. Each key has one timer, which sends
/// <see cref="ExecutorMessage.Due"/>.</param>
internal sealed class RecurringOperations(ITimerScheduler timers)
{
    // How long the first run of a new monitor is delayed when a more urgent operation begins at the same time. After
    // this time, that operation's agent has its process and cgroup.
    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<string, RecurringMonitor> _byKey = new(StringComparer.Ordinal);

    // The IDs of monitors that were running when their resource was cleaned up. Their results are discarded.
    private readonly HashSet<string> _discarded = new(StringComparer.Ordinal);

    public IReadOnlyCollection<RecurringMonitor> All => _byKey.Values;

    /// <summary>Returns the monitor with the given operation key, or null.</summary>
    public RecurringMonitor? Find(string key) => _byKey.GetValueOrDefault(key);

    /// <summary>For a stop, returns the other monitored resources with the same agent and parameters. They may be the
    /// same service under another name, as after a rename in maintenance mode.</summary>
    public List<string> TwinsOfStopped(OperationIntent ended) => ended.Entry.Operation != OperationName.Stop ? [] :
    [
        .. All.Select(one => one.Intent)
            .Where(one => one.Agent == ended.Agent && one.Parameters == ended.Parameters
                && (one.Agent.Class != "ocf" || one.Parameters.Count > 0))
            .Select(one => InstanceId.ResourceOf(one.ResourceId)).Except([InstanceId.ResourceOf(ended.ResourceId)]),
    ];

    /// <summary>Returns the monitor that the intent created, or null if it has been canceled or replaced.</summary>
    public RecurringMonitor? FindByIntent(OperationIntent intent) =>
        Find(intent.Entry.OperationKey) is { } known && known.Intent.Id == intent.Id ? known : null;

    /// <summary>Adds a monitor, replacing any with the same key, and schedules its first run.</summary>
    /// <param name="intent">The intent that requests the monitor.</param>
    /// <param name="yieldsToOthers">True if a more urgent operation, such as a start, begins on this node at the same
    /// time and should go first.</param>
    public void Replace(OperationIntent intent, bool yieldsToOthers)
    {
        _byKey[intent.Entry.OperationKey] = new RecurringMonitor(intent);
        RunAfter(intent, yieldsToOthers && intent.StartDelay < s_headStart ? s_headStart : intent.StartDelay);
    }

    /// <summary>Schedules the monitor's next run, replacing any earlier schedule.</summary>
    public void RunAfter(OperationIntent intent, TimeSpan delay)
    {
        var due = new ExecutorMessage.Due(intent.Entry.OperationKey);
        timers.After(due, due, delay);
    }

    public void Cancel(Func<RecurringMonitor, bool> which)
    {
        foreach (var key in _byKey.Where(pair => which(pair.Value)).Select(pair => pair.Key).ToList())
        {
            timers.Cancel(new ExecutorMessage.Due(key));
            _byKey.Remove(key);
        }
    }

    /// <summary>Cancels the monitors that have no entry in the node's history any more. The scheduler will request them
    /// again.</summary>
    /// <param name="known">This node's operation history.</param>
    /// <param name="isRunning">Returns true if the operation with the given ID is running.</param>
    public void CancelForgotten(ValueList<ResourceHistory> known, Func<string, bool> isRunning)
    {
        bool IsForgotten(RecurringMonitor recurring) => !known.Any(history =>
            history.ResourceId == recurring.Intent.ResourceId
            && history.Entries.Any(entry => entry.OperationKey == recurring.Intent.Entry.OperationKey));
        _discarded.UnionWith(_byKey.Values
            .Where(recurring => IsForgotten(recurring) && isRunning(recurring.Intent.Id))
            .Select(recurring => recurring.Intent.Id));
        Cancel(IsForgotten);
    }

    /// <summary>Returns true, once, if the result of this canceled monitor must be discarded.</summary>
    public bool ShouldDiscard(OperationIntent intent) => _discarded.Remove(intent.Id);
}

/// <summary>The state of one recurring monitor.</summary>
/// <param name="intent">The intent that requested it.</param>
internal sealed class RecurringMonitor(OperationIntent intent)
{
    public OperationIntent Intent => intent;

    public HistoryEntry? Last { get; set; }

    /// <summary>True if an immediate check was requested while the monitor was running. Its result may then be stale,
    /// so it must run again at once.</summary>
    public bool IsOutdated { get; set; }
}
