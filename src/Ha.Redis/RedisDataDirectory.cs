using System.Globalization;
using System.Runtime.InteropServices;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.Resources.Agents;
using Ha.Resources.Linux;

namespace Ha.Redis;

/// <summary>The files in a Redis data directory. They are read and written with the privileges of the server's
/// account.</summary>
internal sealed class RedisDataDirectory(string path, ServerAccount account)
{
    private const string ProgressFile = "ha-offset";
    private const string LatestFile = "ha-latest";

    private static readonly string[] s_loadErrors =
    [
        "Bad file format reading the append only file", "Unexpected end of file reading the append only file",
        "Short read or OOM loading DB", "Wrong RDB checksum", "Wrong signature trying to load DB",
        "Internal error in RDB reading", "Error reading the RDB",
    ];

    private (RedisMarker? Mark, bool IsRead) _marker;
    private RedisMarker? _staged;
    private RedisFile? _latest;

    /// <summary>The contents of the agent's marker file, or null if there is none.</summary>
    public RedisMarker? Marker
    {
        get
        {
            if (!_marker.IsRead)
            {
                _marker = (RedisMarker.Parse(Read(RedisMarker.FileName)), true);
            }

            return _marker.Mark;
        }
    }

    /// <summary>A position that the data on disk has reached; see <see cref="SaveProgress"/>.</summary>
    public WalPosition Progress =>
        WalPosition.TryParse(Read(ProgressFile).Trim(), out var position) ? position : default;

    /// <summary>The kind of file that has the latest data.</summary>
    public RedisFile Latest => _latest ??= Enum.TryParse<RedisFile>(Read(LatestFile), out var file) ? file : default;

    /// <summary>Records <see cref="Latest"/>.</summary>
    public void Write(RedisFile latest)
    {
        if (Latest != latest)
        {
            account.Impersonate(() => DurableFile.Write(PathOf(LatestFile), $"{latest}\n"));
            _latest = latest;
        }
    }

    /// <summary>Writes the marker file and flushes it to disk.</summary>
    public void Write(RedisMarker marker)
    {
        if (Marker != marker)
        {
            account.Impersonate(() => DurableFile.Write(PathOf(RedisMarker.FileName), marker.Text + "\n"));
            _marker = (marker, true);
        }
    }

    /// <summary>Prepares <see cref="CompleteMarker"/>, which then cannot fail for lack of space.</summary>
    public void Stage(RedisMarker marker)
    {
        account.Impersonate(() => DurableFile.Stage(PathOf(RedisMarker.FileName), marker.Text + "\n"));
        _staged = marker;
    }

    /// <summary>Puts the marker that was given to <see cref="Stage"/> into effect.</summary>
    public void CompleteMarker()
    {
        account.Impersonate(() => DurableFile.Complete(PathOf(RedisMarker.FileName)));
        _marker = (_staged, true);
    }

    /// <summary>Returns the length of the server's log, or 0 if it has none.</summary>
    public long LogLength(RedisConfig config) =>
        account.Impersonate(() => LogOf(config) is { Exists: true } log ? log.Length : 0);

    /// <summary>Returns the server's message about a damaged data file, or empty if its log has none after the given
    /// offset.</summary>
    public string LoadError(RedisConfig config, long from)
    {
        var lines = account.Impersonate(
            () => LogOf(config) is { Exists: true } log ? LogFile.LastLines(log.FullName, from) : []);
        var error = lines.Find(line => s_loadErrors.Any(text => line.Contains(text, StringComparison.Ordinal))) ?? "";
        return SafeText.Of(error.Split(" # ", 2)[^1].Split(": ")[0].Split(". ")[0]);
    }

    private FileInfo? LogOf(RedisConfig config) => config.Value("logfile") is [_, ..] name ? new(PathOf(name)) : null;

    /// <summary>Forgets the cached marker, because the administrator may have replaced the files.</summary>
    public void Forget() => (_marker, _latest) = (default, null);

    /// <summary>Saves the replication offset, which an append-only file does not contain. After a power failure, it
    /// shows whose data is older.</summary>
    public Task<bool> SaveProgress(WalPosition position) => account.ImpersonateAsync(() =>
    {
        DurableFile.Write(PathOf(ProgressFile), string.Create(CultureInfo.InvariantCulture, $"{position}\n"));
        return true;
    });

    /// <summary>Records the file that has the data of a server that has shut down cleanly.</summary>
    public void SaveFinalFile(RedisConfig config, ulong offset)
    {
        if (Current(config, Latest, offset) is { } final)
        {
            account.Impersonate(() => DurableFile.Write(PathOf(FinalFile.FileName), final.Text + "\n"));
        }
    }

    /// <summary>Compares the file that the server would load with the one that it left at its last clean
    /// shutdown.</summary>
    /// <returns>Whether the file has shrunk, and an error if the configuration now names another file.</returns>
    public (bool HasShrunk, string Error) CompareWithFinalFile(RedisConfig config) =>
        FinalFile.Parse(Read(FinalFile.FileName)) is not { } final || final.Offset != Marker?.Offset
        || Current(config, final.Kind, final.Offset) is not { } now ? (false, "")
        : now.Name != final.Name && account.Impersonate(() => Path.Exists(PathOf(final.Name)))
            ? (false, SafeText.Of($"the latest data is in {PathOf(final.Name)}, but the Redis configuration points to the older file {now.Name}. "
                + $"Restore the previous file name in the Redis configuration, or move {now.Name} away and rename {final.Name} to {now.Name}"))
        : (now.Bytes < final.Bytes, "");

