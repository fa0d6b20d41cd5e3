using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Ordering;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>Explains, from a finished run, what actions wait for and what blocks the unrunnable ones.</summary>
internal sealed class ActionWaits(PolicyRun run, PendingIndex pending, Func<PolicyAction, Why>? hold)
{
    // Limits the search for a cause. A longer chain of dependencies would not help the user.
    private const int VisitLimit = 2_000;

    private const OrderKind Blocking = OrderKind.UnrunnableFirstBlocks | OrderKind.Asymmetric
        | OrderKind.IntermediateStop | OrderKind.NestedRemoteProbe | OrderKind.MinRunnable
        | OrderKind.UnmigratableThenBlocks | OrderKind.FirstImpliesThen | OrderKind.ThenImpliesFirst;

    private Dictionary<PolicyResource, List<PolicyOrder>>? _orders;

    /// <summary>Returns what blocks an unrunnable action.</summary>
    public Why Blocker(PolicyAction action) =>
        Find(action, [])
        ?? OfColocation(action)
        ?? OfCollective(action)
        ?? new Why(
            action.Code.Length > 0 ? action.Code : Cause.WaitsFor,
            action.Resource is { } resource && action.Node is null
                ? $"{resource.Id} cannot run on any node"
                : $"its {action.Task} is ordered after an action that cannot run, and ha could not determine which; check the ordering constraints of {action.Resource?.Id ?? "the resource"}");

    /// <summary>Returns what a runnable action waits for, in this order: holds, fencing, the resource's own probes,
    /// actions of other resources, and the resource's other actions.</summary>
    public List<Why> Of(PolicyAction action)
    {
        var waits = new List<(int Rank, int Id, Why Why)>();
        if (hold?.Invoke(action) is { Code.Length: > 0 } held)
        {
            waits.Add((-1, 0, held));
        }

        var visited = new HashSet<PolicyAction> { action };
        Collect(action, action, visited, waits);
        waits.Sort((one, other) => one.Rank != other.Rank ? one.Rank.CompareTo(other.Rank)
            : one.Id != other.Id ? one.Id.CompareTo(other.Id)
            : string.CompareOrdinal(one.Why.Text, other.Why.Text));
        var result = new List<Why>();
        foreach (var (_, _, why) in waits)
        {
            if (!result.Contains(why))
            {
                result.Add(why);
            }
        }

        return result;
    }

    /// <summary>Returns the name of the constraint or group that orders two actions, in parentheses for appending to a
    /// message, and its place in the configuration. The text is empty if there is none.</summary>
    public (string Text, Origin Origin) Relation(PolicyAction first, PolicyAction then)
    {
        if (first.Resource is not { } before || then.Resource is not { } after)
        {
            return SourceOf(then.Resource is null ? then : first) is { } some
                ? ($" (constraint {some.Id})", some.Origin)
                : ("", Origin.None);
        }

        if (OrderOf(before, first.Task, after) is { Source: { } source })
        {
            return ($" (constraint {source.Id})", source.Origin);
        }

        for (var group = after.Parent; group is not null; group = group.Parent)
        {
            if (group.Kind == ResourceKind.Group && before.Parent == group)
            {
                return ($" (group {group.Id})", after.Source.Origin);
            }
        }

        return ("", Origin.None);
    }

    private Why? Find(PolicyAction action, HashSet<PolicyAction> visited)
    {
        if (action.IsRunnable || visited.Count > VisitLimit || !visited.Add(action))
        {
            return null;
        }

        if ((OfNode(action) ?? OfQuorum(action)) is { } own)
        {
            return own;
        }

        Why? deeper = null;
        foreach (var link in InOrder(action.Before))
        {
            var first = link.Action;
            if (first.IsRunnable || (link.Kind & Blocking) == 0)
            {
                continue;
            }

            // Follow pseudo-actions and the resource's own actions back to the root cause.
            if (first.Resource is not { IsPrimitive: true } || first.Resource == action.Resource)
            {
                deeper ??= Find(first, visited);
                if (deeper is null && first.Resource is null)
                {
                    deeper = TooFewPredecessors(first);
                }

                if (deeper is null && first.Resource is { IsPrimitive: false } whole && !IsPartOf(action, whole))
                {
                    deeper = CannotRun(first, action);
                }

                continue;
            }

            return CannotRun(first, action);
        }

        return deeper;
    }

