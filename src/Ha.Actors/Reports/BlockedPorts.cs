using Ha.Actors.Replication;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Reports;

/// <summary>Finds the peers whose cluster port refuses new connections. A firewall keeps the established ones, so
/// nothing else shows that before a daemon restarts.</summary>
public static class BlockedPorts
{
    // Each node tests its successors by name, so that the cost does not grow with the cluster.
    private const int TestedPeers = 2;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(10), s_recheck = TimeSpan.FromSeconds(3);

    /// <summary>Returns the source of <see cref="AttributeKeys.BlockedPorts"/>.</summary>
    /// <param name="accepts">Opens a connection to a node's cluster port, and returns whether that succeeded.</param>
    public static ReportSource Source(Func<string, Task<bool>> accepts)
    {
        // Only a second failure counts, because the peer's daemon may just have exited.
        List<string> failed = [];
        async Task<string?> Observe(ReplicaView view)
        {
            var (peers, before) = (PeersToTest(view), failed);
            var answers = await Task.WhenAll(peers.Select(accepts));
            failed = [.. peers.Where((_, index) => !answers[index])];
            return LinkReport.ValueOf(failed.Intersect(before));
        }

        return new ReportSource.Observed(AttributeKeys.BlockedPorts.Name, Observe)
        {
            Interval = s_interval,
            PauseAfter = _ => failed is [] ? null : s_recheck,
            IsNeeded = view => view.IsActive && !Witnesses.Contains(view.Cib.Configuration, view.Self),
        };
    }

    // A peer with another problem is already reported.
    private static List<string> PeersToTest(ReplicaView view) =>
    [
        .. view.LinkMembers.Where(node => node != view.Self)
            .OrderBy(node => string.CompareOrdinal(node, view.Self) < 0).Take(TestedPeers)
            .Where(node => Fencing.PowerStatusRules.IsRunning(view, node)
                && view.PeerProblems.All(problem => problem.Node != node)),
    ];
}
