using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;

namespace Ha.Databases;

/// <summary>Decides what to do with a database server on one node. All database agents share it, so that each
/// enforces the same rules. An adapter (<see cref="IDatabaseAdapter"/>) only observes the server and acts on
/// it.</summary>
/// <remarks>
/// <para>1. Data is never deleted. A clone moves the old data aside, and does not start without room for both
/// (<see cref="RepairRules"/>).</para>
/// <para>2. Identity and position are compared before every promotion (<see cref="PromotionChecks"/>) and before a
/// server replicates. Otherwise an empty, older or unrelated data set could overwrite the only copy.</para>
/// <para>3. The settings that the guarantee requires are checked in every step, and restored or reported.</para>
/// <para>4. The resource is degraded unless a failover would lose nothing (<see cref="ReadinessRules"/>).</para>
/// <para>5. A repair that did not help is not repeated (<see cref="RepairRules"/>). Whenever the machine waits for an
/// administrator, its message has the command that lets it continue.</para>
/// <para>6. A busy or slow server has not failed, and is killed only when its time has run out
/// (<see cref="MonitorRules"/>).</para>
/// <para>7. A primary that cannot serve hands its role to a replica that can (<see cref="HandoverRules"/>).</para>
/// <para>8. A failed step is taken back: a candidate gives up its score, and a server that does not start returns to
/// its last settings (<see cref="ChangeRules"/>).</para>
/// <para>In maintenance mode the machine only observes and reports (<see cref="PauseRules"/>).</para>
/// </remarks>
public static class DatabaseMachine
{
    private const int MaxLaunches = 3;

    // How long a former primary delays its restart. A standby can be promoted at once, whereas crash recovery takes
    // time, and clients should not reach a replica before the virtual IP has moved.
    private static readonly TimeSpan s_successorTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the state after the scheduler has requested a role.</summary>
    public static DatabaseState Enter(DatabaseState state, ServerRole role, TimeSpan now) => new()
    {
        Role = role,
        RoleSince = now,
        Repairs = state.Repairs,
        IsRecloning = state.IsRecloning,
        FreeSpace = state.FreeSpace,
        HandedOverAt = state.HandedOverAt,
        PromotionFailedAt = role == ServerRole.Primary ? null : state.PromotionFailedAt,
    };

    /// <summary>Returns the next state and what to do.</summary>
    public static (DatabaseState Next, DatabaseDecision Decision) Step(
        DatabasePolicy policy, DatabaseState state, ClusterView cluster, ServerView server, TimeSpan now)
    {
        state = RepairRules.Track(ReadinessRules.Track(state, server, now), cluster, now);
        state = TrackStarts(DiskRules.Track(state, server, now), server) with
        {
            UnreachableSince = server.WhyUnreachable.Length > 0 ? state.UnreachableSince ?? now : null,
        };
        var decision = state.Role switch
        {
            not ServerRole.Stopped when server.Failure.Length > 0 =>
                new DatabaseDecision(DatabaseAction.Wait) { Failure = server.Failure },
            ServerRole.Primary => AsPrimary(policy, cluster, server),
            ServerRole.Standby => AsStandby(policy, state, cluster, server, now),
            _ => new DatabaseDecision(DatabaseAction.Wait),
        };
        decision = decision with
        {
            Restore = server.Drifts.Where(drift => drift.CanRestore).ToValueList(),
            Notes = [.. server.Drifts.Select(drift => drift.Problem), .. decision.Notes],
            Finding = server.Finding,
            WhyUnready = server.WhyUnready,
        };
        var complete = ReadinessRules.Complete(policy, state, cluster, server, decision, now);
        state = state with
        {
            ProblemSince = complete.Problem.Length > 0 && cluster.IsPrimaryUp ? state.ProblemSince ?? now : null,
            HandedOverAt = complete.Score == PromotionScoreRules.HandingOver ? now : state.HandedOverAt,
        };
        return (state, cluster.IsPaused ? PauseRules.Restrain(cluster, server, complete) : complete);
    }

