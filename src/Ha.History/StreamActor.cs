using Akka.Actor;
using Akka.Persistence;

namespace Ha.History;

/// <summary>Persists the new items of one stream, deletes the items over the retention limit, and stops.</summary>
/// <param name="stream">The stream's persistence ID.</param>
/// <param name="limit">The number of items to retain.</param>
/// <param name="items">The new items.</param>
/// <param name="end">Called once when the actor stops, with the error or an empty string.</param>
internal sealed class StreamActor(string stream, long limit, IReadOnlyList<HistoryItem> items, Action<string> end)
    : UntypedPersistentActor
{
    private const int MaxItemsAtOnce = 500;

    private string _error = "the last write to the history database ended early for an unknown reason";
    private int _written;

    /// <inheritdoc/>
    public override string PersistenceId => stream;

    /// <summary>Disables Akka's replay of stored events at startup. This actor needs only the last sequence
    /// number.</summary>
    public override Recovery Recovery => Recovery.None;

    /// <inheritdoc/>
    protected override void OnRecover(object message)
    {
        if (message is RecoveryCompleted)
        {
            Write();
        }
    }

    /// <inheritdoc/>
    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case DeleteMessagesSuccess: End(""); break;
            case DeleteMessagesFailure failure: End(failure.Cause.Message); break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc/>
    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) =>
        _error = cause.Message;

    /// <inheritdoc/>
    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => End(cause.Message);

    /// <inheritdoc/>
    protected override void OnRecoveryFailure(Exception reason, object? message = null) => _error = reason.Message;

    /// <inheritdoc/>
    protected override void PostStop()
    {
        end(_error);
        base.PostStop();
    }

    private void Write()
    {
        if (_written < items.Count)
        {
            var end = Math.Min(_written + MaxItemsAtOnce, items.Count);
            PersistAll(items.Take(_written..end), _ =>
            {
                if (++_written == end)
                {
                    Write();
                }
            });
        }
        else if (LastSequenceNr > limit)
        {
            DeleteMessages(LastSequenceNr - limit);
        }
        else
        {
            End("");
        }
    }

    private void End(string error)
    {
        _error = error;
        Context.Stop(Self);
    }
}
