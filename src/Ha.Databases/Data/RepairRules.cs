using Ha.Databases.Server;
using Ha.InformationBase.Model;

namespace Ha.Databases.Data;

/// <summary>Decides when a replica's data is rewound or replaced, when to give up, and how long replaced data is
/// kept.</summary>
public static class RepairRules
{
    /// <summary>The pause after a failed start, rewind or copy.</summary>
    public static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>The number of unpinned data sets that a node keeps.</summary>
    public const int KeptCopies = 2;

    // The limit on re-clones and on failed copies under one primary, even if each has a different error.
    private const int MaxAttempts = 4;

    // After replicating for this long, a copy has helped, and even the same error is a new one.
    private static readonly TimeSpan s_helpedAfter = TimeSpan.FromMinutes(1);

    // After replicating for this long, the earlier copies no longer count toward the limit.
    private static readonly TimeSpan s_repairedAfter = TimeSpan.FromHours(1);

    /// <summary>Forgets earlier repairs after a promotion, a long healthy period or an administrator's
    /// request.</summary>
    public static DatabaseState Track(DatabaseState state, ClusterView cluster, TimeSpan now)
    {
        var promotion = cluster.Record?.PromotionId ?? "";
        var isRequested = cluster.Request == DatabaseNames.RecloneRequest;
        var forgets = state.Repairs.Promotion != promotion || (isRequested && !state.IsRecloning)
            || now - state.ReplicatingSince >= s_repairedAfter;
        return state with
        {
            IsRecloning = isRequested,
            Repairs = forgets ? new RepairHistory(promotion)
                : now - state.ReplicatingSince >= s_helpedAfter ? state.Repairs with { HasCopyHelped = true }
                : state.Repairs,
        };
    }

    /// <summary>Adds the result of a rewind or a clone to the history.</summary>
    public static RepairHistory Record(RepairHistory history, DatabaseDecision decision, RepairResult result) =>
        (decision.Action, result) switch
        {
            (_, { WasStarted: false }) => history,
            (DatabaseAction.Rewind, _) => history with { HasRewound = true },
            (DatabaseAction.Clone, { Error.Length: > 0 }) =>
                history with { Failures = [.. history.Failures, result.Error] },
            (DatabaseAction.Clone, _) when decision.Cause is { IsRoutine: false } cause =>
                history with { Recloned = [.. history.Recloned, cause.Reason], Failures = [], HasCopyHelped = false },
            _ => history,
        };

    /// <summary>Decides what to do with data that cannot replicate from the primary.</summary>
    public static DatabaseDecision Repair(
        DatabasePolicy policy, DatabaseState state, ClusterView cluster, ServerView server, Divergence cause,
        TimeSpan now)
    {
        var (reason, history) = (cause.Reason, state.Repairs);
        var rewinds = cause.CanRewind && !history.HasRewound;
        if (policy.Rejoin == RejoinPolicy.None || (policy.Rejoin == RejoinPolicy.Rewind && !rewinds))
        {
            return DatabaseMachine.Hold($"{reason}. The agent does not replace the data automatically, because the resource parameter 'rejoin' is not set to 'clone' (full copy)", cluster);
        }

        // A rewind that fails leaves data that only a whole new copy can replace.
        if (rewinds && server.DiskWarning.Length > 0)
        {
            return new DatabaseDecision(DatabaseAction.Wait, "the data must be rewound with pg_rewind, which waits until the disk has room");
        }

        if (rewinds)
        {
            return Attempt(state, cluster, new DatabaseDecision(DatabaseAction.Rewind, $"rewinding the data on {cluster.Self} with pg_rewind, because {reason}"), now)
                with { Cause = cause };
        }

        return !cause.IsRoutine && WhyNoCopy(history, reason) is [_, ..] why
            ? DatabaseMachine.Hold($"{reason}. {why}, so find the cause in the database log before you copy the data again", cluster)
            : Copy(state, cluster, server, now) with { Cause = state.IsRecloning ? null : cause };
    }

    /// <summary>Decides whether a copy of the primary can be taken now.</summary>
    public static DatabaseDecision Copy(DatabaseState state, ClusterView cluster, ServerView server, TimeSpan now)
    {
        var failures = state.Repairs.Failures;
        if (failures.Count >= MaxAttempts
            || (failures.Count > 1 && failures.SkipLast(1).Any(earlier => IsSame(earlier, failures[^1]))))
        {
            return DatabaseMachine.Hold($"copying the data from the primary failed repeatedly ({failures[^1]}), so the agent has stopped trying. Correct the cause before you copy the data again", cluster)
                with { DropsRequest = state.IsRecloning };
        }

        if (!server.HasRoomForCopy)
        {
            return new DatabaseDecision(
                DatabaseAction.Hold,
                $"{cluster.Self} needs a new copy of the primary's data, but the disk is full or too small to hold that copy beside the current data. Free some space. "
                + $"If earlier copies left the old data in backup directories, you can delete those with 'ha db purge {cluster.Resource} {cluster.Self}'");
        }

        var clone = new DatabaseDecision(DatabaseAction.Clone, $"copying the data of {cluster.Record!.Primary} to {cluster.Self}")
        {
            PinsOldData = state.IsRecloning || server.Divergence is { HasOwnWrites: true }
                || cluster.PredatesLoss(server.Position),
        };
        return Attempt(state, cluster, clone, now);
    }

    /// <summary>Returns the kept data sets to delete before another one is added. Pinned ones are never
    /// deleted.</summary>
    /// <param name="kept">The names of the kept data sets, which sort by age.</param>
    /// <param name="needsRoom">True if the disk has no room for a new copy.</param>
    public static ValueList<string> Expired(IEnumerable<string> kept, bool needsRoom) => kept
        .Where(name => !KeptData.IsPinned(name)).Order(StringComparer.Ordinal)
        .SkipLast(needsRoom ? 0 : KeptCopies - 1).ToValueList();

    private static string WhyNoCopy(RepairHistory history, string reason)
    {
        if (!history.HasCopyHelped && history.Recloned is [.., var last] && IsSame(last, reason))
        {
            return "An earlier automatic copy of the primary's data did not fix this";
        }

        return history.Recloned.Count >= MaxAttempts
            ? $"The primary's data was copied {MaxAttempts} times, and replication broke again within an hour each time" : "";
    }

    // Without a primary, the local data may be the only remaining copy.
    private static DatabaseDecision Attempt(
        DatabaseState state, ClusterView cluster, DatabaseDecision repair, TimeSpan now) =>
        !cluster.IsPrimaryUp ? DatabaseMachine.WaitForPrimary
        : state.LastError.Length == 0 ? repair
        : now < state.RetryAt ? new DatabaseDecision(DatabaseAction.Wait, state.LastError) : repair;

    // Errors that differ only in positions, keys or times have the same cause.
    private static bool IsSame(string one, string other) =>
        one.Where(letter => !char.IsAsciiHexDigit(letter)).SequenceEqual(
            other.Where(letter => !char.IsAsciiHexDigit(letter)));
}
