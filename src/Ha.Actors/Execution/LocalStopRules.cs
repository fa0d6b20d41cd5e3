using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Fencing;

namespace Ha.Actors.Execution;

/// <summary>Decides what a node does on its own when it has no active epoch or must stop everything. Pure
/// functions.</summary>
/// <remarks>
/// <para>The node only stops and demotes. It has no committed intent, and the other partition may be starting the same
/// resources.</para>
/// <para>The stops come from the normal scheduler, run on a private CIB without quorum. Ordering constraints and
/// no-quorum-policy therefore apply, and a file system is not unmounted before the database that uses it has
/// stopped.</para>
/// <para>The private CIB includes results that are not committed yet. Otherwise a resource that has just started would
/// keep running while the node reported itself as empty.</para>
/// <para>Pending entries and clone notifications are removed, and a no-quorum-policy that fences the node is treated as
/// stop. Each of them would wait for a cluster that cannot be reached.</para>
/// <para>If fencing is disabled and a host is unreachable, the node stops much sooner, because the other side starts
/// the resources without waiting.</para>
/// </remarks>
public static class LocalStopRules
{
    /// <summary>How long a node keeps its resources running while its engine is disconnected or hung, or while too few
    /// of the reachable hosts run a daemon. Waiting is safe, because other nodes fence this one before they start its
    /// resources.</summary>
    private static readonly TimeSpan s_formationLimit = TimeSpan.FromSeconds(15);

    /// <summary>The limit that replaces <see cref="s_formationLimit"/> if fencing is disabled, because other nodes then
    /// start the resources without waiting.</summary>
    private static readonly TimeSpan s_unsafeFormationLimit = TimeSpan.FromSeconds(1);

    /// <summary>The same for an <see cref="UnfencedPair"/>, whose nodes first examine their network. The fencer can
    /// extend it; see <see cref="Fencing.Fencer.UnfencedPeer"/>.</summary>
    private static readonly TimeSpan s_pairFormationLimit = TimeSpan.FromSeconds(5);

    /// <summary>How long a node without quorum keeps its resources running if <see cref="IsProtectedByFencing"/>. It
    /// covers a spanning tree that converges, or the reboot of a small switch. The engine's detection time is added,
    /// because the nodes can take as long to reconnect.</summary>
    internal static readonly TimeSpan QuorumLossLimit = TimeSpan.FromSeconds(45);

    /// <summary>How long a newly started daemon leaves running resources alone without quorum, because corosync may
    /// still be starting too.</summary>
    private static readonly TimeSpan s_startGrace = TimeSpan.FromSeconds(20);

    /// <summary>Returns a private CIB in which this node has no quorum and all other nodes are cleanly down.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="self">The name of this node.</param>
    /// <param name="stopAll">True to stop all resources regardless of no-quorum-policy.</param>
    /// <param name="results">The local results that are not committed yet, in any order. They are applied too, so that
    /// a recent start is not missed.</param>
    public static Cib AloneWithoutQuorum(
        Cib cib, string self, bool stopAll, IEnumerable<CibChange.RecordResult> results) => results
            .OrderBy(result => result.Entry.LastRun)
            .ThenBy(result => ResultRules.IntendedAt(cib, self, result.ResourceId, result.Entry.TransitionKey))
            .Aggregate(
                AloneWithoutQuorum(cib, self, stopAll), static (alone, result) => CibChanges.Apply(alone, result).Cib);

