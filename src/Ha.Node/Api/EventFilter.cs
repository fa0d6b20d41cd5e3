using Ha.Api.Replies;
using Ha.History;
using Ha.Node.Events;

namespace Ha.Node.Api;

/// <summary>Which events somebody asks for; null does not matter.</summary>
internal sealed record EventFilter(
    string? Node, string? Resource, string? Kind, string? Transition, DateTimeOffset? Since)
{
    /// <summary>Finds them: the latest are in memory, those before in the history.</summary>
    /// <param name="node">The node that is asked.</param>
    /// <param name="after">Only those with a higher number.</param>
    /// <param name="cancel">Ends the waiting.</param>
    public async Task<EventsReply> Find(INodeGateway node, long after, CancellationToken cancel)
    {
        var known = node.EventsAfter(0);
        var since = Since is { } from ? ReplyTime.Of(from) : "";
        var latest = known.Where(item => item.Number > after).ToList();
        var found = latest.Where(item => Passes(item) && string.CompareOrdinal(item.At, since) >= 0).ToList();

        // Whoever goes on from the last answer, or asks for the last while only, is spared the database.
        var isAll = known is [var first, ..]
            && (first.Number <= after || string.CompareOrdinal(first.At, since) < 0);
        var before = isAll || found.Count >= EventLog.Limit
            ? new HistoryAnswer([], "")
            : await node.Past(
                PastStreams.Events,
                new HistoryQuery
                {
                    Above = after,
                    Below = known.Count > 0 ? known[0].Number : long.MaxValue,
                    Since = Since ?? DateTimeOffset.MinValue,
                    IsWanted = item => item is PastEvent kept && Passes(PastEvents.Of(kept)),
                    Max = EventLog.Limit - found.Count,
                },
                cancel).ConfigureAwait(false);
        IReadOnlyList<EventReply> all = [.. before.Items.OfType<PastEvent>().Select(PastEvents.Of), .. found];
        return new EventsReply
        {
            Last = latest.Count > 0 ? latest[^1].Number : all.Count > 0 ? all[^1].Number : after,
            Events = all,
            Trouble = before.Trouble.Length > 0 ? before.Trouble : null,
        };
    }

    private bool Passes(EventReply item) =>
        (Node ?? item.Node) == item.Node && (Resource ?? item.Resource) == item.Resource
        && (Kind ?? item.Kind) == item.Kind && (Transition ?? item.Transition) == item.Transition;
}
