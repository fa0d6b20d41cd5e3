using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Resources.Secrets;

namespace Ha.Daemon.Hosts;

/// <summary>The files that make this host a member of a cluster.</summary>
internal static class ClusterState
{
    // The web UI's certificate and the node's own secrets stay. Its tokens would spread to the next cluster.
    private static readonly string[] s_prefixes =
        ["log.db", "history.", "invitations", "open-reboot", "local-events.json", "state-times.json", "page-tokens.", "page-revocations.", SharedSecretFile.FileName];

    /// <summary>Deletes the record of what runs on this host, so that another cluster does not stop it.</summary>
    public static void ForgetResources(NodeSettings settings)
    {
        if (Directory.Exists(settings.DefinitionDirectory))
        {
            Directory.Delete(settings.DefinitionDirectory, recursive: true);
        }
    }

    /// <summary>Returns the value that a secret had when a cluster was last dissolved here, or null.</summary>
    public static string? DissolvedSecret(NodeSettings settings, string name) =>
        Directory.GetDirectories(settings.StateDirectory, "dissolved-*").OrderDescending(StringComparer.Ordinal)
            .Select(directory => new SecretStore(Path.Combine(directory, "secrets"), null).ValueOf($"secret://{name}"))
            .FirstOrDefault(value => value is not null);

    /// <summary>Moves the files to a new directory in the state directory. The daemon must not be using them.</summary>
    /// <returns>The directory, and an error message that is empty on success.</returns>
    public static (string Directory, string Error) MoveAside(NodeSettings settings, string prefix)
    {
        const UnixFileMode ownerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        var state = settings.StateDirectory;
        var directory = Path.Combine(
            state, FormattableString.Invariant($"{prefix}-{TimeProvider.System.GetUtcNow():yyyyMMdd'T'HHmmss.fff'Z'}"));
        try
        {
            Directory.CreateDirectory(directory, ownerOnly);
            var secrets = new SharedSecretFile(state);
            foreach (var secret in secrets.All().Where(secret => secret.Value is not null
                && !secrets.IsLocal(secret.Name) && secrets.Has(secret.Name, secret.Value)))
            {
                var target = Directory.CreateDirectory(Path.Combine(directory, "secrets"), ownerOnly).FullName;
                File.Move(Path.Combine(state, "secrets", secret.Name), Path.Combine(target, secret.Name));
            }

            // The key goes first, because the engine cannot start without it. nodes.conf goes last, so that an
            // interrupted command can be repeated.
            var entries = Directory.GetFileSystemEntries(state).Where(path => s_prefixes.Any(
                name => Path.GetFileName(path).StartsWith(name, StringComparison.Ordinal)));
            string[] paths = [settings.KeyFile, NodeKeyFile.PathOf(settings), .. entries, settings.NodesFile];
            foreach (var path in paths.Where(Path.Exists))
            {
                Action<string, string> move = Directory.Exists(path) ? Directory.Move : File.Move;
                move(path, Path.Combine(directory, Path.GetFileName(path)));
            }

            ForgetResources(settings);
            return (directory, "");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or System.Text.Json.JsonException)
        {
            return (directory, e.Message);
        }
    }
}
