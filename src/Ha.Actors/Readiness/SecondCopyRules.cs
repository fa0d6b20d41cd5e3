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
    /// <summary>True if the cluster runs the primitive on another node, and no monitor for the role Stopped watches
    /// this one. A unit or an init script must not run here as another resource either.</summary>
    public static bool WouldBeSecond(Cib cib, string self, Primitive primitive) =>
        cib.Status.Find(self)?.HistoryOf(primitive.Id) is { } own
        && ActivityChecks.Of(own) == Activity.Stopped && !RemoteChecks.IsMonitored(own)
        && ServiceSet.Of(cib.Configuration, primitive.Id) is { IsClone: false }
        && cib.Status.Nodes.Any(other => ActivityChecks.On(other, primitive.Id) == Activity.Started)
        && (primitive.Agent is { Class: "ocf" or "ha" } || !RunsSameAgent(cib, self, primitive));

    /// <summary>True if another resource with the primitive's agent may run on this node.</summary>
    public static bool RunsSameAgent(Cib cib, string self, Primitive primitive) =>
        cib.Status.Find(self)!.History.Any(history => history.Agent == primitive.Agent
            && (ActivityChecks.Of(history) != Activity.Stopped || RemoteChecks.IsMonitored(history)));

    /// <summary>True if the administrator controls the resource, here or where it runs.</summary>
    public static bool IsPaused(Cib cib, string self, string resource) => cib.Status.Nodes.Any(node =>
        (node.Name == self || ActivityChecks.On(node, resource) == Activity.Started)
        && MaintenanceRules.IsUnmanaged(cib, resource, node.Name));
}
