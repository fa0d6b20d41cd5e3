using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using Ha.Daemon.Hosts;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Backups;

/// <summary>The format of <c>ha backup</c>: a tar archive with the running configuration, its source text and this
/// host's local files.</summary>
/// <remarks>The first entry is a manifest: the node's name, then the SHA-256 of every other entry. Older
/// releases ignore it. Their archives have none, and are checked as far as their content allows.</remarks>
internal static class BackupFile
{
    /// <summary>The error for a file of another kind.</summary>
    public const string NoBackup = "is not an archive that 'ha backup' created";

    /// <summary>The maximum size of a file read from the archive.</summary>
    private const long MaxBytes = 64 * 1024 * 1024;
    private const int MaxEntries = 10_000;
    private const string ConfigurationEntry = "configuration";
    private const string ManifestEntry = "manifest";
    private const string NodePrefix = "# node ";
    private const string SourceEntry = "cluster.conf";
    private const string HostPrefix = "host/";
    private const string SecretsPrefix = "secrets/";
    private const string StatePrefix = "state/";

    // The web UI's sign-in tokens and TLS certificate, and the cluster-wide secrets. The rest of the state
    // directory is not backed up.
    private static readonly string[] s_stateFiles = ["page-tokens.json", "page.pem", SharedSecretFile.FileName];

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates the archive.</summary>
    /// <param name="cib">The current CIB.</param>
    /// <param name="configDirectory">The configuration directory, /etc/ha.</param>
    /// <param name="stateDirectory">The state directory, /var/lib/ha, which holds the secrets and the web UI's
    /// files.</param>
    /// <param name="now">The modification time of the entries.</param>
    /// <param name="node">This node's name.</param>
    public static byte[] Of(
        Cib cib, string configDirectory, string stateDirectory, DateTimeOffset now, string node = "")
    {
        var change = new CibChange.SetConfiguration(cib.Configuration, cib.SourceText, null, "");
        List<(string Name, byte[] Bytes, UnixFileMode Mode)> entries =
        [
            (ConfigurationEntry, CibCodec.Encode(change), OwnerOnly),
            (SourceEntry, Encoding.UTF8.GetBytes(cib.SourceText), OwnerOnly),
        ];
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
                if (RegularFile.Read(path, (int)MaxBytes, out var file).Length == 0)
                {
                    entries.Add((prefix + Path.GetRelativePath(directory, path), file!.Bytes, file.Mode));
                }
            }
        }

        using var bytes = new MemoryStream();
        using (var archive = new TarWriter(bytes, leaveOpen: true))
        {
            var manifest = Manifest(node, entries.Select(entry => (entry.Name, entry.Bytes)));
            Add(archive, ManifestEntry, Encoding.UTF8.GetBytes(manifest), OwnerOnly, now);
            entries.ForEach(entry => Add(archive, entry.Name, entry.Bytes, entry.Mode, now));
        }

        return bytes.ToArray();
    }

    /// <summary>Reads and verifies an archive.</summary>
    /// <returns>The content, or an error that continues a sentence about the file.</returns>
    public static (Backup? Backup, string Error) Read(byte[] bytes)
    {
        var entries = new List<(string Name, byte[] Bytes)>();
        var files = new List<BackedUpFile>();
        try
        {
            using var archive = new TarReader(new MemoryStream(bytes));
            for (var count = 0; archive.GetNextEntry(copyData: true) is { } entry; count++)
            {
                if (count == MaxEntries)
                {
                    return (null, $"has more than {MaxEntries} files, which is the limit for an ha backup");
                }

                var content = entry.DataStream is { Length: <= MaxBytes } stream ? Bytes(stream) : [];
                var place = PlaceOf(entry);
                if (place is not null || entry.Name is ManifestEntry or ConfigurationEntry or SourceEntry)
                {
                    entries.Add((entry.Name, content));
                    files.AddRange(place is null ? [] : [place with { Bytes = content, Mode = entry.Mode }]);
                }
            }
        }
        catch (Exception e) when (e is FormatException or IOException or InvalidDataException or NotSupportedException
            or OverflowException or InvalidOperationException)
        {
            return (null, entries.Count == 0 ? NoBackup : $"is damaged ({e.Message.TrimEnd('.')})");
        }

        return Verify(bytes, entries, files);
    }

    private static (Backup? Backup, string Error) Verify(
        byte[] archive, List<(string Name, byte[] Bytes)> entries, List<BackedUpFile> files)
    {
        // A tar archive ends with two empty blocks.
        const int endBytes = 1024;
        var manifest = entries.Find(entry => entry.Name == ManifestEntry).Bytes is { } text
            ? Encoding.UTF8.GetString(text) : null;
        var node = manifest?.Split('\n')[0] is { } first && first.StartsWith(NodePrefix, StringComparison.Ordinal)
            ? first[NodePrefix.Length..] : null;
        if (entries.Count == 0)
        {
            return (null, NoBackup);
        }

        if (archive.Length < endBytes || archive.AsSpan()[^endBytes..].ContainsAnyExcept((byte)0))
        {
            return (null, "is truncated");
        }

        if (manifest is not null && manifest != Manifest(node ?? "", entries.Where(entry => entry.Name != ManifestEntry)))
        {
            return (null, "is damaged, because its files do not match their checksums");
        }

        if (files.Find(file => file is { Place: BackupLocation.Host, Name: "cluster.key" }) is { } key && manifest is null)
        {
            using var read = Engine.Transport.ClusterKey.Read(Encoding.UTF8.GetString(key.Bytes), out _);
            if (read is null)
            {
                return (null, "is damaged, because its cluster key is invalid");
            }
        }

        return CibCodec.TryDecode(
                entries.Find(entry => entry.Name == ConfigurationEntry).Bytes ?? [], out CibChange? change,
                out var error)
            && change is CibChange.SetConfiguration configuration
                ? (new Backup(configuration, files, node), "")
                : (null, $"has a configuration that cannot be read (the parser's error for the archive's file '{ConfigurationEntry}' is: {error})");
    }

    // The last line covers the node's name. The others can be checked with sha256sum -c.
    private static string Manifest(string node, IEnumerable<(string Name, byte[] Bytes)> entries)
    {
        static string Hash(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
        var text = $"{NodePrefix}{node}\n" + string.Concat(entries.OrderBy(entry => entry.Name, StringComparer.Ordinal)
            .Select(entry => $"{Hash(entry.Bytes)}  {entry.Name}\n"));
        return $"{text}# {Hash(Encoding.UTF8.GetBytes(text))}\n";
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

/// <summary>The content of a verified archive.</summary>
/// <param name="Change">The change that restores the configuration.</param>
/// <param name="Files">The host's files.</param>
/// <param name="Node">The node on which the backup was made; null for an archive of an older release.</param>
internal sealed record Backup(CibChange.SetConfiguration Change, IReadOnlyList<BackedUpFile> Files, string? Node);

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
