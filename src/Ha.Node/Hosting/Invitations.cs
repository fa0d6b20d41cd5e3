using System.Globalization;
using System.Security.Cryptography;
using Ha.Cli;
using Ha.Engine;
using Ha.Engine.Transport;
using Ha.InformationBase.Model;

namespace Ha.Node.Hosting;

/// <summary>The join invitations issued on this host. Each is a small file, named by the hash of the invitee's public
/// key, that contains its expiry time.</summary>
/// <param name="directory">The directory of the files.</param>
internal sealed class Invitations(string directory)
{
    /// <summary>How long a join token is valid.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    private static long Now => TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();

    /// <summary>Creates a token with which a host can join as the given node.</summary>
    /// <returns>The token, or an error.</returns>
    public (JoinToken? Token, string Error) Invite(NodeList list, EngineNode invitee, EngineNode here, ClusterKey key)
    {
        var secret = ClusterKey.Generate();
        try
        {
            Directory.CreateDirectory(
                directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            DeleteExpired();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (null, e.Message);
        }

        var until = (Now + (long)Lifetime.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        var error = PrivateFile.Write(PathOf(ClusterKey.PublicKeyOf(secret)!), until);
        return error.Length > 0 ? (null, error) : (new JoinToken(
            invitee.Name, secret, JoinToken.FingerprintOf(key.PublicKey),
            here.Addresses.Select(address => new System.Net.IPEndPoint(address, list.Port)).ToValueList()), "");
    }

    /// <summary>True if there is an unexpired invitation for this public key.</summary>
    public bool IsInvited(byte[] publicKey)
    {
        try
        {
            return File.Exists(PathOf(publicKey)) && ExpiryOf(PathOf(publicKey)) >= Now;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Deletes an invitation after use, so that it works only once.</summary>
    public void Accepted(byte[] publicKey) => File.Delete(PathOf(publicKey));

    private static long ExpiryOf(string path) =>
        long.TryParse(File.ReadAllText(path), NumberStyles.None, CultureInfo.InvariantCulture, out var until)
            ? until : 0;

    private void DeleteExpired()
    {
        foreach (var old in Directory.GetFiles(directory).Where(path => ExpiryOf(path) < Now))
        {
            File.Delete(old);
        }
    }

    private string PathOf(byte[] publicKey) =>
        Path.Combine(directory, Convert.ToHexStringLower(SHA256.HashData(publicKey)));
}
