using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Actors.Readiness;

/// <summary>Decides whether a node stops a service that was started there outside the cluster. Pure
/// functions.</summary>
/// <remarks>The stop is not in the log. It only restores the state that the CIB shows, and a recorded second copy would
/// make the scheduler restart the first one too.</remarks>
internal static class SecondCopyRules
{
    /// <summary>True if the cluster runs the primitive on another node, and nothing else accounts for it on this one:
    /// neither a resource with the same agent, nor a monitor for the role Stopped.</summary>
    public static bool WouldBeSecond(Cib cib, string self, Primitive primitive) =>
        cib.Status.Find(self) is { } node && ActivityChecks.On(node, primitive.Id) == Activity.Stopped
        && ServiceSet.Of(cib.Configuration, primitive.Id) is { IsClone: false }
        && cib.Status.Nodes.Any(other => ActivityChecks.On(other, primitive.Id) == Activity.Started)
        && node.History.All(history => history.Agent != primitive.Agent
            || (ActivityChecks.Of(history) == Activity.Stopped && !RemoteChecks.IsMonitored(history)));

    /// <summary>True if the administrator controls the resource, here or where it runs.</summary>
    public static bool IsPaused(Cib cib, string self, string resource) => cib.Status.Nodes.Any(node =>
        (node.Name == self || ActivityChecks.On(node, resource) == Activity.Started)
        && MaintenanceRules.IsUnmanaged(cib, resource, node.Name));
}
