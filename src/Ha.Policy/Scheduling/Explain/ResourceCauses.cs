using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>Determines, from a finished run, the main cause of a primitive's state and the reason for each of its
/// actions.</summary>
internal sealed class ResourceCauses(PolicyRun run, PendingIndex pending, ActionWaits waits)
{
    private const int MaxListedNodes = 3;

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
            return new Why(
                Cause.StopAll, "stop-all-resources is true", SettingOrigins.OfOption(run, "stop-all-resources"));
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
                Cause.WaitsForProbe, "its state there is not known yet"),
            Tasks.Cancel => new Why(Cause.None, "it is no longer to be watched like that"),
            Tasks.ClearFailCount => ClearWhy(action),
            Tasks.Delete or Tasks.LrmDelete => resource.IsRemoved
                ? new Why(Cause.Removed, "it left the configuration")
                : new Why(Cause.None, "what is known of it there is out of date"),
            Tasks.ReloadAgent => new Why(Cause.ParametersChanged, "its parameters changed", resource.Source.Origin),
            Tasks.Start or Tasks.Stop or Tasks.Promote or Tasks.Demote or Tasks.MigrateTo or Tasks.MigrateFrom =>
                ExplainChange(resource, action),
            Tasks.Monitor => new Why(Cause.None, "it is to be watched", action.Origin),
            _ => new Why(Cause.None, ""),
        };

    private Why OfOther(PolicyAction action) =>
        action.Is(Tasks.Fence) && action.Node is { } node
            ? action.Meta?.GetValueOrDefault("stonith_action") == "on"
                ? new Why(Cause.None, "it may be used again")
                : new Why(Cause.NodeUnclean, NodeCauses.UncleanText(run, node))
            : action.Is(Tasks.Shutdown) ? new Why(Cause.NodeShuttingDown, "it was asked to stop")
            : new Why(Cause.None, "");

    private Why? BusyOrUnmanaged(PolicyResource resource)
    {
        if (pending.Of(resource) is { } busy)
        {
            return new Why(Cause.Running, $"{busy.Entry.Operation} is running on {busy.Node.Name}");
        }

        if (resource.IsBlocked)
        {
            return BlockedCauses.Of(run, resource);
        }

        if (resource.IsManaged || WaitsForDaemon(run, resource))
        {
            return null;
        }

        const string Text = "hands off";
        if (run.Options.IsInMaintenance)
        {
            return new Why(Cause.MaintenanceCluster, Text, SettingOrigins.OfOption(run, "maintenance-mode"));
        }

        if (BooleanText.Parse(resource.Meta.GetValueOrDefault("maintenance"), false))
        {
            return new Why(Cause.MaintenanceResource, Text, SettingOrigins.OfMeta(run, resource, "maintenance"));
        }

        if (resource.IsInMaintenance)
        {
            return new Why(Cause.MaintenanceNode, Text);
        }

        return resource.Meta.TryGetValue("is-managed", out var isManagedText) && !BooleanText.Parse(isManagedText, true)
            ? new Why(Cause.Unmanaged, Text, SettingOrigins.OfMeta(run, resource, "is-managed"))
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
                return new Why(Cause.NodeUnclean, $"{node.Name} is unclean: {NodeCauses.UncleanText(run, node)}");
            }
        }

        return new Why(
            Cause.NoFencingDevice, "fencing is wanted, and no fencing device is configured: nothing is touched",
            SettingOrigins.OfOption(run, "fencing-enabled", "stonith-enabled"));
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
                    Cause.CloneMax, $"{whole.Id} has {count}, as many as it shall have",
                    SettingOrigins.OfMeta(run, whole, "clone-max"));
            }
        }

        return new Why(Cause.Removed, "it left the configuration");
    }

    private Why OfUnassigned(PolicyResource resource, List<Reason> reasons)
    {
        if (resource.NextRoleReason is "remote shutdown" or "remote reset")
        {
            return new Why(Cause.NodeOffline, $"its node is let go ({resource.NextRoleReason})");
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
        return best is not null ? new Why(best.Code, $"{NodesWithSameBan(bans, best)}: {best.Text}", best.Origin)
            : worst is not null ? new Why(
                worst.Code, $"{worst.Node}: {worst.Text}, whose {worst.Score} leaves it below zero", worst.Origin)
            : run.Nodes.Exists(node => node.IsAvailable)
                ? new Why(Cause.Location, "its scores are below zero everywhere")
                : new Why(Cause.NodeOffline, "no node is available");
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

    // Formats the names of the nodes that have the same ban, such as "n1 and n2".
    private string NodesWithSameBan(List<Reason> bans, Reason best)
    {
        var names = bans
            .Where(reason => reason.Code == best.Code && reason.Text == best.Text)
            .Select(reason => reason.Node)
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        return names.Count > MaxListedNodes && names.Count == run.Nodes.Count ? $"all {names.Count} nodes"
            : names.Count > MaxListedNodes ? $"{names[0]} and {names.Count - 1} more"
            : names.Count == 1 ? names[0]
            : $"{string.Join(", ", names[..^1])} and {names[^1]}";
    }

    // Ranks causes for reporting, lowest first. Causes specific to the resource come before an unavailable node.
    private static int ReportingRank(string code) => code switch
    {
        Cause.BadConfiguration or Cause.OnFailStop or Cause.TicketLost or Cause.ShutdownLock => 0,
        Cause.StartFailed or Cause.ThresholdReached or Cause.OperationTimeout or Cause.BinaryMissing
            or Cause.AgentMissing or Cause.HostUnfit or Cause.NotPermitted or Cause.ActionMissing or Cause.OnFailBan
            or Cause.StopFailedBlocked => 1,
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
                if (wait.Code != Cause.WaitsFor || !wait.Text.StartsWith("it is ", StringComparison.Ordinal))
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
            return node with { Text = $"{from.Name}: {node.Text}" };
        }

        if (reasons.Find(reason => reason.Code == Cause.Move) is { } asked)
        {
            return new Why(asked.Code, asked.Text, asked.Origin);
        }

        var ban = reasons
            .Where(reason => reason.Score.IsBan && reason.Node == from.Name)
            .OrderBy(reason => ReportingRank(reason.Code))
            .FirstOrDefault();
        return ban is not null ? new Why(ban.Code, $"{ban.Node}: {ban.Text}", ban.Origin)
            : DecisiveReason(reasons, from.Name, resource.AssignedTo!.Name) is { } part
                ? otherwise with { Text = $"{otherwise.Text}: {part.Code} {part.Text}", Origin = part.Origin }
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
            return new Why(Cause.TargetStopped, "it is not to run");
        }

        if (resource.ActiveOn.Count > 1 && resource.DanglingMigrations.Count == 0)
        {
            return new Why(Cause.ActiveOnSeveral, "it is active on several nodes");
        }

        var current = resource.CurrentNode;
        if (current is null)
        {
            return action.Is(Tasks.Promote) ? PromotionCauses.OfPromotion(resource) : new Why(Cause.None, "it is to run");
        }

        if (current.IsToBeFenced || (current.IsUnclean && action.Is(Tasks.Start)))
        {
            return new Why(Cause.NodeUnclean, "its node was lost");
        }

        if (resource.AssignedTo is { } target && target != current)
        {
            return new Why(Cause.Better, $"it does better on {target.Name}");
        }

        return ExplainChangeOnSameNode(resource, action);
    }

    private Why ExplainChangeOnSameNode(PolicyResource resource, PolicyAction action)
    {
        if (resource.HasFailed)
        {
            var failure = FailureTexts.Last(run, resource, resource.CurrentNode);
            return failure is null
                ? new Why(Cause.MonitorFailed, "something that it needs failed")
                : new Why(Cause.MonitorFailed, $"its {failure.Operation} failed", failure.Origin);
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
            if (own is { IsOptional: false, Reason: "resource definition change" })
            {
                return new Why(Cause.ParametersChanged, "its parameters changed", resource.Source.Origin);
            }

            if (!own.IsOptional && own.Node == resource.CurrentNode && own.Task is Tasks.Delete or Tasks.LrmDelete)
            {
                return new Why(Cause.ParametersChanged, "its agent is another one now", resource.Source.Origin);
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

        return RestartedWith(resource) ?? new Why(Cause.WaitsFor, "what it depends on is restarted");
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
                return new Why(Cause.WaitsFor, $"{other.Id} comes first{relation} and is restarted", origin);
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
                    "it expired" => new Why(
                        Cause.FailureExpired, "its failures are older than failure-timeout",
                        SettingOrigins.OfMeta(run, expired.Resource, "failure-timeout")),
                    "resource parameters have changed" => new Why(
                        Cause.ParametersChanged, "its parameters changed since it failed"),
                    var reason => new Why(Cause.FailureExpired, reason),
                };
            }
        }

        return new Why(Cause.FailureExpired, "its failures count no more");
    }
}
