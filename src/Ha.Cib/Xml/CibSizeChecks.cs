using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>Limits the size of a CIB, and especially the quantities that grow quadratically, so that a small file
/// cannot keep the scheduler busy indefinitely. All limits are far above the size of real clusters.</summary>
internal static class CibSizeChecks
{
    /// <summary>The maximum number of XML elements in a configuration; many times what 2,000 resources need.</summary>
    public const int MaxElements = 220_000;

    private const int MaxMembers = 1_000;

    // The limit for nodes times resources, since each resource may need a probe on each node.
    private const long MaxResourceNodePairs = 250_000;

    // The limit on the total number of resource pairs that the resource sets of all constraints produce. Each member of
    // a set is paired with each member of the next set.
    private const long MaxPairs = 100_000;

    // The limit on the number of location constraints with rsc-pattern multiplied by the number of resources. Each
    // pattern is matched against every resource ID.
    private const long MaxMatches = 1_000_000;

    /// <summary>Checks all size limits.</summary>
    /// <returns>False, after adding an error, if a limit is exceeded.</returns>
    public static bool AreWithinLimits(
        Configuration configuration, List<Resource> resources, DiagnosticList diagnostics) =>
        AreResourcesWithin(configuration, resources, diagnostics)
        && AreConstraintsWithin(configuration, resources.Count, diagnostics);

    /// <summary>Reports that the configuration has too many elements. The parser calls this at the first excess
    /// element, without reading the rest.</summary>
    public static void ReportTooManyElements(CibElement element, DiagnosticList diagnostics) => Refuse(
        diagnostics, element.Origin, element.ToString()!,
        $"the configuration is too large: with this element, the configuration exceeds the limit of {MaxElements} elements",
        "remove unused entries, or divide the resources among several clusters");

    private static bool AreResourcesWithin(
        Configuration configuration, List<Resource> resources, DiagnosticList diagnostics)
    {
        var places = 0L;
        foreach (var resource in resources)
        {
            places += configuration.Nodes.Count;
            if (places > MaxResourceNodePairs)
            {
                return Refuse(diagnostics, resource.Origin, Named(resource),
                    $"with this resource, the number of resources times the number of nodes exceeds the limit of {MaxResourceNodePairs}",
                    "divide the resources among several clusters");
            }

            if (resource is Group { Members.Count: > MaxMembers } group)
            {
                return Refuse(diagnostics, group.Origin, Named(group),
                    $"the group has {group.Members.Count} members, but the limit is {MaxMembers}",
                    "split the group into several groups");
            }
        }

        return true;
    }

    private static bool AreConstraintsWithin(
        Configuration configuration, int resources, DiagnosticList diagnostics)
    {
        long pairs = 0, matches = 0;
        foreach (var constraint in configuration.Constraints)
        {
            var sets = constraint switch
            {
                ColocationConstraint one => one.Sets,
                OrderConstraint one => one.Sets,
                _ => default,
            };
            for (var index = 1; index < sets.Count; index++)
            {
                pairs += WidthOf(sets[index - 1]) * WidthOf(sets[index]);
            }

            matches += constraint is LocationConstraint { ResourcePattern: not null } ? resources : 0;
            if (pairs > MaxPairs || matches > MaxMatches)
            {
                return Refuse(diagnostics, constraint.Origin, $"constraint '{constraint.Id}'", pairs > MaxPairs
                    ? $"the resource sets are too large: pairing each resource of a set with each of the next set exceeds the limit of {MaxPairs} pairs for all constraints together"
                    : $"the number of rsc-pattern constraints times the number of resources exceeds the limit of {MaxMatches}",
                    pairs <= MaxPairs ? "use fewer rsc-pattern constraints, for example by combining their patterns"
                    : "use groups instead of large resource sets, or put a set with a single resource (such as a Dummy) between two large sets");
            }
        }

        return true;
    }

    // Returns how many members of a resource set are paired with the neighboring set. In a sequential set, that is only
    // the first or last member.
    private static long WidthOf(ResourceSet set) => set.Sequential == false ? set.Members.Count : 1;

    private static string Named(Resource resource) =>
        $"<{resource.GetType().Name.ToLowerInvariant()} id=\"{resource.Id}\">";

    private static bool Refuse(
        DiagnosticList diagnostics, Origin origin, string element, string message, string fix)
    {
        var at = new Position(origin.File ?? "", origin.Line, origin.Column);
        diagnostics.Error("HA4067", at, $"{element}: {message}", fix);
        return false;
    }
}
