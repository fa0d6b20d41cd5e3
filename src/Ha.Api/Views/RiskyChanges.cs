using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Finds the changes that the cluster could carry out, but that would probably harm a service now.</summary>
internal static class RiskyChanges
{
    /// <summary>Returns why a change should wait, or null.</summary>
    public static string? Why(Cib cib, CibChange change, long now) => change switch
    {
        CibChange.RequestMove or CibChange.SetAttribute { Name: AttributeName.Standby, Value: not null } =>
            WhyNotReady(cib, change, now),
        CibChange.SetMeta { Name: "maintenance", Value: null } => WhyFenced(cib, change, now),
        _ => null,
    };

    // A move to a named node is how an administrator tests a repair that only running the service can show.
    private static string? WhyNotReady(Cib cib, CibChange change, long now) =>
        !cib.Status.Nodes.Any(node => ResourceReadiness.Report.Of(node)?.Values.Any(one => one.IsNotReady) == true)
            ? null : (
            from resource in PolicyEngine.Plan(CibChanges.Apply(cib, change).Cib, now).Resources
            where resource is { IsCloned: false, ActiveOn: [var old], AssignedTo: { } to } && old != to
            from id in (ServiceSet.Of(cib.Configuration, resource.Id)?.Balancers ?? []).Select(one => one.Id)
                .Append(resource.Id)
            let obstacle = Obstacle.OfReadiness(cib, resource.AssignedTo!, id)
            where obstacle is not null && !ResourceReadiness.Of(cib.Status.Find(resource.ActiveOn[0]), id).MustLeave
                && !(obstacle.NeedsCleanup && change is CibChange.RequestMove { ToNode: not null })
            select $"{resource.Id} would move to {obstacle.Node}, but {obstacle.Text}").FirstOrDefault();

    private static string? WhyFenced(Cib cib, CibChange change, long now)
    {
        IEnumerable<string> Unclean(Cib state) =>
            PolicyEngine.Plan(state, now).Nodes.Where(node => node.IsUnclean).Select(node => node.Name);
        return Unclean(CibChanges.Apply(cib, change).Cib).Except(Unclean(cib)).FirstOrDefault() is { } node
            ? $"{node} would be fenced, because ha is stopped there while resources still run. Start ha on {node} first" : null;
    }
}
