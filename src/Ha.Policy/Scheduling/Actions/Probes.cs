using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Ordering;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Schedules probes for resources on the nodes where their state is unknown.</summary>
internal static class Probes
{
    public static void Schedule(PolicyRun run)
    {
        // Reserve capacity for the worst case: at cluster startup, each resource needs a probe and an ordering on each
        // node.
        var maxProbes = run.Resources.Count * run.Nodes.Count;
        run.Actions.EnsureCapacity(run.Actions.Count + maxProbes);
        run.Orders.EnsureCapacity(run.Orders.Count + maxProbes);
        foreach (var node in run.Nodes)
        {
            if (!node.IsOnline)
            {
                // Fence a remote node whose connection failed without a clean stop.
                if (node.IsRemoteKind && IsFailedRemote(node))
                {
                    FencingRequests.Add(run, node, PacemakerReasons.ConnectionFailed, isDelayed: false);
                }

                continue;
            }

            if (node.IsUnclean || !node.IsDiscoveryEnabled)
            {
                continue;
            }

            foreach (var resource in run.Resources)
            {
                Create(run, resource, node);
            }
        }
    }

    private static bool IsFailedRemote(PolicyNode node) =>
        node.IsRemote && RemoteOrders.StateOf(node) == RemoteState.Failed;

    /// <summary>Creates the probes for a resource and its children on a node.</summary>
    /// <returns>True if any probe was created.</returns>
    private static bool Create(PolicyRun run, PolicyResource resource, PolicyNode node) => resource.Kind switch
    {
        ResourceKind.Clone => CreateForClone(run, resource, node),
        ResourceKind.Bundle => BundleProbes.Create(run, resource, node, Create),
        _ => CreateForPart(run, resource, node),
    };

    private static bool CreateForClone(PolicyRun run, PolicyResource clone, PolicyNode node)
    {
        if (clone.HasExclusiveDiscovery && (!clone.Allowed.Has(node.Index)
            || clone.Allowed.Discovery(node.Index) != DiscoveryMode.Exclusive))
        {
            // Exclusive discovery prevents a probe on this node, so the clone must not run there either.
            clone.Allowed.Remove(node.Index);
            return false;
        }

        clone.Children.Sort(InstanceNumbers.Compare);
        if (!clone.IsGloballyUnique)
        {
            return clone.Children.Count > 0 && Create(run, InstanceFor(clone, node), node);
        }

        var isAny = false;
        foreach (var instance in clone.Children)
        {
            isAny |= Create(run, instance, node);
        }

        return isAny;
    }

    // Chooses the instance of an anonymous clone to probe on a node. The instances are interchangeable, so one probe
    // per node covers all of them.
    private static PolicyResource InstanceFor(PolicyResource clone, PolicyNode node)
    {
        foreach (var instance in clone.Children)
        {
            if (IsKnown(instance, node))
            {
                return instance;
            }
        }

        foreach (var instance in clone.Children)
        {
            if (Roles.NodeOf(instance, isCurrent: false) == node)
            {
                return instance;
            }
        }

        return clone.Children[0];
    }

    private static bool IsKnown(PolicyResource resource, PolicyNode node)
    {
        if (resource.KnownOn?.Has(node) == true)
        {
            return true;
        }

        foreach (var child in resource.Children)
        {
            if (IsKnown(child, node))
            {
                return true;
            }
        }

        return false;
    }

    private static bool CreateForPart(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        if (!run.Options.IsProbing || !CanHost(resource, node))
        {
            return false;
        }

        if (!resource.IsPrimitive)
        {
            var isAny = false;
            foreach (var child in resource.Children)
            {
                isAny |= Create(run, child, node);
            }

            return isAny;
        }

        var top = resource.Top();
        if ((resource.Launcher is not null && resource.RemoteNode is null) || resource.IsRemoved
            || resource.KnownOn?.Has(node) == true || !IsDiscoveryAllowed(resource, top, node)
            || IsBehindStoppedGuest(run, top, node))
        {
            return false;
        }

        CreateOne(run, resource, top.Kind == ResourceKind.Clone ? top : resource, node);
        return true;
    }