    /// <summary>Returns the state after the adapter has carried out a start, a restart, a rewind or a clone.</summary>
    public static DatabaseState Finish(
        DatabaseState state, DatabaseDecision decision, RepairResult result, TimeSpan now)
    {
        var isLaunch = decision.Action == DatabaseAction.Launch;
        return state with
        {
            WasUp = state.WasUp && !result.WasStarted,
            Launches = isLaunch ? state.Launches + 1 : result.Error.Length == 0 ? 0 : state.Launches,
            LastError = result.Error,
            RetryAt = isLaunch || result.Error.Length > 0 ? now + RepairRules.RetryInterval : now,
            Repairs = RepairRules.Record(state.Repairs, decision, result),
            ReplicatedAt = null,
            ReplicatingSince = null,
        };
    }

    /// <summary>Adds to a node's report what only the cluster knows: whether the last primary still has the position
    /// at which it stopped, and whether a replica may have another history than the primary.</summary>
    public static DataReport Qualify(DataReport own, ClusterView cluster) =>
        cluster.IsOnOtherBranch || cluster.MayHaveForked(own.Position) ? own with { Trust = DataTrust.Partial }
        : !cluster.IsLastPrimary || own is not { Trust: DataTrust.Complete, IsAtRest: true, SystemId: not 0 } ? own
        : cluster.Final is not { } final ? own with { Trust = DataTrust.Restarted }
        : own.Position < final ? own with { Trust = DataTrust.Partial } : own;

    /// <summary>Adds to an observation what only the cluster knows: data with a log of its own has diverged from the
    /// primary, unless the administrator has chosen it. A rewind would discard that log.</summary>
    public static ServerView Qualify(ServerView server, ClusterView cluster) =>
        server.OwnLog.Length == 0 || cluster.Record is null || cluster.IsLastPrimary
            || cluster.Accepted?.Node == cluster.Self ? server : server with
            {
                Divergence = new Divergence($"the server on {cluster.Self} has run as a primary outside the cluster's control, so its data may have transactions that no other node has")
                {
                    HasOwnWrites = true,
                },
            };

    /// <summary>Returns the record from which the adapter derives the record of a promotion. After an accepted loss,
    /// the former standbys no longer hold the acknowledged transactions, and those of an outdated record may
    /// not.</summary>
    public static SyncRecord? BaseRecord(ClusterView cluster, DataReport own, PromotionAnswer.Yes allowed) =>
        cluster.Record is { } record && (allowed.IsLossAccepted || cluster.MayBeOutdated)
            ? record with { SystemId = own.SystemId, SyncStandbys = [] } : cluster.Record;

    /// <summary>Returns the record that takes back a promotion whose server has accepted no write. Returns null if
    /// there is no other primary to return to, or if the promotion has also settled doubts about the data.</summary>
    /// <param name="before">The cluster state before the promotion.</param>
    public static SyncRecord? RestoredRecord(ClusterView before, SyncRecord failed, PromotionAnswer.Yes allowed)
    {
        if (before is not { Record: { } previous, IsLastPrimary: false, MayBeOutdated: false })
        {
            return null;
        }

        return allowed is { IsLossAccepted: false, Unchecked.IsEmpty: true }
            ? previous with { Serial = failed.Serial + 1 } : null;
    }

    /// <summary>True if a promotion must be recorded as the <see cref="ClusterView.LossyEra"/>.</summary>
    public static bool IsLossy(DatabasePolicy policy, DataReport own, PromotionAnswer.Yes allowed) =>
        policy.IsVolatile
        && (own.Trust != DataTrust.Complete || allowed.IsLossAccepted || allowed.MayLackUnreplicatedWrites);

    /// <summary>Returns the report that corresponds to an observation.</summary>
    public static DataReport ReportOf(ClusterView cluster, ServerView server) => Qualify(
        new DataReport(cluster.Self, server.Identity, server.Position ?? default, !server.IsWritable)
        {
            Trust = server.IsComplete ? DataTrust.Complete : DataTrust.Partial,
            OwnLog = server.OwnLog,
        },
        cluster);

