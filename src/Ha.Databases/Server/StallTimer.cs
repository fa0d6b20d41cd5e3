namespace Ha.Databases.Server;

/// <summary>Measures how long work has been waiting without any progress.</summary>
internal sealed class StallTimer(TimeProvider time)
{
    private (ulong Progress, long At)? _since;

    /// <summary>Adds a sample, and returns the length of the current stall.</summary>
    /// <param name="progress">A number that changes whenever there is progress.</param>
    public TimeSpan Add(bool isWaiting, ulong progress = 0)
    {
        _since = !isWaiting ? null : _since?.Progress == progress ? _since : (progress, time.GetTimestamp());
        return _since is { } since ? time.GetElapsedTime(since.At) : TimeSpan.Zero;
    }
}