    private static Cib AloneWithoutQuorum(Cib cib, string self, bool stopAll)
    {
        var nodes = cib.Status.Nodes
            .Select(node => node.Name == self
                ? node with { IsMember = true, IsProcessUp = true, Join = "member", Expected = "member", History = WithoutPending(node.History) }
                : new NodeState { Name = node.Name, Id = node.Id, IsMember = false, IsProcessUp = false, Join = "down", Expected = "down" })
            .ToValueList();
        var alone = cib with { Status = cib.Status with { Nodes = nodes, HasQuorum = false, Moves = [] } };
        if (alone.Configuration.NoQuorumPolicy is not ("stop" or "freeze" or "ignore" or "demote"))
        {
            // Fencing would need a request to other nodes, which are unreachable. Stopping needs no other node.
            alone = CibChanges.Apply(alone, new CibChange.SetProperty(OptionKeys.NoQuorumPolicy.Name, "stop", "")).Cib;
        }

        // Disable clone notifications: other instances cannot receive them, and a stop must not wait for them.
        foreach (var clone in alone.Configuration.Resources.OfType<Clone>())
        {
            alone = CibChanges.Apply(alone, new CibChange.SetMeta(clone.Id, "notify", "false", "")).Cib;
        }

        return stopAll ? WithAllStopping(alone) : alone;
    }

    /// <summary>Returns a private CIB in which every resource must stop, regardless of no-quorum-policy.</summary>
    public static Cib WithAllStopping(Cib localCib) =>
        localCib.Configuration.StopsAllResources
            ? localCib : CibChanges.Apply(localCib, new CibChange.SetProperty(OptionKeys.StopAllResources.Name, "true", "")).Cib;

    /// <summary>Returns intents for the stop and demote operations that are ready on this node, and never for any other
    /// operation. The agents get the clone's <c>notify</c> as it is in <paramref name="configured"/>, because DRBD's
    /// agent refuses to demote without it.</summary>
    public static ValueList<OperationIntent> Stops(
        Cib localCib, Configuration configured, string self, long serial, long now) =>
        PolicyEngine.Plan(localCib, now, withReasons: false).Graph.Ready()
            .Where(action => action is { Kind: ActionKind.Operation, Task: OperationName.Stop or OperationName.Demote }
                && action.Node == self && !RunsWithoutQuorum(localCib, action.Agent, action.Parameters))
            .Select(action => new OperationIntent
            {
                Node = self,
                ResourceId = action.ResourceId,
                Agent = action.Agent!,
                Entry = new HistoryEntry
                {
                    Id = action.Key,
                    Operation = action.Task,
                    OperationKey = action.Key,
                    TransitionKey = $"{action.Id}:{serial}:0:local",
                    Digest = action.Digest,
                },
                Timeout = action.Timeout,
                Parameters = action.Parameters,
                Meta = configured.Resources.OfType<Clone>().Any(clone =>
                    clone.Id == action.TopLevelId && BooleanText.IsTrue(clone.Meta.EffectiveValue("notify")))
                    ? action.Meta.SetItem("notify", "true") : action.Meta,
            })
            .ToValueList();

    /// <summary>Returns true if a stop or a demotion has failed on this node.</summary>
    public static bool HasFailedStop(Cib localCib, string self) => (localCib.Status.Find(self)?.History ?? [])
        .Any(history => ActivityChecks.Of(history) != Activity.Stopped && history.Entries.Any(entry =>
            entry is { Operation: OperationName.Stop or OperationName.Demote }
                and not { Status: OperationStatus.Done, ExitCode: 0 }));

    /// <summary>Returns true if this node has active resources, and all of them keep running without quorum because
    /// they are safe to run twice.</summary>
    public static bool HasOnlyRouters(Cib localCib, string self, long now) =>
        LeaveMachine.Remaining(localCib, self) is [_, ..] remaining && !remaining.Select(InstanceId.ResourceOf).Except(
            PolicyEngine.Plan(localCib, now, withReasons: false).Graph.Actions
                .Where(action => action.Task == OperationName.Stop && action.Node == self
                    && RunsWithoutQuorum(localCib, action.Agent, action.Parameters))
                .Select(action => InstanceId.ResourceOf(action.ResourceId))).Any();

