using System.Formats.Asn1;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Ha.Engine.Transport;

/// <summary>Tells a node that its cluster key has been rotated without it. It can no longer connect, so it would
/// otherwise not learn of its removal, and could form a second cluster with other former nodes.</summary>
/// <remarks>The proof that a key is retired is a keyed hash, which only a holder of that key can compute. A leaked old
/// key therefore cannot retire the current one. The key file has the proofs in comments, which older releases ignore,
/// and the node's certificate shows them.</remarks>
public static class RetiredKeys
{
    private const int MaxProofs = 32;
    private const int ProofBytes = 16;
    private const string Prefix = "# retired: ";
    private const string Oid = "2.25.34527574643683218305602420849976824727.1";

    /// <summary>Returns the comment lines of a key file after the given keys, in base64, have left it.</summary>
    public static string LinesAfter(string text, IEnumerable<string> dropped) => string.Concat(
        ProofsIn(text).Concat(dropped.Select(key => ProofOf(Convert.FromBase64String(key))))
            .TakeLast(MaxProofs).Select(proof => $"{Prefix}{proof}\n"));

    internal static string ProofOf(byte[] secret) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(secret, "ha retired cluster key"u8), 0, ProofBytes);

    internal static string[] ProofsIn(string text) =>
    [
        .. text.Split('\n', StringSplitOptions.TrimEntries)
            .Where(line => line.StartsWith(Prefix, StringComparison.Ordinal)).Select(line => line[Prefix.Length..])
            .Where(proof => proof.Length == 2 * ProofBytes).TakeLast(MaxProofs),
    ];

    internal static X509Extension ExtensionOf(string[] proofs)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        writer.WriteOctetString(Encoding.ASCII.GetBytes(string.Join(' ', proofs)));
        return new X509Extension(Oid, writer.Encode(), critical: false);
    }

    internal static bool IsShownBy(X509Certificate? certificate, string proof) =>
        (certificate as X509Certificate2)?.Extensions[Oid] is { } extension
        && extension.RawData.AsSpan().IndexOf(Encoding.ASCII.GetBytes(proof)) >= 0;
}

/// <summary>The peer has proved that this node's cluster key is retired.</summary>
internal sealed class KeyRetiredException(PeerIdentity peer) : AuthenticationException("the cluster key is retired")
{
    public PeerIdentity Peer => peer;
}
