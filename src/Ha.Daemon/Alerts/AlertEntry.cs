using Ha.Actors.Replication;
using Ha.Daemon.Events;
using Ha.Health;
using Ha.Health.Alerts;
using Ha.Health.Records;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Alerts;

/// <summary>A numbered alert event. Every node derives the same entries from the same change.</summary>
/// <param name="Number">The change's log index times <see cref="NumbersPerChange"/>, plus the event's position within
/// the change.</param>
/// <param name="Event">The event.</param>
/// <param name="At">The time of the event by this host's clock.</param>
/// <param name="Stamp">A Unix time in seconds that keeps notification IDs unique across clusters. It is the change's
/// timestamp or, if the change has none, the time at which the event's node became a member.</param>
internal sealed record AlertEntry(long Number, AlertEvent Event, DateTimeOffset At, long Stamp)
{
    /// <summary>The size of the range of event numbers reserved for each log entry.</summary>
    public const long NumbersPerChange = 1000;

    /// <summary>Returns the highest event number reserved for a log index.</summary>
    public static long EndOf(long index) => ((index + 1) * NumbersPerChange) - 1;

    /// <summary>Returns the events of a change to which at least one alert subscribes.</summary>
    public static IEnumerable<AlertEntry> Of(CommittedChange committed, Status before, Cib after, DateTimeOffset at) =>
        committed.Refusal.Length > 0 ? [] : AlertChecks.Of(committed.Change, before, after.Status)
            .Select((happened, place) => new AlertEntry(
                (committed.Index * NumbersPerChange) + place, happened, at,
                EventTimes.SecondsOf(committed.Change) ?? ConditionChange.Of(committed.Change)?.Record.Since
                    ?? after.Status.Find(happened.Node)?.MemberSince ?? 0))
            .Where(entry => after.Configuration.Alerts.Any(alert => AlertChecks.IsSubscribed(alert, entry.Event)))
            .Where(entry =>
                entry.Event.Kind != "attribute" || RecordRegistry.WrittenBy(after, committed.Change) is null);
}

/// <summary>A batch of consecutive alert events.</summary>
/// <param name="Entries">The events, in order.</param>
/// <param name="Through">The last event number that the batch covers.</param>
/// <param name="IsComplete">True if no event in the range is missing.</param>
internal sealed record AlertBatch(IReadOnlyList<AlertEntry> Entries, long Through, bool IsComplete);
