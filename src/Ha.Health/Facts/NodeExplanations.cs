using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Health.Facts;

/// <summary>Explains why a node is not online, with facts that the scheduler does not have. <c>ha status</c> and
/// <c>ha why</c> both use it, so that they agree.</summary>
internal static class NodeExplanations
{
    /// <summary>The state of a node whose kernel responds while its daemon does not.</summary>
    public const string DaemonDown = "its host is up but its ha daemon is not responding";

    /// <summary>Returns the plan with more precise reasons for its pending and offline nodes.</summary>
    /// <param name="view">This node's view of the cluster.</param>
    /// <param name="plan">The scheduler's plan.</param>
    /// <param name="events">Returns the recent events, oldest first. It is called only for an offline node.</param>
    public static Plan AddTo(ReplicaView view, Plan plan, Func<IReadOnlyList<EventReply>> events)
    {
        foreach (var node in plan.Nodes)
        {
            if (ReasonOf(view, node, events) is not { } reason)
            {
                continue;
            }

            var state = node.IsPending ? "pending" : "offline";
            var explained = node with { Reason = reason, Text = $"{node.Name} is {state} because {reason}" };
            plan = plan with
            {
                Nodes = plan.Nodes.Select(other => other.Name == node.Name ? explained : other).ToValueList(),
                Resources = node.IsPending ? Reworded(plan.Resources, node, explained) : plan.Resources,
            };
        }

        return plan;
    }

    /// <summary>True if the node is offline and its daemon has to be started.</summary>
    public static bool NeedsStart(ReplicaView view, NodePlan node) => view.IsActive && HasLeft(view, node)
        && view.PeerProblems.All(problem => problem.Node != node.Name);

    /// <summary>True if the connected nodes have less than half of the votes. Confirming that the others are powered
    /// off cannot restore quorum then, and they may well be running the resources.</summary>
    public static bool IsInMinority(ReplicaView view) => !view.IsActive && SpareVotes(view) < 0;

    /// <summary>Returns the votes of the connected nodes minus those of all other nodes.</summary>
    public static int SpareVotes(ReplicaView view) => view.Cib.Configuration.Nodes
        .Where(node => node.Kind == NodeKind.Member)
        .Sum(node => IsConnected(view, node.Name) ? node.Votes : -node.Votes);

    /// <summary>True if the node is this one, or its daemon is connected to this one.</summary>
    public static bool IsConnected(ReplicaView view, string node) =>
        node == view.Self || view.LinkMembers.Contains(node);

    /// <summary>Explains why a node whose host responds is not connected.</summary>
    public static string OfReachableHost(ReplicaView view, string node) =>
        Has(view, node, PeerProblemKind.KeyMismatch) ? $"its authentication key is not accepted by {view.Self}"
        : Has(view, node, PeerProblemKind.PacketLoss) ? "the network to it loses packets"
        : DaemonDown;

    /// <summary>True if the node's host responds, and nothing but its daemon can explain why it is missing.</summary>
    public static bool LacksDaemon(ReplicaView view, string node) => !IsConnected(view, node)
        && view.Hosts.Contains(node) && !Has(view, node, PeerProblemKind.KeyMismatch)
        && !Has(view, node, PeerProblemKind.PacketLoss);

    /// <summary>Explains the lack of quorum if all missing nodes are up and lose packets; otherwise null.</summary>
    public static string? OfPacketLoss(ReplicaView view)
    {
        var missing = view.EngineNodes.Select(node => node.Name).Where(node => !IsConnected(view, node)).ToList();
        var isCause = missing.Count > 0
            && missing.TrueForAll(node => view.Hosts.Contains(node) && Has(view, node, PeerProblemKind.PacketLoss));
        return isCause
            ? $"No quorum, because the network to {CauseText.Join(missing)} loses packets. Repair it, or a node may be fenced."
            : null;
    }

    private static bool Has(ReplicaView view, string node, PeerProblemKind kind) =>
        view.PeerProblems.Any(problem => problem.Node == node && problem.Kind == kind);

    private static string? ReasonOf(ReplicaView view, NodePlan node, Func<IReadOnlyList<EventReply>> events)
    {
        if (node.Code != Cause.NodePending)
        {
            return HasLeft(view, node) ? Describe(Departure(node.Name, events())) : null;
        }

        // A daemon can join one more epoch before it has seen that its shutdown is recorded.
        if (!IsConnected(view, node.Name) && view.Cib.Status.Find(node.Name) is { Expected: "down" }
            && Departure(node.Name, events()) is { Code: EventCodes.NodeLeft } departure)
        {
            return Describe(departure);
        }

        return Has(view, node.Name, PeerProblemKind.LogUnwritable) ? "it cannot write the cluster state (CIB) to disk"
            : node.Name == view.Self && view.Epoch is EpochState.Inactive { HasVotes: false } ? "it has no quorum, and must wait for more nodes before it can start resources"
            : !IsConnected(view, node.Name) && view.Hosts.Contains(node.Name) ? OfReachableHost(view, node.Name)
            : null;
    }

    private static bool HasLeft(ReplicaView view, NodePlan node) => node.Code == Cause.NodeOffline
        && !IsConnected(view, node.Name) && view.Cib.Status.Find(node.Name) is { Expected: "down", IsRemote: false };

    // The CIB has the same state for a fenced node as for one that shut down, so only the events can distinguish them.
    private static EventReply? Departure(string node, IReadOnlyList<EventReply> events) => events.Reverse()
        .Where(item => item.Node == node).TakeWhile(item => item.Code != EventCodes.NodeJoined)
        .FirstOrDefault(
            item => item.Code is EventCodes.NodeLeft or EventCodes.NodeFenced or EventCodes.NodeConfirmedOff);

    private static string Describe(EventReply? departure)
    {
        var what = departure?.Code switch
        {
            EventCodes.NodeLeft => "it shut down cleanly",
            EventCodes.NodeFenced => "it was fenced",
            EventCodes.NodeConfirmedOff => "it was manually confirmed as powered off",
            _ => "it was shut down or fenced",
        };
        return departure?.At is { Length: >= 19 } at ? $"{what} at {at[..10]} {at[11..19]} UTC" : what;
    }

    private static ValueList<ResourcePlan> Reworded(ValueList<ResourcePlan> resources, NodePlan from, NodePlan to) =>
        resources.Select(resource => resource with
        {
            Text = resource.Text.Replace(from.Text, to.Text, StringComparison.Ordinal),
            Reasons = resource.Reasons.Select(reason => reason.Node == from.Name && reason.Code == Cause.NodePending
                ? reason with { Text = reason.Text.Replace(from.Reason, to.Reason, StringComparison.Ordinal) }
                : reason).ToValueList(),
            Instances = Reworded(resource.Instances, from, to),
        }).ToValueList();

    public static string StateOf(NodePlan node) =>
        node.IsUnclean ? "unclean"
        : node.IsPending ? "pending"
        : !node.IsOnline ? "offline"
        : node.IsShuttingDown ? "stopping"
        : node.IsStandby ? "drained"
        : node.IsMaintenance ? "maintenance"
        : "online";

    /// <summary>Returns the command that ends a node's standby after a failure with on-fail=standby.</summary>
    public static string CleanupCommand(Cib cib, string node) => (cib.Status.Find(node)?.History ?? [])
        .Where(history => history.Entries.Any(entry => entry.Id.EndsWith("_last_failure_0", StringComparison.Ordinal)))
        .Select(history => InstanceId.ResourceOf(history.ResourceId)).Distinct().ToList() is [var only]
            ? $"ha cleanup {only} --node {node}" : $"ha cleanup --node {node}";
}
