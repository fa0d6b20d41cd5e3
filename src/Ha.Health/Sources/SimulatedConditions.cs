using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Health.Sources;

/// <summary>The conditions that a scheduler run alone shows. <c>ha simulate</c> has no other facts.</summary>
internal static class SimulatedConditions
{
    public static string VerdictOf(PolicyReport report) =>
        Verdict.Of(OfCluster(report).Concat(Degraded(report)).Concat(Down(report)).Select(one => one.Kind.Severity));

    public static IEnumerable<Condition> OfCluster(PolicyReport report)
    {
        if (!report.IsFencingEnabled)
        {
            yield return ClusterConditions.FencingDisabled.Of("", "fencing is disabled, so a split brain can corrupt data");
        }

        foreach (var node in report.Nodes.Where(node => node.Code.Length > 0))
        {
            yield return (node.IsStandby ? NodeConditions.Drained : NodeConditions.Down).Of(node.Name, node.Text);
        }
    }

    public static bool HasProblem(ResourcePlan resource) => resource.IsWanted && resource.Code.Length > 0;

    private static IEnumerable<Condition> Degraded(PolicyReport report) =>
        report.Resources.Where(HasProblem).Select(one => ResourceConditions.Degraded.Of(one.Id, one.Text));

    // A clone is down only if none of its instances is active.
    private static IEnumerable<Condition> Down(PolicyReport report) =>
        from resource in report.Resources
        where resource.IsWanted
        group resource by InstanceId.ResourceOf(resource.Id) into instances
        where instances.All(one => one.ActiveOn.IsEmpty)
        select ResourceConditions.Down.Of(instances.Key, instances.First().Text);
}
