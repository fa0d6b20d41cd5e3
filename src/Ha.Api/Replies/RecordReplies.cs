namespace Ha.Api.Replies;

/// <summary>The result of <c>ha records list</c>. Schema ha/records/1.</summary>
internal sealed record RecordsReply(IReadOnlyList<RecordReply> Records)
{
    public string Schema { get; init; } = "ha/records/1";
}

/// <summary>A piece of internal state. <c>Node</c> is empty if it belongs to the whole cluster.</summary>
internal sealed record RecordReply(
    string Name, string Node, string Value, string Owner, string Lifetime, bool Readable);
