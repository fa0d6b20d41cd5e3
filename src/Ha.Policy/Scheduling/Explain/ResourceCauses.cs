using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>Determines, from a finished run, the main cause of a primitive's state and the reason for each of its
/// actions.</summary>
internal sealed class ResourceCauses(PolicyRun run, PendingIndex pending, ActionWaits waits)
{
    /// <summary>Returns the main reason why a resource is not running as configured. The cause code is empty if nothing
    /// is wrong.</summary>
    /// <param name="resource">A primitive.</param>
    /// <param name="reasons">The resource's score contributions, including those that come from node states.</param>
    public Why MainCause(PolicyResource resource, List<Reason> reasons)
    {
        if (BusyOrUnmanaged(resource) is { } off)
        {
            return off;
        }

        if (run.Options.IsStopAll)
        {
            return new Why(Cause.StopAll, "stop-all-resources is true", SettingOrigins.OfOption(run, OptionKeys.StopAllResources));
        }

        if (resource.IsRemoved)
        {
            return RemovedWhy(resource);
        }

        if (ResourceSettings.TargetRole(resource) == Role.Stopped)
        {
            var origin = SettingOrigins.OfMeta(run, resource, "target-role");
            var where = origin.ToString();
            where = where.Length > 0 ? $" ({where})" : "";
            return new Why(Cause.TargetStopped, $"target-role is Stopped{where}", origin);
        }

        foreach (var action in resource.Actions)
        {
            if (IsNeededButUnrunnable(action))
            {
                return waits.Blocker(action);
            }
        }

        return resource.AssignedTo is null ? OfUnassigned(resource, reasons)
            : IsFrozen(resource) ? ActionWaits.QuorumWhy(run)
            : OfAssigned(resource, reasons);
    }

    // True if no-quorum-policy=freeze prevents the resource from starting.
    private bool IsFrozen(PolicyResource resource) =>
        !run.HasQuorum && run.Options.NoQuorum == QuorumPolicy.Freeze && resource.ActiveOn.Count == 0
        && resource.Requires != Requirement.Nothing;

    /// <summary>Returns the reason for an action.</summary>
    public Why Of(PolicyAction action) => action.Resource is not { IsPrimitive: true } resource
        ? OfOther(action)
        : action.Task switch
        {
            Tasks.Monitor when action.IntervalMs == 0 => new Why(
                Cause.WaitsForProbe, "the resource has not been probed on the node yet"),
            Tasks.Cancel => new Why(Cause.None, "a recurring monitor is no longer needed on the node; canceling the monitor does not stop the resource"),
            Tasks.ClearFailCount => ClearWhy(action),
            Tasks.Delete or Tasks.LrmDelete => resource.IsRemoved
                ? new Why(Cause.Removed, "the resource was removed from the configuration")
                : new Why(Cause.None, DeletionText(resource, action)),
            Tasks.ReloadAgent => new Why(Cause.ParametersChanged, "its parameters changed", resource.Source.Origin),
            Tasks.Start or Tasks.Stop or Tasks.Promote or Tasks.Demote or Tasks.MigrateTo or Tasks.MigrateFrom =>
                ExplainChange(resource, action),
            Tasks.Monitor => new Why(Cause.None, "a recurring monitor operation is configured for the resource", action.Origin),
            _ => new Why(Cause.None, ""),
        };

    private string DeletionText(PolicyResource resource, PolicyAction action) =>
        action.Is(Tasks.LrmDelete) ? $"the operation history of {resource.Id} is deleted, because its shutdown-lock has expired"
        : run.Options.IsRemovingAfterStop ? $"the operation history of {resource.Id} is deleted after each stop, because remove-after-stop is true"
        : $"the operation history of {resource.Id} is deleted, because the configuration now names a different agent for it";

    private Why OfOther(PolicyAction action) =>
        action.Is(Tasks.Fence) && action.Node is { } node
            ? action.Meta?.GetValueOrDefault("stonith_action") == "on"
                ? new Why(Cause.None, "the node must be unfenced before it can run resources that require unfencing")
                : new Why(Cause.NodeUnclean, NodeCauses.UncleanText(run, node))
            : action.Is(Tasks.Shutdown) ? new Why(Cause.NodeShuttingDown, "a shutdown of the node was requested")
            : new Why(Cause.None, "");

