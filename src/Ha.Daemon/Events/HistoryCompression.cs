using System.IO.Compression;

namespace Ha.Daemon.Events;

/// <summary>Brotli compression for the CIB snapshots and changes in the history, which are highly repetitive.</summary>
internal static class HistoryCompression
{
    public static byte[] Compress(ReadOnlySpan<byte> content)
    {
        var packed = new byte[BrotliEncoder.GetMaxCompressedLength(content.Length)];
        Must.Hold(BrotliEncoder.TryCompress(content, packed, out var length, quality: 1, window: 22));
        return packed[..length];
    }

    /// <summary>Decompresses stored content.</summary>
    /// <exception cref="InvalidDataException">The data is corrupt.</exception>
    public static byte[] Decompress(byte[] packed)
    {
        using var content = new MemoryStream();
        using (var stream = new BrotliStream(new MemoryStream(packed), CompressionMode.Decompress))
        {
            stream.CopyTo(content);
        }

        return content.ToArray();
    }
}
