using Ha.Actors.Replication;
using Ha.History;

namespace Ha.Daemon.Events;

/// <summary>Finds the gaps in a node's history and the peers that may be able to fill them.</summary>
internal static class HistoryBackfill
{
    /// <summary>Returns the ranges of changes and events that are missing from the history, because the node was
    /// offline or could not write for a long time.</summary>
    /// <param name="last">The number of the last stored change or snapshot.</param>
    /// <param name="steps">The changes and snapshots that are about to be stored.</param>
    public static IEnumerable<HistoryGap> GapsInSteps(long last, IReadOnlyList<HistoryItem> steps)
    {
        var known = last / 2;
        foreach (var step in steps.OfType<PastStep>())
        {
            // A snapshot follows the change with the same log index, and that change may be missing too.
            var next = (step.Number / 2) + (step.IsWhole ? 1 : 0);
            if (next > known + 1)
            {
                yield return new HistoryGap(HistoryStreams.Steps, known * 2, next * 2, []);
                const long Each = EventLog.NumbersPerChange;
                yield return new HistoryGap(HistoryStreams.Events, ((known + 1) * Each) - 1, next * Each, []);
            }

            known = Math.Max(known, step.Number / 2);
        }
    }

    /// <summary>Returns the ranges of revisions that were applied while the node was offline. A revision whose origin
    /// is unknown also counts as missing, although the node has its content.</summary>
    /// <param name="last">The number of the last stored revision.</param>
    /// <param name="revisions">The revisions that are about to be stored.</param>
    public static IEnumerable<HistoryGap> GapsInRevisions(long last, IReadOnlyList<HistoryItem> revisions)
    {
        foreach (var revision in revisions.OfType<PastRevision>())
        {
            var isOriginUnknown = revision.From.Length == 0;
            if (revision.Number > last + 1 || isOriginUnknown)
            {
                yield return new HistoryGap(
                    HistoryStreams.Revisions, last, revision.Number + (isOriginUnknown ? 1 : 0), []);
            }

            last = revision.Number;
        }
    }

    /// <summary>Returns the other nodes, and those among them that can receive direct (unreplicated) messages
    /// now.</summary>
    public static HistoryPeers PeersOf(ReplicaView view)
    {
        // Direct messages from a restricted member are dropped, so it can neither ask nor answer.
        var all = view.Cib.Configuration.Nodes.Select(node => node.Name)
            .Except(view.EngineNodes.Where(node => node.IsRestricted).Select(node => node.Name))
            .Where(name => name != view.Self && !view.IsRestricted).ToList();
        return new HistoryPeers(
            view.Epoch is EpochState.Active active ? [.. all.Where(active.Members.Contains)] : [], all);
    }
}
