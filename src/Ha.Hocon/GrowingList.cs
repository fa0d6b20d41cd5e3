namespace Ha.Hocon;

/// <summary>Accumulates consecutive += operations on one HOCON key and builds the list once at the end, so that n
/// appends take linear instead of quadratic time.</summary>
/// <param name="layers">The key's value so far, which the finished list replaces.</param>
internal sealed class GrowingList(List<Layer> layers)
{
    private List<HoconValue>? _items;
    private Position _at;

    /// <summary>Returns the items to append if the syntax node is a += and the key's value so far is a list or unset.
    /// Otherwise returns null.</summary>
    public HoconNode.List? ItemsToAppend(HoconNode node) =>
        node is HoconNode.Concatenation { Parts: [HoconNode.PreviousValue, HoconNode.List added] }
        && (_items is not null || layers is [] or [Layer.Known { Value: HoconArray }])
            ? added
            : null;

    public void Add(Position at, HoconArray added)
    {
        _items ??= layers is [Layer.Known { Value: HoconArray before }] ? [.. before.Items] : [];
        _items.AddRange(added.Items);
        _at = at;
    }

    /// <summary>Returns a snapshot of the key's current value, for substitutions that refer to it before the list is
    /// finished.</summary>
    public List<Layer> SoFar() =>
        _items is null ? [.. layers] : [new Layer.Known(new HoconArray(_at, [.. _items]))];

    /// <summary>Finishes the list and stores it as the key's value.</summary>
    public void End()
    {
        if (_items is { } items)
        {
            layers.Clear();
            layers.Add(new Layer.Known(new HoconArray(_at, items)));
            _items = null;
        }
    }
}
