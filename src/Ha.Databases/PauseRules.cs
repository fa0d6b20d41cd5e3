using Ha.Databases.Server;

namespace Ha.Databases;

/// <summary>Limits the decisions of <see cref="DatabaseMachine"/> in maintenance mode, in which the cluster changes
/// neither a server nor its data.</summary>
/// <remarks>The agent keeps observing, so that the safety rules know what happened when maintenance mode ends. If an
/// administrator lets commits return without a replica meanwhile, the record must stop promising copies. A failover
/// would otherwise lose those commits silently.</remarks>
public static class PauseRules
{
    private const string Later = "when maintenance mode ends";

    /// <summary>Returns a decision that changes only the cluster state, and that reports what was postponed.</summary>
    public static DatabaseDecision Restrain(ClusterView cluster, ServerView server, DatabaseDecision decision)
    {
        var cause = decision.Cause?.Reason
            ?? (server.NeedsFirstCopy ? $"{cluster.Self} has no copy of the data yet" : "'ha db reclone' was run");
        var primary = cluster is { Record: { } record, IsLastPrimary: false }
            ? $"the cluster's primary database server on {record.Primary}" : "any other primary database server";
        var postponed = decision.Action switch
        {
            DatabaseAction.Launch or DatabaseAction.FallBack => $"the database server is not running, and will be started {Later}",
            DatabaseAction.Restart => $"the requested restart of the database server will take place {Later}",
            DatabaseAction.Rewind => $"the data on {cluster.Self} has diverged from the primary's, and will be rewound {Later}",
            DatabaseAction.Clone => $"the data on {cluster.Self} will be replaced with a copy of the primary's data {Later}. Any old data is moved to a backup directory. Cause: {cause}",
            DatabaseAction.Seal or DatabaseAction.Kill =>
                $"the server accepts writes although the cluster did not promote it, and will be made a replica {Later}. "
                + $"To make {cluster.Self} the primary with its current data instead, stay in maintenance mode, shut down {primary} by hand, and run 'ha db adopt {cluster.Resource} {cluster.Self}'",
            _ => "",
        };

        // No monitor runs in maintenance mode, so only the notes reach the status.
        var note = postponed.Length > 0 ? postponed : decision.Failure;
        return decision with
        {
            IsPaused = true,
            Action = server.SkipsReplicas && cluster is { IsLastPrimary: true, Record.Needed: > 0 }
                ? DatabaseAction.WeakenRecord
                : decision.Action == DatabaseAction.MarkChecked ? decision.Action : DatabaseAction.Wait,
            Problem = postponed.Length > 0 ? postponed : decision.Problem,
            Restore = [],
            Notes = note.Length > 0 ? [note, .. decision.Notes] : decision.Notes,
        };
    }
}
