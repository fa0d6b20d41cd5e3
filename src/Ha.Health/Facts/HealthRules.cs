using System.Globalization;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents.Vip.Bgp;
using Ha.Resources.Agents.Vip.Provider;

namespace Ha.Health.Facts;

/// <summary>Decides which parts of the committed state can still be trusted, and which services are down.</summary>
internal static class HealthRules
{
    /// <summary>True if the node is in an epoch, or has the votes for one and no failed fencing prevents it.</summary>
    public static bool IsQuorate(ReplicaView view) => view.IsActive
        || (view.Epoch is EpochState.Inactive { HasVotes: true } && !UnloggedFailures(view).Any());

    /// <summary>Like <see cref="IsQuorate(ReplicaView)"/>, but false if the votes have not led to an epoch in the usual
    /// time, or cannot.</summary>
    public static bool IsQuorate(ReplicaView view, LocalFacts local) =>
        view.IsActive || (IsQuorate(view) && !local.HasLostQuorum && !IsWaitingForOtherHalf(view, local));

    // True if the daemon has started with exactly half of the votes. It does not fence the other half, so it has no
    // quorum until another node starts.
    private static bool IsWaitingForOtherHalf(ReplicaView view, LocalFacts local) => !view.IsActive && !local.WasActive
        && (view.Cib.Configuration.Nodes.IsEmpty
            ? view.LinkMembers.Count * 2 <= view.EngineNodes.Count
            : NodeExplanations.SpareVotes(view) <= 0);

    /// <summary>Returns the peers whose daemon is known to run, although this node cannot work with it.</summary>
    public static List<string> RunningPeers(ReplicaView view) => view.PeerProblems
        .Where(problem => problem.Kind is PeerProblemKind.PortClosed or PeerProblemKind.KeyMismatch)
        .Select(problem => problem.Node).Distinct().ToList();

    /// <summary>True if maintenance mode has suspended a monitor of the resource, so that its state may have changed
    /// unnoticed.</summary>
    public static bool IsUnmonitored(Cib cib, Plan plan, ResourcePlan resource) => IsInMaintenance(cib)
        || resource.Code == Cause.MaintenanceResource
        || plan.Nodes.Any(node => node.IsMaintenance && resource.ActiveOn.Contains(node.Name));

    /// <summary>Returns the fencing records of the CIB, followed by those that could not be committed.</summary>
    public static IEnumerable<FencingRecord> FencingOf(ReplicaView view) => view.Cib.Status.Fencing
        .Where(logged => logged.State != FencingState.Pending || view.UnloggedFencing.All(one => one.Id != logged.Id))
        .Select(logged => LateFencing.Corrected(logged, view.Cib.Status))
        .Concat(view.UnloggedFencing.Where(one =>
            !view.Cib.Status.Fencing.Any(logged => logged.Id == one.Id && logged.State != FencingState.Pending)));

    /// <summary>Returns the last failed fencing of each node that has neither returned nor been fenced since.</summary>
    public static IEnumerable<FencingRecord> FailedFencing(ReplicaView view, Plan plan) => UnloggedFailures(view)
        .Concat(LastFailures(view.Cib.Status.Fencing).Where(record =>
            plan.Nodes.Any(node => node is not { IsOnline: true, IsUnclean: false } && node.Name == record.Target)
            && record.Error != FencingRecord.JoinedAgain
            && !IsOfEarlierAbsence(view.Cib, plan, record)))
        .DistinctBy(record => record.Target);

    /// <summary>Returns the last fencing of each running node, if a user asked for it and it has failed.</summary>
    public static IEnumerable<FencingRecord> FailedRequests(Cib cib, Plan plan) => LastFailures(cib.Status.Fencing)
        .Where(record => record is
            { TransitionKey: "", Error: not FencingRecord.JoinedAgain, Reason: not FencingRecord.ClusterTest }
            && cib.Status.Find(record.Origin) is null
            && record.CompletedAt > cib.Status.Find(record.Target)?.ProcessSince
            && plan.Nodes.Any(node => node is { IsOnline: true, IsUnclean: false } && node.Name == record.Target));

    // The target's daemon has started or stopped since the failure, and a new attempt has not been made yet.
    private static bool IsOfEarlierAbsence(Cib cib, Plan plan, FencingRecord failed) =>
        failed.CompletedAt <= cib.Status.Find(failed.Target)?.ProcessSince
        && (!IsLost(plan, failed.Target) || IsInMaintenance(cib)
            || !plan.Graph.Actions.Any(action => action.Kind == ActionKind.Fence && action.Node == failed.Target)
            || cib.Status.Fencing.Any(one => one.Target == failed.Target && one.State == FencingState.Pending));

