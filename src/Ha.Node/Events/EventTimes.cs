using Ha.InformationBase.Model;

namespace Ha.Node.Events;

/// <summary>When events happened: now, or, for changes that a node reads again when it starts, when they say.</summary>
internal sealed class EventTimes
{
    // A change is told of as soon as it is committed, and dated in whole seconds. A host that is back within moments of
    // a takeover reads changes again that are hardly older.
    private static readonly TimeSpan s_freshness = TimeSpan.FromSeconds(2);

    // While older changes are read again: when the last of them happened that says it.
    private DateTimeOffset? _older;

    /// <summary>The time of a change that is committed, or read again.</summary>
    /// <param name="change">The change.</param>
    /// <param name="at">The time of day.</param>
    /// <param name="behind">How far the cluster's clock, by which changes are dated, is behind that: it loses a little
    /// with each epoch.</param>
    public DateTimeOffset Of(CibChange change, DateTimeOffset at, TimeSpan behind = default)
    {
        if (SecondsOf(change) is { } seconds)
        {
            var own = DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(seconds, 0, at.ToUnixTimeSeconds())) + behind;
            _older = at - own > s_freshness ? own : null;
        }

        return _older ?? at;
    }

    /// <summary>The second that a change names, by the cluster's clock; null where it names none.</summary>
    public static long? SecondsOf(CibChange change) => change switch
    {
        CibChange.StartEpoch { At: var at } => at,
        CibChange.ReportNode { At: var at } => at,
        CibChange.LeaveNode { At: var at } => at,
        CibChange.RecordIntent { At: var at } => at,
        CibChange.RecordResult { At: var at } => at,
        CibChange.TakeRole { At: var at } => at,
        CibChange.RequestMove { At: var at } => at,
        CibChange.RecordFencing { At: var at } => at,
        CibChange.ConfirmOff { At: var at } => at,
        CibChange.RequestFencing { Record.RequestedAt: var at } => at,
        _ => null,
    };
}
