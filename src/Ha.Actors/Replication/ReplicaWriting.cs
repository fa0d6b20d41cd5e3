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

    private TimeSpan _nextAppendAt;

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

            _nextAppendAt = Context.Now + (s_appendPausePerMember * extra);
        }

        _writes.Dequeue();
        _isWriting = true;
        Context.Run(
            () => Perform(write),
            done => new Internal.Written(done),
            fault => new Internal.WriteFailed(fault.Message));
    }
}
