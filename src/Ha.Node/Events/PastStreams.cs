using Ha.Actors.Replication;
using Ha.History;
using Ha.Node.Settings;

namespace Ha.Node.Events;

/// <summary>What a node's history holds.</summary>
internal static class PastStreams
{
    /// <summary>What happened.</summary>
    public const string Events = "events";

    /// <summary>The configurations.</summary>
    public const string Revisions = "revisions";

    /// <summary>How the state came about.</summary>
    public const string Steps = "steps";

    /// <summary>How many configurations are kept.</summary>
    public const int MaxRevisions = 200;

    /// <summary>How many steps of the state are kept: some 10 MB.</summary>
    private const int MaxSteps = 20_000;

    /// <summary>All of it, and where it comes from.</summary>
    public static IReadOnlyList<HistoryStream> Of(
        EventLog events, RevisionLog revisions, StepLog steps, NodeSettings settings, Func<ReplicaView> view)
    {
        // Whoever is in an epoch has every change that was ever committed: no event can come from a later one.
        long Newest() => view() is { IsActive: true } active
            ? ((active.CommitIndex + 1) * EventLog.NumbersOfChange) - 1
            : long.MaxValue;
        return
        [
            new HistoryStream(
                Events, settings.HistoryEvents,
                after => [.. events.After(after).Select(PastEvents.Of)],
                Newest)
            {
                Learned = items => events.Learn(items.OfType<PastEvent>().Select(PastEvents.Of)),
            },
            new HistoryStream(
                Revisions, MaxRevisions, revisions.After,
                () => view() is { IsActive: true } active ? active.Cib.Revision : long.MaxValue)
            {
                GapsBefore = PastExchange.OfRevisions,
            },
            new HistoryStream(
                Steps, MaxSteps, steps.After,
                () => view() is { IsActive: true } active ? (active.CommitIndex * 2) + 1 : long.MaxValue)
            {
                GapsBefore = PastExchange.OfSteps,
            },
        ];
    }
}
