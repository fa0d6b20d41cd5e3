using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Enforces clone-max and promoted-max while an instance cannot be stopped or demoted, because its node's
/// daemon has not joined or because the instance is unmanaged.</summary>
/// <remarks>A failed probe makes an instance count as active. The scheduler may keep that one, and treat a real
/// instance as surplus. The "stop before start" and "demote before promote" orderings do not help, because they apply
/// only if both actions are scheduled.</remarks>
internal static class CloneLimits
{
    /// <summary>Returns why starting an instance would exceed clone-max; null if it would not.</summary>
    public static Why? OfStart(PolicyResource instance) =>
        CloneOf(instance) is { Clone: { IsGloballyUnique: false } settings } clone
        && Exceeded(clone, instance, settings.Max, _ => true, other => other.NextRole > Role.Stopped) is { } node
            ? Explain("starting it could exceed clone-max: an instance may still be running", node)
            : null;

    /// <summary>Returns why promoting an instance would exceed promoted-max; null if it would not.</summary>
    public static Why? OfPromotion(PolicyResource instance) =>
        CloneOf(instance) is { Clone: { IsPromotable: true } settings } clone
        && Exceeded(
            clone, instance, settings.PromotedMax, other => other.Role == Role.Promoted,
            other => other.NextRole == Role.Promoted) is { } node
            ? Explain("it might already be promoted", node)
            : null;

    private static PolicyResource? CloneOf(PolicyResource instance) =>
        instance.Parent is { } parent ? parent.Kind == ResourceKind.Clone ? parent : CloneOf(parent) : null;

    // Counts the instances that cannot give up the role, and those that will have it after the transition. If that
    // exceeds the limit, returns the node of one that cannot give it up.
    private static PolicyNode? Exceeded(
        PolicyResource clone, PolicyResource instance, int limit, Func<PolicyResource, bool> hasRole,
        Func<PolicyResource, bool> willHaveRole)
    {
        var count = 0;
        PolicyNode? first = null;
        foreach (var other in PolicyRun.AllOf(clone).Where(other => other.Source.Id == instance.Source.Id))
        {
            var isUnmanagedSurplus = other is { IsRemoved: true, IsManaged: false };
            var kept = hasRole(other) ? other.ActiveOn.Find(node => node.IsPending || isUnmanagedSurplus) : null;
            first ??= kept;
            count += kept is not null || willHaveRole(other) ? 1 : 0;
        }

        return count > limit ? first : null;
    }

    private static Why Explain(string problem, PolicyNode node) =>
        node.IsPending ? new(Cause.NodePending, $"{problem} on {node.Name}, whose ha daemon has not joined the cluster yet")
        : node.IsInMaintenance ? new(Cause.MaintenanceNode, $"{problem} on {node.Name}, which is in maintenance mode")
        : new(Cause.Unmanaged, $"{problem} on {node.Name}, where it is unmanaged");
}