    private static bool CanHost(PolicyResource resource, PolicyNode node) =>
        !node.IsRemoteKind
        || !(resource.IsFencingDevice || resource.RemoteNode is not null
            || (node.IsGuest && ProvidesGuestNode(resource)));

    private static bool ProvidesGuestNode(PolicyResource resource)
    {
        foreach (var launched in resource.Launched)
        {
            if (launched.RemoteNode is not null)
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsDiscoveryAllowed(PolicyResource resource, PolicyResource top, PolicyNode node)
    {
        var mode = resource.Allowed.Has(node.Index) ? resource.Allowed.Discovery(node.Index) : DiscoveryMode.Always;
        if ((resource.HasExclusiveDiscovery || top.HasExclusiveDiscovery)
            && (!resource.Allowed.Has(node.Index) || mode != DiscoveryMode.Exclusive))
        {
            return false;
        }

        // A bundle's guest node runs only the bundled resource, so nothing else is probed there.
        return mode == DiscoveryMode.Exclusive || (mode != DiscoveryMode.Never && !IsOfBundle(node));
    }

    private static bool IsOfBundle(PolicyNode node) =>
        node.RemoteResource is { Parent.Kind: ResourceKind.Bundle };

    private static bool IsBehindStoppedGuest(PolicyRun run, PolicyResource top, PolicyNode node)
    {
        if (!node.IsGuest)
        {
            return false;
        }

        var container = node.RemoteResource!.Launcher!;
        if (container.Role == Role.Stopped)
        {
            // Nothing can run in a stopped container, but if its state is not confirmed yet, wait for the container's
            // probe.
            if (container.AssignedTo is { } host && container.KnownOn?.Has(host) != true)
            {
                ActionTable.Order(run, container, Tasks.Monitor, top, Tasks.Start, OrderKind.Ordered);
            }

            return true;
        }

        if (WillStop(container))
        {
            ActionTable.Order(run, container, Tasks.Stop, top, Tasks.Start, OrderKind.Ordered);
            return true;
        }

        return false;
    }

    // True if the container is expected to stop in this plan. This is an estimate, because the container's actions have
    // not been created yet.
    private static bool WillStop(PolicyResource container) =>
        container.HasFailed || container.NextRole == Role.Stopped
        || (container.AssignedTo is { } host && !container.ActiveOn.Contains(host));

    private static void CreateOne(PolicyRun run, PolicyResource resource, PolicyResource startsAs, PolicyNode node)
    {
        var probe = ActionTable.Get(run, resource, Tasks.Monitor, node, isOptional: false);
        probe.IsOptional = false;
        Unfencing.Order(run, resource, node, probe, OrderKind.Ordered);
        SetExpectedExitCode(resource, probe, node);

        // An unrunnable probe blocks the start of an inactive resource, but does not affect a resource that is already
        // active.
        var kind = OrderKind.Ordered;
        if (!probe.IsRunnable && !IsActive(startsAs))
        {
            kind |= OrderKind.UnrunnableFirstBlocks;
        }

        ActionTable.Order(run, resource, null, probe, startsAs, startsAs.Key(Tasks.Start), null, kind);

        // Order a reload after the probe too. Reload actions are created in an earlier stage, so any reload already
        // exists.
        var reload = startsAs.Key(Tasks.ReloadAgent);
        if (startsAs.Actions.WithKey(reload) is not null)
        {
            ActionTable.Order(run, resource, null, probe, startsAs, reload, null, OrderKind.Ordered);
        }
    }

    private static bool IsActive(PolicyResource resource)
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

    private static void SetExpectedExitCode(PolicyResource resource, PolicyAction probe, PolicyNode node)
    {
        if (!resource.ActiveOn.Contains(node))
        {
            probe.SetMeta("op_target_rc", "7");
        }
        else if (resource.Role == Role.Promoted)
        {
            probe.SetMeta("op_target_rc", "8");
        }
    }
}
