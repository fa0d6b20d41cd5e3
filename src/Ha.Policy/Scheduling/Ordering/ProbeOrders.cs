using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Ordering;

/// <summary>Makes further actions wait for a resource's probes: the starts of its clone's instances, the restarts of
/// its dependents, and any action that is ordered after its stop.</summary>
internal static class ProbeOrders
{
    public static void Add(PolicyRun run)
    {
        var hasStops = run.Actions.Exists(action => !action.IsPseudo && action.Is(Tasks.Stop));
        foreach (var resource in run.Resources)
        {
            AddForProbes(run, resource, hasStops);
        }

        AddForStops(run);
    }

    private static void AddForProbes(PolicyRun run, PolicyResource resource, bool hasStops)
    {
        foreach (var child in resource.Children)
        {
            AddForProbes(run, child, hasStops);
        }

        if (!resource.IsPrimitive)
        {
            return;
        }

        var stops = new List<PolicyAction>();
        PolicyAction? walked = null;
        var count = resource.Actions.Count;
        for (var place = 0; place < count; place++)
        {
            var probe = resource.Actions[place];
            if (!IsProbe(probe))
            {
                continue;
            }

            for (var index = 0; index < probe.After.Count; index++)
            {
                AddForStarts(probe, probe.After[index]);
                var after = probe.After[index].Action;
                if (hasStops && after != walked)
                {
                    // All probes of a resource have the same successors, so reuse the result of the search.
                    stops.Clear();
                    FindRestarts(run, probe, after, run.NextTraversalId(), stops);
                    walked = after;
                }

                foreach (var stop in stops)
                {
                    ActionTable.Order(probe, stop, OrderKind.Ordered);
                }
            }
        }
    }

    private static bool IsProbe(PolicyAction action) => action.IntervalMs == 0 && action.Is(Tasks.Monitor);

    // If a probe is unrunnable, an instance might be running undetected, so the clone starts no further instances.
    // Active instances are unaffected.
    private static void AddForStarts(PolicyAction probe, PolicyLink after)
    {
        var top = probe.Resource!.Top();
        if (probe.IsRunnable || after.Action.Resource is not { IsCollective: true } clone || clone != top
            || (after.Kind & OrderKind.UnrunnableFirstBlocks) != 0 || !after.Action.Is(Tasks.Start))
        {
            return;
        }

        for (var index = 0; index < after.Action.After.Count; index++)
        {
            var start = after.Action.After[index].Action;
            if (start.Resource is { ActiveOn.Count: 0 } instance && instance.Top() == top && start.Is(Tasks.Start))
            {
                ActionTable.Order(probe, start, OrderKind.UnrunnableFirstBlocks);
            }
        }
    }

    // Collects the stops of resources that restart because of a start ordered after the probe. Those stops must also
    // wait for the probe.
    private static void FindRestarts(
        PolicyRun run, PolicyAction probe, PolicyAction after, int walk, List<PolicyAction> stops)
    {
        if (after.LastTraversalId == walk)
        {
            return;
        }

        after.LastTraversalId = walk;
        if (after.Is(Tasks.Start) && after.Resource is { IsPrimitive: true } resource && resource != probe.Resource)
        {
            foreach (var action in resource.Actions)
            {
                if (action.Is(Tasks.Stop) && !action.IsPseudo)
                {
                    stops.Add(action);
                }
            }
        }

        PolicyResource? compatible = null;
        var isInterleaved = after.Resource is { IsCollective: true } clone
            && (clone.Clone?.IsInterleaved ?? BooleanText.Parse(clone.Meta.GetValueOrDefault("interleave"), false));
        if (isInterleaved)
        {
            compatible = Interleaving.FindInstanceOnSameNode(
                run, probe.Resource!, after.Resource!, Role.Unknown, isCurrent: false);
        }

        for (var index = 0; index < after.After.Count; index++)
        {
            var link = after.After[index];
            if ((link.Kind & OrderKind.FirstImpliesThen) == 0
                && !IsOwnPart(probe, after, link.Action, isInterleaved, compatible))
            {
                continue;
            }

            FindRestarts(run, probe, link.Action, walk, stops);
        }
    }

    // True if the search should continue from a group's or clone's action to this action of one of its children. For an
    // interleaved clone, only the instance on the same node as the probed resource qualifies.
    private static bool IsOwnPart(
        PolicyAction probe, PolicyAction after, PolicyAction next, bool isInterleaved, PolicyResource? compatible) =>
        after.Resource is { IsPrimitive: false } whole
        && probe.Resource!.Parent != whole
        && next.Resource is { IsCollective: false } part
        && part.Parent == whole
        && (!isInterleaved || compatible == part);

    // An ordering "stop A, then B" also implies "probe A, then B", because the probe may find A active.
    private static void AddForStops(PolicyRun run)
    {
        for (var index = 0; index < run.Orders.Count; index++)
        {
            var order = run.Orders[index];
            if (order.Kind == OrderKind.None || order.FirstResource is not { } first || first == order.ThenResource
                || !IsStop(order.First, order.FirstKey)
                || order is { ThenResource: null, Then.Resource: null }
                || (first.Launcher is not null && first.Launcher == order.ThenResource
                    && IsStop(order.Then, order.ThenKey)))
            {
                continue;
            }

            var kind = order.Kind is OrderKind.IfRequiredOnSameNode or OrderKind.IfOnSameNodeOrTarget
                ? order.Kind
                : OrderKind.Ordered | (order.Kind & (OrderKind.IfOnSameNode | OrderKind.IfFirstUnmigratable));
            if (order.Then is { } given)
            {
                OrderAfterProbes(first, given, kind);
                continue;
            }

            foreach (var then in order.ThenResource?.Actions.WithKey(order.ThenKey ?? "") ?? [])
            {
                OrderAfterProbes(first, then, kind);
            }
        }
    }

    private static void OrderAfterProbes(PolicyResource first, PolicyAction then, OrderKind kind)
    {
        foreach (var action in first.Actions)
        {
            if (IsProbe(action))
            {
                ActionTable.Order(action, then, kind);
            }
        }
    }

    private static bool IsStop(PolicyAction? action, string? key) =>
        action?.Is(Tasks.Stop) ?? key?.EndsWith("_stop_0", StringComparison.Ordinal) ?? false;
}