    private Why? BusyOrUnmanaged(PolicyResource resource)
    {
        if (pending.Of(resource) is { } busy)
        {
            return Why.InProgress(busy.Entry.Operation, busy.Node.Name);
        }

        if (resource.IsBlocked)
        {
            return BlockedCauses.Of(run, resource);
        }

        if (resource.IsManaged || WaitsForDaemon(run, resource))
        {
            return null;
        }

        if (run.Options.IsInMaintenance)
        {
            return new Why(
                Cause.MaintenanceCluster, "the cluster is in maintenance mode, so it does not start, stop or monitor any resource",
                SettingOrigins.OfOption(run, OptionKeys.MaintenanceMode));
        }

        if (BooleanText.Parse(resource.Meta.GetValueOrDefault("maintenance"), false))
        {
            return new Why(
                Cause.MaintenanceResource, "the resource is in maintenance mode, so the cluster does not start, stop or monitor it",
                SettingOrigins.OfMeta(run, resource, "maintenance"));
        }

        if (resource.IsInMaintenance)
        {
            var name = resource.ActiveOn.Find(one => one.IsInMaintenance)?.Name ?? "the resource's node";
            return new Why(Cause.MaintenanceNode, $"{name} is in maintenance mode, so the cluster does not start, stop or monitor the resource");
        }

        const string Text = "the resource is unmanaged, so the cluster monitors it but does not start, stop or move it";
        return resource.Meta.TryGetValue("is-managed", out var isManagedText) && !BooleanText.Parse(isManagedText, true)
            ? new Why(Cause.Unmanaged, $"{Text} while is-managed is false", SettingOrigins.OfMeta(run, resource, "is-managed"))
            : WithoutFencing() ?? new Why(Cause.Unmanaged, Text);
    }

    /// <summary>Returns true if the resource is unmanaged only because the daemon on its node is restarting.</summary>
    public static bool WaitsForDaemon(PolicyRun run, PolicyResource resource) =>
        run is { IsLive: true, Options.IsInMaintenance: false } && resource.ActiveOn.Exists(node => node.IsPending)
        && !BooleanText.Parse(resource.Meta.GetValueOrDefault("maintenance"), false)
        && BooleanText.Parse(resource.Meta.GetValueOrDefault("is-managed"), true);

    // If fencing is enabled but no fence device is configured, the scheduler leaves all resources unmanaged.
    private Why? WithoutFencing()
    {
        if (!run.Options.IsFencingEnabled || run.HasFencingDevice)
        {
            return null;
        }

        foreach (var node in run.Nodes)
        {
            if (node.IsUnclean)
            {
                return NodeCauses.OfUnclean(run, node);
            }
        }

        return new Why(
            Cause.NoFencingDevice, "fencing is enabled but no fence device is configured, so no resource is started or stopped",
            SettingOrigins.OfOption(run, OptionKeys.FencingEnabled));
    }

    /// <summary>Returns true if a start, stop, promote or demote is needed but unrunnable.</summary>
    public static bool IsNeededButUnrunnable(PolicyAction action)
    {
        if (action.IsRunnable || action.IsPseudo || action.IntervalMs != 0 || action.Node is null
            || action.Resource is not { IsPrimitive: true, IsManaged: true } resource)
        {
            return false;
        }

        // An unrunnable start is never marked as required, so an optional start of an assigned, inactive resource
        // counts too.
        return action.Task is Tasks.Start or Tasks.Stop or Tasks.Promote or Tasks.Demote
            && (!action.IsOptional || (action.Is(Tasks.Start) && resource.AssignedTo == action.Node
                && resource.ActiveOn.Count == 0 && resource.NextRole > Role.Stopped));
    }

    // A surplus clone instance is also marked as removed, but its cause is clone-max.
    private Why RemovedWhy(PolicyResource resource)
    {
        for (var each = resource; each is not null; each = each.Parent)
        {
            if (each.Parent is { Clone: { } clone, IsRemoved: false } whole)
            {
                var count = clone.Max == 1 ? "one instance" : $"{clone.Max} instances";
                return new Why(
                    Cause.CloneMax, $"clone-max limits {whole.Id} to {count}",
                    SettingOrigins.OfMeta(run, whole, "clone-max"));
            }
        }

        return new Why(Cause.Removed, "the resource was removed from the configuration");
    }

