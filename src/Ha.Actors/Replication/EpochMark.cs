namespace Ha.Actors.Replication;

/// <summary>Tells the next daemon on this host, until the host reboots, that the node is still a member of an epoch.
/// See <see cref="InheritedEpochRules"/>.</summary>
/// <param name="inherited">The epoch that the previous daemon has left in the mark; null for none.</param>
/// <param name="store">Stores an epoch, or removes the mark. It must not block.</param>
public sealed class EpochMark(long? inherited, Action<long?> store)
{
    private readonly Lock _gate = new();
    private readonly long? _inherited = inherited;
    private long? _epoch = inherited;
    private bool _isClosed;

    /// <summary>The epoch that the previous daemon has left in the mark.</summary>
    public long? Inherited => _inherited;

    /// <summary>Sets the epoch, or removes the mark.</summary>
    public void Set(long? epoch)
    {
        lock (_gate)
        {
            if (!_isClosed && epoch != _epoch)
            {
                store(_epoch = epoch);
            }
        }
    }

    /// <summary>Removes the mark for the rest of this daemon's life.</summary>
    public void Close()
    {
        lock (_gate)
        {
            Set(null);
            _isClosed = true;
        }
    }
}