    private Why CannotRun(PolicyAction first, PolicyAction then)
    {
        var (relation, origin) = Relation(first, then);
        if (pending.Of(first.Resource!) is { } busy)
        {
            return new Why(
                Cause.WaitsFor, $"it is waiting for the {busy.Entry.Operation} operation of {first.Resource!.Id} on {busy.Node.Name}", origin);
        }

        var other = $"{first.Resource!.Id}{relation}";
        var waits = $"its planned {(then.Resource is { IsPrimitive: true } ? then.Task : "action")} must wait for";
        var text = first.Task switch
        {
            Tasks.Start or Tasks.Started => $"it is ordered after {other}, which cannot start",
            Tasks.Promote or Tasks.Promoted => $"it is ordered after {other}, which cannot be promoted",
            Tasks.Stop or Tasks.Stopped => $"{waits} the stop of {other}, which cannot be stopped",
            Tasks.Demote or Tasks.Demoted => $"{waits} the demotion of {other}, which cannot be demoted",
            Tasks.MigrateTo or Tasks.MigrateFrom => $"{waits} the migration of {other}, which cannot be migrated",
            var task => $"{waits} the planned {task} action of {other}, and that action cannot run",
        };
        return first.Is(Tasks.Monitor)
            ? new Why(Cause.WaitsForProbe, $"it must wait for a probe of {first.Resource!.Id} on {first.Node?.Name}, and that probe cannot run", origin)
            : new Why(Cause.PartnerCannotStart, text, origin);
    }

    private Why? OfNode(PolicyAction action)
    {
        if (action.Node is not { } node || action.IsOnCoordinator || action.IsPseudo)
        {
            return null;
        }

        if (node.IsUnclean && !node.IsOnline)
        {
            return NodeCauses.OfUnclean(run, node);
        }

        return node.IsPending || (node.State is { IsMember: true } && !node.IsOnline)
            ? new Why(Cause.NodePending, $"its planned {action.Task} must wait until {(node.IsRemoteKind ? "" : "the ha daemon on ")}{node.Name} has joined the cluster")
            : !node.IsOnline && !node.IsGuest
                ? new Why(Cause.NodeOffline, $"{node.Name} is offline")
                : null;
    }

    private Why? OfQuorum(PolicyAction action) =>
        action.Code is Cause.NoQuorumStop or Cause.NoQuorumFreeze && !run.HasQuorum
            ? QuorumWhy(run)
            : null;

    /// <summary>Returns the cause for lost quorum, with the effect of the no-quorum-policy.</summary>
    public static Why QuorumWhy(PolicyRun run)
    {
        var origin = SettingOrigins.OfOption(run, OptionKeys.NoQuorumPolicy);
        return run.Options.NoQuorum switch
        {
            QuorumPolicy.Freeze => new Why(
                Cause.NoQuorumFreeze, "there is no quorum and no-quorum-policy is freeze, so running resources continue but no others start", origin),
            QuorumPolicy.Demote => new Why(Cause.NoQuorumDemote, "there is no quorum and no-quorum-policy is demote", origin),
            QuorumPolicy.Fence => new Why(Cause.NoQuorumStop, "there is no quorum and no-quorum-policy is fence, so the nodes in this partition must be fenced", origin),
            _ => new Why(Cause.NoQuorumStop, "there is no quorum and no-quorum-policy is stop", origin),
        };
    }

    private Why? OfColocation(PolicyAction action)
    {
        const string Prefix = PacemakerReasons.ColocationPrefix;
        if (action.Reason?.StartsWith(Prefix, StringComparison.Ordinal) != true)
        {
            return null;
        }

        var id = action.Reason[Prefix.Length..];
        foreach (var colocation in run.Colocations)
        {
            if (colocation.IsExplicit && IsPartOf(action, colocation.Dependent)
                && (run.Find(id) is { } primary ? IsSameOrDescendant(
                    primary, colocation.Primary) : colocation.Primary.Id == id))
            {
                return new Why(
                    Cause.PartnerCannotStart, $"it must run with {id} (constraint {colocation.Id}), which cannot start",
                    colocation.Origin);
            }
        }

        return new Why(Cause.PartnerCannotStart, $"it must run with {id}, which cannot start");
    }