    private Why OfUnassigned(PolicyResource resource, List<Reason> reasons)
    {
        if (resource.NextRoleReason is PacemakerReasons.RemoteShutdown or PacemakerReasons.RemoteReset)
        {
            return new Why(Cause.NodeOffline, resource.NextRoleReason == PacemakerReasons.RemoteReset
                ? "this connection to a remote node failed, and the cluster reconnects only after the time set in the resource's reconnect_interval parameter"
                : "the remote node that it connects to is being shut down");
        }

        // Lost quorum only blocks starts, so first check for a ban from all nodes.
        foreach (var reason in reasons)
        {
            if (reason.Node.Length == 0 && reason.Score.IsBan)
            {
                return new Why(reason.Code, reason.Text, reason.Origin);
            }
        }

        if (!run.HasQuorum && reasons.Find(reason => reason.Node.Length == 0) is { } whole)
        {
            return new Why(whole.Code, whole.Text, whole.Origin);
        }

        var bans = RelevantBans(reasons.FindAll(reason => reason.Score.IsBan && reason.Node.Length > 0));
        var best = bans
            .OrderBy(reason => ReportingRank(reason.Code))
            .ThenBy(reason => reason.Node, StringComparer.Ordinal)
            .FirstOrDefault();
        var worst = reasons
            .Where(reason => reason.Score < Score.Zero && reason.Node.Length > 0)
            .OrderBy(reason => reason.Score.Value)
            .ThenBy(reason => reason.Node, StringComparer.Ordinal)
            .ThenBy(reason => reason.Text, StringComparer.Ordinal)
            .FirstOrDefault();
        return best is not null ? OfBan(bans, best)
            : worst is not null ? new Why(
                worst.Code, $"its score on {worst.Node} is negative because {CauseText.WithNodeName(worst.Node, worst.Text)} (score {worst.Score})", worst.Origin)
            : run.Nodes.Exists(node => node.IsAvailable)
                ? new Why(Cause.Location, "the resource has a negative score on every node")
                : new Why(Cause.NodeOffline, "every node is offline, unclean, shutting down, in standby or in maintenance mode");
    }

    // Drops the bans for nodes where the configuration never allows the resource, because the user needs to see what
    // keeps it off the other nodes. Returns all bans if none would remain.
    private static List<Reason> RelevantBans(List<Reason> bans)
    {
        var unwanted = bans
            .Where(reason => reason.Code is Cause.Location or Cause.OptIn or Cause.DiscoveryExclusive)
            .Select(reason => reason.Node)
            .ToHashSet(StringComparer.Ordinal);
        var others = bans.FindAll(reason => !unwanted.Contains(reason.Node));
        return others.Count > 0 ? others : bans;
    }

    // Describes a ban once for all nodes that have the same one.
    private Why OfBan(List<Reason> bans, Reason best)
    {
        var names = bans
            .Where(reason => reason.Code == best.Code && reason.Text == best.Text)
            .Select(reason => reason.Node)
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        var text = best.Code == Cause.ActiveOnSeveral ? best.Text : CauseText.OfBan(names, best.Text, run.Nodes.Count);
        return new Why(best.Code, text, best.Origin)
        {
            Subject = best.Code == Cause.NodeUnclean ? best.Node : best.Subject,
        };
    }

    // Ranks causes for reporting, lowest first. Causes specific to the resource come before an unavailable node.
    private static int ReportingRank(string code) => code switch
    {
        Cause.BadConfiguration or Cause.OnFailStop or Cause.TicketLost or Cause.ShutdownLock => 0,
        Cause.StartFailed or Cause.ThresholdReached or Cause.OperationTimeout or Cause.BinaryMissing
            or Cause.AgentMissing or Cause.HostUnfit or Cause.NotPermitted or Cause.ActionMissing or Cause.OnFailBan
            or Cause.StopFailedBlocked or Cause.NodeUnfenceable or Cause.NodeAboutToReset or Cause.NodeNotUnfenced => 1,
        Cause.ColocationWith or Cause.GroupPredecessor or Cause.AntiColocation or Cause.ContainerMissing
            or Cause.UtilizationLacking => 2,
        Cause.Location or Cause.OptIn or Cause.Move or Cause.DiscoveryExclusive or Cause.NodeUnhealthy
            or Cause.BelowZero => 3,
        Cause.NodeUnclean => 4,
        Cause.CloneNodeMax => 6,
        _ => 5,
    };

