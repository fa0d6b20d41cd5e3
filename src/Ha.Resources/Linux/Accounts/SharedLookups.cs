namespace Ha.Resources.Linux.Accounts;

/// <summary>Runs lookups of users and groups with a time limit. A lookup cannot be canceled, and waits for five minutes
/// if sssd hangs. Callers share a running lookup and its deadline, so one that hangs occupies only one
/// thread.</summary>
internal sealed class SharedLookups
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (Task<object?> Answer, long StartedAt)> _lookups = [];

    /// <summary>True if a lookup has been running for longer than the given time.</summary>
    public bool IsAnyOlderThan(TimeSpan age)
    {
        lock (_gate)
        {
            return _lookups.Values.Any(one =>
                !one.Answer.IsCompleted && TimeProvider.System.GetElapsedTime(one.StartedAt) > age);
        }
    }

    /// <summary>Returns the result of <paramref name="find"/>, or null if it does not arrive in time.</summary>
    /// <param name="key">Identifies what is looked up.</param>
    /// <param name="timeout">Counts from the start of the lookup, which another caller may have begun.</param>
    public T? Find<T>(string key, Func<T?> find, TimeSpan timeout)
        where T : class
    {
        (Task<object?> Answer, long StartedAt) lookup;
        lock (_gate)
        {
            if (!_lookups.TryGetValue(key, out lookup) || lookup.Answer.IsCompleted)
            {
                var answer = Task.Factory.StartNew<object?>(
                    find, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
                _lookups[key] = lookup = (answer, TimeProvider.System.GetTimestamp());
            }
        }

        var left = timeout - TimeProvider.System.GetElapsedTime(lookup.StartedAt);
        return lookup.Answer.Wait(left > TimeSpan.Zero ? left : TimeSpan.Zero) ? (T?)lookup.Answer.Result : null;
    }
}
