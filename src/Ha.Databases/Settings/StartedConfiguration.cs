using System.Security.Cryptography;
using System.Text;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.Resources.Linux.Cgroups;

namespace Ha.Databases.Settings;

/// <summary>Remembers the configuration with which a server process started, also across a restart of the daemon. The
/// file <c>ha-configuration</c> has the process's ID and start time, and a digest. It is a stored format.</summary>
internal sealed class StartedConfiguration(DatabaseServer server, string data)
{
    private readonly string _path = Path.Combine(data, "ha-configuration");
    private (int Process, string Digest) _started;

    /// <summary>True if the configuration has changed since the server started.</summary>
    /// <param name="first">The configuration that this daemon first saw the process with.</param>
    public bool HasChanged(IEnumerable<string> first, IEnumerable<string> current)
    {
        if (_started.Process != server.Process.Id)
        {
            _started = (server.Process.Id, server.Account.Impersonate(() => ReadOrStore(DigestOf(first))));
        }

        return _started.Digest != DigestOf(current);
    }

    private static string DigestOf(IEnumerable<string> lines) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines))));

    private string ReadOrStore(string digest)
    {
        var run = FormattableString.Invariant($"{server.Process.Id}.{ProcessStat.Find(server.Process.Id)?.StartedAt}");
        try
        {
            if (File.Exists(_path) && File.ReadAllText(_path).TrimEnd().Split(' ') is [var id, var stored] && id == run)
            {
                return stored;
            }

            DurableFile.Write(_path, $"{run} {digest}\n", mustSurvive: false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // On a full disk, the digest is kept only in memory.
        }

        return digest;
    }
}
