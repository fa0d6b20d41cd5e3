using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;

namespace Ha.Policy.Scheduling.Model;

/// <summary>Creates, finds and orders actions. An action is identified by its resource, key and node.</summary>
internal static class ActionTable
{
    public static string Key(string resource, string task, int intervalMs) =>
        intervalMs == 0
            ? string.Concat(resource, "_", task, "_0")
            : string.Create(CultureInfo.InvariantCulture, $"{resource}_{task}_{intervalMs}");

    /// <summary>Returns the action with this key on this node, creating it if needed. A call can make an existing
    /// optional action required, but not the reverse.</summary>
    public static PolicyAction Get(
        PolicyRun run, PolicyResource? resource, string key, string task, PolicyNode? node, bool isOptional)
    {
        var found = Find(run, resource, key, node);
        if (found is not null)
        {
            ActionConditions.Apply(run, found, isOptional);
            return found;
        }

        return Add(run, resource, key, task, node, isOptional);
    }

    /// <summary>Returns a resource's non-recurring action for a task, creating it if needed.</summary>
    public static PolicyAction Get(
        PolicyRun run, PolicyResource resource, string task, PolicyNode? node, bool isOptional) =>
        Get(run, resource, resource.Key(task), task, node, isOptional);

    /// <summary>Creates an action even if one with this key already exists.</summary>
    public static PolicyAction Add(
        PolicyRun run, PolicyResource? resource, string key, string task, PolicyNode? node, bool isOptional)
    {
        var action = new PolicyAction
        {
            Id = run.Actions.Count,
            Resource = resource,
            Key = key,
            Task = task,
            Node = node,
            IsOptional = isOptional,
            IsOnCoordinator = ReferenceEquals(task, Tasks.LrmDelete),
        };
        run.Actions.Add(action);
        if (resource is null)
        {
            run.ActionsWithoutResource.TryAdd(key, action);
        }
        else
        {
            resource.Actions.Add(action);
        }

        ActionSettings.Load(run, action);
        ActionConditions.Apply(run, action, isOptional);
        return action;
    }

    /// <summary>Returns a pseudo-action, creating it if needed. A pseudo-action does nothing and serves only as an
    /// ordering point.</summary>
    public static PolicyAction GetPseudo(
        PolicyRun run, PolicyResource? resource, string key, string task, bool isOptional, bool isRunnable)
    {
        var action = Get(run, resource, key, task, null, isOptional);
        action.IsPseudo = true;
        action.IsRunnable = isRunnable;
        return action;
    }

    /// <summary>Returns the newest action with this key on this node, or on any node if <paramref name="node"/> is
    /// null. An action that has no node yet also matches and is given this node.</summary>
    public static PolicyAction? Find(PolicyRun run, PolicyResource? resource, string key, PolicyNode? node)
    {
        if (resource is null)
        {
            return run.ActionsWithoutResource.GetValueOrDefault(key);
        }

        var actions = resource.Actions.WithKey(key);
        for (var index = (actions?.Count ?? 0) - 1; index >= 0; index--)
        {
            var action = actions![index];
            if (node is null || action.Node == node || action.Node is null)
            {
                action.Node ??= node;
                return action;
            }
        }

        return null;
    }

    /// <summary>Returns the newest action with this key on exactly this node; null if there is none.</summary>
    public static PolicyAction? FindExact(PolicyResource resource, string key, PolicyNode node)
    {
        var actions = resource.Actions.WithKey(key);
        for (var index = (actions?.Count ?? 0) - 1; index >= 0; index--)
        {
            if (actions![index].Node == node)
            {
                return actions[index];
            }
        }

        return null;
    }

    /// <summary>Returns the newest non-recurring action for a task, limited to <paramref name="node"/> if it is
    /// given.</summary>
    public static PolicyAction? FindTask(PolicyResource resource, string task, PolicyNode? node = null)
    {
        if (task is Tasks.Start or Tasks.Stop or Tasks.Promote or Tasks.Demote
            or Tasks.Started or Tasks.Stopped or Tasks.Promoted or Tasks.Demoted)
        {
            var same = resource.Actions.WithTask(resource, task);
            for (var index = (same?.Count ?? 0) - 1; index >= 0; index--)
            {
                if (node is null || same![index].Node == node)
                {
                    return same![index];
                }
            }

            return null;
        }

        for (var index = resource.Actions.Count - 1; index >= 0; index--)
        {
            var action = resource.Actions[index];
            if (action.Is(task) && action.IntervalMs == 0 && (node is null || action.Node == node))
            {
                return action;
            }
        }

        return null;
    }

    /// <summary>Orders two existing actions immediately.</summary>
    /// <returns>False if nothing changed, for example because the actions are already ordered with one of these
    /// flags.</returns>
    public static bool Order(PolicyAction first, PolicyAction then, OrderKind kind)
    {
        if (kind == OrderKind.None || ReferenceEquals(first, then) || AreOrdered(first, then, kind))
        {
            return false;
        }

        first.After.Add(new PolicyLink { Action = then, Kind = kind });
        then.Before.Add(new PolicyLink { Action = first, Kind = kind });
        return true;
    }

    private static bool AreOrdered(PolicyAction first, PolicyAction then, OrderKind kind)
    {
        var isByFirst = first.After.Count < then.Before.Count;
        var other = isByFirst ? then : first;
        foreach (var link in (isByFirst ? first.After : then.Before).AsSpan())
        {
            if (link.Action == other && (link.Kind & kind) != 0)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Records an ordering whose actions may not exist yet. It is expanded after all actions have been
    /// created.</summary>
    public static void Order(
        PolicyRun run, PolicyResource? firstResource, string? firstKey, PolicyAction? first,
        PolicyResource? thenResource, string? thenKey, PolicyAction? then, OrderKind kind, Constraint? source = null)
    {
        if (kind == OrderKind.None)
        {
            return;
        }

        run.Orders.Add(new PolicyOrder
        {
            Number = run.Orders.Count,
            FirstResource = firstResource ?? first?.Resource,
            FirstKey = firstKey,
            First = first,
            ThenResource = thenResource ?? then?.Resource,
            ThenKey = thenKey,
            Then = then,
            Kind = kind,
            Source = source,
        });
    }

    /// <summary>Records an ordering between non-recurring tasks of two resources.</summary>
    public static void Order(
        PolicyRun run, PolicyResource first, string firstTask, PolicyResource then, string thenTask, OrderKind kind,
        Constraint? source = null) =>
        Order(run, first, first.Key(firstTask), null, then, then.Key(thenTask), null, kind, source);
}
