using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Matches the entries of a node's operation history to resources and clone instances.</summary>
internal sealed class InstanceFinding(PolicyRun run, ResourceReading resources)
{
    private Dictionary<string, PolicyResource>? _byHistoryId;

    /// <summary>Returns the resource or instance that a history ID on a node belongs to; null if it is not
    /// configured.</summary>
    public PolicyResource? Find(PolicyNode node, string id)
    {
        if (FormerInstanceId(id) is { } former)
        {
            return run.Find(former);
        }

        var found = run.Find(id) ?? ByHistoryId(id);
        if (found is null)
        {
            // The history may use any instance number for an anonymous clone. Look up instance 0, which always exists.
            found = run.Find(FailCounts.WithoutInstanceNumber(id) + ":0");
            if (found is null || found.IsGloballyUnique)
            {
                return null;
            }
        }

        if (!found.IsPrimitive)
        {
            return null;
        }

        var top = found.Top();
        if (top.Kind == ResourceKind.Clone && !top.IsGloballyUnique)
        {
            found = top.Parent is { Bundle: { } bundle }
                ? InBundle(bundle, node)
                : InClone(top, FailCounts.WithoutInstanceNumber(id), node);
        }

        if (found is not null && id != found.Id)
        {
            found.HistoryId = id;
            found.IsHistoryFound = true;
        }

        return found;
    }

    /// <summary>Returns the ID under which a history counts as a removed resource because its clone is no longer
    /// globally unique; null for any other history.</summary>
    /// <remarks>A running cluster numbers only globally unique instances. Agents identify a service by that number, so
    /// the instance must stop under its old name. The ID differs from that of the anonymous instance.</remarks>
    public string? FormerInstanceId(string historyId) =>
        run.IsLive && historyId.Contains(':', StringComparison.Ordinal)
        && run.Find(FailCounts.WithoutInstanceNumber(historyId) + ":0") is { IsRemoved: false, IsGloballyUnique: false }
            ? $"{historyId}-old" : null;

    private static PolicyResource? InBundle(BundleSettings bundle, PolicyNode node)
    {
        foreach (var replica in bundle.Replicas)
        {
            if (replica.Node == node)
            {
                return replica.Child;
            }
        }

        return null;
    }

    // Returns the first resource with this history ID.
    private PolicyResource? ByHistoryId(string id)
    {
        if (_byHistoryId is null)
        {
            _byHistoryId = new Dictionary<string, PolicyResource>(StringComparer.Ordinal);
            foreach (var resource in run.All())
            {
                _byHistoryId.TryAdd(resource.HistoryId, resource);
            }
        }

        return _byHistoryId.GetValueOrDefault(id);
    }

    private PolicyResource? InClone(PolicyResource clone, string id, PolicyNode node)
    {
        PolicyResource? found = null;
        PolicyResource? free = null;
        var isFreeUsable = true;
        foreach (var instance in clone.Children)
        {
            if (NodeOf(instance) is { } place)
            {
                if (place == node && MemberOf(instance, id) is { } member)
                {
                    // The instance is already active on this node, so this is a second history for the same clone. It
                    // dates from when the clone was globally unique, and is given a surplus instance.
                    if (member.ActiveOn.Count > 0)
                    {
                        isFreeUsable = false;
                    }
                    else
                    {
                        found = member;
                        break;
                    }
                }
            }
            else if (isFreeUsable && free is null)
            {
                free = MemberOf(instance, id);
                if (free is { PendingNode: { } pending } && pending != node)
                {
                    free = null;
                }
            }
        }

        found ??= isFreeUsable ? free : null;

        // A history on an offline or unclean node gets a surplus instance, so that the regular one stays free for
        // another node. This applies only if the resource does not require fencing and clone-max differs from the
        // number of nodes.
        if (found is not null && found.Requires != Requirement.Fencing && (!node.IsOnline || node.IsUnclean)
            && !node.IsGuest && clone.Clone!.Max != run.Nodes.Count)
        {
            found = null;
        }

        return found ?? AddRemoved(clone, id);
    }

    private PolicyResource? AddRemoved(PolicyResource clone, string id)
    {
        if (resources.AddInstance(clone) is not { } instance)
        {
            return null;
        }

        return MemberOf(instance, id);
    }

    private static PolicyResource? MemberOf(PolicyResource instance, string id)
    {
        foreach (var each in PolicyRun.AllOf(instance))
        {
            if (each.IsPrimitive && each.Source.Id == id)
            {
                return each;
            }
        }

        return null;
    }

    // Returns the node where an instance, or any of its members, is active or has a pending operation.
    private static PolicyNode? NodeOf(PolicyResource instance)
    {
        foreach (var each in PolicyRun.AllOf(instance))
        {
            if (each.IsPrimitive && (each.CurrentNode ?? each.PendingNode) is { } node)
            {
                return node;
            }
        }

        return null;
    }
}
