using System.IO.Compression;

namespace Ha.Node.Events;

/// <summary>States and changes as the history keeps them: pressed, since they repeat themselves a lot.</summary>
internal static class PastContent
{
    /// <summary>Presses.</summary>
    public static byte[] Pack(byte[] content)
    {
        using var bytes = new MemoryStream();
        using (var packed = new BrotliStream(bytes, CompressionLevel.Fastest))
        {
            packed.Write(content);
        }

        return bytes.ToArray();
    }

    /// <summary>The other way.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public static byte[] Unpack(byte[] packed)
    {
        using var content = new MemoryStream();
        using (var stream = new BrotliStream(new MemoryStream(packed), CompressionMode.Decompress))
        {
            stream.CopyTo(content);
        }

        return content.ToArray();
    }
}
