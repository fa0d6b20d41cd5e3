using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Node.Events;

namespace Ha.Node.Alerts;

/// <summary>A numbered alert event. Every node derives the same entries from the same change.</summary>
/// <param name="Number">The change's log index times <see cref="NumbersOfChange"/>, plus the event's position within
/// the change.</param>
/// <param name="Happened">The event.</param>
/// <param name="At">The time of the event by this host's clock.</param>
/// <param name="Stamp">A Unix time in seconds that distinguishes this event from one with the same number in another
/// cluster: the change's own timestamp or, failing that, the time at which the event's node became a member.</param>
internal sealed record AlertEntry(long Number, AlertEvent Happened, DateTimeOffset At, long Stamp)
{
    /// <summary>The size of the range of event numbers reserved for each log entry.</summary>
    public const long NumbersOfChange = 1000;

    /// <summary>Returns the highest event number reserved for a log index.</summary>
    public static long EndOf(long index) => ((index + 1) * NumbersOfChange) - 1;

    /// <summary>Returns the events of a change to which at least one alert subscribes.</summary>
    public static IEnumerable<AlertEntry> Of(CommittedChange committed, Status before, Cib after, DateTimeOffset at) =>
        committed.Refusal.Length > 0 ? [] : AlertChecks.Of(committed.Change, before, after.Status)
            .Select((happened, place) => new AlertEntry(
                (committed.Index * NumbersOfChange) + place, happened, at,
                EventTimes.SecondsOf(committed.Change) ?? after.Status.Find(happened.Node)?.MemberSince ?? 0))
            .Where(entry => after.Configuration.Alerts.Any(alert => AlertChecks.IsAsked(alert, entry.Happened)));
}

/// <summary>A batch of consecutive alert events.</summary>
/// <param name="Entries">The events, in order.</param>
/// <param name="Through">The last event number that the batch covers.</param>
/// <param name="IsWhole">True if no event in the range is missing.</param>
internal sealed record AlertPage(IReadOnlyList<AlertEntry> Entries, long Through, bool IsWhole);
