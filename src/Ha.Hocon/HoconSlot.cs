namespace Ha.Hocon;

/// <summary>One value assigned to a key of a HOCON document: an unresolved syntax node, a link to another key, or a
/// resolved value.</summary>
internal closed record Layer(Position At)
{
    /// <summary>An unresolved syntax node.</summary>
    public sealed record Written(HoconNode Node) : Layer(Node.At);

    /// <summary>A link to the object at another key. Its fields are resolved lazily.</summary>
    /// <param name="Target">The slot that holds the object.</param>
    /// <param name="Source">The substitution that created the link.</param>
    /// <param name="IsDirect">True if the substitution names the target itself; false for a field of a linked
    /// object.</param>
    public sealed record Link(Slot Target, HoconNode.Substitution Source, bool IsDirect) : Layer(Source.At);

    /// <summary>A resolved scalar or list.</summary>
    public sealed record Known(HoconValue Value) : Layer(Value.At);

    /// <summary>True for an object, which can be merged with other objects.</summary>
    public bool IsObject => this is Link or Written { Node: HoconNode.Object };

    /// <summary>True if this value replaces all values assigned to the key earlier, instead of merging with them. Only
    /// a self-reference can still reach those values.</summary>
    public bool OverridesEarlier => this is Known or Written { Node: HoconNode.Scalar or HoconNode.List };
}

/// <summary>The resolution state of one key path in a HOCON document, with all values assigned to it in
/// order.</summary>
internal sealed class Slot(List<Layer> layers)
{
    // Up to this many objects are searched faster than they are indexed.
    private const int MaxUnindexed = 8;

    private (List<Layer> Of, ILookup<string?, int> Places)? _index;

    /// <summary>The assigned values, in source order.</summary>
    public List<Layer> Layers => layers;

    /// <summary>The position of the key's last occurrence.</summary>
    public Position? NameAt { get; init; }

    /// <summary>The files in which the key occurs, in order.</summary>
    public IReadOnlyList<string> Files { get; init; } = [];

    /// <summary>The resolution state of each field of this key's object, by field name. Entries are created on
    /// demand.</summary>
    public Dictionary<string, Slot> Children { get; } = new(StringComparer.Ordinal);

    /// <summary>Caches the results of <see cref="Before"/>, keyed by its count argument.</summary>
    public Dictionary<int, Slot> Earlier { get; } = [];

    /// <summary>The evaluated values of this key that no later assignment overrides: one scalar or list, or the objects
    /// to merge. Null until they are computed.</summary>
    public List<Layer>? Expanded { get; set; }

    /// <summary>The index in <see cref="Layers"/> of the assignment that is being evaluated; -1 if none is.</summary>
    public int ExpandingAt { get; set; } = -1;

    /// <summary>Returns the combined value of the assignments before index <see cref="ExpandingAt"/>, for use by a
    /// self-reference. The delegate is null if that value is not available.</summary>
    public Func<List<Layer>>? SoFar { get; set; }

    /// <summary>True while the value is being computed. Used to detect cycles.</summary>
    public bool IsComposing { get; set; }

    /// <summary>True once <see cref="Value"/> is final.</summary>
    public bool IsDone { get; set; }

    /// <summary>The resolved value; null if the key is undefined.</summary>
    public HoconValue? Value { get; set; }

    /// <summary>Returns those of this key's evaluated values that may have a field, in order. Each dotted key is an
    /// object of its own, so a search through all of them for each field would take quadratic time.</summary>
    public IEnumerable<Layer> ThatMayHave(string name, List<Layer> expanded)
    {
        if (expanded.Count <= MaxUnindexed)
        {
            return expanded;
        }

        // The fields of a link are not known yet, so links are listed under null.
        static IEnumerable<string?> NamesOf(Layer layer) =>
            layer is Layer.Written { Node: HoconNode.Object body } ? body.Names : (IEnumerable<string?>)[null];
        if (_index?.Of != expanded)
        {
            _index = (expanded, expanded.SelectMany((layer, place) => NamesOf(layer).Select(key => (key, place)))
                .ToLookup(pair => pair.key, pair => pair.place));
        }

        var places = _index!.Value.Places;
        return places[name].Concat(places[null]).Order().Select(place => expanded[place]);
    }

    /// <summary>Returns this key as it was after its first <paramref name="count"/> assignments. A self-reference is
    /// resolved against the result.</summary>
    public Slot Before(int count)
    {
        if (!Earlier.TryGetValue(count, out var before))
        {
            before = new Slot(layers[..count]) { NameAt = NameAt, Files = Files };
            if (count == ExpandingAt && SoFar is { } known)
            {
                before.Expanded = known();
            }

            Earlier[count] = before;
        }

        return before;
    }
}
