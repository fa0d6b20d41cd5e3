using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Events;

/// <summary>Assigns times to events: the current time for a new change, or the change's own timestamp if it is replayed
/// at startup.</summary>
internal sealed class EventTimes
{
    // A change older than this is treated as replayed from the log, not as new. The threshold cannot be much lower,
    // because timestamps have one-second resolution. It cannot be higher, because a host that returns right after a
    // failover replays very recent changes.
    private static readonly TimeSpan s_replayThreshold = TimeSpan.FromSeconds(2);

    // During a replay, the time of the latest change that had a timestamp; otherwise null.
    private DateTimeOffset? _replayTime;
    private DateTimeOffset _lastCallAt;

    /// <summary>Returns the time of a new or replayed change.</summary>
    /// <param name="change">The change.</param>
    /// <param name="at">The current wall-clock time.</param>
    /// <param name="clockOffset">This host's wall clock minus the cluster clock, which timestamps the changes.</param>
    public DateTimeOffset Of(CibChange change, DateTimeOffset at, TimeSpan clockOffset = default)
    {
        // A replay has no pauses. After one, a change that was merely committed late must not date the next ones.
        _replayTime = at - _lastCallAt > s_replayThreshold ? null : _replayTime;
        _lastCallAt = at;
        if (SecondsOf(change) is { } seconds)
        {
            _replayTime = IfReplayed(seconds, at, clockOffset);
        }

        return _replayTime ?? at;
    }

    /// <summary>Like the other overload, but a replayed change without a timestamp gets the time of its
    /// request.</summary>
    public DateTimeOffset Of(CommittedChange committed, DateTimeOffset at, TimeSpan clockOffset)
    {
        var estimate = Of(committed.Change, at, clockOffset);
        return SecondsOf(committed.Change) is null && RequestTimes.Of(committed.RequestId) is { } seconds
            ? IfReplayed(seconds, at, clockOffset) ?? at : estimate;
    }

    /// <summary>Returns a change's timestamp in Unix seconds, by the cluster's own clock (<c>ClusterClock</c>), or null
    /// if it has none.</summary>
    public static long? SecondsOf(CibChange change) => change switch
    {
        CibChange.StartEpoch { At: var at } => at,
        CibChange.ReportNode { At: var at } => at,
        CibChange.LeaveNode { At: var at } => at,
        CibChange.RecordIntent { At: var at } => at,
        CibChange.RecordResult { At: var at } => at,
        CibChange.RecordNotRunning { At: var at } => at,
        CibChange.TakeRole { At: var at } => at,
        CibChange.RequestMove { At: var at } => at,
        CibChange.RecordFencing { At: var at } => at,
        CibChange.ConfirmOff { At: var at } => at,
        CibChange.RequestFencing { Record.RequestedAt: var at } => at,
        _ => null,
    };

    private static DateTimeOffset? IfReplayed(long seconds, DateTimeOffset at, TimeSpan clockOffset)
    {
        var latest = Math.Max(0, (at - clockOffset).ToUnixTimeSeconds());
        var own = DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(seconds, 0, latest)) + clockOffset;
        return at - own > s_replayThreshold ? own : null;
    }
}
