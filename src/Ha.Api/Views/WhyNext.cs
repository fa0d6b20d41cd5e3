using Ha.Actors.Replication;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Suggests the commands that <c>ha why</c> prints under "Next". Each removes the cause, shows the log of a
/// failure, or explains the other resource that is responsible.</summary>
internal static class WhyNext
{
    private const string AfterFixHint = "     after you have fixed the cause";

    /// <summary>Returns the suggestions for one primitive.</summary>
    /// <param name="view">This node's view of the cluster.</param>
    /// <param name="resource">The primitive.</param>
    /// <param name="on">The node that the question is about; null for all nodes.</param>
    public static IEnumerable<string> Of(ReplicaView view, ResourcePlan resource, string? on)
    {
        if (!view.IsActive)
        {
            return view is { Epoch: EpochState.Inactive { HasVotes: true }, UnloggedFencing.IsEmpty: true } ? []
                : NodeExplanations.IsInMinority(view) ? OfMinority(view)
                : OfNoQuorum(view);
        }

        var fixes = resource.Code == Cause.None && on is not null ? OfBansOn(view, resource, on) : [];
        return Journal(view, resource, on).Concat(fixes.Count > 0 ? fixes : OfCause(view, resource));
    }

    /// <summary>Returns the suggestion to confirm manually that a node is off.</summary>
    public static string ConfirmOff(string node) =>
        $"ha node confirm-off {node}     only after you have verified that {node} is powered off and will stay off";

    /// <summary>Returns the suggestions for a node with less than half of the votes.</summary>
    public static IEnumerable<string> OfMinority(ReplicaView view)
    {
        var missing = view.Cib.Configuration.Nodes
            .Where(node => node.Kind == NodeKind.Member && !NodeExplanations.IsConnected(view, node.Name))
            .Select(node => node.Name);
        var port = MemberList.Of(view.Cib.Configuration) is null ? "" : " for the TCP port in nodes.conf (default 5490)";
        return [$"ha status     run this on {CauseText.Join(missing)}, which {view.Self} cannot reach; if the ha daemon answers there, check the network and the firewalls{port}"];
    }

    // The resource runs elsewhere, and a move to this node would be refused until these bans are lifted.
    private static List<string> OfBansOn(ReplicaView view, ResourcePlan resource, string node) =>
    [
        .. resource.Reasons.Where(reason => reason.Node == node && reason.Score.IsBan && reason.Code == Cause.Location)
            .SelectMany(reason => CheckAttributes(view, reason.Subject)).Distinct(),
        .. resource.Reasons.Where(reason => reason.Node == node && reason.Score.IsBan)
            .Select(reason => IsFailure(reason.Code) ? $"ha cleanup {InstanceId.ResourceOf(resource.Id)} --node {node}{AfterFixHint}"
                : reason.Code == Cause.NodeDrained ? $"ha node undrain {node}"
                : reason.Code == Cause.Location ? EditConfiguration(reason.Code, reason.Origin).FirstOrDefault()
                : null)
            .OfType<string>()
            .Distinct(),
    ];

    // systemd reports only that a unit failed. The service's own error is in the journal of the node where it ran.
    // The configured name may be an alias, which 'ha logs' resolves and journalctl does not.
    private static IEnumerable<string> Journal(ReplicaView view, ResourcePlan resource, string? only) =>
        from node in view.Cib.Status.Nodes
        where only is null || node.Name == only
        from history in node.History
        where history.Agent.Class == "systemd"
            && InstanceId.ResourceOf(history.ResourceId) == InstanceId.ResourceOf(resource.Id)
            && history.Entries.Any(IsUnitFailure)
        group node.Name by InstanceId.ResourceOf(resource.Id) into nodes
        select $"ha logs {nodes.Key}     run on {CauseText.Join(nodes.Distinct())} to see why the unit failed";

    // A probe that finds the unit active is also recorded as a last failure, and a missing unit has no journal.
    private static bool IsUnitFailure(HistoryEntry entry) =>
        entry.Id.EndsWith("_last_failure_0", StringComparison.Ordinal)
        && entry is not ({ Status: OperationStatus.Done, ExitCode: OcfExit.Ok or OcfExit.NotInstalled }
            or { Status: OperationStatus.NotInstalled });

