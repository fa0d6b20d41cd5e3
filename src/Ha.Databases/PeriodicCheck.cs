namespace Ha.Databases;

/// <summary>Repeats a slow check in the background and keeps its latest result, so that the check never delays a
/// failover.</summary>
/// <param name="isExpected">Selects the exceptions after which the previous result is kept.</param>
internal sealed class PeriodicCheck<T>(
    TimeProvider time, TimeSpan interval, T initial, Func<Exception, bool> isExpected)
{
    private readonly T _initial = initial;
    private T _latest = initial;
    private Task<T>? _running;
    private long? _startedAt;

    /// <summary>Returns the latest result, and starts the check if it is due.</summary>
    public T Poll(Func<Task<T>> check)
    {
        if (_running is { IsCompleted: true } done)
        {
            _running = null;
            _latest = done.IsCanceled || (done.Exception?.InnerException is { } failure && isExpected(failure))
                ? _latest : done.GetAwaiter().GetResult();
        }

        if (_running is null && (_startedAt is not { } at || time.GetElapsedTime(at) >= interval))
        {
            (_running, _startedAt) = (Task.Run(check), time.GetTimestamp());
        }

        return _latest;
    }

    /// <summary>Discards the result, so that the next <see cref="Poll"/> checks again.</summary>
    public void Reset() => (_latest, _running, _startedAt) = (_initial, null, null);
}
