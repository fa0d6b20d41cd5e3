namespace Ha.Actors.Replication;

/// <summary>Entries that leave the sequencer together: an operation's end waits for what the coordinator, on the same
/// node, makes of it. Each member then writes and answers once, where the second write would wait for the first. To the
/// protocol that is a slow link: nothing is left out, and nothing overtakes.</summary>
/// <param name="send">Hands a message to the link, with whether an entry is right behind it.</param>
public sealed class EntryBundle(Action<ClusterMessage, bool> send)
{
    /// <summary>How long entries wait at most: beside a plan that takes longer, the first write costs nothing.
    /// </summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(8);

    private readonly Queue<ClusterMessage> _held = new();
    private bool _isHolding;

    /// <summary>Entries wait from now on.</summary>
    public void Hold() => _isHolding = true;

    /// <summary>The next message of the replica. Any other than an entry ends the waiting.</summary>
    public void Send(ClusterMessage message)
    {
        _held.Enqueue(message);
        if (!_isHolding || message is not ClusterMessage.Append)
        {
            Release();
        }
    }

    /// <summary>Sends what waits.</summary>
    public void Release()
    {
        _isHolding = false;
        while (_held.TryDequeue(out var message))
        {
            send(message, _held.TryPeek(out var next) && next is ClusterMessage.Append);
        }
    }
}
