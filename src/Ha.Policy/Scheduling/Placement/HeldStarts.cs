using Ha.Policy.Live;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Keeps a resource on its node while its restart is delayed after repeated failures. A stopped resource has
/// no stickiness, so it would otherwise start at once on any node with a better score or fewer resources.</summary>
internal static class HeldStarts
{
    // A resource that has not started this long after its delay is stopped for another reason.
    private const long GraceSeconds = 60;

    /// <summary>Gives the waiting resources, and those that were stopped with them, the stickiness that they had while
    /// they were running.</summary>
    public static void Apply(PolicyRun run)
    {
        if (!run.IsLive)
        {
            return;
        }

        var latest = FailureStreaks.Of(run.Cib)
            .OrderByDescending(streak => streak.Failure.LastChange)
            .ThenBy(streak => streak.Node, StringComparer.Ordinal)
            .ThenBy(streak => streak.ResourceId, StringComparer.Ordinal)
            .DistinctBy(streak => streak.ResourceId);
        var kept = new HashSet<PolicyResource>();
        foreach (var streak in latest.Where(one => IsRecent(one, run.Now)))
        {
            if (run.FindNode(streak.Node) is not { } node)
            {
                continue;
            }

            foreach (var failed in run.All().Where(one => one.HistoryId == streak.ResourceId))
            {
                if (IsStopped(failed) && !streak.IsRetried)
                {
                    Keep(run, failed, node, kept);
                }
                else if (failed is { IsManaged: true, HasFailed: false, Stickiness: 0 } && failed.CurrentNode == node
                    && failed.Allowed.Has(node.Index))
                {
                    KeepRestarted(run, failed, node, streak.RetryAt + GraceSeconds);
                }
            }
        }
    }

    // A resource without stickiness keeps the point that it had while it was stopped. Otherwise it could be stopped to
    // move to a node with fewer resources, regain the point, and start on the same node, again and again.
    private static void KeepRestarted(PolicyRun run, PolicyResource resource, PolicyNode node, long until)
    {
        Locations.ApplyNow(
            run, resource, node, 1, Cause.Stickiness, $"{resource.HistoryId} has just been restarted on that node",
            SettingOrigins.OfMeta(run, resource, "resource-stickiness"));
        run.Recheck(until, "end of the preference for the node of a delayed restart");
    }

    private static bool IsRecent(FailureStreak streak, long now) =>
        streak.Count > 1 && now < streak.RetryAt + GraceSeconds;

    private static bool IsStopped(PolicyResource resource) =>
        resource is { IsPrimitive: true, IsManaged: true, ActiveOn.Count: 0 };

    private static void Keep(PolicyRun run, PolicyResource failed, PolicyNode node, HashSet<PolicyResource> kept)
    {
        foreach (var resource in WithDependents(failed).Where(IsStopped))
        {
            // Without stickiness, a running resource still stays on its node if the scores are equal.
            var score = resource == failed ? Math.Max(1, resource.Stickiness) : resource.Stickiness;
            if (score > 0 && resource.Allowed.Has(node.Index) && kept.Add(resource))
            {
                Locations.ApplyNow(
                    run, resource, node, score, Cause.Stickiness,
                    $"resource-stickiness favors the node on which {failed.HistoryId} is waiting for its restart",
                    SettingOrigins.OfMeta(run, resource, "resource-stickiness"));
            }
        }
    }

    // Returns the resource, the members of its group, and all that must run on the same node as one of them.
    private static List<PolicyResource> WithDependents(PolicyResource failed)
    {
        var found = new List<PolicyResource> { failed };
        for (var index = 0; index < found.Count; index++)
        {
            var resource = found[index];
            var next = resource.ColocationsAsPrimary
                .Where(colocation => colocation.Score >= Scores.Infinity).Select(colocation => colocation.Dependent)
                .Concat(resource.Kind == ResourceKind.Group ? resource.Children : [])
                .Concat(resource.Parent is { Kind: ResourceKind.Group } group ? [group] : []);
            found.AddRange(next.Except(found).ToList());
        }

        return found;
    }
}
