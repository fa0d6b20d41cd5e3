using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.Policy.Live.Agents;

/// <summary>Places a load balancer's virtual IP on a node where the balancer has servers in service.</summary>
/// <remarks>The scores are positive and finite, so they never stop the address. An address that is tied to a service
/// gets none: they would restart that service, or select which replica is promoted.</remarks>
internal static class DirectorPlacement
{
    private const int ScorePerRank = 10_000;
    private const int HighestScore = 100_000;

    public static IEnumerable<LocationConstraint> Constraints(Cib cib)
    {
        var configuration = cib.Configuration;
        var balancers = BalancersByClone(configuration);
        if (balancers.Count == 0)
        {
            return [];
        }

        var tops = configuration.Resources.SelectMany(ResourceTree.Of, (top, one) => (one.Id, Top: top))
            .ToLookup(pair => pair.Id, pair => pair.Top);
        var tied = TiedToServices(configuration, tops);

        // In an opt-in cluster, a positive score would allow a node that the file does not allow.
        var isOptIn = BooleanText.IsFalse(configuration.Property("symmetric-cluster"));
        return
            from order in configuration.Constraints.OfType<OrderConstraint>()
            from balancer in balancers[order.First ?? ""]
            from top in tops[order.Then ?? ""]
            where !tied.Contains(top.Id) && HasOnlyAddresses(configuration, top)
            group balancer by top.Id into ofAddress
            let top = tops[ofAddress.Key].First()
            let directors = DirectorsOf(cib, top, [.. ofAddress.Distinct()])
            where directors.Exists(one => one.States.Exists(state => state is not null))
            from constraint in top is Clone ? Bans(top.Id, directors) : isOptIn ? [] : Preferences(top.Id, directors)
            select constraint;
    }

    /// <summary>Returns the IDs of the balancers by the IDs of their clones.</summary>
    public static ILookup<string, string> BalancersByClone(Configuration configuration) => configuration.Resources
        .OfType<Clone>().Where(clone => clone.Child is Primitive { Agent: { Class: "ha", Type: "balancer" } })
        .ToLookup(clone => clone.Id, clone => clone.Child!.Id);

    // A balancer that is equally unready on all nodes is ignored, so only the address's other balancers rank the nodes.
    private static List<Director> DirectorsOf(Cib cib, Resource top, List<string> balancers)
    {
        static Activity ActivityOf(NodeState node, string id) =>
            node.HistoryOf(id) is { } history ? ActivityChecks.Of(history) : Activity.Stopped;
        static string? StateOf(NodeState node, string balancer) => ActivityOf(node, balancer) == Activity.Stopped
            ? null : node.Attributes.EffectiveValue(DirectorReadiness.AttributeOf(balancer));
        bool IsDrained(NodeState node) => cib.Configuration.Nodes.Any(
            one => one.Name == node.Name && BooleanText.IsTrue(one.Attributes.EffectiveValue("standby")));
        var nodes = cib.Status.Nodes.Where(node => node is { IsMember: true, IsProcessUp: true })
            .OrderBy(node => node.Name, StringComparer.Ordinal).ToList();
        var usable = balancers.FindAll(id => nodes.Select(node => StateOf(node, id)).OfType<string>().Distinct()
            .ToList() is [DirectorReadiness.Ready] or [_, _, ..]);
        var addresses = ResourceTree.PrimitivesOutsideBundles(top).Select(cib.Configuration.WithTemplate).ToList();
        return nodes.ConvertAll(node => new Director(
            node.Name, addresses.Exists(one => ActivityOf(node, one.Id) == Activity.Started),
            !IsDrained(node) && addresses.TrueForAll(one => RoutedAddressPlacement.IsAdvertised(node, one)),
            (usable.Count > 0 ? usable : balancers).ConvertAll(id => StateOf(node, id))));
    }

