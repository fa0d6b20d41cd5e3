using Akka.Actor;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>The monitors that a node repeats, one for each key.</summary>
/// <param name="timers">The executor's: each key has one timer, which tells it <see cref="ExecutorMessage.Due"/>.</param>
internal sealed class RecurringOperations(ITimerScheduler timers)
{
    // An agent has its process and its control group by then.
    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<string, Recurring> _byKey = new(StringComparer.Ordinal);

    // Those that were at work when a person cleaned their resource up: what they find is forgotten, too.
    private readonly HashSet<string> _unheard = new(StringComparer.Ordinal);

    public IReadOnlyCollection<Recurring> All => _byKey.Values;

    /// <summary>The one of a key; null for none.</summary>
    public Recurring? Find(string key) => _byKey.GetValueOrDefault(key);

    /// <summary>The one that an intent asked for; null where it was cancelled, or replaced.</summary>
    public Recurring? Of(OperationIntent intent) =>
        Find(intent.Entry.OperationKey) is { } known && known.Intent.Id == intent.Id ? known : null;

    /// <summary>Takes the place of one with the same key.</summary>
    /// <param name="intent">What asks for it.</param>
    /// <param name="givesWay">Something that clients wait for begins here at the same time, and goes first.</param>
    public void Replace(OperationIntent intent, bool givesWay)
    {
        _byKey[intent.Entry.OperationKey] = new Recurring(intent);
        RunAfter(intent, givesWay && intent.StartDelay < s_headStart ? s_headStart : intent.StartDelay);
    }

    /// <summary>It is due after this time, and not before.</summary>
    public void RunAfter(OperationIntent intent, TimeSpan delay)
    {
        var due = new ExecutorMessage.Due(intent.Entry.OperationKey);
        timers.After(due, due, delay);
    }

    public void Cancel(Func<Recurring, bool> which)
    {
        foreach (var key in _byKey.Where(pair => which(pair.Value)).Select(pair => pair.Key).ToList())
        {
            timers.Cancel(new ExecutorMessage.Due(key));
            _byKey.Remove(key);
        }
    }

    /// <summary>Cancels those whose entry is no longer in the log: they will be asked for anew.</summary>
    /// <param name="known">This node's history.</param>
    /// <param name="isRunning">An operation is at work.</param>
    public void CancelForgotten(ValueList<ResourceHistory> known, Func<string, bool> isRunning)
    {
        bool IsForgotten(Recurring recurring) => !known.Any(history =>
            history.ResourceId == recurring.Intent.ResourceId
            && history.Entries.Any(entry => entry.OperationKey == recurring.Intent.Entry.OperationKey));
        _unheard.UnionWith(_byKey.Values
            .Where(recurring => IsForgotten(recurring) && isRunning(recurring.Intent.Id))
            .Select(recurring => recurring.Intent.Id));
        Cancel(IsForgotten);
    }

    /// <summary>True once for a cancelled one whose answer nobody wants.</summary>
    public bool IsUnheard(OperationIntent intent) => _unheard.Remove(intent.Id);
}

/// <summary>One of them.</summary>
/// <param name="intent">What asked for it.</param>
internal sealed class Recurring(OperationIntent intent)
{
    public OperationIntent Intent => intent;

    public HistoryEntry? Last { get; set; }

    /// <summary>Something happened while it was at work: it looks once more.</summary>
    public bool IsOutdated { get; set; }
}
