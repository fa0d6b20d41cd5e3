using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>Explains why a node cannot run resources.</summary>
internal static class NodeCauses
{
    /// <summary>Returns the node's state and its cause, for reports.</summary>
    public static NodePlan PlanOf(PolicyRun run, PolicyNode node)
    {
        var (code, state, detail, _) = StateOf(run, node);
        return new NodePlan
        {
            Name = node.Name,
            IsOnline = node is { IsOnline: true, IsPending: false },
            IsPending = node.IsPending,
            IsUnclean = node.IsUnclean,
            IsStandby = node is { IsStandby: true, IsPending: false },
            IsMaintenance = node.IsInMaintenance,
            IsShuttingDown = node.IsShuttingDown,
            IsToBeFenced = node.IsToBeFenced,
            Code = code,
            Reason = code.Length == 0 || detail.Length > 0 ? detail : $"it is {state}",
            Text = CauseText.OnNode(node.Name, Of(run, node).Text),
        };
    }

    /// <summary>Returns why a node cannot run resources. The result has an empty cause code if it can.</summary>
    public static Why Of(PolicyRun run, PolicyNode node)
    {
        var (code, state, detail, origin) = StateOf(run, node);
        return code.Length == 0 ? new Why(Cause.None, "")
            : new Why(code, CauseText.NodeIs + state + (detail.Length > 0 ? CauseText.Because + detail : ""), origin);
    }

    /// <summary>Returns the cause for a resource or action that an unclean node holds up.</summary>
    public static Why OfUnclean(PolicyRun run, PolicyNode node) =>
        new(Cause.NodeUnclean, $"{node.Name} is unclean because {UncleanText(run, node)}") { Subject = node.Name };

    private static (string Code, string State, string Detail, Origin Origin) StateOf(PolicyRun run, PolicyNode node) =>
        node.IsUnclean || node.IsToBeFenced ? (Cause.NodeUnclean, "unclean", UncleanText(run, node), Origin.None)
        : node.IsPending ? (Cause.NodePending, "pending", "its ha daemon has not joined the cluster yet", Origin.None)
        : !node.IsOnline ? (Cause.NodeOffline, "offline", OfflineText(node), Origin.None)
        : node.IsShuttingDown ? (Cause.NodeShuttingDown, "shutting down", "", Origin.None)
        : node is { IsStandby: true, IsStandbyByFailure: true }
            ? (Cause.OnFailStandby, "in standby", "an operation with on-fail=standby failed on that node", Origin.None)
        : node.IsStandby ? (Cause.NodeDrained, "drained (in standby)", "", OriginOf(node, AttributeName.Standby))
        : node.IsInMaintenance || run.Options.IsInMaintenance
            ? (Cause.MaintenanceNode, "in maintenance mode", "", OriginOf(node, AttributeName.Maintenance))
        : (Cause.None, "", "", Origin.None);

    /// <summary>Explains why a node is unclean and, if it is not being fenced, what prevents the fencing.</summary>
    /// <remarks>The text is stored as the reason of a fencing request, where <see cref="FenceLoopGuard"/> searches it
    /// for <see cref="FenceLoopGuard.FailureMarker"/>.</remarks>
    public static string UncleanText(PolicyRun run, PolicyNode node)
    {
        var reason = FencingReasonText(run, node);
        if (node.IsToBeFenced || !node.IsUnclean)
        {
            return $"{reason}{WatchdogText(run, node)}";
        }

        var whyNot = !run.Options.IsFencingEnabled ? "fencing is disabled"
            : !run.HasFencingDevice && !run.Options.HasWatchdog ? "no fence device is configured"
            : !run.CanFence(node) ? "there is no quorum"
            : run.Options.IsInMaintenance ? "the cluster is in maintenance mode ('ha resume' ends that mode)"
            : "the cluster manages no resource at all (each one is unmanaged or in maintenance mode)";
        return $"{reason}; it cannot be fenced while {whyNot}";
    }

