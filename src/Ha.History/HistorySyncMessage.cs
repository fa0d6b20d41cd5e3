using System.IO.Compression;
using System.Text;
using System.Text.Json;

namespace Ha.History;

/// <summary>A message with which a node fetches missing history items from another node (backfill). It is sent directly
/// to the peer, not through the replicated log.</summary>
internal closed record HistorySyncMessage
{
    /// <summary>A request for a range of history items.</summary>
    /// <param name="Asker">A value that is unique to this run of the requesting daemon, so that a restarted daemon
    /// ignores responses to its earlier requests.</param>
    /// <param name="Stream">The history stream's name.</param>
    /// <param name="Above">The exclusive lower bound of the item numbers.</param>
    /// <param name="Below">The exclusive upper bound of the item numbers.</param>
    public sealed record Question(long Asker, string Stream, long Above, long Below) : HistorySyncMessage;

    /// <summary>The response to a request: the newest items of the requested range, as many as fit into one
    /// message.</summary>
    /// <param name="Asked">The request being answered.</param>
    /// <param name="From">An item number. The response has all of the sender's items from this number to the top of the
    /// range; older ones need another request.</param>
    /// <param name="IsWhole">True if the sender has no gaps in the range, so that no other node needs to be
    /// asked.</param>
    /// <param name="Items">The items, oldest first.</param>
    public sealed record Answer(Question Asked, long From, bool IsWhole, IReadOnlyList<HistoryItem> Items)
        : HistorySyncMessage;
}

/// <summary>Encodes history backfill messages as Brotli-compressed JSON, with the items in their on-disk
/// format.</summary>
internal static class HistorySyncCodec
{
    /// <summary>The maximum decompressed size of a message, which guards against decompression bombs.</summary>
    private const int MaxBytes = 4 * 1024 * 1024;

    public static byte[] Encode(HistorySyncMessage message)
    {
        var payload = message switch
        {
            HistorySyncMessage.Question ask => new HistorySyncPayload(
                ask.Asker, ask.Stream, ask.Above, ask.Below, 0, false, null),
            HistorySyncMessage.Answer { Asked: var ask } answer => new HistorySyncPayload(
                ask.Asker, ask.Stream, ask.Above, ask.Below, answer.From, answer.IsWhole,
                [.. answer.Items.Select(LineOf)]),
        };
        using var bytes = new MemoryStream();
        using (var packed = new BrotliStream(bytes, CompressionLevel.Fastest))
        {
            JsonSerializer.Serialize(packed, payload, ItemJson.Stored.HistorySyncPayload);
        }

        return bytes.ToArray();
    }

    /// <summary>Decodes a message received from another node.</summary>
    /// <returns>Null if the bytes are not a valid message. Items in a format from a newer version are
    /// skipped.</returns>
    public static HistorySyncMessage? Decode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            using var packed = new BrotliStream(new MemoryStream(bytes.ToArray()), CompressionMode.Decompress);
            using var text = new MemoryStream();
            Span<byte> part = stackalloc byte[4096];
            while (packed.Read(part) is > 0 and var length)
            {
                text.Write(part[..length]);
                if (text.Length > MaxBytes)
                {
                    return null;
                }
            }

            return Read(JsonSerializer.Deserialize(
                text.GetBuffer().AsSpan(0, (int)text.Length), ItemJson.Stored.HistorySyncPayload));
        }
        catch (Exception e) when (e is JsonException or InvalidDataException or InvalidOperationException)
        {
            return null;
        }
    }

    private static HistorySyncMessage? Read(HistorySyncPayload? payload)
    {
        if (payload is not { Stream: { } stream })
        {
            return null;
        }

        var asked = new HistorySyncMessage.Question(payload.Asker, stream, payload.Above, payload.Below);
        return payload.Lines is { } lines
            ? new HistorySyncMessage.Answer(
                asked, payload.From, payload.IsWhole, [.. lines.Select(ItemOf).OfType<HistoryItem>()])
            : asked;
    }

    private static string LineOf(HistoryItem item) =>
        $"{ItemCodec.FormatOf(item)} {Encoding.UTF8.GetString(ItemCodec.Encode(item))}";

    private static HistoryItem? ItemOf(string? line) => line?.IndexOf(' ', StringComparison.Ordinal) is > 0 and var end
        ? ItemCodec.Decode(line[..end], Encoding.UTF8.GetBytes(line[(end + 1)..])) : null;
}

/// <summary>The JSON form of a history backfill message. <c>Lines</c> is null in a request.</summary>
internal sealed record HistorySyncPayload(
    long Asker, string? Stream, long Above, long Below, long From, bool IsWhole, IReadOnlyList<string>? Lines);
