using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Node.Events;

namespace Ha.Node.Alerts;

/// <summary>An event in its place. Every node makes the same entries of the same change.</summary>
/// <param name="Number">The change's place in the log times <see cref="NumbersOfChange"/>, and on from there.</param>
/// <param name="Happened">What.</param>
/// <param name="At">When, by this host's clock.</param>
/// <param name="Stamp">A second that tells it from an event with this number in another cluster: the one that the change
/// names, or else the one since which the event's node is a member.</param>
internal sealed record AlertEntry(long Number, AlertEvent Happened, DateTimeOffset At, long Stamp)
{
    /// <summary>Events of one change have numbers of their own.</summary>
    public const long NumbersOfChange = 1000;

    /// <summary>The highest number that an event of a change can have.</summary>
    public static long EndOf(long index) => ((index + 1) * NumbersOfChange) - 1;

    /// <summary>The events of a change that any alert asks for.</summary>
    public static IEnumerable<AlertEntry> Of(CommittedChange committed, Status before, Cib after, DateTimeOffset at) =>
        committed.Refusal.Length > 0 ? [] : AlertChecks.Of(committed.Change, before, after.Status)
            .Select((happened, place) => new AlertEntry(
                (committed.Index * NumbersOfChange) + place, happened, at,
                EventTimes.SecondsOf(committed.Change) ?? after.Status.Find(happened.Node)?.MemberSince ?? 0))
            .Where(entry => after.Configuration.Alerts.Any(alert => AlertChecks.IsAsked(alert, entry.Happened)));
}

/// <summary>The events from some number on.</summary>
/// <param name="Entries">In order.</param>
/// <param name="Through">The number up to which it reaches.</param>
/// <param name="IsWhole">None is missing.</param>
internal sealed record AlertPage(IReadOnlyList<AlertEntry> Entries, long Through, bool IsWhole);
