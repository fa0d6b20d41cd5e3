using System.Formats.Tar;
using System.Text;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Node.Commands;

/// <summary>What `ha backup` writes: a tar archive with the running configuration, the text that it was made from, and
/// this host's own files.</summary>
internal static class BackupFile
{
    /// <summary>Longest file in it, and the longest archive that is read.</summary>
    private const long MaxBytes = 64 * 1024 * 1024;
    private const int MaxEntries = 10_000;
    private const string Exact = "configuration";
    private const string Source = "cluster.conf";
    private const string HostFolder = "host/";
    private const string SecretFolder = "secrets/";
    private const string StateFolder = "state/";

    // Who may sign in to the page, and the certificate that they trust. The rest of that folder is the cluster's.
    private static readonly string[] s_stateFiles = ["page-tokens.json", "page.pem"];

    private const UnixFileMode Own = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Makes the archive.</summary>
    /// <param name="cib">The state of the cluster.</param>
    /// <param name="hostFolder">/etc/ha.</param>
    /// <param name="stateFolder">/var/lib/ha: secrets are in it, and who may see the page.</param>
    /// <param name="now">The archive's time.</param>
    public static byte[] Of(Cib cib, string hostFolder, string stateFolder, DateTimeOffset now)
    {
        using var bytes = new MemoryStream();
        using (var archive = new TarWriter(bytes, leaveOpen: true))
        {
            var change = new CibChange.SetConfiguration(cib.Configuration, cib.SourceText, null, "");
            Add(archive, Exact, CibCodec.Encode(change), Own, now);
            Add(archive, Source, Encoding.UTF8.GetBytes(cib.SourceText), Own, now);
            var secrets = Path.Combine(stateFolder, "secrets");
            foreach (var (folder, prefix, files) in (ReadOnlySpan<(string, string, IEnumerable<string>)>)
            [
                (hostFolder, HostFolder, Files(hostFolder)), (secrets, SecretFolder, Files(secrets)),
                (stateFolder, StateFolder,
                    s_stateFiles.Select(name => Path.Combine(stateFolder, name)).Where(File.Exists)),
            ])
            {
                foreach (var path in files)
                {
                    // A link is kept as what it leads to: it may lead elsewhere on another host.
                    if (RegularFile.Read(path, HoconDocument.MaxBytes, out var file).Length == 0)
                    {
                        Add(archive, prefix + Path.GetRelativePath(folder, path), file!.Bytes, file.Mode, now);
                    }
                }
            }
        }

        return bytes.ToArray();
    }

    /// <summary>Reads one.</summary>
    /// <param name="bytes">The archive.</param>
    /// <param name="change">The configuration; null when there is a mistake.</param>
    /// <param name="files">This host's files: where each belongs, below /etc/ha or the folder of secrets.</param>
    /// <returns>Empty, or what is wrong with it.</returns>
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
                if (entry.Name == Exact)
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
            "host" => (HostFolder, BackupPlace.Host),
            "secrets" => (SecretFolder, BackupPlace.Secrets),
            "state" => (StateFolder, BackupPlace.State),
            _ => (entry.Name, BackupPlace.Host),
        };
        var name = entry.Name.Length > prefix.Length ? entry.Name[prefix.Length..] : "";

        // An archive may come from anywhere: no name leads out of its folder.
        return name.Length > 0 && !name.Split('/').Any(part => part is "" or "." or "..")
            && (place != BackupPlace.State || s_stateFiles.Contains(name))
            && entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile
                ? new BackedUpFile(place, name, [], Own) : null;
    }

    private static IEnumerable<string> Files(string folder) =>
        Directory.Exists(folder)
            ? Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal) : [];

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

/// <summary>Folders that a host's own files belong to.</summary>
internal enum BackupPlace
{
    /// <summary>/etc/ha.</summary>
    Host,

    /// <summary>The folder of secrets.</summary>
    Secrets,

    /// <summary>The state folder.</summary>
    State,
}

/// <summary>A host's own file in a backup.</summary>
/// <param name="Place">Where it belongs.</param>
/// <param name="Name">Its name there.</param>
/// <param name="Bytes">What is in it.</param>
/// <param name="Mode">Who may do what with it.</param>
internal sealed record BackedUpFile(BackupPlace Place, string Name, byte[] Bytes, UnixFileMode Mode);
