using System.Numerics;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Databases;

/// <summary>Decides how ready a database is for a failover: each node's promotion score and lag, and the reasons why a
/// failover could lose transactions or is not possible.</summary>
public static class ReadinessRules
{
    private const string NoSuccessor = "no replica is ready to be promoted, so a failover is not possible now";

    private const int MaxSamples = 64;

    // A replica that is this far behind in applying its log would delay a failover.
    private static readonly TimeSpan s_stalledAfter = TimeSpan.FromSeconds(2);

    // A lag below this is normal under load, and does not make the cluster degraded unless max_lag is lower.
    private static readonly TimeSpan s_reportedLag = TimeSpan.FromSeconds(30);

    // An interruption of replication that is shorter than this, such as a failover, does not affect reads.
    private static readonly TimeSpan s_interruption = TimeSpan.FromSeconds(3);

    // A replica has a problem for a moment after each start and each change of primary.
    private static readonly TimeSpan s_lastingProblem = TimeSpan.FromSeconds(5);

    // Long enough for another candidate's promotion to begin, and short in case only this node can be promoted.
    private static readonly TimeSpan s_failureMemory = TimeSpan.FromSeconds(30);

    /// <summary>Records whether the server replicates, and samples its backlog.</summary>
    public static DatabaseState Track(DatabaseState state, ServerView server, TimeSpan now)
    {
        var (received, applied) = server.Progress;
        var backlog = state.Backlog.Where(sample => sample.Received > applied && received > applied).ToList();
        if (received > applied && (backlog.Count == 0 || backlog[^1].Received < received))
        {
            backlog.Add((now, received));
        }

        return state with
        {
            ReplicatingSince = server.IsReplicating ? state.ReplicatingSince ?? now : null,
            ReplicatedAt = server.IsReplicating ? now : state.ReplicatedAt,
            Backlog = Thinned(backlog),
        };
    }

    /// <summary>Adds the score, the lag and the warnings to a decision.</summary>
    public static DatabaseDecision Complete(
        DatabasePolicy policy, DatabaseState state, ClusterView cluster, ServerView server, DatabaseDecision decision,
        TimeSpan now)
    {
        if (state.Role != ServerRole.Standby)
        {
            var isLeading = state.Role == ServerRole.Primary && decision.Failure.Length == 0;
            return isLeading ? OfPrimary(policy, state, cluster, server, decision, now) : decision;
        }

        var backlog = state.Backlog.IsEmpty ? TimeSpan.Zero : now - state.Backlog[0].At;
        var isUsable = server is { Phase: ServerPhase.Up, IsWritable: false, NeedsFirstCopy: false, Divergence: null }
            && decision.Action is DatabaseAction.Wait or DatabaseAction.Follow && !state.IsRecloning
            && server.Failure.Length == 0;
        var isDiscarded = cluster.Accepted?.Node is { } adopted && adopted != cluster.Self;
        var lag = isUsable && !isDiscarded && now - state.ReplicatedAt < s_interruption ? backlog : (TimeSpan?)null;
        var isChosen = server.Phase == ServerPhase.Up && cluster.Accepted?.Node == cluster.Self;
        var (score, obstacle) = isChosen ? (PromotionScoreRules.Chosen, "")
            : isUsable ? Rank(policy, cluster, server, backlog) : (Unusable(cluster), "");
        if (cluster is { Record: not null, IsPrimaryUp: false } && !isUsable && !isChosen
            && !cluster.Scores.Any(other => other.Score > 0)
            && (server.NeedsFirstCopy || server.Divergence is not null || state.IsRecloning
                || decision.Action == DatabaseAction.Hold || DatabaseMachine.IsForeign(cluster.Record, server)))
        {
            var cause = server.NeedsFirstCopy ? "it has no copy of the data"
                : state.IsRecloning ? "'ha db reclone' was run to replace its data, and the copy cannot be made until a primary is running"
                : DatabaseMachine.IsForeign(cluster.Record, server) ? "its data is not known to be a replica of the cluster's database"
                : "its data may differ from the last primary's";
            obstacle = $"{cluster.Self} cannot be promoted, because {cause}. If no node can be promoted, run '{cluster.AdoptCommand}' to promote "
                + "the node that has the most complete data, or a node on which you have restored a backup";
        }

        var problem = decision.Problem.Length > 0 ? decision.Problem : ReplicaProblem(policy, cluster, server, backlog);
        var isLasting = problem.Length > 0 && now - state.ProblemSince >= s_lastingProblem;
        var lasting = score > 0 && isLasting ? problem : "";
        return decision with
        {
            Finding = isLasting && IsStuck(server, decision) ? new(Finding.NotReplicating, problem) : decision.Finding,
            Problem = string.Join("; ", NonEmpty([problem, DiskRules.Shortage(server)])),
            Notes = NonEmpty([.. decision.Notes, obstacle, DiskRules.Forecast(state, server)]),
            WhyUnready = NonEmpty([decision.WhyUnready, DiskRules.Shortage(server), lasting]).FirstOrDefault(""),
            Score = isChosen ? score : Reduced(score, state, server, now),
            Lag = lag,
            LagBytes = lag is null || !policy.CountsBytes ? null : backlog.TotalSeconds < 1 ? 0
                : BitOperations.RoundUpToPowerOf2(server.Progress.Received - server.Progress.Applied),
            IsReadable = isUsable && server.Identity == cluster.Record?.SystemId && !cluster.ServesNoReads
                && server.MissingData.Length == 0 && state.ReplicatedAt is not null && !isDiscarded
                && (policy.MaxLag is null || lag <= policy.MaxLag),
        };
    }

