using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Compares scheduler runs, for the rules that keep a change of the input only if it helps.</summary>
internal static class TrialRuns
{
    public static Cib With(Cib cib, IEnumerable<LocationConstraint> bans) => cib with
    {
        Configuration = cib.Configuration with { Constraints = cib.Configuration.Constraints.AddRange(bans) },
    };

    public static IEnumerable<PolicyResource> InstancesOf(ServiceSet set, PolicyRun run) => set.Tops
        .Select(top => run.Find(top.Id)).OfType<PolicyResource>().SelectMany(PolicyRun.AllOf)
        .Where(resource => resource.IsPrimitive);

    public static int CountPlaced(PolicyRun run) => run.All().Where(resource => resource.IsPrimitive)
        .Sum(resource => resource.AssignedTo is null ? 0 : resource.NextRole == Role.Promoted ? 2 : 1);

    /// <summary>True for a healthy primitive that would be stopped, moved or demoted.</summary>
    public static bool IsDisturbed(PolicyResource resource) =>
        resource is { IsPrimitive: true, HasFailed: false, ActiveOn: [var node] }
        && (resource.AssignedTo != node || (resource.Role == Role.Promoted && resource.NextRole != Role.Promoted));
}