    /// <summary>Returns true for a resource that keeps running without quorum, because running it twice loses no data.
    /// That is a virtual router of class <c>free</c> whose <c>without_quorum</c> parameter is <c>keep</c> (the
    /// default). Even such a resource is stopped when all resources must stop.</summary>
    private static bool RunsWithoutQuorum(Cib localCib, AgentName? agent, ValueMap<string> parameters) =>
        agent is { Class: "ha", Type: "virtual-router" }
        && (parameters.GetValueOrDefault("class") ?? "free") is "free" or ""
        && (parameters.GetValueOrDefault("without_quorum") ?? "keep") is "keep" or ""
        && !localCib.Configuration.StopsAllResources;

    /// <summary>Returns true if other nodes may start this node's resources without fencing it: fencing is disabled and
    /// a host is unreachable. If all hosts are reachable, only a daemon is missing, as during an upgrade, and there is
    /// no second partition.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="reachableHosts">The names of the hosts that the engine can reach.</param>
    public static bool MayOthersTakeOver(Cib cib, ValueList<string> reachableHosts) =>
        !cib.Configuration.IsFencingEnabled
        && Witnesses.OtherNodes(cib.Configuration).Any(node => !reachableHosts.Contains(node.Name));

    /// <summary>Returns true if a node without an epoch may keep its resources running. The executor and the watchdog
    /// must agree on this.</summary>
    /// <param name="view">This node's view.</param>
    /// <param name="wasActive">True if this daemon has been in an epoch.</param>
    /// <param name="hasInherited">True if an earlier daemon may have left resources running.</param>
    /// <param name="now">The time since the daemon started.</param>
    public static bool MayKeepRunning(ReplicaView view, bool wasActive, bool hasInherited, TimeSpan now) =>
        wasActive ? MayWaitAfterEpoch(view, now)
        : view.Epoch is EpochState.Inactive inactive
            && (inactive.IsQuorate || now <= EngineTiming.Scale(s_startGrace, view.DetectionTime)
                || (hasInherited && PromiseOf(view) is null && (MayWaitAfterRestart(view) || IsConnecting(view, now))));

    private static bool MayWaitAfterEpoch(ReplicaView view, TimeSpan now)
    {
        if (view.Epoch is not EpochState.Inactive inactive)
        {
            return false;
        }

        if (IsQuorateWithoutDisk(view))
        {
            return !MustHandOver(view, now);
        }

        return MayWaitForEpoch(view, now) || MayWaitForQuorum(view, now - inactive.Since);
    }

    /// <summary>Returns true if this node cannot write its log and must stop all resources, regardless of
    /// no-quorum-policy. The other nodes would otherwise fence it; see <see cref="DiskFailureRules"/>.</summary>
    public static bool MustHandOver(ReplicaView view, TimeSpan now)
    {
        if (!IsQuorateWithoutDisk(view) || view.Epoch is not EpochState.Inactive inactive)
        {
            return false;
        }

        if (DiskFailureRules.WaitedForHandover(inactive.Since, view.WritableSince, now)
            > DiskFailureRules.HandoverDelay)
        {
            return true;
        }

        // This node may be wrong about the other nodes' disks, so it may wait longer only where that is safe.
        var mayWait = MayWaitForEpoch(view, now) && now - inactive.Since <= DiskFailureRules.HandoverDelay;
        return !mayWait && MustStop(view.Cib) && !IsProtectedByFencing(view);
    }

    private static bool IsQuorateWithoutDisk(ReplicaView view) =>
        view.Epoch is EpochState.Inactive { IsQuorate: true } && view.Unwritable.Contains(view.Self);

    // With no-quorum-policy = fence, the administrator has asked for the fastest reaction.
    private static bool MayWaitForQuorum(ReplicaView view, TimeSpan waited) =>
        waited <= QuorumLossLimit + view.DetectionTime
        && view.Cib.Configuration.NoQuorumPolicy is not ("fence" or "suicide")
        && IsProtectedByFencing(view);

