using System.Globalization;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Computes the node scores that are known before any resource is assigned: those from shutdown locks,
/// location constraints, stickiness, migration thresholds and exclusive discovery.</summary>
internal static class NodeCriteria
{
    /// <summary>With a resource's ID, the generated node attribute that suspends its migration-threshold.</summary>
    public const string RetryPrefix = "#retry-";

    public static void Apply(PolicyRun run)
    {
        if (run.Options.IsShutdownLock)
        {
            foreach (var resource in run.Resources)
            {
                Lock(run, resource);
            }
        }

        foreach (var location in run.Locations)
        {
            Locations.Apply(location, location.Resource);
        }

        UnfenceableNodes.Apply(run);
        foreach (var resource in run.Resources)
        {
            ApplyStickiness(run, resource);
        }

        HeldStarts.Apply(run);
        foreach (var resource in run.Resources)
        {
            foreach (var node in run.Nodes)
            {
                BanAfterFailures(run, resource, node);
                ApplyExclusiveDiscovery(run, resource, node);
            }
        }
    }

    /// <summary>Returns true if a resource's fail count on a node has reached its migration-threshold.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="resource">A primitive.</param>
    /// <param name="node">The node.</param>
    /// <param name="banned">The resource to ban: the clone for an anonymous instance, otherwise the primitive.</param>
    public static bool IsThresholdReached(
        PolicyRun run, PolicyResource resource, PolicyNode node, out PolicyResource banned)
    {
        banned = resource;
        if (resource.MigrationThreshold == 0 || resource.HasFailureIgnored)
        {
            return false;
        }

        var count = FailCounts.Of(run, resource, node, isEffective: true, withLaunched: true).Count;
        count -= count is > 0 and < Scores.Infinity ? FailCounts.OfRefusedPromotions(run, resource, node) : 0;
        if (count <= 0 || node.Attribute(RetryPrefix + resource.HistoryId) is not null)
        {
            return false;
        }

        if (resource.Parent is not null && !resource.IsGloballyUnique && resource.Top() is { IsCollective: true } top)
        {
            banned = top;
        }

        return resource.MigrationThreshold <= count;
    }

    private static void Lock(PolicyRun run, PolicyResource resource)
    {
        if (resource.Kind == ResourceKind.Group)
        {
            foreach (var member in resource.Children)
            {
                Lock(run, member);
            }

            return;
        }

        // Shutdown locks never apply to fence devices or to the connections of remote nodes. A guest node's connection
        // is locked, because it stays with its locked container.
        if (!resource.IsPrimitive || resource.IsFencingDevice || resource.RemoteNode is { IsGuest: false }
            || (run.IsLive && ServiceSet.FollowsPromotable(run.Cib.Configuration, resource.Id)))
        {
            return;
        }

        if (resource.LockNode is { } cancelled && resource.ActiveOn.Count > 0)
        {
            // The resource is active despite the lock, so cancel the lock and delete the history that recorded it.
            run.ExpiredLocks.Add((resource, cancelled));
            resource.LockNode = null;
            resource.LockTime = 0;
        }
        else if (resource is { LockNode: null, ActiveOn: [{ IsShuttingDown: true, IsUnclean: false } leaving] })
        {
            resource.LockNode = leaving;
            resource.LockTime = ShutdownRequestedAt(run, leaving);
        }

        if (resource.LockNode is not { } locked)
        {
            return;
        }

        var until = "";
        if (run.Options.ShutdownLockLimit > 0)
        {
            var end = Math.Clamp(resource.LockTime + run.Options.ShutdownLockLimit, 0, uint.MaxValue);
            until = DateTimeOffset.FromUnixTimeSeconds(end + run.CorrectionSeconds).ToString("'; the lock expires at 'yyyy-MM-dd HH:mm:ss' UTC'", CultureInfo.InvariantCulture);
            run.Recheck(resource.LockTime + run.Options.ShutdownLockLimit + 1, "shutdown lock expiration");
        }

        foreach (var node in run.Nodes)
        {
            if (node != locked)
            {
                Locations.ApplyNow(
                    run, resource, node, Scores.MinusInfinity, Cause.ShutdownLock,
                    $"shutdown-lock allows the resource to run only on {locked.Name}, which was shut down{until}",
                    SettingOrigins.OfOption(run, OptionKeys.ShutdownLock));
            }
        }
    }

