using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Ordering;

/// <summary>Applies orderings between interleaved clones or bundles, where each instance waits only for the other
/// resource's instance on the same node.</summary>
internal static class Interleaving
{
    public static bool Applies(PolicyAction first, PolicyAction then)
    {
        if (first.Resource is not { IsCollective: true } || then.Resource is not { IsCollective: true }
            || first.Resource == then.Resource)
        {
            return false;
        }

        // For stop and demote the ordering is the inverse of the configured one, so the interleave setting of the
        // "first" resource applies.
        var decides = then.Is(Tasks.Stop) || then.Is(Tasks.Demote) ? first.Resource : then.Resource;
        return decides.Clone?.IsInterleaved ?? BooleanText.Parse(decides.Meta.GetValueOrDefault("interleave"), false);
    }

    public static ChangedActions Update(
        OrderPropagation propagation, PolicyAction first, PolicyAction then, PolicyNode? node, ActionFlags filter,
        OrderKind kind)
    {
        var isCurrent = first.Is(Tasks.Stopped) || first.Is(Tasks.Demoted);
        var firstTask = CollectiveOrders.MemberTask(first);
        var changed = ChangedActions.None;
        foreach (var instance in Roles.Parts(then.Resource!).ToList())
        {
            var partner = FindInstanceOnSameNode(propagation.Run, instance, first.Resource!, Role.Unknown, isCurrent);
            if (partner is null)
            {
                if (UnassignUnmatched(then, instance, kind, isCurrent))
                {
                    changed |= ChangedActions.Then;
                }

                continue;
            }

            var firstAction = ActionOf(then.Resource!, first.Resource!, partner, firstTask, node, isFirst: true);
            var thenAction = firstAction is null
                ? null
                : ActionOf(then.Resource!, then.Resource!, instance, then.Task, node, isFirst: false);
            if (firstAction is null || thenAction is null)
            {
                continue;
            }

            if (ActionTable.Order(firstAction, thenAction, kind))
            {
                changed |= ChangedActions.First | ChangedActions.Then;
            }

            var flags = CollectiveOrders.FlagsOf(firstAction, node);
            changed |= OrderRules.ApplyKind(
                propagation, thenAction.Resource!, firstAction, thenAction, node, flags, filter, kind);
        }

        return changed;
    }

    /// <summary>Returns the instance of a clone or bundle that is on the same node as <paramref name="match"/>; null if
    /// there is none. If <paramref name="match"/> has no single current or assigned node, its allowed nodes are tried
    /// by descending score.</summary>
    public static PolicyResource? FindInstanceOnSameNode(
        PolicyRun run, PolicyResource match, PolicyResource collection, Role role, bool isCurrent)
    {
        if (Roles.NodeOf(match, isCurrent) is { } node)
        {
            return OnNode(collection, node, role, isCurrent);
        }

        foreach (var candidate in run.Nodes
            .Where(candidate => match.Allowed.Has(candidate.Index))
            .OrderByDescending(candidate => match.Allowed[candidate.Index])
            .ThenBy(candidate => candidate.Name, StringComparer.Ordinal))
        {
            if (OnNode(collection, candidate, role, isCurrent) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private static PolicyResource? OnNode(PolicyResource collection, PolicyNode node, Role role, bool isCurrent)
    {
        foreach (var instance in Roles.Parts(collection))
        {
            if ((role == Role.Unknown || Roles.Of(instance, isCurrent) == role) && !IsAnyBlocked(instance)
                && Roles.NodeOf(instance, isCurrent) == node)
            {
                return instance;
            }
        }

        return null;
    }

    private static bool IsAnyBlocked(PolicyResource resource) =>
        resource.IsPrimitive ? resource.IsBlocked : resource.Children.Exists(IsAnyBlocked);

    // Handles an instance that has no partner instance on its node. If the ordering is mandatory, the instance must not
    // run and is unassigned. Returns true if it had been assigned.
    private static bool UnassignUnmatched(PolicyAction then, PolicyResource instance, OrderKind kind, bool isCurrent)
    {
        if (isCurrent || (kind & (OrderKind.UnrunnableFirstBlocks | OrderKind.FirstImpliesThen)) == 0)
        {
            return false;
        }

        return Unassign(instance);
    }

    private static bool Unassign(PolicyResource instance)
    {
        if (!instance.IsPrimitive)
        {
            var isChanged = false;
            foreach (var child in instance.Children)
            {
                isChanged |= Unassign(child);
            }

            return isChanged;
        }

        var had = instance.AssignedTo is not null;
        if (instance.AssignedTo is { } node)
        {
            node.AssignedCount--;
            instance.AssignedTo = null;
        }

        instance.NextRole = Role.Stopped;
        foreach (var action in instance.Actions)
        {
            if (action.Is(Tasks.Stop))
            {
                action.IsOptional = false;
            }
            else if (action.Is(Tasks.Start) || (action.IntervalMs > 0 && !OperationDefinitions.IsForStopped(action)))
            {
                action.IsRunnable = false;
            }
        }

        return had;
    }

    // Returns an instance's action for an interleaved ordering. For a bundle replica, the "first" action is that of the
    // bundled resource, except for a stop. The "then" action is that of the container, except for promote and demote.
    private static PolicyAction? ActionOf(
        PolicyResource then, PolicyResource collection, PolicyResource instance, string task, PolicyNode? node,
        bool isFirst)
    {
        PolicyResource? inside = null;
        var isInside = isFirst
            ? task is not (Tasks.Stop or Tasks.Stopped)
            : task is Tasks.Promote or Tasks.Promoted or Tasks.Demote or Tasks.Demoted;
        if (isInside && collection.Bundle is { } bundle)
        {
            inside = bundle.Replicas.Find(replica => replica.Container == instance)?.Child;
        }

        return ActionTable.FindTask(inside ?? instance, task, inside is null ? node : null);
    }
}
