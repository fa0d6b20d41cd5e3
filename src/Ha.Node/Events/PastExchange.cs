using Ha.Actors.Replication;
using Ha.Api;
using Ha.History;

namespace Ha.Node.Events;

/// <summary>What is missing in a node's history, and who may know it.</summary>
internal static class PastExchange
{
    /// <summary>Changes that no step tells of: the node was away, or could not write for long.</summary>
    /// <param name="last">The last number that was kept.</param>
    /// <param name="steps">New steps.</param>
    public static IEnumerable<HistoryGap> OfSteps(long last, IReadOnlyList<HistoryItem> steps)
    {
        var known = last / 2;
        foreach (var step in steps.OfType<PastStep>())
        {
            // A whole state stands after its change, which may be missing, too.
            var next = (step.Number / 2) + (step.IsWhole ? 1 : 0);
            if (next > known + 1)
            {
                yield return new HistoryGap(PastStreams.Steps, known * 2, next * 2, []);
                const long Each = EventLog.NumbersOfChange;
                yield return new HistoryGap(PastStreams.Events, ((known + 1) * Each) - 1, next * Each, []);
            }

            known = Math.Max(known, step.Number / 2);
        }
    }

    /// <summary>Configurations that were made while the node was away: of the last of them it has the text, and does
    /// not know who made it.</summary>
    /// <param name="last">The last number that was kept.</param>
    /// <param name="revisions">New ones.</param>
    public static IEnumerable<HistoryGap> OfRevisions(long last, IReadOnlyList<HistoryItem> revisions)
    {
        foreach (var revision in revisions.OfType<PastRevision>())
        {
            var isStrange = revision is { Who: "", From: "" };
            if (revision.Number > last + 1 || isStrange)
            {
                yield return new HistoryGap(
                    PastStreams.Revisions, last, revision.Number + (isStrange ? 1 : 0), []);
            }

            last = revision.Number;
        }
    }

    /// <summary>The other nodes. None is there for this while one of the first release is: it knows no letters.
    /// </summary>
    public static HistoryPeers PeersOf(ReplicaView view)
    {
        var all = view.Cib.Configuration.Nodes.Select(node => node.Name).Where(name => name != view.Self).ToList();
        return new HistoryPeers(
            view.Epoch is EpochState.Active active && NodeBuild.OfFirstRelease(view.Cib) is null
                ? [.. all.Where(active.Members.Contains)] : [],
            all);
    }
}