    private static long ShutdownRequestedAt(PolicyRun run, PolicyNode node) =>
        long.TryParse(node.Attribute("shutdown"), NumberStyles.Integer, CultureInfo.InvariantCulture, out var since)
        && since > 0
            ? since
            : run.Now;

    private static void ApplyStickiness(PolicyRun run, PolicyResource resource)
    {
        if (!resource.IsPrimitive)
        {
            foreach (var child in resource.Children)
            {
                ApplyStickiness(run, child);
            }

            return;
        }

        if (SoundCopyOf(run, resource) is { } sound)
        {
            Locations.ApplyNow(
                run, resource, sound, Math.Max(1, resource.Stickiness), Cause.Stickiness,
                "the cluster runs the resource there, and the other copies were started outside it",
                SettingOrigins.OfMeta(run, resource, "resource-stickiness"));
        }

        if (!resource.IsManaged || resource.Stickiness < 1 || resource.ActiveOn.Count != 1)
        {
            return;
        }

        // In an opt-in cluster, stickiness must not keep a resource on a node where it is no longer allowed.
        var node = resource.ActiveOn[0];
        if (run.Options.IsSymmetric || resource.Allowed.Has(node.Index))
        {
            Locations.ApplyNow(
                run, resource, node, resource.Stickiness, Cause.Stickiness, "resource-stickiness favors the resource's current node",
                SettingOrigins.OfMeta(run, resource, "resource-stickiness"));
        }
    }

    // Only a probe knows of a copy that was started outside the cluster. Pacemaker would prefer neither.
    private static PolicyNode? SoundCopyOf(PolicyRun run, PolicyResource resource)
    {
        if (!run.IsLive || resource.ActiveOn.Count < 2
            || resource is not { IsManaged: true, MultipleActive: MultipleActive.StopUnexpected })
        {
            return null;
        }

        var known = resource.ActiveOn.FindAll(node =>
            (run.Cib.Status.Find(node.Name)?.HistoryOf(resource.HistoryId)?.Entries ?? [])
                .Any(entry => entry.Operation == OperationName.Start || entry.Interval > TimeSpan.Zero));
        return known is [var only] && (run.Options.IsSymmetric || resource.Allowed.Has(only.Index)) ? only : null;
    }

    private static void BanAfterFailures(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        if (!resource.IsPrimitive)
        {
            foreach (var child in resource.Children)
            {
                BanAfterFailures(run, child, node);
            }

            return;
        }

        // Ignore a fail count that is about to be cleared.
        if (!IsFailCountExpired(run, resource, node) && IsThresholdReached(run, resource, node, out var banned))
        {
            var why = FailureTexts.DescribeThreshold(run, resource, node);
            Locations.ApplyNow(
                run, banned, node, Scores.MinusInfinity, why.Code, why.Text, why.Origin);
        }
    }

    private static bool IsFailCountExpired(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        foreach (var expired in run.ExpiredFailCounts)
        {
            if (expired.Resource == resource && expired.Node == node)
            {
                return true;
            }
        }

        return false;
    }

    private static void ApplyExclusiveDiscovery(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        if (!resource.HasExclusiveDiscovery && !resource.Top().HasExclusiveDiscovery)
        {
            return;
        }

        foreach (var child in resource.Children)
        {
            ApplyExclusiveDiscovery(run, child, node);
        }

        var table = resource.Allowed;
        if (table.Has(node.Index) && table.Discovery(node.Index) != DiscoveryMode.Exclusive)
        {
            table.Set(node.Index, Scores.MinusInfinity);
            run.Explain(
                resource, node, Cause.DiscoveryExclusive, Scores.MinusInfinity,
                "a constraint with resource-discovery=exclusive limits the resource to other nodes",
                SettingOrigins.OfExclusive(run, resource));
        }
    }
}