    private static bool IsFailure(string code) => code is Cause.StartFailed or Cause.ThresholdReached
        or Cause.OperationTimeout or Cause.BinaryMissing or Cause.AgentMissing or Cause.HostUnfit
        or Cause.BadConfiguration or Cause.NotPermitted or Cause.ActionMissing or Cause.StopFailedBlocked
        or Cause.OnFailBlock or Cause.OnFailStop or Cause.OnFailBan or Cause.OnFailStandby;

    private static bool IsStopped(string? role) => string.Equals(role, "Stopped", StringComparison.OrdinalIgnoreCase);

    // Returns the outermost resource that has a setting. A command for one of its members would not undo that.
    private static string HolderOf(ReplicaView view, ResourcePlan resource, string name, Func<string?, bool> isSet) =>
        NameLookup.AllResources(view.Cib.Configuration).FirstOrDefault(one => isSet(one.Meta.EffectiveValue(name))
            && ResourceTree.Of(one).Any(part => part.Id == InstanceId.ResourceOf(resource.Id)))?.Id ?? resource.Id;

    private static string MovableId(ReplicaView view, ResourcePlan resource) => view.Cib.Configuration.Resources
        .FirstOrDefault(top => top is Clone { IsPromotable: true }
            && ResourceTree.Of(top).Any(part => part.Id == InstanceId.ResourceOf(resource.Id)))?.Id ?? resource.Id;

    private static IEnumerable<string> OfCause(ReplicaView view, ResourcePlan resource)
    {
        return resource.Code switch
        {
            Cause.None => resource.ActiveOn.IsEmpty ? [] : [$"ha move {MovableId(view, resource)} --to NODE     to move it to another node"],
            Cause.TargetStopped => [$"ha start {HolderOf(view, resource, "target-role", IsStopped)}"],
            Cause.StopAll => EditConfiguration(resource.Code, resource.Origin),
            var code when IsFailure(code) => [$"ha cleanup {resource.Id}{AfterFixHint}"],
            Cause.MaintenanceCluster => ["ha resume"],
            Cause.MaintenanceResource => [$"ha resume {HolderOf(view, resource, "maintenance", BooleanText.IsTrue)}"],
            Cause.MaintenanceNode => resource.ActiveOn.Select(node => $"ha node maintenance {node} --off"),
            Cause.NodeDrained => Drained(view, resource),
            Cause.WaitsForFencing or Cause.NodeUnclean => Unclean(view),
            Cause.AntiColocation => [.. ExplainPartner(view, resource), .. Drained(view, resource)],
            Cause.ColocationWith or Cause.PartnerCannotStart or Cause.GroupPredecessor => ExplainPartner(
                view, resource),
            Cause.Location =>
                CheckAttributes(view, resource.Subject).Concat(EditConfiguration(resource.Code, resource.Origin)),
            Cause.OptIn or Cause.UtilizationLacking or Cause.Unmanaged or Cause.DiscoveryExclusive =>
                EditConfiguration(resource.Code, resource.Origin),
            Cause.ShutdownLock => [$"ha move {MovableId(view, resource)} --to NODE     to release the shutdown-lock and start the resource on another node"],
            Cause.NodeUnfenceable => ["ha fence test     run on each node to check whether it could be fenced (the test fences no node)"],
            Cause.NodeNotUnfenced => [$"ha fence test     run on {NotUnfenced(resource)} to check access to the shared storage (the test fences no node)"],
            Cause.NodeAboutToReset => ["ha fence history"],
            Cause.NoFencingDevice => ["ha apply     after you have added a fence device for each node to cluster.conf"],
            _ => [],
        };
    }

    // This node has no quorum, but at least half of the votes are connected. Suggest confirm-off for each unreachable
    // node, with a warning that the node must really be powered off.
    private static IEnumerable<string> OfNoQuorum(ReplicaView view) => view.Cib.Configuration.Nodes
        .Where(node => node.Name != view.Self && !view.LinkMembers.Contains(node.Name)
            && !view.Hosts.Contains(node.Name) && !HealthRules.RunningPeers(view).Contains(node.Name))
        .Select(node => ConfirmOff(node.Name));

