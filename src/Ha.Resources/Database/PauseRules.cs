namespace Ha.Resources.Database;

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
        var postponed = decision.Action switch
        {
            DatabaseAction.Launch or DatabaseAction.Restart => $"the server will be started {Later}",
            DatabaseAction.Rewind => $"this node's data has diverged from the primary's, and will be rewound {Later}",
            DatabaseAction.Clone => $"this node's data will be replaced with a copy of the primary's data {Later}",
            DatabaseAction.Seal or DatabaseAction.Kill =>
                $"the server accepts writes although the cluster did not promote it, and will be made a replica {Later}. "
                + $"To keep this server's data and make it the primary instead, first stop the old primary and run 'ha db adopt {cluster.Resource} {cluster.Self}'",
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
