using System.Collections.Immutable;
using Ha.InformationBase.Model;

namespace Ha.Health;

/// <summary>The resources that have not run since the coordinator saw them added. Their first start is no
/// outage.</summary>
internal sealed record FirstStarts(ImmutableHashSet<string> Ids)
{
    public static FirstStarts None { get; } = new([]);

    /// <summary>Adds the resources that a new revision has brought.</summary>
    public FirstStarts After(Cib before, Cib after) =>
        before.Revision == after.Revision ? this : new(Ids.Union(IdsIn(after).Except(IdsIn(before))));

    /// <summary>Forgets the resources that are no longer down.</summary>
    public FirstStarts StillDown(IEnumerable<Condition> present) =>
        new(Ids.Intersect(present.Where(one => one.IsOutage).Select(one => one.Subject)));

    /// <summary>Gives their conditions the longer delay of a probe.</summary>
    public IReadOnlyList<Condition> Delay(IEnumerable<Condition> present) =>
        [.. present.Select(one => Ids.Contains(one.Subject) ? one with { IsProbing = true } : one)];

    private static IEnumerable<string> IdsIn(Cib cib) =>
        cib.Configuration.Resources.SelectMany(ResourceTree.Of).Select(one => one.Id);
}
