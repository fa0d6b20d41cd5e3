using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>Keeps a new configuration from removing a protected resource by mistake. --yes does not suffice, because
/// scripts always pass it.</summary>
internal static class ProtectedResources
{
    /// <summary>Returns why a change is refused, or null.</summary>
    /// <param name="present">The cluster's configuration.</param>
    /// <param name="change">The change.</param>
    /// <param name="named">The resources, groups and clones whose removal the request confirms.</param>
    public static string? Refusal(Configuration present, CibChange change, IReadOnlyList<string> named)
    {
        if (change is not CibChange.SetConfiguration set)
        {
            return null;
        }

        var lost = Removed(present, set.Configuration, named)
            .Where(id => BooleanText.IsTrue(MetaAttributes.Of(present, id, "protected"))).ToList();
        return lost.Count == 0 ? null
            : $"The new configuration lacks the protected {(lost.Count == 1 ? "resource" : "resources")} {string.Join(", ", lost)}, which the cluster would stop and delete. Nothing was changed. "
                + $"Run 'ha config show' for the current configuration. If the removal is intended, repeat it on the command line with {string.Join(' ', lost.Select(id => $"--remove {id}"))}.";
    }

    /// <summary>Returns the primitives that a new configuration lacks, except those in the named resources.</summary>
    public static IEnumerable<string> Removed(Configuration present, Configuration next, IReadOnlyList<string> named)
    {
        static IEnumerable<string> Ids(IEnumerable<Resource> resources) =>
            resources.SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(one => one.Id);
        var confirmed = present.Resources.SelectMany(ResourceTree.Of).Where(one => named.Contains(one.Id));
        return Ids(present.Resources).Except(Ids(next.Resources.Concat(confirmed)));
    }
}
