using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Records the nodes where resources are active, and applies the consequences, such as multiple-active
/// handling.</summary>
internal static class ActiveNodes
{
    /// <summary>Records that a resource, and therefore its parents, is active on a node.</summary>
    public static void Add(PolicyRun run, PolicyResource resource, PolicyNode node, bool hasFailed)
    {
        if (resource.ActiveOn.Contains(node))
        {
            return;
        }

        resource.ActiveOn.Add(node);
        if (resource.IsPrimitive)
        {
            node.Running.Add(resource);
            AddPriority(resource, node, hasFailed);
            if (node.IsInMaintenance)
            {
                resource.IsManaged = false;
                resource.IsInMaintenance = true;
            }
        }

        if (!resource.IsManaged)
        {
            // An unmanaged resource stays on its current node.
            Bans.AddScore(run, resource, node, Scores.Infinity);
            run.Explain(resource, node, Cause.Unmanaged, Scores.Infinity, "the resource is unmanaged and stays on its current node", default);
            var counts = node.IsOnline || node.IsUnclean;
            for (var parent = resource.Parent; parent is not null && counts; parent = parent.Parent)
            {
                if (!parent.ActiveOn.Contains(node))
                {
                    parent.ActiveOn.Add(node);
                }

            }

            return;
        }

        if (resource.IsPrimitive && CountActive(resource) > 1)
        {
            ApplyMultipleActive(run, resource);
        }

        if (resource.Parent is { } whole)
        {
            Add(run, whole, node, false);
        }
    }

    // Counts the nodes where the resource is active. Unless it requires fencing, only online and clean nodes count.
    private static int CountActive(PolicyResource resource)
    {
        var count = 0;
        foreach (var node in resource.ActiveOn)
        {
            if (resource.Requires == Requirement.Fencing || (node.IsOnline && !node.IsUnclean))
            {
                count++;
            }
        }

        return count;
    }

    private static void ApplyMultipleActive(PolicyRun run, PolicyResource resource)
    {
        switch (resource.MultipleActive)
        {
            case MultipleActive.StopOnly:
                foreach (var node in run.Nodes)
                {
                    resource.Allowed.Set(node.Index, Scores.MinusInfinity);
                    run.Explain(
                        resource, node, Cause.ActiveOnSeveral, Scores.MinusInfinity,
                        "the resource was found active on several nodes and multiple-active is stop_only, so the cluster must now stop it on all nodes",
                        SettingOrigins.OfMeta(run, resource, "multiple-active"));
                }

                break;
            case MultipleActive.Block:
                Block(resource);
                if (resource.Parent is { Kind: ResourceKind.Group or ResourceKind.Bundle } whole
                    && whole.MultipleActive == MultipleActive.Block)
                {
                    foreach (var member in whole.Children)
                    {
                        Block(member);
                    }
                }

                break;
        }
    }

    private static void Block(PolicyResource resource)
    {
        resource.IsManaged = false;
        resource.IsBlocked = true;
    }

    // A node's priority is the sum of the priorities of its healthy resources. A promoted instance adds 1.
    private static void AddPriority(PolicyResource resource, PolicyNode node, bool hasFailed)
    {
        if (resource.Priority == 0 || hasFailed)
        {
            return;
        }

        var priority = resource.Priority + (resource.Role == Role.Promoted ? 1 : 0);
        node.Priority += priority;
        if (node.RemoteResource?.Launcher is { } launcher)
        {
            foreach (var host in launcher.ActiveOn)
            {
                host.Priority += priority;
            }
        }
    }
}
