using Ha.InformationBase.Model;

namespace Ha.Policy.Live;

/// <summary>Preserves the start order of a configuration from which resources are removed, so that they can be stopped
/// in reverse order after their constraints are gone.</summary>
/// <remarks>The node that proposes the new configuration first stores the order in a transient attribute of its own.
/// The value is a list of pairs of primitives, such as "fs&lt;db db&lt;app". It is a format that neighboring releases
/// share.</remarks>
public static class FormerOrders
{
    /// <summary>The name of the node attribute.</summary>
    public const string Attribute = "#former-orders";

    // Far above 1,000 ordered resources. A longer value is not stored, and RemovalOrders then uses the start times.
    private const int MaxLength = 256 << 10;

    /// <summary>Returns the change that stores the current order, or null if the next configuration removes no ordered
    /// resource.</summary>
    public static CibChange? Record(Cib cib, Configuration next, string node)
    {
        var kept = next.Resources.SelectMany(ResourceTree.Of).Select(resource => resource.Id)
            .ToHashSet(StringComparer.Ordinal);
        var pairs = PairsOf(cib.Configuration).Take(MaxLength).ToList();
        if (pairs.TrueForAll(pair => kept.Contains(pair.First) && kept.Contains(pair.Then)))
        {
            return null;
        }

        // Resources that an earlier change removed may still be stopping.
        var stopping = cib.Status.Nodes.SelectMany(ActivityChecks.PossiblyRunning).Select(InstanceId.ResourceOf)
            .Except(cib.Configuration.Resources.SelectMany(ResourceTree.Of).Select(resource => resource.Id))
            .ToHashSet(StringComparer.Ordinal);
        var earlier = Read(cib.Status).Where(pair => stopping.Contains(pair.First) || stopping.Contains(pair.Then));
        var text = string.Join(' ', pairs.Union(earlier).Select(pair => $"{pair.First}<{pair.Then}"));
        return text.Length > MaxLength ? null
            : new CibChange.SetAttribute(node, Attribute, text, IsPermanent: false, "resources are being removed");
    }

    /// <summary>Returns the stored pairs of all nodes.</summary>
    internal static IEnumerable<(string First, string Then)> Read(Status status) => status.Nodes
        .SelectMany(state => (state.Attributes.EffectiveValue(Attribute) ?? "").Split(' '))
        .Select(text => text.Split('<')).Where(ids => ids.Length == 2).Select(ids => (ids[0], ids[1]));

    private static IEnumerable<(string First, string Then)> PairsOf(Configuration configuration)
    {
        var all = configuration.Resources.SelectMany(ResourceTree.Of).ToList();
        var parts = all.SelectMany(
                resource => ResourceTree.Of(resource).OfType<Primitive>(), (whole, part) => (whole.Id, Part: part))
            .ToLookup(one => one.Id, one => one.Part.Id, StringComparer.Ordinal);
        var tags = configuration.Tags.SelectMany(tag => tag.References, (tag, id) => (tag.Id, Member: id))
            .ToLookup(one => one.Id, one => one.Member, StringComparer.Ordinal);
        var inGroups = all.OfType<Group>()
            .SelectMany(group => group.Members.Zip(group.Members.Skip(1), (first, then) => (first.Id, then.Id)));

        // A group's members are chained, so its last and its first member are enough.
        return inGroups.Concat(
            from order in configuration.Constraints.OfType<OrderConstraint>()
            where order.Symmetrical != false && order.FirstAction is not (OperationName.Stop or OperationName.Demote)
                && order.ThenAction is not (OperationName.Stop or OperationName.Demote)
            from pair in PairsOf(order)
            from first in tags[pair.First].DefaultIfEmpty(pair.First).SelectMany(id => parts[id].TakeLast(1))
            from then in tags[pair.Then].DefaultIfEmpty(pair.Then).SelectMany(id => parts[id].Take(1))
            select (first, then));
    }

    private static IEnumerable<(string First, string Then)> PairsOf(OrderConstraint order)
    {
        if (order is { First: { } one, Then: { } other })
        {
            return [(one, other)];
        }

        var sets = order.Sets.Where(set => set.Action is not (OperationName.Stop or OperationName.Demote)).ToList();
        var within = sets.Where(set => set.Sequential != false).SelectMany(set => set.Members.Zip(set.Members.Skip(1)));
        return within.Concat(
            from pair in sets.Zip(sets.Skip(1))
            from first in pair.First.Sequential == false ? pair.First.Members : pair.First.Members.TakeLast(1)
            from then in pair.Second.Sequential == false ? pair.Second.Members : pair.Second.Members.Take(1)
            select (first, then));
    }
}
