using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Suggests the commands that <c>ha why</c> prints under "Next". Each either removes the cause or explains the
/// other resource that is responsible for it.</summary>
internal static class WhyNext
{
    private const string AfterFixHint = "     after the cause is mended";

    /// <summary>Returns the suggestions for one primitive.</summary>
    public static IEnumerable<string> Of(ReplicaView view, ResourcePlan resource)
    {
        if (!view.IsActive)
        {
            return view is { Epoch: EpochState.Inactive { HasVotes: true }, UnloggedFencing.IsEmpty: true }
                ? [] : OfNoQuorum(view);
        }

        return resource.Code switch
        {
            Cause.None => resource.ActiveOn.IsEmpty ? [] : [$"ha move {resource.Id} --to NODE     moves it once"],
            Cause.TargetStopped => [$"ha start {resource.Id}"],
            Cause.StopAll => EditConfiguration(resource),
            Cause.StartFailed or Cause.ThresholdReached or Cause.OperationTimeout or Cause.BinaryMissing
                or Cause.AgentMissing or Cause.HostUnfit or Cause.BadConfiguration or Cause.NotPermitted
                or Cause.ActionMissing or Cause.StopFailedBlocked or Cause.OnFailBlock or Cause.OnFailStop
                or Cause.OnFailBan or Cause.OnFailStandby => [$"ha cleanup {resource.Id}{AfterFixHint}"],
            Cause.MaintenanceCluster => ["ha resume"],
            Cause.MaintenanceResource => [$"ha resume {resource.Id}"],
            Cause.MaintenanceNode => resource.ActiveOn.Select(node => $"ha node maintenance {node} --off"),
            Cause.NodeDrained => Drained(view, resource),
            Cause.WaitsForFencing or Cause.NodeUnclean => Unclean(view),
            Cause.AntiColocation => [.. ExplainPartner(view, resource), .. Drained(view, resource)],
            Cause.ColocationWith or Cause.PartnerCannotStart or Cause.GroupPredecessor => ExplainPartner(
                view, resource),
            Cause.Location or Cause.OptIn or Cause.UtilizationLacking or Cause.Unmanaged or Cause.DiscoveryExclusive =>
                EditConfiguration(resource),
            Cause.NoFencingDevice => ["ha apply     after a device for each node is in the cluster file"],
            _ => [],
        };
    }

    // This node has no quorum. Suggest confirm-off for each unreachable node, with a warning that the node must really
    // be powered off.
    private static IEnumerable<string> OfNoQuorum(ReplicaView view) => view.Cib.Configuration.Nodes
        .Where(node => node.Name != view.Self && !view.LinkMembers.Contains(node.Name)
            && !view.Hosts.Contains(node.Name))
        .Select(node => $"ha node confirm-off {node.Name}     only if it is switched off and stays so");

    /// <summary>Returns the nodes on which the resource could run if they were not drained.</summary>
    public static IEnumerable<string> OnlyDrained(ReplicaView view, ResourcePlan resource) =>
        view.Cib.Configuration.Nodes.Select(node => node.Name)
            .Where(node => resource.Reasons.Any(reason => reason.Node == node && reason.Code == Cause.NodeDrained)
                && (resource.Code == Cause.NodeDrained || resource.Reasons.All(reason =>
                    reason.Node != node || !reason.Score.IsBan || reason.Code == Cause.NodeDrained)));

    private static IEnumerable<string> Drained(ReplicaView view, ResourcePlan resource) =>
        OnlyDrained(view, resource).Select(node => $"ha node undrain {node}");

    private static IEnumerable<string> ExplainPartner(ReplicaView view, ResourcePlan resource) =>
        Partner(view, resource) is { } partner ? [$"ha why {partner}"] : EditConfiguration(resource);

    private static IEnumerable<string> Unclean(ReplicaView view) => view.Cib.Status.Fencing
        .GroupBy(record => record.Target, StringComparer.Ordinal)
        .Where(records => records.Last().State == FencingState.Failed)
        .Select(records => $"ha node confirm-off {records.Key}     only after it was switched off by hand");

    private static IEnumerable<string> EditConfiguration(ResourcePlan resource) =>
        SourceText.Of(resource.Origin) is { Length: > 0 } place ? [$"ha apply     after a change of {place}"] : [];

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
