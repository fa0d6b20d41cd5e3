using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Ha.Engine.Transport;

/// <summary>The text forms of a node's own P-256 key. The private key is a file on its host. The member list has the
/// public key, as its two coordinates in base64url.</summary>
public static class NodeKey
{
    /// <summary>The length of a public key's text.</summary>
    public const int TextLength = 86;

    private const int CoordinateBytes = 32;
    private const int MaxCached = 4 * NodeList.MaxNodes;

    // The start of every SubjectPublicKeyInfo with an uncompressed P-256 point (RFC 5480).
    private static readonly byte[] s_prefix = Convert.FromHexString("3059301306072A8648CE3D020106082A8648CE3D03010703420004");

    // Importing a key takes longer than verifying a signature with it.
    private static readonly ConcurrentDictionary<string, ECDsa?> s_imported = new(StringComparer.Ordinal);

    /// <summary>Returns the contents of a key file for a private key.</summary>
    public static string Write(byte[] secret) =>
        $"# This node's own key. Keep it secret, and never copy it to another node.\n{Convert.ToBase64String(secret)}\n";

    /// <summary>Returns the private key in a key file, or null if the text is not such a file.</summary>
    public static byte[]? Read(string text) =>
        ClusterKey.SecretsIn(text) is [{ } secret] && ClusterKey.PublicKeyOf(secret) is not null ? secret : null;

    /// <summary>Returns the text of a SubjectPublicKeyInfo; empty if it is not a P-256 key.</summary>
    public static string TextOf(byte[] publicKey) =>
        publicKey.AsSpan().StartsWith(s_prefix) ? Base64Url.EncodeToString(publicKey.AsSpan(s_prefix.Length)) : "";

    /// <summary>Returns true if a text has the form of a public key.</summary>
    public static bool IsText(string text) =>
        text.Length == TextLength && Base64Url.IsValid(text, out var length) && length == 2 * CoordinateBytes;

    /// <summary>Returns the SubjectPublicKeyInfo for a text that <see cref="IsText"/> accepts.</summary>
    public static byte[] BytesOf(string text) => [.. s_prefix, .. Base64Url.DecodeFromChars(text)];

    /// <summary>Returns true if the owner of a public key has signed the data.</summary>
    public static bool HasSigned(string text, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature)
    {
        if (s_imported.Count > MaxCached)
        {
            s_imported.Clear();
        }

        if (!IsText(text) || s_imported.GetOrAdd(text, Import) is not { } key)
        {
            return false;
        }

        lock (key)
        {
            return key.VerifyData(data, signature, HashAlgorithmName.SHA256);
        }
    }

    private static ECDsa? Import(string text)
    {
        var bytes = Base64Url.DecodeFromChars(text);
        var point = new ECPoint { X = bytes[..CoordinateBytes], Y = bytes[CoordinateBytes..] };
        try
        {
            return ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, Q = point });
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
