namespace Ha.History;

/// <summary>A numbered sequence of history items of one kind (events, configuration revisions or state changes), with
/// the callbacks that supply its new items.</summary>
/// <param name="Name">The stream's name in the database.</param>
/// <param name="Limit">The number of items to retain. Older items are deleted.</param>
/// <param name="After">Returns the items with a number above the given one, oldest first. Must be fast and
/// thread-safe.</param>
/// <param name="Newest">Returns the highest number that an item can have at present. A stored history with a higher
/// number belongs to another cluster.</param>
public sealed record HistoryStream(
    string Name, long Limit, Func<long, IReadOnlyList<HistoryItem>> After, Func<long> Newest)
{
    /// <summary>Takes the number of the last stored item and the new items, and returns the ranges of items that are
    /// missing before the new ones. A returned gap may also belong to another history stream.</summary>
    public Func<long, IReadOnlyList<HistoryItem>, IEnumerable<HistoryGap>> GapsBefore { get; init; } =
        static (_, _) => [];

    /// <summary>Called on a background thread with the items that were backfilled from other nodes.</summary>
    public Action<IReadOnlyList<HistoryItem>> OnBackfilled { get; init; } = static _ => { };

    /// <summary>Called once on a background thread, with the last items that an earlier daemon has stored.</summary>
    public Action<IReadOnlyList<HistoryItem>>? OnResumed { get; init; }
}

/// <summary>The filter of a history query.</summary>
public sealed record HistoryQuery
{
    /// <summary>The exclusive upper bound of the item numbers.</summary>
    public long Below { get; init; } = long.MaxValue;

    /// <summary>The exclusive lower bound of the item numbers.</summary>
    public long Above { get; init; } = -1;

    /// <summary>The earliest time of a matching item.</summary>
    public DateTimeOffset Since { get; init; } = DateTimeOffset.MinValue;

    /// <summary>An additional predicate that items must satisfy.</summary>
    public Func<HistoryItem, bool> IsWanted { get; init; } = static _ => true;

    /// <summary>The maximum number of results. The newest matching items are returned.</summary>
    public required int Max { get; init; }
}

/// <summary>The result of a history query.</summary>
/// <param name="Items">The matching items, oldest first.</param>
/// <param name="Error">The error that may have made the result incomplete; empty if it is complete.</param>
public sealed record HistoryAnswer(IReadOnlyList<HistoryItem> Items, string Error);

/// <summary>A status message about the history storage itself.</summary>
/// <param name="IsError">True if the history cannot be written; false for a recovery or an informational
/// message.</param>
/// <param name="Text">The one-sentence message.</param>
public sealed record HistoryStatusMessage(bool IsError, string Text);
