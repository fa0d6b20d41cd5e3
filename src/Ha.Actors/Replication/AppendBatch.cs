namespace Ha.Actors.Replication;

/// <summary>Briefly delays outgoing log entries on a leader that is also the coordinator, so that an operation result
/// and the intents that follow from it are sent together. Each member then needs one disk write instead of two. No
/// message is dropped or reordered, so the effect is the same as that of a slow network.</summary>
/// <param name="send">Passes a message to the cluster link. The flag is true if another entry follows
/// immediately.</param>
public sealed class AppendBatch(Action<ClusterMessage, bool> send)
{
    /// <summary>The maximum time that log entries are delayed. If planning takes longer, it is faster to send them, so
    /// that their disk write runs in parallel with the planning.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(8);

    private readonly Queue<ClusterMessage> _held = new();
    private bool _isHolding;

    /// <summary>Starts holding back entries until <see cref="Release"/> is called.</summary>
    public void Hold() => _isHolding = true;

    /// <summary>Sends or queues a message. Any message other than a log entry releases the queue.</summary>
    public void Send(ClusterMessage message)
    {
        _held.Enqueue(message);
        if (!_isHolding || message is not ClusterMessage.Append)
        {
            Release();
        }
    }

    /// <summary>Sends all queued messages and stops holding entries back.</summary>
    public void Release()
    {
        _isHolding = false;
        while (_held.TryDequeue(out var message))
        {
            send(message, _held.TryPeek(out var next) && next is ClusterMessage.Append);
        }
    }
}