    // Describes what happens to an unreachable node if its watchdog is the only fencing method.
    private static string WatchdogText(PolicyRun run, PolicyNode node)
    {
        var configuration = run.Cib.Configuration;
        if (!run.IsLive || node.IsOnline || !WatchdogPromise.IsUsable(configuration)
            || run.All().Any(resource => resource is { IsPrimitive: true, IsFencingDevice: true }))
        {
            return "";
        }

        return WatchdogPromise.Of(node.State) is { } promise
            ? $"; its watchdog will reset the node, so the cluster treats the node as fenced once it has been unreachable for {HoconUnits.Show(promise)}"
            : $"; it is not known to have a working watchdog and there is no fence device, so verify that it is powered off and then run 'ha node confirm-off {node.Name}'";
    }

    private static string OfflineText(PolicyNode node) =>
        node.IsGuest ? $"the resource that hosts it, {node.RemoteResource!.Launcher!.Id}, is not running"
        : node.IsRemote ? $"its connection resource {node.RemoteResource?.Id ?? node.Name} is not running"
        : "";

    private static string FencingReasonText(PolicyRun run, PolicyNode node) => node.FencingReason switch
    {
        null when node.IsGuest => $"the resource that hosts it, {node.RemoteResource!.Launcher!.Id}, is being recovered",
        null => "it has not been seen since the cluster started",
        PacemakerReasons.PeerLeft => "it left the cluster unexpectedly",
        PacemakerReasons.PeerUnseen => "it has not been seen since the cluster started",
        PacemakerReasons.PeerProcessGone or PacemakerReasons.PeerDown => GoneText(run, node),
        PacemakerReasons.NoQuorum => "its partition lost quorum",
        PacemakerReasons.FencingRequested => "its fencing was requested, by a command or by the node attribute 'terminate' (see 'ha fence history')",
        PacemakerReasons.PeerRejected => "the coordinator (DC) rejected its request to join the cluster",
        PacemakerReasons.JoinTimeout => "it did not join within node-pending-timeout",
        PacemakerReasons.PeerUnknown => "its join state in the CIB is missing or not recognized, although it is up",
        PacemakerReasons.StopUnrunnable => "a resource on the node cannot be stopped",
        PacemakerReasons.TicketLost => "a ticket with loss-policy=fence was revoked",
        PacemakerReasons.ConnectionLost or PacemakerReasons.ConnectionFailed =>
            "its remote connection was lost and cannot be recovered",
        PacemakerReasons.ActiveWithoutConnection =>
            "resources are active on it, and its remote connection cannot be recovered",
        PacemakerReasons.UnknownWithoutConnection =>
            "the state of its resources is unknown, and its remote connection cannot be recovered",
        var reason when reason.EndsWith(PacemakerReasons.ThoughtActiveSuffix, StringComparison.Ordinal) =>
            $"it went offline while {reason[..^PacemakerReasons.ThoughtActiveSuffix.Length]} was still recorded as active there",
        var reason when reason.EndsWith(PacemakerReasons.RevocableSuffix, StringComparison.Ordinal) =>
            $"its remote connection is down and {reason[..^PacemakerReasons.RevocableSuffix.Length]} is active there (it is fenced only if no cluster node can restore the connection)",
        var reason when reason.EndsWith(FenceLoopGuard.FailureMarker, StringComparison.Ordinal)
            => FailedText(run, node, reason),
        var reason => reason,
    };

    private static string GoneText(PolicyRun run, PolicyNode node) => node.State is { ProcessSince: > 0 and var since }
        ? string.Create(CultureInfo.InvariantCulture, $"its ha daemon has been out of the cluster for {run.Now - since} s")
        : "its ha daemon is not in the cluster";

    private static string FailedText(PolicyRun run, PolicyNode node, string reason)
    {
        var id = reason[..^FenceLoopGuard.FailureMarker.Length];
        return run.Find(id) is { } resource && FailureTexts.Last(run, resource, node) is { } failure
            ? $"{failure.Operation} of {id}{FenceLoopGuard.FailureMarker}{FailureTexts.ExitReasonSuffix(failure)}"
            : reason;
    }

    private static Origin OriginOf(PolicyNode node, string name)
    {
        foreach (var set in node.Configured?.Attributes ?? [])
        {
            foreach (var pair in set.Values)
            {
                if (pair.Name == name)
                {
                    return pair.Origin;
                }
            }
        }

        return Origin.None;
    }
}
