using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Ordering;

/// <summary>Identifies which actions of an ordering had their flags changed.</summary>
[Flags]
internal enum ChangedActions
{
    None = 0,
    First = 1,
    Then = 2,
}

/// <summary>Propagates action flags along orderings until a fixed point is reached. When an action changes, its
/// neighbors are updated again. <see cref="OrderRules"/> defines the effect of each ordering kind on a pair of actions,
/// and <see cref="CollectiveOrders"/> the effect on groups and clones.</summary>
internal sealed class OrderPropagation(PolicyRun run)
{
    // Updates beyond this recursion depth are queued, so that a chain of thousands of actions cannot overflow the
    // stack.
    private const int DepthLimit = 400;

    private readonly Queue<PolicyAction> _deferred = new();
    private int _depth;

    public PolicyRun Run => run;

    /// <summary>The actions made unrunnable by a colocation. Their successors may have been processed already and need
    /// another update.</summary>
    public List<PolicyAction> Blocked { get; } = [];

    public void Update(PolicyAction then)
    {
        if (_depth >= DepthLimit)
        {
            _deferred.Enqueue(then);
            return;
        }

        _depth++;
        UpdateOne(then);
        _depth--;
        while (_depth == 0 && _deferred.TryDequeue(out var later))
        {
            _depth++;
            UpdateOne(later);
            _depth--;
        }
    }

    private void UpdateOne(PolicyAction then)
    {
        var wasRunnable = then.IsRunnable;
        var before = Flags(then);
        var changed = ChangedActions.None;
        if (then.NeedsMinRunnable)
        {
            // Recount on every update: the action becomes runnable again once enough of its predecessors are.
            then.RunnableBefore = 0;
            if (then.RequiredRunnableBefore == 0)
            {
                then.RequiredRunnableBefore = 1;
            }

            then.IsRunnable = false;
        }

        // Iterate over the orderings from newest to oldest. Orderings added during the loop are handled in the next
        // update.
        for (var index = then.Before.Count - 1; index >= 0; index--)
        {
            changed |= UpdateLink(then, then.Before[index]);
        }

        if (then.NeedsMinRunnable)
        {
            changed = Flags(then) == before ? changed & ~ChangedActions.Then : changed | ChangedActions.Then;
        }

        if ((changed & ChangedActions.Then) != 0)
        {
            if (wasRunnable && !then.IsRunnable)
            {
                ColocationBlocks.BlockDependents(this, then);
            }

            Update(then);
            UpdateAfter(then);
        }
    }

    public void UpdateAfter(PolicyAction action)
    {
        for (var index = action.After.Count - 1; index >= 0; index--)
        {
            Update(action.After[index].Action);
        }
    }

    private ChangedActions UpdateLink(PolicyAction then, PolicyLink link)
    {
        var first = link.Action;
        if (link.Kind == OrderKind.Ordered && first.Resource is null or { IsPrimitive: true }
            && then.Resource is { IsPrimitive: true })
        {
            // An optional ordering changes no flags unless a group, clone or bundle is involved.
            return ChangedActions.None;
        }

        var thenNode = NodeOf(then);
        var firstNode = NodeOf(first);
        if ((link.Kind & OrderKind.IfOnSameNode) != 0 && firstNode is not null && thenNode is not null
            && firstNode != thenNode)
        {
            link.Kind = OrderKind.None;
            return ChangedActions.None;
        }

        if (first.Resource is not null && (link.Kind & OrderKind.ThenCancelsFirst) != 0 && !then.IsOptional)
        {
            first.IsOptional = true;
            if (first.Is(Tasks.ReloadAgent))
            {
                first.Resource.IsReloading = false;
            }
        }

        if (first.Resource is not null && then.Resource is not null && first.Resource != then.Resource
            && !then.Resource.IsPartOf(first.Resource))
        {
            first = CompletionOf(first);
        }

        var changed = ChangedActions.None;
        if (first == link.Action)
        {
            changed = OrderRules.Update(this, first, then, FlagsFor(first, thenNode), FlagsFor(then, firstNode), link);
        }
        else if (ActionTable.Order(first, then, link.Kind))
        {
            // The action now waits for the completion pseudo-action of the group or clone. Disable the original
            // ordering, and report a change so that the new one is processed.
            changed = ChangedActions.Then;
            link.Kind = OrderKind.None;
        }

        if ((changed & ChangedActions.First) != 0)
        {
            UpdateAfter(first);
            Update(first);
        }

        return changed & ChangedActions.Then;
    }

    private static PolicyNode? NodeOf(PolicyAction action) =>
        action.Resource is { Kind: ResourceKind.Group } group && action.Is(Tasks.Start)
            ? Roles.NodeOf(group, isCurrent: false)
            : action.Node;

    /// <summary>Returns the pseudo-action that marks the completion of a group's, clone's or bundle's action, such as
    /// "running" for start. For a clone with notifications, returns the pseudo-action that ends its post
    /// notifications.</summary>
    private static PolicyAction CompletionOf(PolicyAction action)
    {
        if (action.Resource is not { IsPrimitive: false } clone
            || action.Key.Contains("notify", StringComparison.Ordinal))
        {
            return action;
        }

        // A bundle has no pseudo-action for completed notifications; only its bundled clone has one.
        var ended = EndOf(action.Task);
        if (ended is null
            || (clone.Bundle is not null && BooleanText.Parse(clone.Meta.GetValueOrDefault("notify"), false)))
        {
            return action;
        }

        var key = clone.Clone is { IsNotifying: true }
            ? $"{clone.Id}_confirmed-post_notify_{ended}_0"
            : ActionTable.Key(clone.Id, ended, 0);
        return clone.Actions.WithKey(key)?[0] ?? action;
    }

    private static string? EndOf(string task) => task switch
    {
        Tasks.Start or Tasks.Started => Tasks.Started,
        Tasks.Stop or Tasks.Stopped => Tasks.Stopped,
        Tasks.Promote or Tasks.Promoted => Tasks.Promoted,
        Tasks.Demote or Tasks.Demoted => Tasks.Demoted,
        _ => null,
    };

    /// <summary>Returns an action's flags for use in an ordering. A clone's action is evaluated on the other action's
    /// node, but counts as runnable if it is runnable on any node.</summary>
    private static ActionFlags FlagsFor(PolicyAction action, PolicyNode? node)
    {
        if (action.Resource is null)
        {
            return Flags(action);
        }

        var flags = CollectiveOrders.FlagsOf(action, null);
        if (node is null || action.Resource.Kind != ResourceKind.Clone)
        {
            return flags;
        }

        var isRunnable = (flags & ActionFlags.Runnable) != 0;
        flags = CollectiveOrders.FlagsOf(action, node);
        return isRunnable ? flags | ActionFlags.Runnable : flags;
    }

    public static ActionFlags Flags(PolicyAction action) =>
        (action.IsOptional ? ActionFlags.Optional : 0)
        | (action.IsRunnable ? ActionFlags.Runnable : 0)
        | (action.IsMigratable ? ActionFlags.Migratable : 0)
        | (action.IsPseudo ? ActionFlags.Pseudo : 0);
}

/// <summary>The flags of an action that orderings read and change.</summary>
[Flags]
internal enum ActionFlags
{
    None = 0,
    Optional = 1,
    Runnable = 2,
    Migratable = 4,
    Pseudo = 8,
}