    // A start that has failed for lack of space says nothing about the server or its settings.
    private static DatabaseState TrackStarts(DatabaseState state, ServerView server)
    {
        var lacksRoom = server.DiskWarning.Length > 0;
        return server.Phase switch
        {
            ServerPhase.Up => state with { WasUp = true, Launches = 0, HasLackedRoom = false },
            ServerPhase.Down when state.HasLackedRoom && !lacksRoom =>
                state with { Launches = 0, HasLackedRoom = false },
            _ => state with { HasLackedRoom = state.HasLackedRoom || lacksRoom },
        };
    }

    private static DatabaseDecision AsPrimary(DatabasePolicy policy, ClusterView cluster, ServerView server)
    {
        if (server.Phase == ServerPhase.Down)
        {
            return new DatabaseDecision(DatabaseAction.Wait) { HasExited = true };
        }

        if (cluster.Record is { } record && !cluster.IsLastPrimary)
        {
            return new DatabaseDecision(DatabaseAction.Kill, $"{record.Primary} has been promoted, so the former primary on {cluster.Self} is being killed");
        }

        if (server.Phase == ServerPhase.Silent || !server.IsWritable)
        {
            return new DatabaseDecision(DatabaseAction.Wait)
            {
                Failure = server.Phase == ServerPhase.Up ? "the primary was turned into a replica, but not by the cluster" : "",
            };
        }

        return cluster.Record is not null ? new DatabaseDecision(DatabaseAction.Lead)
            : PromotionChecks.Decide(new PromotionView(cluster, ReportOf(cluster, server), policy)) switch
            {
                PromotionAnswer.Yes => new DatabaseDecision(DatabaseAction.Adopt),
                PromotionAnswer.No no => new DatabaseDecision(DatabaseAction.Wait) { Notes = [no.Text] },
                var other => new DatabaseDecision(DatabaseAction.Wait)
                {
                    Notes =
                    [
                        $"the primary on {cluster.Self} is still running, but {(other is PromotionAnswer.AfterCatchUp ahead ? ahead.Node : "another node")} has newer data, "
                        + "so the cluster cannot tell which data is correct. " + PromotionChecks.HowToChoose(cluster),
                    ],
                },
            };
    }

    private static DatabaseDecision AsStandby(
        DatabasePolicy policy, DatabaseState state, ClusterView cluster, ServerView server, TimeSpan now)
    {
        if (server is { Phase: ServerPhase.Up, IsWritable: true })
        {
            return new DatabaseDecision(DatabaseAction.Seal, "the server accepts writes although the cluster did not promote it. The agent now makes it reject writes or, for PostgreSQL, reports it as failed");
        }

        if (server is { Phase: ServerPhase.Down, DiskWarning: "", Divergence: null } && state.WasUp)
        {
            return new DatabaseDecision(DatabaseAction.Wait) { HasExited = true };
        }

        if (server.Phase == ServerPhase.Up && cluster.Request == DatabaseNames.RestartRequest)
        {
            return new DatabaseDecision(DatabaseAction.Restart, "the server is restarting");
        }

        if (server.WhyStuck.Length > 0)
        {
            return new DatabaseDecision(DatabaseAction.Restart, server.WhyStuck);
        }

        var isChosen = cluster.Accepted?.Node == cluster.Self;
        if (cluster.Record is not { } record || isChosen)
        {
            return server.CanStart ? Run(state, server, DatabaseAction.Wait, now) : WaitForPrimary;
        }

        if (!cluster.IsLastPrimary)
        {
            return AsReplica(policy, state, cluster, record, server, now);
        }

        var mayLaunch = server.CanStart && !server.NeedsFirstCopy && !IsForeign(record, server)
            && (policy.IsVolatile || now - state.RoleSince >= s_successorTimeout
                || !ReadinessRules.HasSuccessors(policy, cluster));
        return mayLaunch || server.Phase != ServerPhase.Down
            ? Run(state, server, DatabaseAction.Wait, now) : WaitForPrimary;
    }

