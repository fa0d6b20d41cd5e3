namespace Ha.Daemon.ClusterTests;

/// <summary>Finds the longest time between two answers of a service. TCP repeats a request to a host that is off until
/// the next node answers it, so an outage that is shorter than the timeout fails no request.</summary>
internal sealed class AnswerPauses
{
    // A busy host causes shorter pauses.
    private static readonly TimeSpan s_shortest = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private TimeSpan? _lastAt;

    /// <summary>The longest pause, or zero if none was long enough to count.</summary>
    public TimeSpan Longest { get; private set; }

    /// <summary>Adds the time at which an answer arrived.</summary>
    public void Add(TimeSpan at)
    {
        lock (_lock)
        {
            var pause = at - (_lastAt ?? at);
            (Longest, _lastAt) = (pause >= s_shortest && pause > Longest ? pause : Longest, at);
        }
    }
}
