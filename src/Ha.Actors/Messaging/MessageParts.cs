using System.Buffers.Binary;

namespace Ha.Actors.Messaging;

/// <summary>Splits long messages into parts. Corosync accepts at most 1 MiB, and a long message delays its token and
/// therefore failure detection. Each part has a header with the message number, the part's index and the number of
/// parts.</summary>
public static class MessageParts
{
    /// <summary>The maximum payload of one part in bytes, excluding the 10-byte header.</summary>
    public const int MaxPartBytes = 48 * 1024;

    /// <summary>The maximum number of parts in a message, which makes 12 MiB in total.</summary>
    public const int MaxParts = 256;

    internal const int HeaderBytes = 10;
    internal const ushort Magic = 0x4861;

    /// <summary>Returns the parts of a message, in order.</summary>
    /// <param name="message">The message, at most <see cref="MaxParts"/> times <see cref="MaxPartBytes"/>
    /// bytes.</param>
    /// <param name="number">A message number that differs from the sender's previous one.</param>
    /// <param name="isFollowed">True if another message follows immediately; see <see cref="IsFollowed"/>.</param>
    public static IEnumerable<byte[]> Split(ReadOnlyMemory<byte> message, uint number, bool isFollowed = false)
    {
        var count = Math.Max(1, (message.Length + MaxPartBytes - 1) / MaxPartBytes);
        Must.Hold(count <= MaxParts);
        for (var index = 0; index < count; index++)
        {
            var start = index * MaxPartBytes;
            var piece = message.Slice(start, Math.Min(MaxPartBytes, message.Length - start));
            var bytes = new byte[HeaderBytes + piece.Length];
            BinaryPrimitives.WriteUInt16BigEndian(bytes, Magic);
            BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(2), isFollowed && count == 1 ? 0 : number);
            BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(6), (ushort)index);
            BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(8), (ushort)count);
            piece.CopyTo(bytes.AsMemory(HeaderBytes));
            yield return bytes;
        }
    }

    /// <summary>Returns true if the sender marked this part to show that another message follows immediately. The
    /// marker is message number 0 on a single-part message. It is safe across versions, because no release reads the
    /// number of a single-part message for anything else.</summary>
    public static bool IsFollowed(ReadOnlySpan<byte> part) =>
        part.Length >= HeaderBytes && BinaryPrimitives.ReadUInt32BigEndian(part[2..]) == 0;
}

/// <summary>Reassembles messages from their parts, per sender. A sender's parts arrive in order, and an incomplete
/// message is dropped when the next one begins.</summary>
public sealed class PartCollector
{
    private readonly SortedDictionary<LinkMember, Unfinished> _unfinished = [];

    /// <summary>Validates and adds a part. The part is untrusted, because any process in the group can send
    /// one.</summary>
    /// <param name="sender">The sender, as the engine reports it.</param>
    /// <param name="part">The part, with its header.</param>
    /// <param name="message">The complete message if this was its last part; otherwise null.</param>
    /// <returns>The reason why the part was dropped; empty if it was accepted.</returns>
    public string Add(LinkMember sender, ReadOnlyMemory<byte> part, out ReadOnlyMemory<byte>? message)
    {
        message = null;
        var bytes = part.Span;
        if (bytes.Length is < MessageParts.HeaderBytes or > MessageParts.HeaderBytes + MessageParts.MaxPartBytes
            || BinaryPrimitives.ReadUInt16BigEndian(bytes) != MessageParts.Magic)
        {
            return "a cluster message arrived in a packet with an invalid size or header";
        }

        var number = BinaryPrimitives.ReadUInt32BigEndian(bytes[2..]);
        int index = BinaryPrimitives.ReadUInt16BigEndian(bytes[6..]);
        int count = BinaryPrimitives.ReadUInt16BigEndian(bytes[8..]);
        var body = part[MessageParts.HeaderBytes..];
        if (count is 0 or > MessageParts.MaxParts || index >= count)
        {
            return "invalid fragment number";
        }

        if (count == 1)
        {
            _unfinished.Remove(sender);
            message = body;
            return "";
        }

        if (index == 0)
        {
            _unfinished[sender] = new Unfinished(number, count, []);
        }
        else if (!_unfinished.TryGetValue(sender, out var begun) || begun.Number != number || begun.Count != count
            || begun.Parts.Count != index)
        {
            _unfinished.Remove(sender);
            return "a fragment of a cluster message arrived, but its earlier fragments are missing";
        }

        var parts = _unfinished[sender].Parts;
        parts.Add(body);
        if (parts.Count == count)
        {
            _unfinished.Remove(sender);
            message = Join(parts);
        }

        return "";
    }

    /// <summary>Discards the incomplete messages of senders that are no longer members.</summary>
    public void RetainSenders(IEnumerable<LinkMember> members)
    {
        var present = members.ToHashSet();
        foreach (var gone in _unfinished.Keys.Where(sender => !present.Contains(sender)).ToList())
        {
            _unfinished.Remove(gone);
        }
    }

    private static byte[] Join(List<ReadOnlyMemory<byte>> parts)
    {
        var bytes = new byte[parts.Sum(part => part.Length)];
        var at = 0;
        foreach (var part in parts)
        {
            part.CopyTo(bytes.AsMemory(at));
            at += part.Length;
        }

        return bytes;
    }

    private sealed record Unfinished(uint Number, int Count, List<ReadOnlyMemory<byte>> Parts);
}
