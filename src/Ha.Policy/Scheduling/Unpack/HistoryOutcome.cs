using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Applies the result of a resource's operation history on a node, after all entries have been read: where it
/// is active, and the response to any failure.</summary>
internal static class HistoryOutcome
{
    public static void Apply(
        HistoryReading reading, PolicyResource resource, PolicyNode node, FailureResponse response)
    {
        var run = reading.Run;
        if (resource.Role != Role.Unknown)
        {
            MarkKnown(resource, node);
        }

        CheckLostNode(run, resource, node);
        var effective = node.IsUnclean ? FailureResponse.Ignore
            : response == FailureResponse.Fence && (FenceLoopGuard.IsLooping(run, resource, node)
                || FenceLoopGuard.IsMisconfigured(run, resource, node)) ? FailureResponse.Block
            : response;
        Respond(reading, resource, node, effective);
        if (resource.HasFailed && resource.RemoteNode is { IsUnclean: true } remote)
        {
            // The connection failed, so the remote node is fenced whether or not it reconnects.
            remote.IsUnseen = false;
        }

        if (resource.Role is not (Role.Stopped or Role.Unknown))
        {
            ActiveNodes.Add(run, resource, node, response != FailureResponse.Ignore);
            switch (effective)
            {
                case FailureResponse.Ignore:
                    break;
                case FailureResponse.Demote or FailureResponse.Block:
                    resource.HasFailed = true;
                    break;
                default:
                    FencingRequests.MarkFailed(resource);
                    break;
            }
        }
        else if (resource.HistoryId.Contains(':', StringComparison.Ordinal) && !resource.IsGloballyUnique)
        {
            // Older Pacemaker versions record anonymous instances with an instance number. Once such an instance is
            // stopped, it uses the ID without the number again.
            resource.HistoryId = resource.Source.Id;
            resource.IsHistoryFound = false;
        }
        else
        {
            resource.MustStopOn.Remove(node);
        }

        // A stop on the source does not end a partial migration.
        if (resource.Role == Role.Stopped && resource.MigrationSource == node && resource.MigrationTarget is not null)
        {
            resource.Role = Role.Started;
        }
    }

    private static void MarkKnown(PolicyResource resource, PolicyNode node)
    {
        for (var each = resource; each is not null; each = each.Parent)
        {
            each.KnownOn!.Add(node);
            if (each.IsGloballyUnique)
            {
                return;
            }
        }
    }

    // Requests fencing if the resource appears to be active on an offline node.
    private static void CheckLostNode(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        if (resource.Role <= Role.Stopped || node.IsOnline || node.IsInMaintenance || !resource.IsManaged)
        {
            return;
        }

        if (node.IsGuest)
        {
            // A guest node is fenced by recovering its container, even if fencing is disabled.
            FencingRequests.MarkFailed(resource);
            FencingRequests.Add(run, node, resource.Id + PacemakerReasons.ThoughtActiveSuffix, false);
            return;
        }

        if (!run.Options.IsFencingEnabled)
        {
            return;
        }

        var reason = resource.Id + PacemakerReasons.ThoughtActiveSuffix;
        if (node is { IsRemote: true, RemoteResource.HasFailed: false })
        {
            // Fencing is not needed if the connection recovers on another node.
            node.IsUnseen = true;
            reason = resource.Id + PacemakerReasons.RevocableSuffix;
        }

        FencingRequests.Add(run, node, reason, false);
    }

    private static void Respond(
        HistoryReading reading, PolicyResource resource, PolicyNode node, FailureResponse response)
    {
        var run = reading.Run;
        var isActive = resource.Role is not (Role.Stopped or Role.Unknown);
        switch (response)
        {
            case FailureResponse.Demote:
                resource.HasFailed = true;
                AddOnce(resource.MustDemoteOn, node);
                break;
            case FailureResponse.Fence:
                FencingRequests.Add(run, node, $"{resource.Id} failed there", false);
                break;
            case FailureResponse.Standby:
                node.IsStandby = true;
                node.IsStandbyByFailure = true;
                break;
            case FailureResponse.Block:
                resource.IsManaged = false;
                resource.IsBlocked = true;
                break;
            case FailureResponse.Ban:
                Bans.Add(run, resource, node, Cause.OnFailBan, BanText(run, resource, node), resource.Source.Origin);
                break;
            case FailureResponse.Stop:
                resource.NextRole = Role.Stopped;
                resource.NextRoleReason = "on-fail=stop";
                break;
            case FailureResponse.Restart when isActive:
                FencingRequests.MarkFailed(resource);
                StopOn(run, resource, node);
                break;
            case FailureResponse.RestartContainer:
                RestartContainer(reading, resource, node, isActive);
                break;
            case FailureResponse.ResetRemote:
                ResetRemote(run, resource, node);
                break;
        }
    }

    // An agent that is not installed bans the resource even if on-fail is ignore.
    private static string BanText(PolicyRun run, PolicyResource resource, PolicyNode node) =>
        run.Failures.Exists(failure => failure.Node == node && failure.ResourceId == resource.HistoryId
            && failure.Entry.Status == OperationStatus.NotInstalled)
            ? "its agent, or something that the agent needs, is not installed there"
            : "one of its operations failed on that node, and that operation's setting on-fail = migrate bans the resource there until the failure is cleared";

    private static void RestartContainer(
        HistoryReading reading, PolicyResource resource, PolicyNode node, bool isActive)
    {
        FencingRequests.MarkFailed(resource);
        if (resource.Launcher is { } container)
        {
            // A bundle's connection may run on a different node than its container.
            if (IsInBundle(resource))
            {
                reading.StopContainer(container);
            }
            else
            {
                StopOn(reading.Run, container, node);
            }
        }
        else if (isActive)
        {
            StopOn(reading.Run, resource, node);
        }
    }

    private static void ResetRemote(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        FencingRequests.MarkFailed(resource);
        if (run.Options.IsFencingEnabled && resource.RemoteNode is { IsRemote: true, WasRemoteFenced: false } remote)
        {
            FencingRequests.Add(run, remote, PacemakerReasons.ConnectionLost, false);
        }

        if (resource.Role > Role.Stopped)
        {
            StopOn(run, resource, node);
        }

        // With reconnect_interval, the connection stays stopped until the failure expires.
        if (resource.RemoteReconnectMs > 0)
        {
            resource.NextRole = Role.Stopped;
            resource.NextRoleReason = PacemakerReasons.RemoteReset;
        }
    }

    /// <summary>Returns true if the resource is part of a bundle.</summary>
    public static bool IsInBundle(PolicyResource resource)
    {
        for (var each = resource.Parent; each is not null; each = each.Parent)
        {
            if (each.Kind == ResourceKind.Bundle)
            {
                return true;
            }
        }

        return false;
    }

    // Requires a stop on the node. If the node is unreachable, only fencing can stop the resource, so the node becomes
    // unclean.
    private static void StopOn(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        AddOnce(resource.MustStopOn, node);
        if (!node.IsOnline && (!node.IsGuest || node.NeedsRemoteReset) && resource.IsManaged && !node.IsUnclean
            && FencingRequests.IsUncleanIfStopUnrunnable(run, node))
        {
            FencingRequests.Add(run, node, PacemakerReasons.StopUnrunnable, isDelayed: false);
        }
    }

    private static void AddOnce(List<PolicyNode> nodes, PolicyNode node)
    {
        if (!nodes.Contains(node))
        {
            nodes.Add(node);
        }
    }
}
