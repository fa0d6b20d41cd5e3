using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Records;

namespace Ha.Databases;

/// <summary>Decides what a running primary does when it cannot write, or when no client can connect to it.</summary>
/// <remarks>The primary hands its role over only if its successor would do better. A node that is short of space has a
/// reduced score, so if one load has filled every disk, the primary stays and reports.</remarks>
public static class HandoverRules
{
    // The role returns if the scheduler may promote no other node, and each attempt disconnects the readers.
    private static readonly TimeSpan s_handoverPause = TimeSpan.FromMinutes(10);

    // The replicas need this long to report the same problem.
    private static readonly TimeSpan s_unreachableAfter = TimeSpan.FromSeconds(15);

    /// <summary>Adds to the decision of a primary what follows from the state of its disk and its addresses.</summary>
    public static DatabaseDecision AsPrimary(
        DatabasePolicy policy, DatabaseState state, ClusterView cluster, ServerView server, DatabaseDecision decision,
        TimeSpan now)
    {
        // A query that fills the disk with temporary files fails, and frees them at once.
        if (now - state.UnwritableSince >= policy.SilenceTimeout)
        {
            return OfUnwritable(WhyItStays(state, cluster, now, WhyNoneCouldWrite(policy, cluster)), server, decision);
        }

        decision = decision with
        {
            Notes = [.. decision.Notes, DiskRules.Shortage(server), DiskRules.Forecast(state, server)],
        };
        if (state.UnreachableSince is not { } since || now - since < s_unreachableAfter)
        {
            return decision;
        }

        var obstacle = WhyItStays(state, cluster, now, WhyNoneCouldServe(policy, cluster, server));
        return OfUnreachable(obstacle, server, decision);
    }

    private static DatabaseDecision OfUnwritable(string obstacle, ServerView server, DatabaseDecision decision)
    {
        var cause = server.WriteError.Length > 0 ? $"the primary accepts no writes, because {server.WriteError}"
            : $"the disk of {server.Disk.Path} is full, so writes are about to fail";
        var text = obstacle.Length == 0 ? $"{cause}. A replica that has room takes over"
            : $"{cause}. Free some space, or repair the disk. The primary stays, because {obstacle}";
        return decision with
        {
            Score = obstacle.Length == 0 ? PromotionScoreRules.HandingOver : decision.Score,
            Finding = server.WriteError.Length > 0 ? new Finding(Finding.WritesBlocked, text) : decision.Finding,
            Notes = [text, .. decision.Notes],
        };
    }

    private static DatabaseDecision OfUnreachable(string obstacle, ServerView server, DatabaseDecision decision)
    {
        var result = obstacle.Length == 0 ? "A replica takes over" : $"The primary stays, because {obstacle}";
        return decision with
        {
            Score = obstacle.Length == 0 ? PromotionScoreRules.HandingOver : decision.Score,
            Finding = new Finding(Finding.WritesBlocked, $"{server.WhyUnreachable}. {result}"),
        };
    }

    private static string WhyItStays(DatabaseState state, ClusterView cluster, TimeSpan now, string ofReplicas)
    {
        if (cluster.IsPaused)
        {
            return "the resource is in maintenance mode";
        }

        var wasTried = state.HandedOverAt is { } at && at < state.RoleSince && now - at < s_handoverPause;
        return ofReplicas.Length == 0 && wasTried ? "no replica took over at the last attempt" : ofReplicas;
    }

    private static string WhyNoneCouldWrite(DatabasePolicy policy, ClusterView cluster)
    {
        var ready = Successors(policy, cluster).Count;
        if (ready == 0)
        {
            return "no replica both has room and is sure to have every commit";
        }

        var excluded = cluster.Scores.Count(one => one.Score == PromotionScoreRules.Excluded);
        return !policy.MayWriteAlone && ready + excluded <= cluster.Record!.Needed
            ? "the commits of its successor would wait for a replica that has room" : "";
    }

    // This node can be the successor's replica, because replication does not use the virtual IP.
    private static string WhyNoneCouldServe(DatabasePolicy policy, ClusterView cluster, ServerView server) =>
        Successors(policy, cluster).Except(cluster.Unready.Select(one => one.Node)).Except(server.RejectedBy).Any()
            ? "" : "no replica is ready for a switchover";

    private static List<string> Successors(DatabasePolicy policy, ClusterView cluster) =>
        cluster.Record is null || ReadinessRules.UnchosenRisk(policy, cluster).Length > 0 ? [] :
        [
            .. from one in cluster.Scores
               where one.Node != cluster.Self && one.Score > PromotionScoreRules.HighestReduced
               select one.Node,
        ];
}
