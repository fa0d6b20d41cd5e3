namespace Ha.Resources.Database;

/// <summary>A standby's promise to stay disconnected from a primary that a promotion candidate is replacing. It ensures
/// that the position the standby reported does not advance, and that an old primary that is still running gets no
/// acknowledgments from it. The promise ends when it expires or when the primary changes, and does not revive if the
/// same primary returns.</summary>
internal sealed class StandbyPromise(TimeProvider time)
{
    /// <summary>The time after which a promise expires.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private (string? Primary, long At)? _given;

    /// <summary>The number of promises given so far.</summary>
    public int Count { get; private set; }

    /// <summary>Starts or renews the promise to stay disconnected from the given primary.</summary>
    public void Give(string? primary)
    {
        lock (_gate)
        {
            (_given, Count) = ((primary, time.GetTimestamp()), Count + 1);
        }
    }

    /// <summary>True if the latest promise is still in effect. Call this whenever the primary may have changed, so that
    /// the promise ends.</summary>
    /// <param name="primary">The current primary.</param>
    public bool Holds(string? primary)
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