    /// <summary>Returns true if no other node can start this node's resources before this host has been powered off or
    /// reset. Stopping them then adds no safety, and the node may wait for its quorum to return.</summary>
    /// <remarks>
    /// <para>Power fencing: a majority starts a resource of a lost node only after a device has reported success. The
    /// resource has then ended with its host, whether or not this node had begun to stop it. A hung node stops nothing
    /// either, so safety never depended on these stops. Without a majority anywhere, nothing starts at all.</para>
    /// <para>SBD: the same holds. The sbd daemon or its watchdog resets the host before the agent reports success, and
    /// neither depends on quorum.</para>
    /// <para><c>ha node confirm-off</c>: the administrator states that the host is off, which is trusted like a device.
    /// The wait for quorum is limited all the same, so that a node that is merely cut off has usually stopped by the
    /// time a person confirms it wrongly. The limit also covers a majority that disables fencing or changes
    /// <c>requires</c> meanwhile. A node that no device covers can only be confirmed, so it does not wait.</para>
    /// <para>The argument does not hold in the following cases, and the node does not wait.</para>
    /// <para>Watchdog fencing, also as a fallback: the others rely on the passing of time, and the node needs that time
    /// to stop its resources before it is reset. The configuration counts as well as the promise, because a promise can
    /// be committed without this node learning of it.</para>
    /// <para>Storage and fabric fencing: the host keeps running, with its addresses and processes.</para>
    /// <para>Fencing is disabled, or a resource has <c>requires = quorum</c> or <c>nothing</c>: the others start it
    /// without fencing. No resource of this node waits then, because it may depend on that one.</para>
    /// <para>A virtual router of class <c>bound</c> or <c>fenced</c>: it releases its addresses as soon as quorum is
    /// lost, and VRRP may move a bound one without fencing. A router of class <c>free</c> is safe to run twice.</para>
    /// </remarks>
    public static bool IsProtectedByFencing(ReplicaView view)
    {
        var configuration = view.Cib.Configuration;
        if (!configuration.IsFencingEnabled || PromiseOf(view) is not null)
        {
            return false;
        }

        var levels = FencingDevices.Attempts(configuration, view.Self);
        if (levels.IsEmpty || !levels.All(level => level.Any(StopsHost)))
        {
            return false;
        }

        return !WaivesFencing(configuration.ResourceDefaults) && !configuration.Resources.Any(
            resource => MovesWithoutFencing(resource) && !IsKnownStopped(view.Cib.Status.Find(view.Self), resource));
    }

    private static bool StopsHost(Primitive device) =>
        !FencingDevices.IsWatchdog(device) && !StorageFencing.IsDevice(device)
        && !StorageFencing.FabricAgents.Contains(device.Agent!.Type)
        && !StorageFencing.NoOpAgents.Contains(device.Agent.Type);

    // A fence device needs only quorum by default, but monitoring it from two nodes does no harm.
    private static bool MovesWithoutFencing(Resource resource) => resource is not Primitive { IsFencingDevice: true }
        && ResourceTree.Of(resource).Any(part => WaivesFencing(part.Meta) || NeedsQuorumToRoute(part));

    // Every value counts, whatever its rule and its precedence.
    private static bool WaivesFencing(ValueList<AttributeSet> meta) => meta.SelectMany(set => set.Values)
        .Any(pair => pair.Name == "requires" && pair.Value?.ToLowerInvariant() is not ("fencing" or "unfencing"));

    private static bool NeedsQuorumToRoute(Resource resource) =>
        resource is Primitive { Agent: { Class: "ha", Type: "virtual-router" } }
        && resource.Parameters.SelectMany(set => set.Values)
            .Any(pair => pair is { Name: "class", Value: not ("free" or "") });

    // A template has no history of its own, so it is never known to be stopped.
    private static bool IsKnownStopped(NodeState? state, Resource resource)
    {
        var histories = (state?.History ?? []).ToLookup(history => InstanceId.ResourceOf(history.ResourceId));
        return resource is not Template && ResourceTree.Of(resource).OfType<Primitive>().All(primitive =>
            histories.Contains(primitive.Id)
            && histories[primitive.Id].All(history => ActivityChecks.Of(history) == Activity.Stopped));
    }