    // Returns what blocks the enclosing group or clone; null if nothing does. An ordering on a group or clone also
    // blocks its members and instances, although they have no ordering of their own.
    private Why? OfCollective(PolicyAction action)
    {
        for (var whole = action.Resource?.Parent; whole is not null; whole = whole.Parent)
        {
            if (ActionTable.FindTask(whole, action.Task) is not { } ofWhole)
            {
                continue;
            }

            foreach (var link in InOrder(ofWhole.Before))
            {
                var first = link.Action;
                if ((link.Kind & Blocking) != 0 && first is { Resource: null, IsRunnable: false })
                {
                    return TooFewPredecessors(first);
                }

                if ((link.Kind & (Blocking | OrderKind.Ordered)) == 0 || first.Resource is not { } other
                    || IsPartOf(action, other) || IsSameOrDescendant(other, whole))
                {
                    continue;
                }

                var (relation, origin) = Relation(first, ofWhole);
                if (!first.IsRunnable || !WillRun(other, null))
                {
                    return CannotRun(first, ofWhole);
                }

                if (!other.IsPrimitive && action.Node is { } node && !WillRun(other, node))
                {
                    return new Why(
                        Cause.PartnerCannotStart,
                        $"it is ordered after {other.Id}{relation}, which will not run on {node.Name}", origin);
                }
            }
        }

        return null;
    }

    // Explains a pseudo-action that is blocked because too few of its predecessors are runnable (clone-min,
    // require-all=false).
    private Why TooFewPredecessors(PolicyAction point)
    {
        var firsts = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var link in point.Before)
        {
            if (link.Action.Resource?.Top() is { } resource)
            {
                firsts.Add(resource.Id);
            }
        }

