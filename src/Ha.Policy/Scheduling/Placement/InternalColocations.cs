using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Adds the implicit colocations of groups, bundles and containers, and bans connections and fence devices
/// from remote nodes.</summary>
internal static class InternalColocations
{
    private const int BundleConnectionScore = 10_000;

    public static void Add(PolicyRun run)
    {
        foreach (var resource in run.Resources)
        {
            Add(run, resource);
        }
    }

    private static void Add(PolicyRun run, PolicyResource resource)
    {
        if (resource.Kind == ResourceKind.Group && Assigner.IsColocated(resource))
        {
            for (var index = 1; index < resource.Children.Count; index++)
            {
                Colocate(run, "#group-members", Scores.Infinity, resource.Children[index], resource.Children[index - 1],
                    resource.Children[index].IsCritical);
            }
        }

        if (resource.Bundle is { } bundle)
        {
            foreach (var replica in bundle.Replicas)
            {
                if (replica.Ip is { } ip && replica.Container is { } container)
                {
                    Colocate(run, "#ip-with-container", Scores.Infinity, ip, container, hasInfluence: true);
                }
            }
        }

        foreach (var child in resource.Children)
        {
            Add(run, child);
        }

        if (resource.IsPrimitive)
        {
            AddForPrimitive(run, resource);
        }
    }

    private static void AddForPrimitive(PolicyRun run, PolicyResource resource)
    {
        // Unmanaged resources get no implicit colocations.
        if (!resource.IsManaged)
        {
            return;
        }

        if (resource.Launcher is { } launcher)
        {
            var remote = launcher.RemoteNode is not null ? launcher
                : resource.RemoteNode is null ? GuestConnectionOf(launcher)
                : null;
            if (remote is not null)
            {
                KeepOn(run, resource, remote);
            }
            else
            {
                // A bundle's connection only prefers its container's node, because it must run elsewhere if the
                // container is on a remote node.
                var score = NodeAttributes.IsBundled(resource) && resource.RemoteNode is not null
                    ? BundleConnectionScore
                    : Scores.Infinity;
                Colocate(run, "#resource-with-container", score, resource, launcher, hasInfluence: true);
            }
        }

        if (resource.RemoteNode is not null || resource.IsFencingDevice)
        {
            foreach (var node in run.Nodes)
            {
                if (node.RemoteResource is not null && resource.Allowed.Has(node.Index))
                {
                    resource.Allowed.Set(node.Index, Scores.MinusInfinity);
                }
            }
        }
    }

    private static PolicyResource? GuestConnectionOf(PolicyResource container)
    {
        foreach (var launched in container.Launched)
        {
            if (launched.RemoteNode is not null)
            {
                return launched;
            }
        }

        return null;
    }

    private static void KeepOn(PolicyRun run, PolicyResource resource, PolicyResource remote)
    {
        foreach (var node in run.Nodes)
        {
            if (node.RemoteResource != remote && resource.Allowed.Has(node.Index))
            {
                resource.Allowed.Set(node.Index, Scores.MinusInfinity);
            }
        }
    }

    /// <summary>Adds an implicit colocation.</summary>
    public static void Colocate(
        PolicyRun run, string id, int score, PolicyResource dependent, PolicyResource primary, bool hasInfluence) =>
        ColocationLists.Register(run, new PolicyColocation
        {
            Id = id,
            Dependent = dependent,
            Primary = primary,
            Score = score,
            HasInfluence = hasInfluence,
        });
}