    /// <summary>Returns the plan's entry, corrected by this node's uncommitted results and by the failures that the
    /// scheduler ignores in maintenance mode.</summary>
    public static ResourcePlan WithLocalResults(ReplicaView view, ResourcePlan resource, LocalFacts local) =>
        local.ResultOf(resource.Id) is not { } result ? WithUnmanagedFailures(view.Cib, resource)
        : result.Failure is not null ? resource with { FailedOn = [view.Self], InFlight = null }
        : view.IsActive ? resource
        : resource with
        {
            ActiveOn = local.HasStopped(resource.Id) ? Without(resource.ActiveOn, view.Self) : resource.ActiveOn,
            PromotedOn = Without(resource.PromotedOn, view.Self),
            FailedOn = Without(resource.FailedOn, view.Self),
            InFlight = null,
        };

    /// <summary>True if a local result is a failure that the CIB does not show yet. An epoch can be active and still
    /// commit nothing, for example while its network drops large packets.</summary>
    public static bool IsUncommittedFailure(Cib cib, CibChange.RecordResult result) =>
        result.Failure is not null && LastEntry(cib, InstanceId.ResourceOf(result.ResourceId), result.Node) is { } last
        && last.LastChange < result.Entry.LastChange;

    private static ResourcePlan WithUnmanagedFailures(Cib cib, ResourcePlan resource) =>
        resource.IsManaged || !resource.FailedOn.IsEmpty ? resource : resource with
        {
            FailedOn = resource.ActiveOn.Where(node => HasFailedSinceLastResult(cib, resource.Id, node)).ToValueList(),
        };

    // Maintenance mode cancels the monitors. A failure that one still reports is recorded only in a node attribute.
    private static bool HasFailedSinceLastResult(Cib cib, string resource, string node) =>
        LastEntry(cib, resource, node) is { } last && cib.Status.Find(node)!.Attributes.SelectMany(set => set.Values)
            .Any(pair => pair.Name.StartsWith($"last-failure-{resource}#monitor_", StringComparison.Ordinal)
                && long.TryParse(pair.Value, CultureInfo.InvariantCulture, out var at) && at > last.LastChange);

    /// <summary>Returns the resources that count as started although their last monitor failed, as with
    /// on-fail = ignore.</summary>
    public static IEnumerable<(string Resource, string Node)> IgnoredFailures(Cib cib, Plan plan) =>
        from failed in FailCounts.Of(cib).Select(one => (one.Resource, one.Node)).Distinct()
        join resource in plan.Resources on failed.Resource equals resource.Id
        where resource.ActiveOn.Contains(failed.Node) && resource.FailedOn.IsEmpty
            && LastEntry(cib, failed.Resource, failed.Node) is { Interval.Ticks: > 0 } last
            && last.ExitCode != last.ExpectedExitCode
            && last.ExitCode is not (OcfExit.Degraded or OcfExit.DegradedPromoted)
        select failed;

    /// <summary>Returns the disabled or removed resources that stay active, for example because their stop failed, or
    /// because they or their dependents are in maintenance mode.</summary>
    public static IEnumerable<ResourcePlan> UnstoppableResources(Cib cib, Plan plan) =>
        plan.IsSettled && !IsInMaintenance(cib)
            ? plan.Resources.Where(one => one is { IsWanted: false, ActiveOn.IsEmpty: false, InFlight: null }) : [];

    private static HistoryEntry? LastEntry(Cib cib, string resource, string node) => cib.Status.Find(node)?.History
        .Where(history => InstanceId.ResourceOf(history.ResourceId) == resource)
        .SelectMany(history => history.Entries)
        .Where(entry => entry.Status is not (OperationStatus.Pending or OperationStatus.Cancelled))
        .MaxBy(entry => (entry.LastChange, entry.CallId));

    /// <summary>True if the resource was last known to be active on a node that cannot confirm this.</summary>
    public static bool IsUnconfirmed(ReplicaView view, Plan plan, ResourcePlan resource, LocalFacts local) =>
        resource.ActiveOn.Any(name => !view.IsActive ? name != view.Self || !local.WasActive
            : IsLost(plan, name) || view.Cib.Status.Find(name) is { IsProcessUp: false });

