using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Ha.InformationBase.Readiness;

namespace Ha.Resources.Readiness;

/// <summary>Computes the digests by which nodes compare files. A file is read again only when it has changed.</summary>
/// <remarks>A digest has only 24 bits. That shows a difference, but is too little to identify a password.</remarks>
internal sealed class FileDigests
{
    /// <summary>Larger files are compared by their size.</summary>
    public const long MaxFileBytes = 256 << 20;

    private const int DigestBytes = 3;
    private const int MaxKnownFiles = 50_000;

    private readonly ConcurrentDictionary<string, (string Version, string Digest)> _known = new(StringComparer.Ordinal);

    /// <summary>Returns one digest for several files.</summary>
    public string Of(IEnumerable<string> paths) => OfText(string.Join(' ', paths.Select(Of)));

    /// <summary>Returns the digest of a file, or <see cref="ResourceReadiness.Missing"/> if it cannot be read.</summary>
    public string Of(string path)
    {
        try
        {
            return Read(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return ResourceReadiness.Missing;
        }
    }

    /// <summary>Returns the digest of a file, and throws if it cannot be read.</summary>
    public string Read(string path)
    {
        var file = new FileInfo(File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path);

        // Pipes and devices have no length, and reading one could block.
        if (file.Length is 0 or > MaxFileBytes)
        {
            return OfText($"{file.Length}");
        }

        var version = $"{file.FullName} {file.Length} {file.LastWriteTimeUtc.Ticks}";
        if (_known.TryGetValue(path, out var known) && known.Version == version)
        {
            return known.Digest;
        }

        if (_known.Count >= MaxKnownFiles)
        {
            _known.Clear();
        }

        using var stream = file.OpenRead();
        return (_known[path] = (version, Convert.ToHexStringLower(SHA256.HashData(stream), 0, DigestBytes))).Digest;
    }

    public static string OfText(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, DigestBytes);
}
