using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Assigns a bundle: first its containers, then their IP addresses and connections, then the bundled
/// resource.</summary>
internal static class BundleAssignment
{
    public static PolicyNode? Assign(
        Assigner assigner, PolicyResource resource, PolicyNode? preferred, bool stopIfFailed)
    {
        if (resource.IsBeingAssigned)
        {
            return null;
        }

        // Pacemaker prints these scores on every call, even if the bundle is already assigned.
        var run = assigner.Run;
        ScoreLines.Show(run, resource, "pcmk__bundle_assign");
        if (resource.IsAssigned)
        {
            return null;
        }

        var bundle = resource.Bundle!;
        resource.IsBeingAssigned = true;
        var containers = new List<PolicyResource>(bundle.Replicas.Count);
        foreach (var replica in bundle.Replicas)
        {
            if (replica.Container is { } container)
            {
                containers.Add(container);
            }
        }

        InstanceOrder.Sort(run, containers);
        InstanceAssignment.Assign(assigner, resource, containers, bundle.ReplicaCount, bundle.ReplicasPerHost);
        foreach (var replica in bundle.Replicas)
        {
            AssignParts(assigner, replica, preferred, stopIfFailed);
        }

        if (bundle.Child is { } child)
        {
            foreach (var node in run.Nodes)
            {
                if (child.Allowed.Has(node.Index))
                {
                    child.Allowed.Set(node.Index, IsReplicaNode(bundle, node) ? 0 : Scores.MinusInfinity);
                }
            }

            assigner.Assign(child, preferred, stopIfFailed);
        }

        resource.IsAssigned = true;
        resource.IsBeingAssigned = false;
        return null;
    }

    private static bool IsReplicaNode(BundleSettings bundle, PolicyNode node)
    {
        foreach (var replica in bundle.Replicas)
        {
            if (replica.Node == node)
            {
                return true;
            }
        }

        return false;
    }

    private static void AssignParts(
        Assigner assigner, BundleReplica replica, PolicyNode? preferred, bool stopIfFailed)
    {
        var run = assigner.Run;
        if (replica.Ip is { } ip)
        {
            // Colocation treats a replica's guest node as its host, but the address belongs on the host itself.
            foreach (var guest in run.Nodes.Where(one => NodeAttributes.IsOfBundle(one) && ip.Allowed.Has(one.Index)))
            {
                ip.Allowed.Set(guest.Index, Scores.MinusInfinity);
            }

            assigner.Assign(ip, preferred, stopIfFailed);
        }

        if (replica.Remote is { } remote)
        {
            // If the container is on a remote node, its connection must run on the same cluster node as that remote
            // node's connection.
            if (replica.Container?.AssignedTo is { IsRemoteKind: true, RemoteResource: { } host })
            {
                InternalColocations.Colocate(
                    run, "#replica-remote-with-host-remote", Scores.Infinity, remote, host, hasInfluence: true);
            }

            assigner.Assign(remote, preferred, stopIfFailed);
        }

        if (replica.Child is not { } child)
        {
            return;
        }

        foreach (var node in run.Nodes)
        {
            if (!child.Allowed.Has(node.Index))
            {
                continue;
            }

            if (node != replica.Node)
            {
                child.Allowed.Set(node.Index, Scores.MinusInfinity);
            }
            else if (!NodeCriteria.IsThresholdReached(run, child, node, out _))
            {
                child.Allowed.Set(node.Index, Scores.Infinity);
            }
        }

        // Mark the parent clone as being assigned, so that assigning this instance does not assign the whole clone yet.
        var isParentBusy = child.Parent is { IsBeingAssigned: true };
        if (child.Parent is { } parent)
        {
            parent.IsBeingAssigned = true;
            assigner.Assign(child, replica.Node, stopIfFailed);
            parent.IsBeingAssigned = isParentBusy;
        }
    }
}
