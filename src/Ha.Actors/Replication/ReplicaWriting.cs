using Ha.Actors.Messaging;
using Ha.Actors.Runtime;

namespace Ha.Actors.Replication;

// The part of the replica that starts its disk writes, and notices when one fails or hangs.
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

    /// <summary>The disk write in progress, or null. Invariant: at most one write runs at a time.</summary>
    private StoreWrite? _writing;

    /// <summary>The time at which the latest write began.</summary>
    private TimeSpan _writeBeganAt;
    private TimeSpan _nextAppendAt;
    private int _appendsInARow;

    private void WriteNext()
    {
        if (_writing is not null || _isReopening || !_writes.TryPeek(out var write))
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
        (_writing, _writeBeganAt) = (write, Context.Now);
        Context.Run(
            () => Perform(write),
            done => new Internal.Written(done),
            fault => new Internal.WriteFailed(fault.Message));
    }

    private void OnWriteEnded(ReplicaInput outcome)
    {
        Must.Hold(_writing is not null);
        _writing = null;
        if (_isReopening)
        {
            // The write was overdue, and has been counted as failed. The disk responds again.
            Reopen();
        }
        else if (outcome is ReplicaInput.StoreFailed)
        {
            ReopenSoon();
            Step(outcome);
        }
        else
        {
            Step(outcome);
            WriteNext();
        }
    }

    // Starts a test write if one is due, or gives up on a write that is overdue.
    private void CheckDisk()
    {
        if (_state is not { } state || _isReopening)
        {
            return;
        }

        if (_writing is null)
        {
            if (_writes.Count == 0 && DiskFailureRules.IsTestDue(state, Context.Now - _writeBeganAt))
            {
                _writes.Enqueue(new StoreWrite.Test());
                WriteNext();
            }

            return;
        }

        // A late tick means that the host was paused, which is not the disk's fault.
        _writeBeganAt += Context.Now > _tickAt ? Context.Now - _tickAt : TimeSpan.Zero;
        var timeout = DiskFailureRules.TimeoutOf(state, isOnlyTest: _writing is StoreWrite.Test && _writes.Count == 0);
        if (Context.Now - _writeBeganAt >= timeout)
        {
            // A write cannot be canceled, so the log is reopened only when it has ended.
            _isReopening = true;
            _writes.Clear();
            Step(new ReplicaInput.StoreFailed(
                $"a write has not finished after {timeout.TotalSeconds:0} s, so the disk is hung or overloaded"));
        }
    }

    private async Task<StoreWrite> Perform(StoreWrite write)
    {
        var (store, cancel) = (ports.Store, ports.End);
        await (write switch
        {
            StoreWrite.SavePromise save => store.SaveMeta(save.Meta, cancel),
            StoreWrite.SaveMeta save => store.SaveMeta(save.Meta, cancel),
            StoreWrite.AppendEntries append => store.Append(append.Entries, append.Meta, cancel),
            StoreWrite.AdoptBase adopt =>
                store.Adopt(adopt.KeepThrough, adopt.Snapshot, adopt.Entries, adopt.Meta, cancel),
            StoreWrite.CompactTo compact => store.Compact(compact.Snapshot, cancel),
            StoreWrite.Test => store.TestWrite(cancel),
        });
        return write;
    }
}
