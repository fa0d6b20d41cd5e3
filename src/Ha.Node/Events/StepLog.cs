using Ha.Actors.Replication;
using Ha.History;
using Ha.InformationBase.Model;

namespace Ha.Node.Events;

/// <summary>How the cluster's state came about, change by change, until the history has it: so that every moment of the
/// past can be explained as the present is.</summary>
internal sealed class StepLog
{
    /// <summary>How many changes are made again at most to reach a moment.</summary>
    private const int ChangesBetweenStates = 250;

    // Where nobody fetches them, a whole state takes the place of so many.
    private const int Limit = 4000;

    private readonly Lock _gate = new();
    private readonly EventTimes _times = new();
    private readonly Queue<Step> _steps = new();
    private long _last = -1;
    private int _sinceWhole;

    /// <summary>Adds what was committed. Quick: it is written out later.</summary>
    /// <param name="view">The state after the changes.</param>
    /// <param name="changes">The changes, one after the other.</param>
    /// <param name="at">The time of day.</param>
    /// <param name="behind">How far the cluster's clock is behind it.</param>
    public void Add(
        ReplicaView view, ValueList<CommittedChange> changes, DateTimeOffset at, TimeSpan behind = default)
    {
        lock (_gate)
        {
            // Another log, or a part of it that this node never saw.
            var isGap = changes.IsEmpty ? view.CommitIndex != _last : changes[0].Index != _last + 1;
            if (_steps.Count + changes.Count > Limit)
            {
                _steps.Clear();
                isGap = true;
            }

            foreach (var committed in changes)
            {
                var happened = _times.Of(committed.Change, at, behind);
                _steps.Enqueue(new Step(committed.Index * 2, happened, committed.Change, null));
            }

            _last = view.CommitIndex;
            _sinceWhole += changes.Count;
            if (isGap || _sinceWhole >= ChangesBetweenStates)
            {
                _sinceWhole = 0;
                _steps.Enqueue(new Step((view.CommitIndex * 2) + 1, at, null, view.Cib));
            }
        }
    }

    /// <summary>Those with a higher number, oldest first. Whoever asks has the others.</summary>
    public IReadOnlyList<PastStep> After(long number)
    {
        List<Step> found;
        lock (_gate)
        {
            while (_steps.TryPeek(out var first) && first.Number <= number)
            {
                _steps.Dequeue();
            }

            found = [.. _steps];
        }

        return
        [
            .. found.Select(step => new PastStep
            {
                Number = step.Number,
                At = step.At,
                IsWhole = step.Whole is not null,
                Content = PastContent.Pack(
                    step.Whole is { } whole ? CibCodec.Encode(whole) : CibCodec.Encode(step.Change!)),
            }),
        ];
    }

    // A change has twice the number of its place in the log, and a whole state one more than the change before it.
    private sealed record Step(long Number, DateTimeOffset At, CibChange? Change, Cib? Whole);
}