    /// <summary>Returns the nodes on which the resource could run if they were not drained.</summary>
    public static IEnumerable<string> OnlyDrained(ReplicaView view, ResourcePlan resource) =>
        view.Cib.Configuration.Nodes.Select(node => node.Name)
            .Where(node => resource.Reasons.Any(reason => reason.Node == node && reason.Code == Cause.NodeDrained)
                && (resource.Code == Cause.NodeDrained || resource.Reasons.All(reason =>
                    reason.Node != node || !reason.Score.IsBan || reason.Code == Cause.NodeDrained)));

    private static IEnumerable<string> Drained(ReplicaView view, ResourcePlan resource) =>
        OnlyDrained(view, resource).Select(node => $"ha node undrain {node}");

    private static IEnumerable<string> ExplainPartner(ReplicaView view, ResourcePlan resource) =>
        Partner(view, resource) is { } partner ? [$"ha why {partner}"]
            : EditConfiguration(resource.Code, resource.Origin);

    private static IEnumerable<string> Unclean(ReplicaView view) => view.Cib.Status.Fencing
        .GroupBy(record => record.Target, StringComparer.Ordinal)
        .Where(records => records.Last().State == FencingState.Failed)
        .Select(records => ConfirmOff(records.Key));

    // Such a node is either banned, or is the target on which the start waits.
    private static string NotUnfenced(ResourcePlan resource) => CauseText.Join(resource.Reasons
        .Where(reason => reason.Code == Cause.NodeNotUnfenced).Select(reason => reason.Node)
        .Concat(resource.Targets).Distinct().DefaultIfEmpty("each node"));

    // A rule on a node attribute usually works as intended, and the fault is in what the attribute measures.
    private static IEnumerable<string> CheckAttributes(ReplicaView view, string? constraint) =>
        WhyAnswer.RuleAttributes(view.Cib, constraint).Select(name =>
            $"Check the value of node attribute {name} (if a ping resource sets it, check the network). Location constraint {constraint} bans the resource only while its rule matches.");

    private static IEnumerable<string> EditConfiguration(string code, Origin origin)
    {
        var edit = code switch
        {
            Cause.StopAll => "removed stop-all-resources",
            Cause.Location => "changed or removed the location constraint, if the ban is not intended",
            Cause.OptIn => "added a location constraint that allows a node, or changed symmetric-cluster",
            Cause.UtilizationLacking => "lowered the resource's utilization or raised a node's capacity",
            Cause.Unmanaged => "removed is-managed = false",
            Cause.DiscoveryExclusive => "changed the location constraints that have resource-discovery = exclusive",
            _ => "changed or removed the constraint or group membership that makes this resource depend on another",
        };
        return SourceText.Of(origin) is { Length: > 0 } place ? [$"ha apply     after you have {edit} ({place})"] : [];
    }

    // Returns the other resource of the responsible constraint, or the preceding group member.
    private static string? Partner(ReplicaView view, ResourcePlan resource)
    {
        var configuration = view.Cib.Configuration;
        if (resource.Code == Cause.GroupPredecessor)
        {
            return configuration.Resources.SelectMany(ResourceTree.Of).OfType<Group>()
                .Where(group => group.Members.Any(member => member.Id == resource.Id))
                .Select(group => group.Members.TakeWhile(member => member.Id != resource.Id).LastOrDefault()?.Id)
                .FirstOrDefault();
        }

        // Compare the locations as text, because any two Origin values compare equal. (That is deliberate: moving lines
        // within a file must not count as a configuration change.)
        var place = SourceText.Of(resource.Origin);
        return configuration.Constraints.FirstOrDefault(constraint =>
            place.Length > 0 && SourceText.Of(constraint.Origin) == place) switch
        {
            ColocationConstraint colocation => colocation.WithResource,
            OrderConstraint order => order.First,
            _ => null,
        };
    }
}
