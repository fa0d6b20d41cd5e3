using Ha.InformationBase.Model;

namespace Ha.InformationBase.Readiness;

/// <summary>Resources that fail over together, because a group or mandatory colocations connect them. A clone is a set
/// of its own, because services that follow the same clone are independent of each other.</summary>
public sealed class ServiceSet
{
    private static readonly ResourceCache<Index> s_indexes = new(Build);

    /// <summary>The top-level resources.</summary>
    public required ValueList<Resource> Tops { get; init; }

    /// <summary>Their primitives, completed by their templates.</summary>
    public required ValueList<Primitive> Members { get; init; }

    /// <summary>The IDs of the cloned primitives that must run on the set's node.</summary>
    public required ValueList<string> Followed { get; init; }

    /// <summary>The load balancers that listen on the set's addresses.</summary>
    public required ValueList<Primitive> Balancers { get; init; }

    /// <summary>True if the set runs on several nodes.</summary>
    public bool IsClone => Tops[0] is Clone;

    /// <summary>The primitives for which a node must be ready.</summary>
    public IEnumerable<string> Needs => Members.Concat(Balancers).Select(one => one.Id);

    /// <summary>Returns all sets in configuration order. Fence devices are in none.</summary>
    public static IReadOnlyList<ServiceSet> AllOf(Configuration configuration) => s_indexes.Of(configuration).Sets;

    /// <summary>Returns the set of a primitive, group or clone, or null.</summary>
    public static ServiceSet? Of(Configuration configuration, string resource) =>
        s_indexes.Of(configuration).ById[InstanceId.ResourceOf(resource)].FirstOrDefault();

    /// <summary>True if a resource must run with a promotable clone. A shutdown lock would keep it from following the
    /// promoted role.</summary>
    public static bool FollowsPromotable(Configuration configuration, string resource) =>
        (Of(configuration, resource)?.Followed ?? [])
            .Any(id => Of(configuration, id)!.Tops is [Clone { IsPromotable: true }]);

    private static Index Build(Configuration configuration)
    {
        IEnumerable<Primitive> PrimitivesOf(IEnumerable<Resource> resources) =>
            resources.SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(configuration.WithTemplate);
        var tops = configuration.Resources.Where(top => PrimitivesOf([top]).Any(one => !one.IsFencingDevice)).ToList();
        var topOf = tops.SelectMany(ResourceTree.Of, (top, part) => (part.Id, Top: top))
            .ToLookup(pair => pair.Id, pair => pair.Top);
        var links = Colocated(configuration).SelectMany(link => new[] { link, (From: link.To, To: link.From) })
            .SelectMany(link => topOf[link.From].Zip(topOf[link.To]))
            .ToLookup(link => link.First.Id, link => link.Second);
        var before = configuration.Constraints.OfType<OrderConstraint>()
            .SelectMany(order => topOf[order.Then ?? ""].Zip(topOf[order.First ?? ""].OfType<Clone>()))
            .ToLookup(order => order.First.Id, order => order.Second);
        var (sets, seen) = (new List<ServiceSet>(), new HashSet<string>(StringComparer.Ordinal));
        foreach (var first in tops.Where(top => seen.Add(top.Id)))
        {
            List<Resource> together = [first];
            for (var index = 0; index < together.Count && first is not Clone; index++)
            {
                together.AddRange(links[together[index].Id].Where(other => other is not Clone && seen.Add(other.Id)));
            }

            sets.Add(new ServiceSet
            {
                Tops = [.. together],
                Members = [.. PrimitivesOf(together)],
                Followed = PrimitivesOf(together.SelectMany(top => top is Clone ? [] : links[top.Id].OfType<Clone>()))
                    .Select(one => one.Id).Distinct().ToValueList(),
                Balancers = PrimitivesOf(together.SelectMany(top => before[top.Id]))
                    .Where(one => one.Agent is { Class: "ha", Type: "balancer" }).Distinct().ToValueList(),
            });
        }

        var parts = sets.SelectMany(set => set.Tops.SelectMany(ResourceTree.Of), (set, part) => (part.Id, Set: set));
        return new Index(sets, parts.ToLookup(pair => pair.Id, pair => pair.Set));
    }

    private static IEnumerable<(string From, string To)> Colocated(Configuration configuration)
    {
        var tagged = configuration.Tags.SelectMany(tag => tag.References, (tag, member) => (tag.Id, Member: member))
            .ToLookup(pair => pair.Id, pair => pair.Member);
        return from colocation in configuration.Constraints.OfType<ColocationConstraint>()
               where colocation.NodeAttribute is null or "#uname"
                   && Score.TryParse(colocation.Score ?? "", out var score) && score == Score.Infinity
               let ids = ConstraintContent.NamesIn(colocation).SelectMany(id => tagged[id].DefaultIfEmpty(id)).ToList()
               from link in ids.Zip(ids.Skip(1))
               select (link.First, link.Second);
    }

    private sealed record Index(List<ServiceSet> Sets, ILookup<string, ServiceSet> ById);
}
