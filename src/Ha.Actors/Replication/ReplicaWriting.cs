using Ha.Actors.Messaging;
using Ha.Actors.Runtime;

namespace Ha.Actors.Replication;

// The part of the replica that starts its disk writes.
public sealed partial class ReplicaActor
{
    /// <summary>The pause between two appends, for each member beyond those of a small cluster. Every append is
    /// acknowledged to every member, so a fast disk would otherwise cause a message per pair of nodes for each entry.
    /// An append after a quiet period is not delayed.</summary>
    private static readonly TimeSpan s_appendPausePerMember = TimeSpan.FromMilliseconds(4);

    /// <summary>The pause grows by its base value after this many appends in a row, up to
    /// <see cref="MaxPauseFactor"/>. A failover needs only a few appends, but the first probes of a large cluster need
    /// thousands.</summary>
    private const int AppendsPerPauseStep = 8;
    private const int MaxPauseFactor = 10;

    private TimeSpan _nextAppendAt;
    private int _appendsInARow;

    private void WriteNext()
    {
        if (_isWriting || _isReopening || !_writes.TryPeek(out var write))
        {
            return;
        }

        if (write is StoreWrite.AppendEntries && _state!.Members.Count - EngineTiming.SmallCluster is > 0 and var extra)
        {
            if (Context.Now < _nextAppendAt)
            {
                Timers.After("write", new Internal.WriteDue(), _nextAppendAt - Context.Now);
                return;
            }

            var pause = s_appendPausePerMember * extra;
            _appendsInARow = Context.Now - _nextAppendAt > pause * MaxPauseFactor ? 0 : _appendsInARow + 1;
            var factor = Math.Min(1 + (_appendsInARow / AppendsPerPauseStep), MaxPauseFactor);
            _nextAppendAt = Context.Now + (pause * factor);
        }

        _writes.Dequeue();
        _isWriting = true;
        Context.Run(
            () => Perform(write),
            done => new Internal.Written(done),
            fault => new Internal.WriteFailed(fault.Message));
    }
}
