using System.Text;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.CrmSimulate;

/// <summary>How a clone instance appears in the status output: omitted, on its own line, or in the Promoted or Started
/// list.</summary>
internal enum InstanceDisplay
{
    Nowhere,
    Alone,
    Promoted,
    Started,
}

/// <summary>Builds the text that describes node and resource states. Source: the output of <c>crm_simulate</c> and
/// <c>crm_mon</c>.</summary>
internal static class StatusFacts
{
    /// <summary>Returns the state text for a node that gets its own line; null if the node is simply online or
    /// offline.</summary>
    public static string? NodeStateText(PolicyRun run, PolicyNode node)
    {
        var word = BasicStateText(node);
        return NodeHealth.ColorOf(run, node) is { } health
            ? $"{word ?? (node.IsOnline ? "online" : "OFFLINE")} (health is {health})"
            : word;
    }

    private static string? BasicStateText(PolicyNode node)
    {
        if (node.IsUnclean)
        {
            return node.IsOnline ? "UNCLEAN (online)" : node.IsPending ? "UNCLEAN (pending)" : "UNCLEAN (offline)";
        }

        if (node.IsPending)
        {
            return "pending";
        }

        if (node.IsStandbyByFailure && node.IsOnline)
        {
            return "standby (on-fail)";
        }

        if (node.IsStandby)
        {
            return !node.IsOnline ? "OFFLINE (standby)"
                : node.Running.Count > 0 ? "standby (with active resources)" : "standby";
        }

        if (node.IsInMaintenance)
        {
            return node.IsOnline ? "maintenance" : "OFFLINE (maintenance)";
        }

        return null;
    }

    /// <summary>Formats a resource's line: name, agent, state, node and flags.</summary>
    public static string FormatLine(PolicyRun run, PolicyResource resource, string name, PolicyNode? node)
    {
        var text = new StringBuilder();
        var shownNode = resource.ActiveOn.Count > 1 ? null : node ?? resource.LockNode;
        text.Append(name).Append("\t(").Append(resource.Agent).Append("):\t ");
        if (resource.IsRemoved)
        {
            text.Append("ORPHANED ");
        }

        var role = ShownRole(resource);
        if (resource.HasFailed)
        {
            text.Append("FAILED");
            if (role > Role.Unpromoted)
            {
                text.Append(' ').Append(role);
            }
        }
        else
        {
            text.Append(PendingState(resource) ?? role.ToString());
        }

        if (shownNode is not null)
        {
            text.Append(' ').Append(shownNode.Name);
        }

        if (role == Role.Stopped && FailedProbeText(run, resource, shownNode) is { } probe)
        {
            text.Append(" (").Append(probe).Append(") ");
        }

        AppendFlags(text, resource, shownNode);
        if (resource.ActiveOn.Count > 1)
        {
            text.Append("\t [ ").AppendJoin(' ', resource.ActiveOn.Select(active => active.Name)).Append(" ]");
        }

        return text.ToString();
    }

    /// <summary>Returns the flags shown in parentheses after a group's or clone's name; empty if there are
    /// none.</summary>
    public static string HeaderFlags(PolicyResource resource)
    {
        var words = new List<string>();
        if (resource.IsPromotable)
        {
            words.Add("promotable");
        }

        if (resource.Clone is not null && resource.IsGloballyUnique)
        {
            words.Add("unique");
        }

        if (ResourceSettings.IsDisabled(resource))
        {
            words.Add("disabled");
        }

        if (resource.IsInMaintenance)
        {
            words.Add("maintenance");
        }
        else if (!resource.IsManaged)
        {
            words.Add("unmanaged");
        }

        return words.Count == 0 ? "" : $" ({string.Join(", ", words)})";
    }

    /// <summary>Returns the heading for a clone's instances that are running but not promoted.</summary>
    public static string StartedTitle(PolicyResource clone) =>
        !clone.IsPromotable ? "Started"
        : ConfiguredRole(clone) == Role.Unpromoted
            ? "Unpromoted (target-role)"
            : "Unpromoted";

    /// <summary>Returns the target-role of the clone or, if it has none, of its first instance.</summary>
    public static Role ConfiguredRole(PolicyResource clone) =>
        ValueText.RoleOf(clone.Meta.GetValueOrDefault("target-role")
            ?? (clone.Children.Count > 0 ? clone.Children[0].Meta.GetValueOrDefault("target-role") : null));

    /// <summary>Returns true if the status output lists the resource. A removed resource is listed only while it is
    /// active. A group or clone is omitted if it has active children but no active node of its own, which happens with
    /// unmanaged children on offline nodes.</summary>
    public static bool IsShown(PolicyResource resource)
    {
        if (resource.IsRemoved && !IsActive(resource, all: true))
        {
            return false;
        }

        return resource.ActiveOn.Count > 0 || !IsActive(resource, all: false);
    }

    /// <summary>Returns how an instance appears in its clone's status output.</summary>
    public static InstanceDisplay DisplayOf(PolicyResource clone, PolicyResource instance, out PolicyNode? node)
    {
        node = null;
        if (clone.IsGloballyUnique)
        {
            return !instance.IsRemoved || IsActive(
                instance, all: false) ? InstanceDisplay.Alone : InstanceDisplay.Nowhere;
        }

        if (!IsActive(instance, all: false))
        {
            return InstanceDisplay.Nowhere;
        }

        if (instance.PendingTask is not null)
        {
            return InstanceDisplay.Alone;
        }

        foreach (var each in PolicyRun.AllOf(instance))
        {
            if (each.IsRemoved || !each.IsManaged || each.HasFailed)
            {
                return InstanceDisplay.Alone;
            }
        }

        node = IsActive(instance, all: true) ? SingleActiveNode(instance) : null;
        if (node is null || (!node.IsOnline && node.IsUnclean))
        {
            return InstanceDisplay.Alone;
        }

        return HighestRole(instance) == Role.Promoted ? InstanceDisplay.Promoted : InstanceDisplay.Started;
    }