    // Returns what an assigned resource's next action waits for or, if it waits for nothing notable, why that action is
    // planned.
    private Why OfAssigned(PolicyResource resource, List<Reason> reasons)
    {
        var start = RequiredAction(resource, Tasks.Start);
        var stop = RequiredAction(resource, Tasks.Stop);
        var first = start ?? RequiredAction(resource, Tasks.Promote) ?? stop ?? RequiredAction(resource, Tasks.Demote)
            ?? RequiredAction(resource, Tasks.MigrateTo) ?? RequiredAction(resource, Tasks.ReloadAgent);
        if (first is null)
        {
            return resource.NextRoleReason == "no-quorum-policy=freeze" && resource.NextRole == Role.Stopped
                ? ActionWaits.QuorumWhy(run)
                : PromotionCauses.Of(run, resource);
        }

        if (start is not null && stop is null or { IsPseudo: true })
        {
            foreach (var wait in waits.Of(start))
            {
                if (wait.Code != Cause.WaitsFor || !wait.IsOwnWait)
                {
                    return wait;
                }
            }
        }
        else if (waits.Of(start ?? first).Find(wait => wait.Code == Cause.WaitsForFencing) is { Code: not null } why)
        {
            return why;
        }

        var change = ExplainChange(resource, first);
        return change.Code == Cause.Better ? ExplainMove(resource, reasons, change) : change;
    }

    private static PolicyAction? RequiredAction(PolicyResource resource, string task)
    {
        foreach (var action in resource.Actions)
        {
            if (!action.IsOptional && action.IntervalMs == 0 && action.Is(task)
                && GraphSelection.BelongsInGraph(action))
            {
                return action;
            }
        }

        return null;
    }

    /// <summary>Explains a move: what pushes the resource off its current node or attracts it to the new one.</summary>
    public Why ExplainMove(PolicyResource resource, List<Reason> reasons, Why otherwise)
    {
        var from = resource.CurrentNode!;
        var node = NodeCauses.Of(run, from);
        if (node.Code.Length > 0)
        {
            return node with { Text = CauseText.OnNode(from.Name, node.Text), Subject = from.Name };
        }

        if (reasons.Find(reason => reason.Code == Cause.Move) is { } asked)
        {
            return new Why(asked.Code, asked.Text, asked.Origin);
        }

        var ban = reasons
            .Where(reason => reason.Score.IsBan && reason.Node == from.Name)
            .OrderBy(reason => ReportingRank(reason.Code))
            .FirstOrDefault();
        return ban is not null ? OfBan([ban], ban)
            : DecisiveReason(reasons, from.Name, resource.AssignedTo!.Name) is { } part
                ? otherwise with { Text = $"{otherwise.Text}, mainly because {CauseText.WithNodeName(part.Node, part.Text)} (score {part.Score} on {part.Node})", Origin = part.Origin }
                : otherwise;
    }

    // Returns the score contribution that most favors the new node over the old one; null if there is none.
    private static Reason? DecisiveReason(List<Reason> reasons, string from, string to) => reasons
        .Where(reason => reason.Node == to || reason.Node == from)
        .GroupBy(reason => (reason.Code, reason.Text))
        .Select(part => (
            First: part.First(),
            Gain: part.Sum(reason => reason.Node == to ? (long)reason.Score.Value : -(long)reason.Score.Value)))
        .Where(part => part.Gain > 0)
        .OrderByDescending(part => part.Gain)
        .ThenBy(part => part.First.Text, StringComparer.Ordinal)
        .Select(part => part.First)
        .FirstOrDefault();

