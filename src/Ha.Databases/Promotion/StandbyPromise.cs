namespace Ha.Databases.Promotion;

/// <summary>A standby's obligation to stay disconnected from the old primary after it has reported its position to a
/// promotion candidate. This keeps the reported position valid, and denies acknowledgments to an old primary that is
/// still running. The obligation ends when it expires or the primary changes, and does not come back if the same
/// primary returns.</summary>
internal sealed class StandbyPromise(TimeProvider time)
{
    /// <summary>How long the standby stays disconnected if no new primary is promoted.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private (string? Primary, long At)? _given;

    /// <summary>The number of calls of <see cref="Give"/> so far. A change shows that the standby was disconnected in
    /// the meantime.</summary>
    public int Count { get; private set; }

    /// <summary>Starts or renews the promise to stay disconnected from the given primary.</summary>
    public void Give(string? primary)
    {
        lock (_gate)
        {
            (_given, Count) = ((primary, time.GetTimestamp()), Count + 1);
        }
    }

    /// <summary>True if the standby must still stay disconnected from the old primary. Call this whenever the primary
    /// may have changed, because a change is detected only here.</summary>
    /// <param name="primary">The current primary.</param>
    public bool IsInEffect(string? primary)
    {
        lock (_gate)
        {
            if (_given is { } given && (given.Primary != primary || time.GetElapsedTime(given.At) >= Length))
            {
                _given = null;
            }

            return _given is not null;
        }
    }
}
