using System.Collections.Concurrent;

namespace Ha.Resources.Agents.Vip;

/// <summary>Tolerates a link that is down briefly, as while it renegotiates. A failed monitor would restart every
/// resource that depends on the address.</summary>
internal sealed class CarrierGrace(TimeProvider time)
{
    /// <summary>How long a link may be down.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, bool> _watched = new(StringComparer.Ordinal);

    // The timestamp at which each resource's link was first found down.
    private readonly ConcurrentDictionary<string, long> _downSince = new(StringComparer.Ordinal);

    /// <summary>Records the state of a resource's link, and returns true if it has been down for too long.</summary>
    /// <param name="resource">The resource's ID.</param>
    /// <param name="isDown">True if the link is down now.</param>
    /// <param name="monitor">Runs the resource's monitor. It is called when the time has passed.</param>
    public bool HasFailed(string resource, bool isDown, Action<string> monitor)
    {
        if (!isDown)
        {
            _downSince.TryRemove(resource, out _);
            return false;
        }

        if (_downSince.TryAdd(resource, time.GetTimestamp()))
        {
            _ = MonitorLater(resource, monitor);
        }

        return _downSince.TryGetValue(resource, out var since) && time.GetElapsedTime(since) >= Limit;
    }

    /// <summary>Calls <paramref name="onReturn"/> once a failed link has been up again for <see cref="Limit"/>, and
    /// repeats that until it returns true. Does nothing if the resource's link is being watched already.</summary>
    public async Task WatchForReturn(string resource, Func<bool> isDown, Func<string, Task<bool>> onReturn)
    {
        if (!_watched.TryAdd(resource, true))
        {
            return;
        }

        var downAt = time.GetTimestamp();
        do
        {
            await Task.Delay(s_pollInterval, time);
            downAt = isDown() ? time.GetTimestamp() : downAt;
        }
        while (time.GetElapsedTime(downAt) < Limit || !await onReturn(resource));
        _watched.TryRemove(resource, out _);
    }

    // A timer can fire slightly early.
    private async Task MonitorLater(string resource, Action<string> monitor)
    {
        await Task.Delay(Limit + TimeSpan.FromMilliseconds(50), time);
        monitor(resource);
    }
}