    /// <summary>Returns the reason for a start, stop, promotion, demotion or migration.</summary>
    private Why ExplainChange(PolicyResource resource, PolicyAction action)
    {
        if (resource.AssignedTo is null && action.Task is Tasks.Stop or Tasks.Demote)
        {
            return new Why(Cause.TargetStopped, "the resource is disabled or cannot run on any node");
        }

        if (resource.ActiveOn.Count > 1 && resource.DanglingMigrations.Count == 0)
        {
            return new Why(Cause.ActiveOnSeveral, "it is active on several nodes but may run on only one, so the cluster recovers it according to multiple-active");
        }

        var current = resource.CurrentNode;
        if (current is null)
        {
            return action.Is(Tasks.Promote) ? PromotionCauses.OfPromotion(resource) : new Why(Cause.None, "the resource is configured to run");
        }

        if (current.IsToBeFenced || (current.IsUnclean && action.Is(Tasks.Start)))
        {
            return new Why(Cause.NodeUnclean, $"{current.Name} is unclean") { Subject = current.Name };
        }

        if (resource.AssignedTo is { } target && target != current)
        {
            return new Why(Cause.Better, $"{target.Name} is the preferred node");
        }

        return ExplainChangeOnSameNode(resource, action);
    }

    private Why ExplainChangeOnSameNode(PolicyResource resource, PolicyAction action)
    {
        if (resource.HasFailed)
        {
            var failure = FailureTexts.Last(run, resource, resource.CurrentNode);
            return failure is null
                ? new Why(Cause.MonitorFailed, FailureTexts.DescribeIndirect(resource))
                : new Why(Cause.MonitorFailed, FailureTexts.Describe(failure), failure.Origin);
        }

        if (action.Is(Tasks.Promote) && resource.Role != Role.Promoted)
        {
            return PromotionCauses.OfPromotion(resource);
        }

        if (action.Is(Tasks.Demote) && resource.NextRole != Role.Promoted)
        {
            return PromotionCauses.OfDemotion(run, resource);
        }

        foreach (var own in resource.Actions)
        {
            if (own is { IsOptional: false, Reason: PacemakerReasons.DefinitionChange })
            {
                return new Why(Cause.ParametersChanged, "its parameters changed", resource.Source.Origin);
            }

            if (!own.IsOptional && own.Node == resource.CurrentNode && own.Task is Tasks.Delete or Tasks.LrmDelete)
            {
                return new Why(Cause.ParametersChanged, "the configuration now names a different agent for the resource", resource.Source.Origin);
            }
        }

        // In a restart, the stop runs even if the start is blocked, so report what blocks the start.
        foreach (var own in resource.Actions)
        {
            if (own.Is(Tasks.Start) && IsNeededButUnrunnable(own))
            {
                return waits.Blocker(own);
            }
        }

        return RestartedWith(resource) ?? new Why(Cause.WaitsFor, "a resource that it depends on is being restarted");
    }

    // Finds a resource ordered before this one whose restart forces this one to restart.
    private Why? RestartedWith(PolicyResource resource)
    {
        if (RequiredAction(resource, Tasks.Start) is not { } start)
        {
            return null;
        }

        foreach (var input in GraphSelection.InputsOf(start))
        {
            if (input.Resource is { } other && other != resource && input.Task is Tasks.Start or Tasks.Started
                && !Contains(other, resource))
            {
                var (relation, origin) = waits.Relation(input, start);
                return new Why(Cause.WaitsFor, $"it is ordered after {other.Id}{relation}, which is being restarted", origin);
            }
        }

        return null;
    }

    private static bool Contains(PolicyResource whole, PolicyResource part)
    {
        for (var each = part.Parent; each is not null; each = each.Parent)
        {
            if (each == whole)
            {
                return true;
            }
        }

        return false;
    }

    private Why ClearWhy(PolicyAction action)
    {
        foreach (var expired in run.ExpiredFailCounts)
        {
            if (expired.Resource == action.Resource && expired.Node == action.Node)
            {
                return expired.Reason switch
                {
                    PacemakerReasons.Expired => new Why(
                        Cause.FailureExpired, "the resource's failures are older than failure-timeout",
                        SettingOrigins.OfMeta(run, expired.Resource, "failure-timeout")),
                    PacemakerReasons.ParametersChanged => new Why(
                        Cause.ParametersChanged, "the resource's parameters changed after its failure"),
                    PacemakerReasons.ReconnectInterval => new Why(
                        Cause.FailureExpired, "reconnect_interval has passed since the connection to the remote node failed"),
                    var reason => new Why(Cause.FailureExpired, reason),
                };
            }
        }

        return new Why(Cause.FailureExpired, "the resource's earlier failures have expired or no longer apply");
    }
}
