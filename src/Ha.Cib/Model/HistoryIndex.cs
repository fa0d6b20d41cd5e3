namespace Ha.InformationBase.Model;

/// <summary>Cached facts about one node's history, so that applying a result does not read the history of every other
/// resource. It is not part of the CIB: it is not stored, and all values compare equal.</summary>
internal readonly struct HistoryIndex : IEquatable<HistoryIndex>
{
    // The list that the facts describe. They are computed again for any other list.
    private readonly ValueList<ResourceHistory> _histories;

    private HistoryIndex(ValueList<ResourceHistory> histories, bool isIrregular, int? lastCallId) =>
        (_histories, IsIrregular, LastCallId) = (histories, isIrregular, lastCallId);

    /// <summary>True unless the resource IDs are unique and sorted, and each has an entry. Only an imported history
    /// can be irregular.</summary>
    public bool IsIrregular { get; }

    /// <summary>The highest call ID; null if there is no entry.</summary>
    public int? LastCallId { get; }

    public static HistoryIndex Of(NodeState state) =>
        state.Index._histories.AsSpan() == state.History.AsSpan() ? state.Index : Scan(state.History);

    public ResourceHistory? Find(string resourceId) =>
        PositionOf(resourceId) is >= 0 and var at ? _histories[at] : null;

    /// <summary>Returns the position of a resource's history, or a negative number if it has none.</summary>
    public int PositionOf(string resourceId) => IsIrregular
        ? _histories.ToList().FindIndex(history => history.ResourceId == resourceId)
        : _histories.AsSpan().BinarySearch(new ById(resourceId));

    /// <summary>Returns the state with one resource's history added or replaced, or removed if it has no
    /// entries.</summary>
    public NodeState With(NodeState state, ResourceHistory changed)
    {
        Must.Hold(!IsIrregular);
        var at = PositionOf(changed.ResourceId);
        var (start, end, before) = at < 0 ? (~at, ~at, null) : (at, at + 1, LastCallIdOf(_histories[at]));
        var (all, after) = (_histories, LastCallIdOf(changed));
        var next = new ValueList<ResourceHistory>(changed.Entries.IsEmpty
            ? [.. all.AsSpan()[..start], .. all.AsSpan()[end..]]
            : [.. all.AsSpan()[..start], changed, .. all.AsSpan()[end..]]);

        var mayHaveDropped = before is not null && before == LastCallId && !(after >= before);
        return state with
        {
            History = next,
            Index = mayHaveDropped ? Scan(next) : new HistoryIndex(next, false, Max(LastCallId, after)),
        };
    }

    /// <summary>Returns the state with new, non-empty histories for the same resources.</summary>
    public NodeState With(NodeState state, ValueList<ResourceHistory> histories, int? lastCallId) =>
        state with { History = histories, Index = new HistoryIndex(histories, IsIrregular, lastCallId) };

    public bool Equals(HistoryIndex other) => true;

    public override bool Equals(object? obj) => obj is HistoryIndex;

    public override int GetHashCode() => 0;

    private static HistoryIndex Scan(ValueList<ResourceHistory> histories)
    {
        var (isIrregular, last) = (false, (int?)null);
        for (var at = 0; at < histories.Count; at++)
        {
            isIrregular |= histories[at].Entries.IsEmpty
                || (at > 0 && string.CompareOrdinal(histories[at - 1].ResourceId, histories[at].ResourceId) >= 0);
            last = Max(last, LastCallIdOf(histories[at]));
        }

        return new HistoryIndex(histories, isIrregular, last);
    }

    private static int? LastCallIdOf(ResourceHistory history)
    {
        int? last = null;
        foreach (var entry in history.Entries)
        {
            last = Max(last, entry.CallId);
        }

        return last;
    }

    private static int? Max(int? one, int? other) => one is null || other > one ? other : one;

    private readonly record struct ById(string Id) : IComparable<ResourceHistory>
    {
        public int CompareTo(ResourceHistory? other) => string.CompareOrdinal(Id, other!.ResourceId);
    }
}
