using Ha.Api.Replies;
using Ha.Daemon.Events;
using Ha.Health.Facts;
using Ha.History;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Api;

/// <summary>The criteria of an event query. A null criterion matches everything.</summary>
internal sealed record EventFilter(
    string? Node, string? Resource, string? Kind, string? Transition, DateTimeOffset? Since)
{
    /// <summary>Returns the matching events: recent ones from memory and older ones from the history.</summary>
    /// <param name="node">The node to query.</param>
    /// <param name="after">Only events with a higher number are returned.</param>
    /// <param name="cancel">Cancels the query.</param>
    public async Task<EventsReply> Find(INodeGateway node, long after, CancellationToken cancel)
    {
        var members = MembersOf(node.View.Cib.Configuration);
        var known = node.EventsAfter(0);
        var since = Since is { } from ? ReplyTime.Of(from) : "";
        var latest = known.Where(item => item.Number > after).ToList();
        var found = latest.Where(item => Matches(item, members) && string.CompareOrdinal(item.At, since) >= 0).ToList();

        // Skip the history database if the events in memory cover the requested range.
        var isAll = known is [var first, ..]
            && (first.Number <= after || string.CompareOrdinal(first.At, since) < 0);
        var before = isAll || found.Count >= EventLog.Limit
            ? new HistoryAnswer([], "")
            : await node.QueryHistory(
                HistoryStreams.Events,
                new HistoryQuery
                {
                    Above = after,
                    Below = known.Count > 0 ? known[0].Number : long.MaxValue,
                    Since = Since ?? DateTimeOffset.MinValue,
                    IsWanted = item => item is PastEvent kept && Matches(EventConverter.Of(kept), members),
                    Max = EventLog.Limit - found.Count,
                },
                cancel);
        IReadOnlyList<EventReply> all = [.. before.Items.OfType<PastEvent>().Select(EventConverter.Of), .. found];
        return new EventsReply
        {
            Last = latest.Count > 0 ? latest[^1].Number : all.Count > 0 ? all[^1].Number : after,
            Events = all,
            Trouble = before.Error.Length > 0 ? before.Error : null,
        };
    }

    // The events of a group or clone carry the IDs of its members.
    private HashSet<string> MembersOf(Configuration configuration) =>
    [
        .. configuration.Resources.SelectMany(ResourceTree.Of).Where(one => one.Id == Resource)
            .SelectMany(ResourceTree.Of).Select(one => one.Id),
    ];

    private bool Matches(EventReply item, HashSet<string> members) =>
        (Node ?? item.Node) == item.Node
        && ((Resource ?? item.Resource) == item.Resource || members.Contains(InstanceId.ResourceOf(item.Resource ?? "")))
        && (Kind is null || Kind.Equals(item.Kind, StringComparison.OrdinalIgnoreCase))
        && (Transition is null || Transition.Equals(item.Transition, StringComparison.OrdinalIgnoreCase));
}