    /// <summary>Returns the reason why the primary could not be replaced right now without the risk of losing a
    /// transaction, or empty if it could.</summary>
    public static string FailoverRisk(ClusterView cluster)
    {
        if (cluster.Record is not { } record)
        {
            return "";
        }

        var scores = record.SyncStandbys.Where(node => node != cluster.Self).Select(cluster.ScoreOf)
            .Where(score => score is > 0 or PromotionScoreRules.Excluded).ToList();
        return record.Needed == 0 ? "commits do not wait for a replica, so a failover can lose transactions"
            : !scores.Exists(score => score > 0) || cluster.HasWrittenAlone ? NoSuccessor
            : scores.Count + record.Needed <= record.SyncStandbys.Count
                ? "a failover is not possible yet, because the available replicas may lack acknowledged transactions. Make sure that all replicas run and replicate" : "";
    }

    /// <summary>Like <see cref="FailoverRisk"/>, but without the loss that the configuration accepts.</summary>
    public static string UnchosenRisk(DatabasePolicy policy, ClusterView cluster)
    {
        if (!policy.IsAsynchronous || policy.MaxLoss is null || cluster.Record is not { Needed: 0 })
        {
            return FailoverRisk(cluster);
        }

        return cluster.Scores.Any(other => other.Node != cluster.Self && other.Score > 0) ? "" : NoSuccessor;
    }

    /// <summary>True if this node is the recorded primary and a standby could replace it immediately. Unless the
    /// server is volatile, enough other standbys must remain to acknowledge the successor's commits; otherwise a
    /// restart in place is faster.</summary>
    public static bool HasSuccessors(DatabasePolicy policy, ClusterView cluster)
    {
        if (cluster.Record is not { Needed: > 0 } record || !cluster.IsLastPrimary)
        {
            return false;
        }

        var count = record.SyncStandbys.Count(node => node != cluster.Self && cluster.ScoreOf(node) > 0);
        return count > (policy.IsVolatile ? 0 : record.Needed) && count + record.Needed > record.SyncStandbys.Count;
    }

    /// <summary>Returns the score of a candidate whose promotion has just failed.</summary>
    public static int? AfterFailure(int? score) =>
        score is > PromotionScoreRules.HighestReduced and < PromotionScoreRules.Chosen
            ? score / PromotionScoreRules.FailureDivisor : score;

    /// <summary>True if the last primary could be promoted again at once, so that clients need not wait for a candidate
    /// that is still applying its log.</summary>
    public static bool IsLastPrimaryReady(ClusterView cluster) => cluster is { Record: { } record, Accepted: null }
        && !cluster.IsLastPrimary && cluster.ScoreOf(record.Primary) > PromotionScoreRules.SyncStandby;

