using Ha.Actors.Replication;
using Ha.History;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Events;

/// <summary>Buffers committed changes and periodic CIB snapshots until they are written to the history. They allow any
/// past state to be rebuilt and explained.</summary>
internal sealed class ChangeJournal
{
    /// <summary>The snapshot interval, which bounds the number of changes replayed to reach a past state.</summary>
    private const int ChangesBetweenSnapshots = 250;

    // The maximum number of buffered records. If the history writer falls this far behind, the buffer is discarded and
    // a CIB snapshot takes its place.
    private const int Limit = 16_000;

    private readonly Lock _gate = new();
    private readonly EventTimes _times = new();
    private readonly Queue<Step> _steps = new();
    private long _last = -1;
    private int _sinceSnapshot;

    /// <summary>Buffers committed changes. Encoding is deferred, so this call is fast.</summary>
    /// <param name="view">The state after the changes.</param>
    /// <param name="changes">The changes, in log order.</param>
    /// <param name="at">The current wall-clock time.</param>
    /// <param name="clockOffset">This host's wall clock minus the cluster clock, which timestamps the changes.</param>
    public void Add(
        ReplicaView view, ValueList<CommittedChange> changes, DateTimeOffset at, TimeSpan clockOffset = default)
    {
        lock (_gate)
        {
            // A gap means that the log was replaced, or that this node skipped part of it.
            var isGap = changes.IsEmpty ? view.CommitIndex != _last : changes[0].Index != _last + 1;
            if (_steps.Count + changes.Count > Limit)
            {
                _steps.Clear();
                isGap = true;
            }

            foreach (var committed in changes)
            {
                var happened = _times.Of(committed, at, clockOffset);
                _steps.Enqueue(new Step(committed.Index * 2, happened, committed, null));
            }

            _last = view.CommitIndex;
            _sinceSnapshot += changes.Count;
            if (isGap || _sinceSnapshot >= SnapshotInterval(view.Cib))
            {
                _sinceSnapshot = 0;
                _steps.Enqueue(new Step((view.CommitIndex * 2) + 1, at, null, view.Cib));
            }
        }
    }

    /// <summary>Returns the buffered changes and snapshots numbered above <paramref name="number"/>, oldest first.
    /// Drops the older ones, which the caller has already stored.</summary>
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
                IsWhole = step.Snapshot is not null,
                Content = HistoryCompression.Compress(step.Encode().Span),
            }),
        ];
    }

    // A large CIB is stored less often, so that the cost per change stays about constant.
    private static int SnapshotInterval(Cib cib) =>
        Math.Clamp(cib.Status.CountHistories() / 2, ChangesBetweenSnapshots, Limit / 2);

    // One buffered record: either a change or a CIB snapshot. A change is numbered 2 * its log index, and a snapshot
    // taken after it 2 * index + 1.
    private sealed record Step(long Number, DateTimeOffset At, CommittedChange? Committed, Cib? Snapshot)
    {
        public ReadOnlyMemory<byte> Encode() => Committed switch
        {
            null => CibCodec.Encode(Snapshot!),
            { Encoded.IsEmpty: true } => CibCodec.Encode(Committed.Change),
            _ => Committed.Encoded,
        };
    }
}
