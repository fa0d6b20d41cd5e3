using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Fencing;

namespace Ha.Health.Facts;

/// <summary>Limits <see cref="FailoverTargets"/> to what holds when a host fails. A planned move needs no fencing, so
/// it still has all of them.</summary>
internal static class FencedFailover
{
    /// <summary>Returns the nodes that would take the service over: none if a node that runs it cannot be fenced. The
    /// other instances of a clone keep running in any case, but none of them would be promoted.</summary>
    public static List<string> TargetsOf(Configuration configuration, Plan plan, FailoverTargets targets)
    {
        var needed = !targets.Set.IsClone ? targets.Holders : plan.Resources
            .Where(one => !one.PromotedOn.IsEmpty && targets.Set.Members.Any(member => member.Id == one.Id))
            .SelectMany(one => one.PromotedOn);
        return configuration.IsFencingEnabled && FencingDevices.All(configuration).Any()
            && needed.Any(node => FencingDevices.Attempts(configuration, node).IsEmpty) ? [] : targets.Nodes;
    }
}