    /// <summary>True if a planned demotion would now leave commits that only this node has, although a replica runs
    /// that may soon have them.</summary>
    public static bool AwaitsSuccessor(DatabasePolicy policy, ClusterView cluster) =>
        cluster is { Record.Needed: 0, IsLastPrimary: true, IsPaused: false } && !policy.IsAsynchronous
        && cluster.Replicas.Any(node => node != cluster.Self);

    private static DatabaseDecision OfPrimary(
        DatabasePolicy policy, DatabaseState state, ClusterView cluster, ServerView server, DatabaseDecision decision,
        TimeSpan now)
    {
        var leading = HandoverRules.AsPrimary(
            policy, state, cluster, server, decision with { Score = PromotionScoreRules.Primary }, now);
        return leading with
        {
            Notes = NonEmpty([.. leading.Notes, UnchosenRisk(policy, cluster), WhyNoneIsReady(cluster)]),
        };
    }

    private static bool IsStuck(ServerView server, DatabaseDecision decision) => !server.IsReplicating
        && decision.Action is not (DatabaseAction.Clone or DatabaseAction.Rewind or DatabaseAction.Restart)
        && (decision.Action == DatabaseAction.Hold || server.Phase switch
        {
            ServerPhase.Silent => server.RefusesLogin,
            ServerPhase.Down => server.WaitReason.Length == 0,
            _ => true,
        });

    private static int? Reduced(int? score, DatabaseState state, ServerView server, TimeSpan now)
    {
        if (now - state.PromotionFailedAt < s_failureMemory)
        {
            return AfterFailure(score);
        }

        return score > PromotionScoreRules.HighestReduced && DiskRules.Shortage(server).Length > 0
            ? score / PromotionScoreRules.ShortageDivisor : score;
    }

    private static string WhyNoneIsReady(ClusterView cluster)
    {
        var candidates = cluster.Scores.Where(one => one.Node != cluster.Self && one.Score > 0)
            .Select(one => one.Node).ToList();
        var unready = cluster.Unready.Where(one => candidates.Contains(one.Node)).ToList();
        return unready is [var first, ..] && unready.Count == candidates.Count
            ? $"no replica is ready for a switchover. {first.Node} is not, because {first.Why}" : "";
    }

    // A primary that has exited keeps its Unfit score until it replicates again. Changing the score would cost another
    // commit while clients wait for the failover.
    private static int? Unusable(ClusterView cluster) =>
        cluster.ScoreOf(cluster.Self) == PromotionScoreRules.Unfit ? PromotionScoreRules.Unfit : null;

    // Returns the score and, if the node cannot be promoted and no other node can either, the reason.
    private static (int? Score, string Obstacle) Rank(
        DatabasePolicy policy, ClusterView cluster, ServerView server, TimeSpan backlog)
    {
        var view = new PromotionView(cluster, DatabaseMachine.ReportOf(cluster, server), policy)
        {
            IsPollOver = true,
            MissingData = server.MissingData,
        };
        var score = cluster.Accepted?.Node is not null ? null
            : cluster.Record is { } record ? RankLater(view, record) : RankFirst(view);
        score = score is not > 0 ? score : cluster.NeverPromotes ? PromotionScoreRules.Excluded
            : server.MissingData.Length > 0 ? (cluster.Accepted is null ? null : PromotionScoreRules.Damaged)
            : score > PromotionScoreRules.StalledPenalty && backlog >= s_stalledAfter
                ? score - PromotionScoreRules.StalledPenalty : score;
        if (score > PromotionScoreRules.UnreadyPenalty && server.WhyUnready.Length > 0)
        {
            score -= PromotionScoreRules.UnreadyPenalty;
        }

        var isBlocked = score is not > 0 && !cluster.IsPrimaryUp
            && !cluster.Scores.Any(other => other.Node != cluster.Self && other.Score > 0);
        return (score, isBlocked && WhyNotPromoted(view) is { } no
            ? $"{cluster.Self} cannot be promoted, because {no.Text}" : "");
    }

    // A last primary that lacks something gets no score, so the promotion that would fetch it never begins.
    private static PromotionAnswer.No? WhyNotPromoted(PromotionView view) => PromotionChecks.Decide(view) switch
    {
        PromotionAnswer.No no => no,
        PromotionAnswer.AfterCatchUp when view.Cluster is { IsLastPrimary: true, Record: { } record } cluster
            && PromotionChecks.RollbackEvidence(view, record) is [_, ..] evidence => new(
                evidence,
                $"Its disk has lost data that it had synced. To promote the node with the newest data, run '{cluster.AcceptLossCommand}'"),
        _ => null,
    };