    private FinalFile? Current(RedisConfig config, RedisFile kind, ulong offset) =>
        kind != RedisFile.Unknown
        && DataFiles(config).Find(name => (name == config.SnapshotFile) == (kind == RedisFile.Rdb)) is { } found
            ? new FinalFile(offset, kind, account.Impersonate(() => SizeOf(PathOf(found))), found) : null;

    // A rewrite that the shutdown interrupted leaves a temporary file, which is not part of the data.
    private static long SizeOf(string entry) => !Directory.Exists(entry) ? new FileInfo(entry).Length
        : new DirectoryInfo(entry).GetFiles().Where(file => !file.Name.StartsWith("temp-", StringComparison.Ordinal))
            .Sum(file => file.Length);

    /// <summary>Returns the names of the snapshots and append-only files.</summary>
    public List<string> DataFiles(RedisConfig config) => account.Impersonate(() => !Directory.Exists(path) ? []
        : DataDirectorySwap.Entries(path).Where(name => IsData(name, config)).ToList());

    /// <summary>True if there is a snapshot.</summary>
    public bool HasSnapshot(RedisConfig config) => account.Impersonate(() => File.Exists(PathOf(config.SnapshotFile)));

    /// <summary>True if there is an append-only file.</summary>
    public bool HasAof(RedisConfig config) =>
        account.Impersonate(() => config.LogFiles.Any(name => File.Exists(PathOf(name))));

    /// <summary>True if the snapshot was written after the last write to the append-only file.</summary>
    public bool IsSnapshotNewer(RedisConfig config) => account.Impersonate(() => config.LogFiles
        .Select(file => PathOf(file.Split('/')[0]))
        .SelectMany(entry => Directory.Exists(entry) ? Directory.GetFiles(entry) : [entry])
        .All(file => File.GetLastWriteTimeUtc(file) < File.GetLastWriteTimeUtc(PathOf(config.SnapshotFile))));

    /// <summary>Returns a warning if the ACL file has the users with which replicas connect, otherwise empty.</summary>
    public string SavedReplicaUsers(RedisConfig config) => config.Value("aclfile") is { Length: > 0 } file
        && Read(file).Split('\n').Any(line => line.StartsWith($"user {RedisServer.UserOf("")}", StringComparison.Ordinal))
            ? SafeText.Of("ACL SAVE has saved the replicas' logins in the ACL file, but the agent creates them only for a running primary. "
            + "If this server is later started by hand with outdated data, the replicas could log in and replace their data with it. "
            + $"In {file}, remove the lines that begin with 'user ha-'")
            : "";

    /// <summary>Returns a warning if a snapshot or an append-only file is stored elsewhere, otherwise empty. The marker
    /// would not show that such a file was restored, and a re-clone could not keep it.</summary>
    public string ExternalData(RedisConfig config) => account.Impersonate(() => config.LogFiles
        .Select(file => file.Split('/')[0]).Append(config.SnapshotFile).Select(PathOf)
        .FirstOrDefault(entry => new FileInfo(entry).LinkTarget is not null
            || (Directory.Exists(entry) && FileStatus.Of(entry)?.Device != FileStatus.Of(path)?.Device)))
        is { } external ? SafeText.Of($"{external} is a symbolic link or a mount point, so the agent cannot detect when the Redis data in it is restored or replaced. "
            + $"While the server is stopped, move that data to the file system of {path}")
        : "";

    /// <summary>Moves the data of a stopped server aside.</summary>
    public void MoveAside(RedisConfig config, string keptName)
    {
        var names = DataFiles(config);
        account.Impersonate(() => DataDirectorySwap.MoveAside(path, names, KeptData.Inside(path, keptName)));
    }

    /// <summary>Keeps the data of a running server that is about to do a full resync. Hard links are enough, because
    /// the server replaces its files instead of overwriting them.</summary>
    public void LinkAside(RedisConfig config, string keptName)
    {
        var names = DataFiles(config);
        account.Impersonate(() =>
        {
            foreach (var name in names)
            {
                KeptData.Create(KeptData.Inside(path, keptName));
                Link(PathOf(name), Path.Combine(KeptData.Inside(path, keptName), name));
            }
        });
    }

    private static void Link(string from, string to)
    {
        if (Directory.Exists(from))
        {
            Directory.CreateDirectory(to);
            foreach (var entry in Directory.GetFileSystemEntries(from))
            {
                Link(entry, Path.Combine(to, Path.GetFileName(entry)));
            }
        }
        else if (Libc.link(from, to) != 0 && Marshal.GetLastPInvokeError() is var error && File.Exists(from))
        {
            throw new IOException("this replica cannot copy the primary's data yet, because its current data could not be backed up first. "
                + $"Creating the hard link {to} to {from} failed: {Marshal.GetPInvokeErrorMessage(error)}");
        }

        DurableFile.SyncDirectory(Path.GetDirectoryName(to)!);
    }

    private bool IsData(string name, RedisConfig config) => name == config.SnapshotFile
        || config.LogFiles.Any(file => file.Split('/')[0] == name && File.Exists(PathOf(file)));

    private string PathOf(string name) => Path.Combine(path, name);

    private string Read(string name) =>
        account.Impersonate(() => File.Exists(PathOf(name)) ? File.ReadAllText(PathOf(name)) : "");
}