        var source = SourceOf(point);
        var who = firsts.Count == 0 ? "the resources ordered before it" : string.Join(", ", firsts);
        var unit = firsts.Count == 1 && point.RequiredRunnableBefore > 1 ? " instances" : "";
        return new Why(
            Cause.PartnerCannotStart,
            $"it needs at least {point.RequiredRunnableBefore}{unit} of {who} to be active (constraint {source?.Id ?? point.Key}), but {(point.RequiredRunnableBefore == 1 ? "none" : "fewer")} can start",
            source?.Origin ?? Origin.None);
    }

    // Returns the constraint that created a pseudo-action without a resource.
    private Constraint? SourceOf(PolicyAction point)
    {
        foreach (var order in run.Orders)
        {
            if (order.First == point && order.Source is not null)
            {
                return order.Source;
            }
        }

        return null;
    }

    // True if the resource or any descendant is assigned to the node (to any node, if null) and its start is not
    // blocked.
    private static bool WillRun(PolicyResource resource, PolicyNode? node)
    {
        if (resource.IsPrimitive)
        {
            return resource.AssignedTo is { } place && (node is null || place == node)
                && ActionTable.FindTask(resource, Tasks.Start, place) is null or { IsRunnable: true };
        }

        return resource.Children.Exists(child => WillRun(child, node));
    }

    private void Collect(
        PolicyAction asked, PolicyAction at, HashSet<PolicyAction> visited, List<(int Rank, int Id, Why Why)> waits)
    {
        foreach (var input in GraphSelection.InputsOf(at))
        {
            if (visited.Count > VisitLimit || !visited.Add(input))
            {
                continue;
            }

            if (input.Is(Tasks.Fence))
            {
                waits.Add((0, input.Node!.Index, FenceWhy(input)));
            }
            else if (input.Resource is not { IsPrimitive: true })
            {
                Collect(asked, input, visited, waits);
            }
            else if (!input.Is(Tasks.Notify))
            {
                waits.Add(DescribeWait(asked, input));
            }
        }
    }

    private Why FenceWhy(PolicyAction fence)
    {
        var name = fence.Node!.Name;
        return fence.Meta?.GetValueOrDefault("stonith_action") == "on"
            ? new Why(Cause.WaitsForFencing, $"{name} must first be unfenced") { Subject = name }
            : new Why(Cause.WaitsForFencing, $"{name} must first be fenced because {NodeCauses.UncleanText(run, fence.Node)}") { Subject = name };
    }

    private (int Rank, int Id, Why Why) DescribeWait(PolicyAction asked, PolicyAction input)
    {
        var resource = input.Resource!;
        var isOwn = resource == asked.Resource;
        var mustBe = isOwn ? "it must first be " : $"{resource.Id} must first be ";
        var node = input.Node?.Name ?? "";
        if (input.Is(Tasks.Monitor) && input.IntervalMs == 0)
        {
            return (isOwn ? 1 : 4, input.Node?.Index ?? 0, new Why(
                Cause.WaitsForProbe, $"{mustBe}probed on {node}") { IsOwnWait = isOwn });
        }

        var (relation, origin) = Relation(input, asked);
        if (!isOwn && pending.Of(resource) is { } busy && busy.Entry.Operation == input.Task)
        {
            return (2, input.Id, new Why(
                Cause.WaitsFor, $"it is waiting for the {busy.Entry.Operation} operation of {resource.Id} on {busy.Node.Name}", origin));
        }

        var done = input.Task switch
        {
            Tasks.Start => "started",
            Tasks.Stop => "stopped",
            Tasks.Promote => "promoted",
            Tasks.Demote => "demoted",
            Tasks.MigrateTo or Tasks.MigrateFrom => "migrated",
            Tasks.ReloadAgent => "reloaded",
            Tasks.Monitor => "monitored",
            var task => $"done with the planned {task} action",
        };
        var where = (input.Is(Tasks.Start) && input.Node != asked.Node) || isOwn ? $" on {node}" : "";
        var turn = isOwn ? $"{mustBe}{done}{where}" : $"it is waiting for the planned {input.Task} of {resource.Id} on {node}";
        return (isOwn ? 5 : 3, input.Id, IsSerialized(asked, input)
            ? new Why(Cause.Serialized, $"{turn}, because an ordering of kind Serialize{relation} lets only one of the two actions run at a time", origin)
                { IsOwnWait = isOwn }
            : new Why(Cause.WaitsFor, $"{mustBe}{done}{where}{relation}", origin) { IsOwnWait = isOwn });
    }

    private static bool IsSerialized(PolicyAction asked, PolicyAction input)
    {
        foreach (var link in asked.Before)
        {
            if (link.Action == input)
            {
                return (link.Kind & OrderKind.Serialize) != 0;
            }
        }

        return false;
    }

    private PolicyOrder? OrderOf(PolicyResource first, string task, PolicyResource then)
    {
        if (_orders is null)
        {
            _orders = new Dictionary<PolicyResource, List<PolicyOrder>>(ReferenceEqualityComparer.Instance);
            foreach (var order in run.Orders)
            {
                if (order is { Source: not null, FirstResource: { } resource })
                {
                    if (!_orders.TryGetValue(resource, out var list))
                    {
                        _orders[resource] = list = [];
                    }

                    list.Add(order);
                }
            }
        }

        PolicyOrder? any = null;
        for (var each = first; each is not null; each = each.Parent)
        {
            foreach (var order in _orders.GetValueOrDefault(each) ?? [])
            {
                if (order.ThenResource is { } other && !IsSameOrDescendant(then, other))
                {
                    continue;
                }

                if (order.FirstKey is { } key && OrderExpansion.TrySplit(key, out var named, out _)
                    && (named == task || order.First?.Task == task))
                {
                    return order;
                }

                any ??= order;
            }
        }

        return any;
    }

    private static bool IsPartOf(PolicyAction action, PolicyResource whole) =>
        action.Resource is { } resource && IsSameOrDescendant(resource, whole);

    private static bool IsSameOrDescendant(PolicyResource part, PolicyResource whole)
    {
        for (var each = part; each is not null; each = each.Parent)
        {
            if (each == whole)
            {
                return true;
            }
        }

        return false;
    }

    // Sorts an action's orderings, so that the reported cause does not depend on the order of the constraints in the
    // configuration.
    private static IEnumerable<PolicyLink> InOrder(LinkList links) => links.AsSpan().ToArray()
        .OrderBy(link => link.Action.Is(Tasks.Monitor) ? 1 : 0)
        .ThenBy(link => link.Action.Key, StringComparer.Ordinal)
        .ThenBy(link => link.Action.Node?.Index ?? -1);
}
