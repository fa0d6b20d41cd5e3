using Ha.Actors.Replication;
using Ha.Daemon.Settings;
using Ha.History;

namespace Ha.Daemon.Events;

/// <summary>Defines the streams of a node's history. A stream is a numbered sequence of one kind of record: events,
/// configuration revisions, or changes and CIB snapshots.</summary>
internal static class HistoryStreams
{
    /// <summary>The stream of events shown by <c>ha events</c>.</summary>
    public const string Events = "events";

    /// <summary>The stream of configuration revisions.</summary>
    public const string Revisions = "revisions";

    /// <summary>The stream of committed changes and periodic CIB snapshots, from which past states are
    /// rebuilt.</summary>
    public const string Steps = "steps";

    /// <summary>The number of configuration revisions retained.</summary>
    public const int MaxRevisions = 200;

    /// <summary>The number of changes and snapshots retained (about 10 MB).</summary>
    private const int MaxSteps = 20_000;

    /// <summary>Returns the definitions of all streams, each connected to its in-memory source.</summary>
    public static IReadOnlyList<HistoryStream> Of(
        EventLog events, RevisionLog revisions, ChangeJournal steps, NodeSettings settings, Func<ReplicaView> view)
    {
        // A node in an active epoch has all committed changes, so no valid event can have a higher number.
        long Newest() => view() is { IsActive: true } active
            ? ((active.CommitIndex + 1) * EventLog.NumbersPerChange) - 1
            : long.MaxValue;
        return
        [
            new HistoryStream(
                Events, settings.HistoryEvents,
                after => [.. events.After(after).Select(EventConverter.Of)],
                Newest)
            {
                OnBackfilled = items => events.Backfill(items.OfType<PastEvent>().Select(EventConverter.Of)),
                OnResumed = items => events.KeepTimes(items.OfType<PastEvent>().Select(EventConverter.Of)),
            },
            new HistoryStream(
                Revisions, MaxRevisions, revisions.After,
                () => view() is { IsActive: true } active ? active.Cib.Revision : long.MaxValue)
            {
                GapsBefore = HistoryBackfill.GapsInRevisions,
            },
            new HistoryStream(
                Steps, MaxSteps, steps.After,
                () => view() is { IsActive: true } active ? (active.CommitIndex * 2) + 1 : long.MaxValue)
            {
                GapsBefore = HistoryBackfill.GapsInSteps,
            },
        ];
    }
}
