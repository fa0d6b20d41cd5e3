using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Queries about where resources are active and which nodes can run them.</summary>
internal static class PlacementQueries
{
    /// <summary>Returns true if the node is available to run resources.</summary>
    public static bool CanRun(PolicyNode node) => node.IsAvailable;

    /// <summary>Returns true if the node is available and its score is not negative.</summary>
    public static bool CanRun(NodeTable table, PolicyNode node) => node.IsAvailable && table[node.Index] >= 0;

    /// <summary>Returns true if the table has an available node whose score is not negative.</summary>
    public static bool AnyAvailable(PolicyRun run, NodeTable table)
    {
        foreach (var node in run.Nodes)
        {
            if (table.Has(node.Index) && table[node.Index] >= 0 && node.IsAvailable)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the resource's current node; null if it is not active. During a partial migration this is the
    /// source node. Otherwise it is the first node where the resource is active. For a resource that does not require
    /// fencing, a node that is online and not unclean is preferred.</summary>
    public static PolicyNode? Current(PolicyResource resource)
    {
        if (resource.ActiveOn.Count == 0)
        {
            return CurrentOfParts(resource);
        }

        if (resource.MigrationSource is { } source && resource.ActiveOn.Contains(source))
        {
            return source;
        }

        if (resource.Requires != Requirement.Fencing)
        {
            foreach (var node in resource.ActiveOn)
            {
                if (node is { IsOnline: true, IsUnclean: false })
                {
                    return node;
                }
            }
        }

        return resource.ActiveOn[0];
    }

    private static PolicyNode? CurrentOfParts(PolicyResource resource)
    {
        foreach (var child in resource.Children)
        {
            if (Current(child) is { } node)
            {
                return node;
            }
        }

        return null;
    }

    /// <summary>Returns true if the resource or any descendant is active.</summary>
    public static bool IsActive(PolicyResource resource)
    {
        if (resource.ActiveOn.Count > 0)
        {
            return true;
        }

        foreach (var child in resource.Children)
        {
            if (IsActive(child))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the number of nodes where the resource or any descendant is active.</summary>
    public static int ActiveCount(PolicyResource resource)
    {
        if (resource.Children.Count == 0)
        {
            return resource.ActiveOn.Count;
        }

        var nodes = new HashSet<PolicyNode>();
        Collect(resource, nodes);
        return nodes.Count;
    }

    private static void Collect(PolicyResource resource, HashSet<PolicyNode> nodes)
    {
        nodes.UnionWith(resource.ActiveOn);
        foreach (var child in resource.Children)
        {
            Collect(child, nodes);
        }
    }

    /// <summary>Returns true if the resource or any descendant is blocked.</summary>
    public static bool IsBlocked(PolicyResource resource)
    {
        if (resource.IsBlocked)
        {
            return true;
        }

        foreach (var child in resource.Children)
        {
            if (IsBlocked(child))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns true if the resource or any descendant has failed.</summary>
    public static bool HasFailed(PolicyResource resource)
    {
        if (resource.HasFailed)
        {
            return true;
        }

        foreach (var child in resource.Children)
        {
            if (HasFailed(child))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the score table of the instance's clone or bundle, which also counts the instances assigned to
    /// each node.</summary>
    public static NodeTable ParentTable(PolicyResource instance) => (instance.Parent ?? instance).Allowed;
}
