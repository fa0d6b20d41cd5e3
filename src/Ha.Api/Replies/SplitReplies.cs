namespace Ha.Api.Replies;

/// <summary>What happens if the two nodes of a pair lose each other now.</summary>
/// <param name="Survivor">The node that fences the other if both are running; null if a random delay decides.</param>
/// <param name="Hangs">What happens if one of them hangs.</param>
internal sealed record SplitReply(string? Survivor, IReadOnlyList<HangReply> Hangs);

/// <summary>The time from the hang of a node until its fencing begins, in milliseconds.</summary>
internal sealed record HangReply(string Node, long FencedAfterMs);
