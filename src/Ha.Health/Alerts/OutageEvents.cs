using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Health.Facts;
using Ha.InformationBase.Model;

namespace Ha.Health.Alerts;

/// <summary>The event and the alert for something that a node observed outside the log.</summary>
/// <param name="Kind">The event's kind in <c>ha events</c>.</param>
/// <param name="Node">The node that the event concerns.</param>
/// <param name="Resource">The resource that it concerns; empty for none.</param>
/// <param name="Text">The event's description.</param>
/// <param name="Alert">The alert that this node sends; null for none.</param>
internal sealed record OutageEvent(string Kind, string Node, string Resource, string Text, AlertEvent? Alert)
{
    /// <summary>See <see cref="EventReply.Code"/>.</summary>
    public string? Code { get; init; }
}

/// <summary>Derives events and alerts from a node's own observations. Pure functions.</summary>
internal static class OutageEvents
{
    /// <summary>The alert variable that holds a full description of a node event, without the CRM_alert_ prefix.
    /// Pacemaker's <c>desc</c> is only a state, such as "lost".</summary>
    public const string TextDetail = "text";

    /// <summary>The node states in the alerts about quorum.</summary>
    public const string QuorumLost = "quorum-lost", QuorumRegained = "quorum-regained";

    /// <summary>Returns the event for an observation of the node whose state is <paramref name="view"/>.</summary>
    public static OutageEvent Of(LocalEvent observed, ReplicaView view) => observed switch
    {
        LocalEvent.QuorumLost lost => OfNode(
            view.Self, QuorumLost, $"{view.Self} lost quorum. {NodeExplanations.OfPacketLoss(view) ?? lost.Reason}"),
        LocalEvent.QuorumRegained => OfNode(view.Self, QuorumRegained, $"{view.Self} has quorum again"),

        // Every node of a partition sends this alert. They cannot agree on one sender while the membership changes.
        LocalEvent.NodeLost lost => new OutageEvent(
            "member", lost.Node, "", $"{lost.Node} was lost", AlertChecks.OfNode(lost.Node, "lost"))
        {
            Code = EventCodes.NodeUnreachable,
        },
        LocalEvent.FencingEnded { Record: var record } => new OutageEvent(
            "fence", record.Target, "",
            record.State == FencingState.Succeeded
                ? $"fencing of {record.Target} succeeded using {record.Device}"
                : $"fencing of {record.Target} failed: {record.Error}",
            AlertChecks.OfFencing(record, record.State == FencingState.Succeeded, record.Error))
        {
            Code = record.State == FencingState.Succeeded ? EventCodes.NodeFenced : EventCodes.FencingAttemptFailed,
        },
        LocalEvent.OperationEnded { Result: var result } => OfResult(result),
        LocalEvent.PeerProblemChanged { IsOver: false, Problem: var problem } =>
            OfNode(problem.Node, CodeOf(problem.Kind), problem.Text),
        LocalEvent.PeerProblemChanged { Problem: var problem } => OfNode(
            problem.Node, $"{CodeOf(problem.Kind)}-resolved",
            $"{view.Self} no longer detects the problem '{CodeOf(problem.Kind)}' for {problem.Node}{(problem.Address.Length > 0 ? $" (address {problem.Address})" : "")}"),
    };

    /// <summary>Returns the code of a peer problem in <c>ha why</c>, alerts and metrics.</summary>
    public static string CodeOf(PeerProblemKind kind) => kind switch
    {
        PeerProblemKind.LinkDown => "link-down",
        PeerProblemKind.LinkFlapping => "link-flapping",
        PeerProblemKind.LeftOut => "left-out",
        PeerProblemKind.LogUnwritable => "log-unwritable",
        PeerProblemKind.PortClosed => "port-closed",
        PeerProblemKind.AddressMissing => "address-missing",
        PeerProblemKind.KeyMismatch => "key-mismatch",
        PeerProblemKind.NoHeartbeat => "no-heartbeat",
        PeerProblemKind.PacketLoss => "packet-loss",
        _ => "peer-problem",
    };

    private static OutageEvent OfNode(string node, string state, string text) =>
        new("member", node, "", text, AlertChecks.OfNode(node, state, text));

    private static OutageEvent OfResult(CibChange.RecordResult result)
    {
        var alert = AlertChecks.OfResult(result);
        var outcome = result.Failure is null ? "ok" : $"failed: {alert.Details["desc"]}";
        return new OutageEvent(
            "op", result.Node, result.ResourceId,
            $"{result.Entry.Operation} {result.ResourceId} on {result.Node} {outcome} ({result.Node} had no quorum at the time)", alert)
        {
            Code = EventCodes.UnloggedOperation,
        };
    }
}
