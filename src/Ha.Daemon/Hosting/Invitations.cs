using System.Globalization;
using System.Security.Cryptography;
using Ha.Api;
using Ha.Engine;
using Ha.Engine.Transport;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Hosting;

/// <summary>An unused join token that this host issued.</summary>
/// <param name="ExpiresAt">The expiry time in Unix seconds.</param>
/// <param name="NodeId">The ID of the invited node; 0 if an older release issued the token.</param>
/// <param name="Serial">The node's <see cref="ClusterMember.TokenSerial"/> when the token was issued.</param>
internal sealed record Invitation(long ExpiresAt, uint NodeId, int Serial)
{
    /// <summary>Returns true if the invited node is still a member and the token has not been revoked.</summary>
    /// <param name="committed">The committed member list; null before the cluster's first epoch.</param>
    public bool IsValidIn(MemberList? committed) => committed is null || NodeId == 0
        || committed.Members.Any(member => member.Id == NodeId && !member.IsLeaving && member.TokenSerial == Serial);
}

/// <summary>The join tokens issued on this host. Each is a small file, named by the hash of the token's public key,
/// that contains the fields of an <see cref="Invitation"/>.</summary>
/// <param name="directory">The directory of the files.</param>
internal sealed class Invitations(string directory)
{
    /// <summary>How long a join token is valid.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();

    private static long Now => TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();

    /// <summary>Creates a token with which a host can join as the given node, and deletes that node's earlier
    /// tokens unless they are to be kept.</summary>
    /// <returns>The token, or an error.</returns>
    public (JoinToken? Token, string Error) Invite(
        NodeList list, EngineNode invitee, EngineNode here, ClusterKey key, int serial = 0,
        bool keepsEarlier = false)
    {
        var secret = ClusterKey.Generate();
        var error = Revoke(keepsEarlier ? uint.MaxValue : invitee.Id);
        error = error.Length > 0 ? error : PrivateFile.Write(
            PathOf(ClusterKey.PublicKeyOf(secret)!),
            FormattableString.Invariant($"{Now + (long)Lifetime.TotalSeconds} {invitee.Id} {serial}"));
        var presented = here.Key.Length > 0 ? NodeKey.BytesOf(here.Key) : key.PublicKey;
        return error.Length > 0 ? (null, error) : (new JoinToken(
            invitee.Name, secret, JoinToken.FingerprintOf(presented),
            here.Addresses.Select(address => new System.Net.IPEndPoint(address, list.Port)).ToValueList()), "");
    }

    /// <summary>Deletes the tokens of a node, and all expired ones.</summary>
    /// <returns>An error message; empty on success.</returns>
    public string Revoke(uint nodeId)
    {
        try
        {
            Directory.CreateDirectory(
                directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            foreach (var path in Directory.GetFiles(directory).Where(path => (Read(path)?.NodeId ?? nodeId) == nodeId))
            {
                File.Delete(path);
            }

            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    /// <summary>Returns the unexpired tokens, by node ID.</summary>
    public IReadOnlyList<Invitation> All() => Directory.Exists(directory)
        ? [.. Directory.GetFiles(directory).Select(Read).OfType<Invitation>().OrderBy(one => one.NodeId)]
        : [];

    /// <summary>Returns the unexpired token with this public key, or null.</summary>
    public Invitation? Find(byte[] publicKey) => Read(PathOf(publicKey));

    /// <summary>Deletes a token and returns it. Of several concurrent callers, all but one get null.</summary>
    public Invitation? Take(byte[] publicKey)
    {
        lock (_gate)
        {
            try
            {
                var invitation = Find(publicKey);
                File.Delete(PathOf(publicKey));

                // A repeated command may have issued further tokens for the node.
                _ = invitation is { NodeId: > 0 } ? Revoke(invitation.NodeId) : "";
                return invitation;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return null;
            }
        }
    }

    private static Invitation? Read(string path)
    {
        try
        {
            var numbers = File.ReadAllText(path).Split(' ').Select(text =>
                long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0)
                    .ToList();
            return numbers[0] < Now ? null
                : new Invitation(numbers[0], (uint)numbers.ElementAtOrDefault(1), (int)numbers.ElementAtOrDefault(2));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private string PathOf(byte[] publicKey) =>
        Path.Combine(directory, Convert.ToHexStringLower(SHA256.HashData(publicKey)));
}
