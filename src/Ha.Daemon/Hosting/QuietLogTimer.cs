using Ha.Health.Facts;

namespace Ha.Daemon.Hosting;

/// <summary>Measures the <see cref="SettledRules.QuietTime"/> after each activity in the log.</summary>
/// <param name="time">The clock.</param>
/// <param name="becameQuiet">Called when that time has passed, if it matters for this node's status.</param>
internal sealed class QuietLogTimer(TimeProvider time, Action becameQuiet) : IDisposable
{
    // A timer's clock is coarser than a timestamp, so it can fire slightly early.
    private static readonly TimeSpan s_margin = TimeSpan.FromMilliseconds(50);

    private readonly ITimer _timer =
        time.CreateTimer(_ => becameQuiet(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    private long _activeAt = time.GetTimestamp();

    public bool IsQuiet => time.GetElapsedTime(Volatile.Read(ref _activeAt)) >= SettledRules.QuietTime;

    /// <summary>Must be called before the new view is published.</summary>
    public void OnCommitted(Actors.Replication.ReplicaEvent.StateChanged changed)
    {
        if (changed.Changes.Any(committed => SettledRules.IsActivity(committed.Change)))
        {
            Volatile.Write(ref _activeAt, time.GetTimestamp());
        }

        if (!IsQuiet && SettledRules.FollowsOtherRelease(changed.View))
        {
            _timer.Change(SettledRules.QuietTime + s_margin, Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose() => _timer.Dispose();
}
