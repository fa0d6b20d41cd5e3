using System.Formats.Tar;
using System.Text;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Node.Commands;

/// <summary>The format of <c>ha backup</c>: a tar archive with the running configuration, its source text and this
/// host's local files.</summary>
internal static class BackupFile
{
    /// <summary>The maximum size of a file read from the archive.</summary>
    private const long MaxBytes = 64 * 1024 * 1024;
    private const int MaxEntries = 10_000;
    private const string ConfigurationEntry = "configuration";
    private const string SourceEntry = "cluster.conf";
    private const string HostPrefix = "host/";
    private const string SecretsPrefix = "secrets/";
    private const string StatePrefix = "state/";

    // The web UI's sign-in tokens and TLS certificate. The rest of the state directory is cluster state and is not
    // backed up.
    private static readonly string[] s_stateFiles = ["page-tokens.json", "page.pem"];

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates the archive.</summary>
    /// <param name="cib">The current CIB.</param>
    /// <param name="configDirectory">The configuration directory, /etc/ha.</param>
    /// <param name="stateDirectory">The state directory, /var/lib/ha, which holds the secrets and the web UI's
    /// files.</param>
    /// <param name="now">The modification time of the entries.</param>
    public static byte[] Of(Cib cib, string configDirectory, string stateDirectory, DateTimeOffset now)
    {
        using var bytes = new MemoryStream();
        using (var archive = new TarWriter(bytes, leaveOpen: true))
        {
            var change = new CibChange.SetConfiguration(cib.Configuration, cib.SourceText, null, "");
            Add(archive, ConfigurationEntry, CibCodec.Encode(change), OwnerOnly, now);
            Add(archive, SourceEntry, Encoding.UTF8.GetBytes(cib.SourceText), OwnerOnly, now);
            var secrets = Path.Combine(stateDirectory, "secrets");
            foreach (var (directory, prefix, files) in (ReadOnlySpan<(string, string, IEnumerable<string>)>)
            [
                (configDirectory, HostPrefix, Files(configDirectory)), (secrets, SecretsPrefix, Files(secrets)),
                (stateDirectory, StatePrefix,
                    s_stateFiles.Select(name => Path.Combine(stateDirectory, name)).Where(File.Exists)),
            ])
            {
                foreach (var path in files)
                {
                    // Store a symlink's content, because the link may point elsewhere on another host.
                    if (RegularFile.Read(path, HoconDocument.MaxBytes, out var file).Length == 0)
                    {
                        Add(archive, prefix + Path.GetRelativePath(directory, path), file!.Bytes, file.Mode, now);
                    }
                }
            }
        }

        return bytes.ToArray();
    }

    /// <summary>Reads an archive.</summary>
    /// <param name="bytes">The archive.</param>
    /// <param name="change">The change that restores the configuration; null if none could be read.</param>
    /// <param name="files">The host's files, each with its destination.</param>
    /// <returns>An error message, or empty on success.</returns>
    public static string Read(
        byte[] bytes, out CibChange.SetConfiguration? change, out IReadOnlyList<BackedUpFile> files)
    {
        change = null;
        var found = new List<BackedUpFile>();
        files = found;
        try
        {
            using var archive = new TarReader(new MemoryStream(bytes));
            for (var count = 0; archive.GetNextEntry(copyData: true) is { } entry; count++)
            {
                if (count == MaxEntries)
                {
                    return $"it has more than {MaxEntries} files";
                }

                var content = entry.DataStream is { Length: <= MaxBytes } stream ? Bytes(stream) : [];
                if (entry.Name == ConfigurationEntry)
                {
                    if (!CibCodec.TryDecode(content, out CibChange? decoded, out var error)
                        || decoded is not CibChange.SetConfiguration configuration)
                    {
                        return $"its configuration cannot be read: {error}";
                    }

                    change = configuration;
                }
                else if (PlaceOf(entry) is { } place)
                {
                    found.Add(place with { Bytes = content, Mode = entry.Mode });
                }
            }
        }
        catch (Exception e) when (e is FormatException or IOException or InvalidDataException or NotSupportedException)
        {
            return $"it is no archive of ha backup: {e.Message}";
        }

        return change is null ? "it is no archive of ha backup" : "";
    }

    private static BackedUpFile? PlaceOf(TarEntry entry)
    {
        var (prefix, place) = entry.Name.Split('/')[0] switch
        {
            "host" => (HostPrefix, BackupLocation.Host),
            "secrets" => (SecretsPrefix, BackupLocation.Secrets),
            "state" => (StatePrefix, BackupLocation.State),
            _ => (entry.Name, BackupLocation.Host),
        };
        var name = entry.Name.Length > prefix.Length ? entry.Name[prefix.Length..] : "";

        // The archive is untrusted, so reject names that would escape the destination directory.
        return name.Length > 0 && !name.Split('/').Any(part => part is "" or "." or "..")
            && (place != BackupLocation.State || s_stateFiles.Contains(name))
            && entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile
                ? new BackedUpFile(place, name, [], OwnerOnly) : null;
    }

    private static IEnumerable<string> Files(string directory) =>
        Directory.Exists(directory)
            ? Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal) : [];

    private static void Add(TarWriter archive, string name, byte[] content, UnixFileMode mode, DateTimeOffset now) =>
        archive.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name)
        {
            DataStream = new MemoryStream(content),
            Mode = mode,
            ModificationTime = now,
        });

    private static byte[] Bytes(Stream stream)
    {
        using var copy = new MemoryStream((int)stream.Length);
        stream.CopyTo(copy);
        return copy.ToArray();
    }
}

/// <summary>The directory in which a backed-up file belongs.</summary>
internal enum BackupLocation
{
    /// <summary>The configuration directory, /etc/ha.</summary>
    Host,

    /// <summary>The secrets directory.</summary>
    Secrets,

    /// <summary>The state directory.</summary>
    State,
}

/// <summary>A host-local file in a backup.</summary>
/// <param name="Place">The destination directory.</param>
/// <param name="Name">The path relative to that directory.</param>
/// <param name="Bytes">The content.</param>
/// <param name="Mode">The file permissions.</param>
internal sealed record BackedUpFile(BackupLocation Place, string Name, byte[] Bytes, UnixFileMode Mode);