    // On a busy host, the engine can take most of the start grace to reach the other hosts. Waiting is safe, because
    // other nodes fence this one before they start its resources.
    private static bool IsConnecting(ReplicaView view, TimeSpan now) =>
        view.Cib.Configuration.IsFencingEnabled && now <= 2 * s_startGrace
        && (view.Hosts.IsEmpty || now - view.HostAppearedAt <= s_startGrace / 2);

    /// <summary>Returns true if a node that has left its epoch may keep its resources running, because a new epoch may
    /// still form.</summary>
    /// <remarks>With half of the votes or more, the next epoch waits only for fencing or for a slow member, which can
    /// take any time. Stopping would gain nothing: no other node starts these resources before it has fenced this
    /// one.</remarks>
    public static bool MayWaitForEpoch(ReplicaView view, TimeSpan now) =>
        view.Epoch is EpochState.Inactive inactive && (inactive.IsQuorate || IsOtherHalfDown(view))
        && (MayOthersTakeOver(view.Cib, view.Hosts) ? MayWaitUnfenced(view, now - inactive.Since, now)
            : inactive.HasVotes || now - inactive.Since <= FormationLimit(view));

    // With a quorum device, corosync ends the epoch long before it reports which hosts are left.
    private static bool MayWaitUnfenced(ReplicaView view, TimeSpan waited, TimeSpan now) =>
        UnfencedPair.IsOn(view.Cib.Configuration)
            ? waited <= s_pairFormationLimit || now - view.HostLostAt <= s_pairFormationLimit
            : waited <= s_unsafeFormationLimit;

    // The engine reports no quorum for half of the votes, even if the other half is known to be down. A daemon restart
    // in this half must not stop the resources of the other nodes.
    internal static bool IsOtherHalfDown(ReplicaView view)
    {
        var voters = view.Cib.Configuration.Nodes.Where(node => node is { Kind: NodeKind.Member, Votes: > 0 })
            .ToLookup(node => view.Hosts.Contains(node.Name));
        return voters[true].Sum(node => node.Votes) >= Math.Max(1, voters[false].Sum(node => node.Votes))
            && voters[false].All(node => view.Cib.Status.Find(node.Name) is { Expected: "down", IsMember: false });
    }

    // With watchdog fencing, the stops must end before the host resets, so half of the promised time is left for them.
    private static TimeSpan FormationLimit(ReplicaView view)
    {
        var limit = EngineTiming.Scale(s_formationLimit, view.DetectionTime);
        return PromiseOf(view) / 2 is { } half && half < limit ? half : limit;
    }

    private static TimeSpan? PromiseOf(ReplicaView view) => WatchdogPromise.Of(view.Cib.Status.Find(view.Self));

    /// <summary>Returns true if a restarted daemon without quorum may keep the resources that it found running. With
    /// half of the votes, the previous daemon would have kept them too; see <see cref="MayWaitForEpoch"/>.</summary>
    public static bool MayWaitAfterRestart(ReplicaView view) => view.Cib.Configuration.IsFencingEnabled
        && view.Cib.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member)
            .Sum(node => view.LinkMembers.Contains(node.Name) ? node.Votes : -node.Votes) >= 0;

    /// <summary>Returns true unless no-quorum-policy is ignore or freeze.</summary>
    public static bool MustStop(Cib cib) =>
        cib.Configuration.NoQuorumPolicy is not ("ignore" or "freeze");

    private static ValueList<ResourceHistory> WithoutPending(ValueList<ResourceHistory> history) =>
        history
            .Select(item => item with
            {
                Entries = item.Entries.Where(entry => entry.Status != OperationStatus.Pending).ToValueList(),
            })
            .ToValueList();
}
