using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Engine.Transport;

/// <summary>What a host needs to join: where somebody is, how to know that it is the right one, and a secret that is
/// good once and for a short time. The cluster's own key is not in it.</summary>
/// <param name="Node">The name that it is to have.</param>
/// <param name="Secret">The private number of a key that the other side was told of.</param>
/// <param name="Fingerprint">Of the cluster's public key.</param>
/// <param name="Doors">Where to call.</param>
public sealed record JoinToken(string Node, byte[] Secret, byte[] Fingerprint, ValueList<IPEndPoint> Doors)
{
    // Changed when an older program must not read it.
    private const byte Version = 1;
    private const int FingerprintBytes = 16;

    /// <summary>The fingerprint of a public key.</summary>
    public static byte[] FingerprintOf(byte[] publicKey) => SHA256.HashData(publicKey)[..FingerprintBytes];

    /// <summary>Letters, digits, '-' and '_': no shell changes it.</summary>
    public override string ToString()
    {
        var writer = new WireWriter().Kind(Version).Text(Node).Bytes(Secret).Bytes(Fingerprint)
            .List(Doors, (to, door) => to.Text(door.ToString()));
        return Base64Url.EncodeToString(writer.Written);
    }

    /// <summary>Reads a token as somebody pasted it.</summary>
    /// <returns>Null for anything else.</returns>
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
            reader.Text(), reader.Bytes().ToArray(), reader.Bytes().ToArray(), reader.List(ReadDoor));
        reader.End();
        return isKnown && reader.Error.Length == 0 && !token.Doors.IsEmpty && token.Node.Length > 0
            && token.Fingerprint.Length == FingerprintBytes && token.Secret.Length == ClusterKey.Bytes ? token : null;
    }

    private static IPEndPoint ReadDoor(ref WireReader reader)
    {
        if (!IPEndPoint.TryParse(reader.Text(), out var door))
        {
            reader.Fail("no address");
        }

        return door ?? new IPEndPoint(IPAddress.None, 0);
    }
}

/// <summary>What a host gets that joins.</summary>
/// <param name="Nodes">The list of nodes.</param>
/// <param name="Key">The text of the file of the key.</param>
public sealed record JoinGift(NodeList Nodes, string Key);

/// <summary>Who was invited to this cluster, and has not come yet.</summary>
public interface IInvitations
{
    /// <summary>Whoever shows this public key was invited, and not too long ago.</summary>
    bool IsInvited(byte[] publicKey);

    /// <summary>What a guest gets; null when it cannot be read.</summary>
    JoinGift? Gift();

    /// <summary>It has it: the invitation was good once.</summary>
    void Accepted(byte[] publicKey);
}