    // A running address leaves its node only for one that is ready. A stopped one avoids only the nodes without
    // servers, so that the order in which the balancers start does not decide its place. A balancer that has yet to
    // start ranks like the holder's, so that a plan shows the failback. It reports before its start finishes, and
    // BalancerOrders delays the failback until then.
    private static IEnumerable<LocationConstraint> Preferences(string id, List<Director> directors)
    {
        var holder = directors.Find(one => one.IsHolder);
        int RankIn(Director director, int balancer) => (director.States[balancer], director.IsHolder) switch
        {
            (DirectorReadiness.NoServers, var isHolder) => isHolder ? 1 : 0,
            (_, true) => 2,
            (DirectorReadiness.Ready, _) when holder is not null => 2,
            (null, _) when holder is not null => RankIn(holder, balancer),
            _ => 1,
        };
        int RankOf(Director director) => director.States.Select((_, balancer) => RankIn(director, balancer)).Sum();
        var lowest = directors.Min(RankOf);
        return
            from director in directors
            let score = Math.Min((RankOf(director) - lowest) * ScorePerRank, HighestScore)
            where score > 0
            select new LocationConstraint
            {
                Id = $"balancer-servers-{id}-{director.Node}",
                Resource = id,
                Node = director.Node,
                Score = score.ToString(CultureInfo.InvariantCulture),
            };
    }

    // An anycast address is withdrawn only while another instance can serve all of its clients.
    private static IEnumerable<LocationConstraint> Bans(string id, List<Director> directors) =>
        !directors.Exists(one => one.IsAdvertised && one.States.All(DirectorReadiness.Ready.Equals)) ? []
        : directors.Where(one => one.States.Contains(DirectorReadiness.NoServers)).Select(one => new LocationConstraint
        {
            Id = $"no-balancer-servers-{id}-{one.Node}", Resource = id, Node = one.Node, Score = "-INFINITY",
        });

    private static bool HasOnlyAddresses(Configuration configuration, Resource top) =>
        top is not Bundle && ResourceTree.PrimitivesOutsideBundles(top).All(one => configuration.WithTemplate(one).Agent
            is { Class: "ha", Type: "vip" } or { Class: "ocf", Type: "IPaddr" or "IPaddr2" or "IPv6addr" });

    // Returns the top-level IDs that colocations connect to anything but addresses. Following a plain clone of a
    // service does not count, because that moves none of its instances.
    private static HashSet<string> TiedToServices(Configuration configuration, ILookup<string, Resource> tops)
    {
        var tagged = configuration.Tags.SelectMany(tag => tag.References, (tag, member) => (tag.Id, Member: member))
            .ToLookup(pair => pair.Id, pair => pair.Member);
        var links = configuration.Constraints.OfType<ColocationConstraint>()
            .Where(one => tops[one.WithResource ?? ""].FirstOrDefault() is not Clone { IsPromotable: false } clone
                || HasOnlyAddresses(configuration, clone))
            .Select(one => ConstraintContent.NamesIn(one).SelectMany(id => tagged[id].DefaultIfEmpty(id))
                .Select(id => tops[id].FirstOrDefault()?.Id ?? id).ToList())
            .SelectMany(ids => ids.Zip(ids.Skip(1)))
            .SelectMany(link => new[] { link, (First: link.Second, Second: link.First) })
            .ToLookup(link => link.First, link => link.Second);
        var tied = links.Select(link => link.Key)
            .Where(id => !tops[id].Any(top => HasOnlyAddresses(configuration, top))).ToHashSet();
        var open = new Queue<string>(tied);
        while (open.TryDequeue(out var next))
        {
            links[next].Where(tied.Add).ToList().ForEach(open.Enqueue);
        }

        return tied;
    }

    /// <param name="IsAdvertised">True if the node advertises the address, and is not drained.</param>
    /// <param name="States">The <see cref="DirectorReadiness"/> of each balancer of the address; null where it does not
    /// run or has not reported.</param>
    private sealed record Director(string Node, bool IsHolder, bool IsAdvertised, List<string?> States);
}