    private static DatabaseDecision AsReplica(
        DatabasePolicy policy, DatabaseState state, ClusterView cluster, SyncRecord record, ServerView server,
        TimeSpan now)
    {
        if (state.IsRecloning || server.NeedsFirstCopy)
        {
            return RepairRules.Copy(state, cluster, server, now);
        }

        if (IsForeign(record, server))
        {
            return Hold(
                server.IsUnmarked ? $"the data directory on {cluster.Self} was not set up by the cluster, and may hold a restored backup or a different database"
                    : "the data belongs to a different database than the one that the cluster manages",
                cluster);
        }

        if (cluster.IsOnOtherBranch)
        {
            return Hold(
                $"the data on {cluster.Self} may contain committed transactions that {record.Primary} lacks, because each of the two nodes ran as the primary while the other was down",
                cluster);
        }

        if (cluster.UncheckedAfter is { } promotedAt && AsUnchecked(cluster, server, promotedAt) is { } decision)
        {
            return decision;
        }

        if (server.IsInherited)
        {
            return ChangeRules.MayRestartInherited(cluster, now - state.RoleSince)
                ? new DatabaseDecision(DatabaseAction.Restart, "the server is restarting with the options that a replica needs")
                : new DatabaseDecision(DatabaseAction.Wait, "the previous agent has started this replica, which waits for its turn to restart");
        }

        return server.Divergence is { } divergence ? RepairRules.Repair(policy, state, cluster, server, divergence, now)
            : server is { Phase: ServerPhase.Down, WaitReason: { Length: > 0 } reason }
                ? new DatabaseDecision(DatabaseAction.Wait, reason)
            : Run(state, server, DatabaseAction.Follow, now);
    }

    // Returns null while it is not known whether the data has something that the primary lacks. The list of unchecked
    // nodes is committed before the record, so until the new primary is up, a server may replicate from the old one.
    private static DatabaseDecision? AsUnchecked(ClusterView cluster, ServerView server, WalPosition promotedAt)
    {
        var isComparable = promotedAt != UncheckedNodes.Incomparable;
        var isKnown = server.Phase == ServerPhase.Up
            && (!isComparable || server is { MayFindMoreLog: false, Position: not null });
        if (isComparable && ((cluster.IsPrimaryUp && server is { IsReplicating: true, MayStillDiverge: false })
            || (isKnown && !server.Position!.Value.MayExceed(promotedAt))))
        {
            return new DatabaseDecision(DatabaseAction.MarkChecked, "the server is being set up as a replica");
        }

        return !isKnown && server.Divergence is null ? null : Hold(
            $"the data on {cluster.Self} may contain committed transactions that the new primary lacks, because that primary was promoted without checking whether {cluster.Self} had newer data",
            cluster);
    }

    /// <summary>The decision of a node that cannot continue until there is a primary.</summary>
    internal static DatabaseDecision WaitForPrimary { get; } = new(DatabaseAction.Wait, "waiting for a primary");

    /// <summary>Returns the decision to leave the data to the administrator.</summary>
    internal static DatabaseDecision Hold(string reason, ClusterView cluster) => new(
        DatabaseAction.Hold, $"{reason}. {cluster.Self} is not used as a replica. To move its data aside and copy the primary's data, run '{cluster.RecloneCommand}'");

    /// <summary>True if the node has data of another database than the record's.</summary>
    internal static bool IsForeign(SyncRecord record, ServerView server) =>
        server.Identity != 0 && server.Identity != record.SystemId;

    // Starts the server if necessary, and takes the given action once it responds.
    private static DatabaseDecision Run(DatabaseState state, ServerView server, DatabaseAction whenUp, TimeSpan now)
    {
        if (server.Phase != ServerPhase.Down)
        {
            return server.Phase == ServerPhase.Up ? new DatabaseDecision(whenUp)
                : new DatabaseDecision(DatabaseAction.Wait, server.Problem.Length > 0 ? server.Problem : "the server is starting");
        }

        var error = state.LastError.Length > 0 ? state.LastError
            : state.Launches > 0 ? $"the server exited during startup: {server.Problem}" : "the server is starting";
        if (state.Launches > 0 && server is { HasUntriedSettings: true, DiskWarning: "" })
        {
            return new DatabaseDecision(DatabaseAction.FallBack, error);
        }

        if (state.Launches >= MaxLaunches && server.DiskWarning.Length == 0)
        {
            return new DatabaseDecision(DatabaseAction.Wait, error) { Failure = error };
        }

        return new DatabaseDecision(now < state.RetryAt ? DatabaseAction.Wait : DatabaseAction.Launch, error);
    }
}
