using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Enforces clone-max while an instance cannot be stopped, because its node's daemon is down.</summary>
internal static class CloneLimits
{
    /// <summary>Returns a pending node with an active instance, if starting the given instance would exceed clone-max;
    /// otherwise null.</summary>
    /// <remarks>A failed probe makes an instance count as active, and the scheduler may keep it instead of the one on
    /// the pending node. The "stop before start" ordering applies only if both actions are scheduled.</remarks>
    public static PolicyNode? ExceededWith(PolicyResource instance)
    {
        var clone = instance.Parent;
        while (clone is not null && clone.Kind != ResourceKind.Clone)
        {
            clone = clone.Parent;
        }

        if (clone?.Clone is not { IsGloballyUnique: false } settings)
        {
            return null;
        }

        var count = 0;
        PolicyNode? first = null;
        foreach (var other in PolicyRun.AllOf(clone).Where(other => other.Source.Id == instance.Source.Id))
        {
            var pending = other.ActiveOn.Find(node => node.IsPending);
            first ??= pending;
            count += pending is not null || other.NextRole > Role.Stopped ? 1 : 0;
        }

        return count > settings.Max ? first : null;
    }
}
