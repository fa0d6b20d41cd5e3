using System.Buffers.Binary;

namespace Ha.Engine.Transport;

/// <summary>The framing on a connection between two engines: length, sequence number and payload. With several
/// networks, each message arrives once per network, and the receiver uses the number to drop duplicates.</summary>
internal static class Frames
{
    private const int HeaderBytes = 12;
    private const int FirstBuffer = 4096;

    /// <summary>Returns a message with its frame header.</summary>
    public static byte[] Of(long number, ReadOnlySpan<byte> message)
    {
        Must.Hold(message.Length <= EngineCodec.MaxBytes);
        var frame = new byte[HeaderBytes + message.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, message.Length);
        BinaryPrimitives.WriteInt64BigEndian(frame.AsSpan(4), number);
        message.CopyTo(frame.AsSpan(HeaderBytes));
        return frame;
    }

    /// <summary>Reads frames until the peer closes the stream.</summary>
    /// <exception cref="InvalidDataException">A frame exceeds the maximum message size.</exception>
    public static async Task Read(Stream stream, Action<long, ReadOnlyMemory<byte>> take, CancellationToken cancel)
    {
        var buffer = new byte[FirstBuffer];
        var filled = 0;
        while (await stream.ReadAsync(buffer.AsMemory(filled), cancel) is > 0 and var count)
        {
            filled += count;
            var start = 0;
            var needed = HeaderBytes;
            while (filled - start >= HeaderBytes)
            {
                var length = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(start));
                if (length is < 0 or > EngineCodec.MaxBytes)
                {
                    throw new InvalidDataException($"the remote host tried to send a message of {length} bytes, which exceeds ha's fixed limit of {EngineCodec.MaxBytes} bytes");
                }

                needed = HeaderBytes + length;
                if (filled - start < needed)
                {
                    break;
                }

                take(
                    BinaryPrimitives.ReadInt64BigEndian(buffer.AsSpan(start + 4)),
                    buffer.AsSpan(start + HeaderBytes, length).ToArray());
                start += needed;
                needed = HeaderBytes;
            }

            filled -= start;
            var next = needed <= buffer.Length ? buffer : new byte[needed];
            buffer.AsSpan(start, filled).CopyTo(next);
            buffer = next;
        }
    }

    /// <summary>Returns several frames in one buffer.</summary>
    public static byte[] Join(List<byte[]> frames)
    {
        var (joined, at) = (new byte[frames.Sum(frame => frame.Length)], 0);
        foreach (var frame in frames)
        {
            frame.CopyTo(joined, at);
            at += frame.Length;
        }

        return joined;
    }
}