    // Removes the sample whose neighbors are closest in time, so that the rest covers a long backlog evenly.
    private static ValueList<(TimeSpan At, ulong Received)> Thinned(List<(TimeSpan At, ulong Received)> samples)
    {
        if (samples.Count > MaxSamples)
        {
            samples.RemoveAt(
                Enumerable.Range(1, samples.Count - 2).MinBy(at => samples[at + 1].At - samples[at - 1].At));
        }

        return samples.ToValueList();
    }

    // A node with data need not wait for the reports of other members, because the promotion asks for them. It waits if
    // one of them could turn out to have a log of its own, because the promotion would then fail.
    private static int? RankFirst(PromotionView view)
    {
        var (cluster, own) = (view.Cluster, view.Own);
        var mayTry = own.SystemId == 0 ? PromotionChecks.Decide(view) is PromotionAnswer.Yes
            : own.Trust == DataTrust.Complete && cluster.Nodes.All(cluster.Members.Contains)
                && cluster.Reports.All(report => report.SystemId == 0
                    || (report.SystemId == own.SystemId && (!report.HasOwnLog || report.OwnLog == own.OwnLog)))
                && (!view.Policy.ReportsOwnLog || cluster.Reports.Count == cluster.Nodes.Count - 1);
        return mayTry ? Compute(view) : null;
    }

    private static int? RankLater(PromotionView view, SyncRecord record)
    {
        var (cluster, own) = (view.Cluster, view.Own);
        if (own.SystemId != record.SystemId)
        {
            return null;
        }

        var isRolledBack = cluster.IsLastPrimary && PromotionChecks.RollbackEvidence(view, record).Length > 0;
        if (own.Trust != DataTrust.Partial && !isRolledBack && Compute(view) is { } score)
        {
            return score;
        }

        if (cluster.Accepted is not null)
        {
            return PromotionScoreRules.AfterLoss - cluster.Reports.Count(
                report => report.SystemId == own.SystemId && report.Position > own.Position);
        }

        return !cluster.IsLastPrimary ? null
            : isRolledBack || !view.Policy.IsVolatile || !view.Policy.HasLog || own.Position == default
                || HasSuccessors(view.Policy, cluster) ? PromotionScoreRules.Unfit : PromotionScoreRules.FromDisk;
    }

    private static int? Compute(PromotionView view) => PromotionScoreRules.Compute(new ScoreView(
        view.Cluster.Self, ServerState.Standby, view.Cluster.Record, view.Own.Position,
        ValueMap<string>.Of(view.Cluster.Reports.Where(report => report.Trust != DataTrust.Partial)
            .Select(report => new KeyValuePair<string, string>(report.Node, report.Position.ToString())))));

    private static string ReplicaProblem(
        DatabasePolicy policy, ClusterView cluster, ServerView server, TimeSpan backlog)
    {
        if (server.MissingData.Length > 0)
        {
            return $"{server.MissingData}, so {cluster.Self} is not promoted. If the data's file system is not mounted, drain the node (put it in standby), then mount the file system. "
                + $"Otherwise copy the primary's data to {cluster.Self} with '{cluster.RecloneCommand}'";
        }

        if (server.Problem.Length > 0 || cluster is not { Record: { } record, IsPrimaryUp: true, IsLastPrimary: false })
        {
            return server.Problem;
        }

        var limit = (policy.MaxLag ?? s_reportedLag) + server.ApplyDelay;
        return !server.IsReplicating ? $"the server does not replicate from {record.Primary} yet"
            : !cluster.NeverAcknowledges && !server.IsOutranked
                && !(server is { IsAcknowledging: true, IsComplete: true } && record.SyncStandbys.Contains(
                    cluster.Self))
                ? "the server is catching up, and is not a synchronous standby yet"
            : backlog > limit ? $"the server is more than {limit.TotalSeconds:0} s behind the primary" : "";
    }

    private static ValueList<string> NonEmpty(string[] texts) => texts.Where(text => text.Length > 0).ToValueList();
}
