using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Engine.Transport;

/// <summary>A join token: where to reach the cluster, how to authenticate it, and a short-lived, single-use secret. It
/// does not contain the cluster key.</summary>
/// <param name="Node">The name of the joining node.</param>
/// <param name="Secret">A private key whose public key the inviting node has stored.</param>
/// <param name="Fingerprint">The fingerprint of the public key that the inviting node presents.</param>
/// <param name="Endpoints">The endpoints to connect to.</param>
public sealed record JoinToken(string Node, byte[] Secret, byte[] Fingerprint, ValueList<IPEndPoint> Endpoints)
{
    // The token format version. Increase it when older releases must reject new tokens.
    private const byte Version = 1;
    private const int FingerprintBytes = 16;

    /// <summary>Returns the first 16 bytes of the SHA-256 of a public key.</summary>
    public static byte[] FingerprintOf(byte[] publicKey) => SHA256.HashData(publicKey)[..FingerprintBytes];

    /// <summary>Encodes the token as base64url, which needs no quoting in a shell.</summary>
    public override string ToString()
    {
        var writer = new WireWriter().Kind(Version).Text(Node).Bytes(Secret).Bytes(Fingerprint)
            .List(Endpoints, (to, door) => to.Text(door.ToString()));
        return Base64Url.EncodeToString(writer.Written);
    }

    /// <summary>Parses a pasted token, ignoring whitespace.</summary>
    /// <returns>Null if the text is not a valid token.</returns>
    public static JoinToken? Read(string text)
    {
        const int longest = 4096;
        var letters = string.Concat(text.Where(letter => !char.IsWhiteSpace(letter)));
        if (letters.Length is 0 or > longest || !Base64Url.IsValid(letters))
        {
            return null;
        }

        var reader = new WireReader(Base64Url.DecodeFromChars(letters));
        var isKnown = reader.Kind() == Version;
        var token = new JoinToken(
            reader.Text(), reader.Bytes().ToArray(), reader.Bytes().ToArray(), reader.List(ReadEndpoint));
        reader.End();
        return isKnown && reader.Error.Length == 0 && !token.Endpoints.IsEmpty && token.Node.Length > 0
            && token.Fingerprint.Length == FingerprintBytes && token.Secret.Length == ClusterKey.Bytes ? token : null;
    }

    private static IPEndPoint ReadEndpoint(ref WireReader reader)
    {
        var endpoint = AddressText.ParseEndpoint(reader.Text());
        if (endpoint is null)
        {
            reader.Fail("no address");
        }

        return endpoint ?? new IPEndPoint(IPAddress.None, 0);
    }
}

/// <summary>The data that a joining host receives.</summary>
/// <param name="Nodes">The node list.</param>
/// <param name="Key">The contents of the cluster key file.</param>
public sealed record JoinData(NodeList Nodes, string Key);

/// <summary>The join tokens that this node has issued and that have not been used yet.</summary>
public interface IInvitations
{
    /// <summary>Returns true if the public key belongs to an unexpired join token.</summary>
    bool IsInvited(byte[] publicKey);

    /// <summary>Returns the data for a joining host, or null if it cannot be read.</summary>
    JoinData? ReadJoinData();

    /// <summary>Invalidates a join token before the join data is sent to the host at <paramref name="from"/>.</summary>
    /// <returns>The ID of the invited node, or null if the token is no longer valid. Of several concurrent callers, at
    /// most one gets the ID.</returns>
    uint? TryUse(byte[] publicKey, IPAddress from);

    /// <summary>Puts the public key of a host that has used its token into the member list.</summary>
    /// <returns>False if that failed.</returns>
    Task<bool> RecordKey(uint node, string key, CancellationToken cancel);
}