    /// <summary>True if the resource should run and is not serving clients.</summary>
    /// <remarks>Without an epoch, that is a resource that this node had to stop, or one that cannot fail over because
    /// fencing failed. Another partition may have taken it over, but this node cannot confirm that.</remarks>
    public static bool IsDown(ReplicaView view, Plan plan, ResourcePlan resource, LocalFacts local)
    {
        var serving = resource.PromotedOn.IsEmpty ? resource.ActiveOn : resource.PromotedOn;
        if (serving.IsEmpty && !resource.IsManaged && resource.InFlight?.Task == OperationName.Monitor)
        {
            // After a takeover, the resources run although no probe has found them yet.
            return false;
        }

        if (view.IsActive)
        {
            return resource.IsWanted && (LacksPromotion(resource) || serving.All(name => IsLost(plan, name)
                    || resource.FailedOn.Contains(name) || WasAbsent(view.Cib.Status.Find(name), local)
                    || IsLeftOut(view, name) || ProviderAddressRules.IsMisassigned(view.Cib, resource.Id, name)
                    || IsChangingRole(resource, name) || RoutedAddressRules.IsUnadvertised(view.Cib, resource.Id, name))
                || (!resource.IsCloned && resource.InFlight?.Task == OperationName.Start));
        }

        return resource.IsWanted && (serving.IsEmpty
            ? local.HasStopped(resource.Id)
            : serving.All(name => UnloggedFailures(view).Any(record => record.Target == name)
                || (name == view.Self && local.ResultOf(resource.Id)?.Failure is not null)));
    }

    /// <summary>True if the resource should have a promoted instance and has none. In maintenance mode, an
    /// administrator may have promoted one by hand.</summary>
    public static bool LacksPromotion(ResourcePlan resource) =>
        resource is { IsWanted: true, NeedsPromotion: true, PromotedOn.IsEmpty: true } && IsPartlyManaged(resource);

    /// <summary>True if the resource is managed, or is a clone with a managed instance.</summary>
    public static bool IsPartlyManaged(ResourcePlan resource) =>
        resource.IsManaged || resource.Instances.Any(instance => instance is { IsManaged: true, IsWanted: true });

    // The scheduler counts an instance as started or promoted from the beginning of the operation.
    private static bool IsChangingRole(ResourcePlan resource, string node) => resource.Instances.Any(instance =>
        instance.InFlight is { Task: OperationName.Start or OperationName.Promote or OperationName.Demote } running
        && running.Node == node);

    // True if the host is unreachable, or has been since its daemon last ran. It may have rebooted meanwhile.
    // MemberSince also stays 0 if the host came up before its daemon, so the events decide where they can.
    private static bool WasAbsent(NodeState? state, LocalFacts local) => state is { IsMember: false }
        || (state is { IsProcessUp: false, MemberSince: 0, Name: var name } && local.Events()
            .LastOrDefault(item => item.Node == name && item.Code is EventCodes.NodeJoined or EventCodes.NodeLost)
            ?.Code != EventCodes.NodeJoined);

    // A node that is left out has no quorum, so it stops its resources.
    private static bool IsLeftOut(ReplicaView view, string node) =>
        view.PeerProblems.Any(problem => problem.Node == node && problem.Kind == PeerProblemKind.LeftOut)
        && view.Cib.Status.Find(node) is { IsProcessUp: false };

    public static bool IsLost(Plan plan, string name) =>
        plan.Nodes.Any(node => node.Name == name && node is { IsUnclean: true });

    /// <summary>Returns the failed fencing that keeps this node from forming an epoch.</summary>
    public static IEnumerable<FencingRecord> UnloggedFailures(ReplicaView view) => view.IsActive
        ? [] : LastFailures(view.UnloggedFencing).Where(record => !view.LinkMembers.Contains(record.Target)
            && !(view.Cib.Status.Find(record.Target) is { } state
                && (state is { Expected: "down", ProcessSince: 0 } || record.CompletedAt < state.ProcessSince)));

    private static IEnumerable<FencingRecord> LastFailures(ValueList<FencingRecord> records) => records
        .Where(record => record.State != FencingState.Pending)
        .GroupBy(record => record.Target, (_, all) => all.Last(), StringComparer.Ordinal)
        .Where(record => record.State == FencingState.Failed);

    private static ValueList<string> Without(ValueList<string> nodes, string node) =>
        nodes.Where(name => name != node).ToValueList();

    /// <summary>True if the whole cluster is in maintenance mode.</summary>
    public static bool IsInMaintenance(Cib cib) =>
        cib.Configuration.IsInMaintenance;

    /// <summary>True if a witness's daemon is connected to this node.</summary>
    public static bool IsWitnessOnline(ReplicaView view, string witness) => view.Epoch is EpochState.Active active
        ? active.Members.Contains(witness) : view.LinkMembers.Contains(witness);
}