    /// <summary>Returns true if the resource is active on an online or unclean node, or is unmanaged and active on any
    /// node. For a parent, <paramref name="all"/> selects whether all children or any child must be active.</summary>
    public static bool IsActive(PolicyResource resource, bool all)
    {
        if (resource.IsPrimitive)
        {
            foreach (var node in resource.ActiveOn)
            {
                if (node.IsUnclean || node.IsOnline || !resource.IsManaged)
                {
                    return true;
                }
            }

            return false;
        }

        foreach (var child in resource.Children)
        {
            if (IsActive(child, all) != all)
            {
                return !all;
            }
        }

        return all;
    }

    /// <summary>Returns true for an internally generated resource, which is not shown.</summary>
    public static bool IsHidden(PolicyResource resource) =>
        BooleanText.Parse(resource.Meta.GetValueOrDefault("internal"), false);

    /// <summary>Returns the ID to display: the configured ID, plus the instance number for a globally unique
    /// clone.</summary>
    public static string PrintedId(PolicyResource resource) =>
        resource.IsGloballyUnique ? resource.Id : resource.Source.Id;

    /// <summary>Returns text such as "Not installed" if the resource's probe failed in a way that counts as not running
    /// (see <see cref="IsMaskedProbe"/>); otherwise null.</summary>
    public static string? FailedProbeText(PolicyRun run, PolicyResource resource, PolicyNode? node)
    {
        foreach (var failure in run.Failures)
        {
            if (failure.Resource is { } failed && IsMaskedProbe(failure.Entry)
                && (node is null || failure.Node == node)
                && (failed.HistoryId == resource.HistoryId
                    || (!resource.IsPrimitive && failed.Top() == resource.Top())))
            {
                return ExitText(failure.Entry.ExitCode);
            }
        }

        return null;
    }

    /// <summary>Returns true if a probe failed because the agent or its software is not installed, or a parameter is
    /// invalid on that node. Such a result counts as not running.</summary>
    public static bool IsMaskedProbe(HistoryEntry entry) =>
        entry.Operation == Tasks.Monitor && entry.Interval == TimeSpan.Zero
        && (entry.Status == OperationStatus.NotInstalled || entry.ExitCode is 2 or 5);

    public static string ExitText(int exitCode) => exitCode switch
    {
        0 => "OK",
        1 => "Error occurred",
        2 => "Invalid parameter",
        3 => "Unimplemented",
        4 => "Insufficient privileges",
        6 => "Not configured",
        7 => "Not running",
        8 => "Promoted",
        9 => "Failed in promoted role",
        _ => "Not installed",
    };

    public static Role ShownRole(PolicyResource resource) =>
        resource.Role == Role.Started && resource.Top().IsPromotable ? Role.Unpromoted : resource.Role;

    private static Role HighestRole(PolicyResource resource)
    {
        var highest = resource.Role;
        foreach (var child in resource.Children)
        {
            var role = HighestRole(child);
            highest = role > highest ? role : highest;
        }

        return highest;
    }

    // Returns the only node on which any of the resource's primitives is active; null if there is none or more than
    // one.
    private static PolicyNode? SingleActiveNode(PolicyResource resource)
    {
        PolicyNode? place = null;
        foreach (var each in PolicyRun.AllOf(resource))
        {
            if (!each.IsPrimitive)
            {
                continue;
            }

            foreach (var node in each.ActiveOn)
            {
                if (place is not null && place != node)
                {
                    return null;
                }

                place = node;
            }
        }

        return place;
    }

    public static string? PendingState(PolicyResource resource) => resource.PendingTask switch
    {
        Tasks.Start => "Starting",
        Tasks.Stop => "Stopping",
        Tasks.MigrateTo or Tasks.MigrateFrom => "Migrating",
        Tasks.Promote => "Promoting",
        Tasks.Demote => "Demoting",
        _ => null,
    };

    private static void AppendFlags(StringBuilder text, PolicyResource resource, PolicyNode? node)
    {
        var flags = new List<string>();
        if (node is { IsOnline: false, IsUnclean: true })
        {
            flags.Add("UNCLEAN");
        }

        if (node is not null && node == resource.LockNode)
        {
            flags.Add("LOCKED");
        }

        if (resource.PendingTask == Tasks.Monitor)
        {
            flags.Add("Monitoring");
        }

        switch (ValueText.RoleOf(resource.Meta.GetValueOrDefault("target-role")))
        {
            case Role.Stopped:
                flags.Add("disabled");
                break;
            case Role.Unpromoted when resource.Top().IsPromotable:
                flags.Add($"target-role:{resource.Meta["target-role"]}");
                break;
        }

        if (resource.IsBlocked)
        {
            flags.Add("blocked");
        }
        else if (!resource.IsManaged)
        {
            flags.Add(resource.IsInMaintenance ? "maintenance" : "unmanaged");
        }

        if (resource.HasFailureIgnored)
        {
            flags.Add("failure ignored");
        }

        if (flags.Count > 0)
        {
            text.Append(" (").AppendJoin(", ", flags).Append(')');
        }
    }
}
