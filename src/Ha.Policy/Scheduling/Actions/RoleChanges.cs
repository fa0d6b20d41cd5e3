using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Creates the start, stop, promote and demote actions that take a resource from one role to
/// another.</summary>
internal static class RoleChanges
{
    /// <summary>Creates the actions that stop the resource on its current node and bring it back to its current role on
    /// its assigned node. The actions are optional unless the caller requires a stop or promotion; an ordering can make
    /// them required later.</summary>
    public static void Restart(
        PolicyRun run, PolicyResource resource, PolicyNode? current, bool mustStop, bool mustPromote)
    {
        resource.IsRestarting = true;
        var role = resource.Role;
        while (role != Role.Stopped)
        {
            var next = NextRoleToward(role, Role.Stopped);
            CreateStep(run, resource, current, role, next, isOptional: !mustStop);
            role = next;
        }

        while (resource.Role <= resource.NextRole && role != resource.Role && !resource.IsBlocked)
        {
            var next = NextRoleToward(role, resource.Role);
            var isRequired = mustStop || (next == Role.Promoted && mustPromote);
            CreateStep(run, resource, resource.AssignedTo, role, next, isOptional: !isRequired);
            role = next;
        }

        resource.IsRestarting = false;
    }

    /// <summary>Creates the required actions that take the resource from its current role to its next role.</summary>
    public static void Change(PolicyRun run, PolicyResource resource)
    {
        var role = resource.Role;
        while (role != resource.NextRole)
        {
            var next = NextRoleToward(role, resource.NextRole);
            CreateStep(run, resource, resource.AssignedTo, role, next, isOptional: false);
            if (next == role)
            {
                return;
            }

            role = next;
        }
    }

    private static Role NextRoleToward(Role role, Role wanted) => (role, wanted) switch
    {
        (Role.Unknown, Role.Unknown) => Role.Unknown,
        (Role.Unknown, _) => Role.Stopped,
        (Role.Stopped, Role.Promoted) => Role.Unpromoted,
        (Role.Stopped, Role.Unknown) => Role.Stopped,
        (Role.Stopped, _) => wanted,
        (Role.Promoted, Role.Promoted) => Role.Promoted,
        (Role.Promoted, Role.Unknown) => Role.Stopped,
        (Role.Promoted, _) => Role.Unpromoted,
        (Role.Unpromoted, Role.Started) => Role.Stopped,
        (_, Role.Unknown) => Role.Stopped,
        _ => wanted,
    };

    private static void CreateStep(
        PolicyRun run, PolicyResource resource, PolicyNode? node, Role role, Role next, bool isOptional)
    {
        switch (role, next)
        {
            case (Role.Stopped, Role.Started or Role.Unpromoted):
                Start(run, resource, node, isOptional);
                break;
            case (Role.Unknown or Role.Started or Role.Unpromoted, Role.Stopped):
            case (Role.Unpromoted, Role.Started):
                Stop(run, resource, isOptional);
                break;
            case (Role.Started or Role.Unpromoted, Role.Promoted):
                Promote(run, resource, node, isOptional);
                break;
            case (Role.Promoted, Role.Stopped or Role.Started or Role.Unpromoted):
                Demote(run, resource, isOptional);
                break;
        }
    }

    private static void Start(PolicyRun run, PolicyResource resource, PolicyNode? node, bool isOptional)
    {
        if (node is null)
        {
            return;
        }

        var start = ActionTable.Get(run, resource, Tasks.Start, node, isOptional: true);
        Unfencing.Order(run, resource, node, start, OrderKind.FirstImpliesThen);
        if (start.IsRunnable && !isOptional && resource.IsManaged)
        {
            start.IsOptional = false;
        }

        if (IsExpectedNode(resource, node))
        {
            start.IsPseudo = true;
        }
    }

    private static void Stop(PolicyRun run, PolicyResource resource, bool isOptional)
    {
        foreach (var node in resource.ActiveOn)
        {
            if (IsExpectedNode(resource, node))
            {
                continue;
            }

            if (resource.MigrationTarget is { } target)
            {
                if (node == target && node == resource.AssignedTo)
                {
                    continue;
                }

                isOptional = false;
            }

            var stop = ActionTable.Get(run, resource, Tasks.Stop, node, isOptional);
            if (resource.AssignedTo is null)
            {
                stop.Reason ??= "node availability";
            }
            else if (resource is { IsRestarting: true, IsActiveUnexpectedly: true })
            {
                stop.Reason ??= "being multiply active";
            }

            if (!resource.IsManaged)
            {
                stop.IsRunnable = false;
            }

            if (run.Options.IsRemovingAfterStop)
            {
                HistoryCleanup.Schedule(run, resource, node, isOptional);
            }

            if (resource.NeedsUnfencing)
            {
                var unfence = FenceActionFactory.Get(run, node, "on", isOptional: true, null);
                ActionTable.Order(stop, unfence, OrderKind.ThenImpliesFirst);
            }
        }
    }

    private static void Promote(PolicyRun run, PolicyResource resource, PolicyNode? node, bool isOptional)
    {
        if (node is null)
        {
            return;
        }

        foreach (var action in resource.Actions)
        {
            if (action.Is(Tasks.Start) && action.Node == node && !action.IsRunnable)
            {
                BlockPromote(resource, node);
                return;
            }
        }

        var promote = ActionTable.Get(run, resource, Tasks.Promote, node, isOptional);
        if (IsExpectedNode(resource, node))
        {
            promote.IsPseudo = true;
        }
    }

    private static void BlockPromote(PolicyResource resource, PolicyNode node)
    {
        foreach (var action in resource.Actions)
        {
            if (action.Is(Tasks.Promote) && action.Node == node)
            {
                action.IsRunnable = false;
            }
        }
    }

    private static void Demote(PolicyRun run, PolicyResource resource, bool isOptional)
    {
        foreach (var node in resource.ActiveOn)
        {
            if (!IsExpectedNode(resource, node))
            {
                ActionTable.Get(run, resource, Tasks.Demote, node, isOptional);
            }
        }
    }

    // True if this is the node where a resource with multiple-active=stop_unexpected keeps running while it is stopped
    // on the others.
    private static bool IsExpectedNode(PolicyResource resource, PolicyNode node) =>
        resource is { IsActiveUnexpectedly: true, IsRestarting: true } && resource.NextRole > Role.Stopped
        && resource.AssignedTo == node;
}
