using Ha.Databases.Data;
using Ha.Postgres.Settings;
using Ha.Resources.Agents;

namespace Ha.Postgres.Data;

/// <summary>A base backup of the primary, staged inside the directories whose contents it replaces: the data, WAL and
/// tablespace directories, each of which may be a symlink or a mount point. Use it only with the privileges of the
/// account that owns the data.</summary>
internal sealed class DataCopy
{
    private const string FreshName = DataDirectorySwap.StagingName;
    private const string CompleteName = "ha-complete";
    private const string VersionFile = "PG_VERSION";
    private const string LogName = "pg_wal";
    private const string StartLogName = "ha-start.log";

    // The entries of a data directory that belong to PostgreSQL, in addition to those whose names begin with "pg_".
    private static readonly string[] s_ownEntries =
    [
        "base", "global", "log", "backup_label", "backup_label.old", "backup_manifest", "tablespace_map", "tablespace_map.old",
        "current_logfiles", "postmaster.pid", "postmaster.opts", "postgresql.conf", "postgresql.auto.conf", "standby.signal",
        "recovery.signal", LastRoleFile.Name, LastCheckpoint.FileName, RequiredPosition.FileName, VersionFile,
        SettingsWriter.StartedFile,
    ];

    private readonly string _data;
    private readonly string? _log;

    private DataCopy(string data, string? log) => (_data, _log) = (data, log);

    /// <summary>The staging directory that pg_basebackup writes to.</summary>
    public string StagingPath => Path.Combine(_data, FreshName);

    /// <summary>True if a complete backup exists whose installation was interrupted, so that only
    /// <see cref="PutInPlace"/> remains to be done.</summary>
    public bool IsComplete => Directory.Exists(Path.Combine(_data, CompleteName))
        || Directory.Exists(Path.Combine(_data, DataDirectorySwap.MovingName));

    /// <summary>The extra pg_basebackup arguments that stage the WAL directory and the tablespaces.</summary>
    public required IReadOnlyList<string> Arguments { get; init; }

    private bool HasLogDisk => _log == Path.Combine(_data, LogName);

    /// <summary>Prepares the staging directories for a backup.</summary>
    /// <param name="data">The data directory.</param>
    /// <param name="tablespaces">The primary's tablespace directories outside its data directory.</param>
    /// <exception cref="IOException">The data directory is not empty and does not contain PostgreSQL data.</exception>
    public static DataCopy Begin(string data, IReadOnlyList<string> tablespaces)
    {
        var log = WalDirectoryOf(data);
        var copy = new DataCopy(data, log)
        {
            Arguments =
            [
                .. log is null ? Array.Empty<string>() : [$"--waldir={Path.Combine(log, FreshName)}"],
                .. tablespaces.Select(path => $"--tablespace-mapping={Escaped(path)}={Escaped(Path.Combine(path, FreshName))}"),
            ],
        };
        if (File.Exists(Path.Combine(data, VersionFile)))
        {
            // Any leftovers of an earlier backup are older than the current data, so discard them.
            DataDirectorySwap.Delete(Path.Combine(data, CompleteName));
            DataDirectorySwap.Delete(Path.Combine(data, DataDirectorySwap.MovingName));
        }
        else if (!copy.IsComplete
            && DataDirectorySwap.Entries(data).Find(
                name => name is not (FreshName or LogName or StartLogName or $"{StartLogName}.1")) is { } unexpected)
        {
            throw new IOException(
                $"{data} has no PG_VERSION, but is not empty: it contains '{SafeText.Of(unexpected)}'. Empty the directory, or correct the resource's 'pgdata' parameter");
        }

        foreach (var directory in copy.IsComplete ? [] : tablespaces.Append(data).Concat(log is null ? [] : [log]))
        {
            DataDirectorySwap.Delete(Path.Combine(directory, FreshName));
        }

        return copy;
    }

    /// <summary>True if an entry of a data directory is part of the database, unlike a TLS key, for example.</summary>
    public static bool IsDatabaseEntry(string name) =>
        name.StartsWith("pg_", StringComparison.Ordinal) || s_ownEntries.Contains(name);

    /// <summary>Adapts a backup that another program restored into <see cref="StagingPath"/>, so that it has the layout
    /// that pg_basebackup would have created.</summary>
    public void AdaptRestored()
    {
        var auto = Path.Combine(StagingPath, "postgresql.auto.conf");
        if (File.Exists(auto))
        {
            DurableFile.Write(auto, File.ReadAllText(auto).Replace(StagingPath, _data, StringComparison.Ordinal));
        }

        File.Delete(Path.Combine(StagingPath, "recovery.signal"));
        if (_log is not null)
        {
            var fresh = Directory.CreateDirectory(Path.Combine(_log, FreshName)).FullName;
            Directory.CreateDirectory(Path.Combine(fresh, "archive_status"));
            foreach (var path in Directory.GetFiles(Path.Combine(StagingPath, LogName)))
            {
                File.Copy(path, Path.Combine(fresh, Path.GetFileName(path)));
            }
        }
    }

    /// <summary>Replaces the data with the finished backup, and keeps the old data. This can be repeated after an
    /// interruption: until it completes, the directory counts as empty and the backup stays intact.</summary>
    /// <param name="keptName">The name for the old data; see <see cref="KeptData"/>.</param>
    public bool PutInPlace(string keptName)
    {
        KeptData.Replace(_data, keptName, Swap);
        return true;
    }

    // The old data is kept beside each directory if possible, because pg_basebackup would copy it from inside, and
    // pg_rewind would delete it.
    private void Swap(string keptName)
    {
        var (complete, kept) = (Path.Combine(_data, CompleteName), KeptData.Beside(_data, keptName));
        if (!IsComplete)
        {
            Directory.Move(StagingPath, complete);
        }

        if (Directory.Exists(complete))
        {
            DataDirectorySwap.MoveAside(
                _data, File.Exists(Path.Combine(_data, VersionFile)) ? [VersionFile] : [], kept);
            foreach (var link in Directory.GetFileSystemEntries(Path.Combine(complete, "pg_tblspc")))
            {
                if (TargetOf(link) is { } target && Path.GetFileName(target) == FreshName)
                {
                    // Replace only this version's subdirectory. The tablespace may also hold subdirectories of other
                    // PostgreSQL versions.
                    var place = Path.GetDirectoryName(target)!;
                    DataDirectorySwap.ReplaceContents(
                        place, FreshName, name => Directory.Exists(Path.Combine(target, name)), VersionFile,
                        KeptData.Beside(place, keptName));
                    Relink(link, place);
                }
            }

            if (_log is not null)
            {
                DataDirectorySwap.ReplaceContents(
                    _log, FreshName, _ => true, VersionFile,
                    HasLogDisk ? KeptData.Inside(_log, keptName) : KeptData.Beside(_log, keptName));
                Relink(Path.Combine(complete, LogName), HasLogDisk ? null : _log);
            }
        }

        DataDirectorySwap.ReplaceContents(
            _data, CompleteName, name => IsDatabaseEntry(name) && (!HasLogDisk || name != LogName), VersionFile, kept);
        RelinkKept(kept, keptName);
    }

    // Points the links of the kept data at its own WAL and tablespaces. A server started on it must not use the new
    // data's.
    private static void RelinkKept(string kept, string keptName)
    {
        var spaces = Path.Combine(kept, "pg_tblspc");
        string[] links =
            [Path.Combine(kept, LogName), .. Directory.Exists(spaces) ? Directory.GetFileSystemEntries(spaces) : []];
        foreach (var link in links)
        {
            if (TargetOf(link) is { } target && Path.GetFileName(target) != keptName)
            {
                Relink(link, KeptData.List(target).Find(path => Path.GetFileName(path) == keptName));
            }
        }
    }

    private static void Relink(string link, string? target)
    {
        DataDirectorySwap.Delete(link);
        if (target is not null)
        {
            Directory.CreateSymbolicLink(link, target);
        }
    }

    /// <summary>Returns the WAL directory if pg_wal is a symlink or a separate mount, otherwise null.</summary>
    public static string? WalDirectoryOf(string data)
    {
        var path = Path.Combine(data, LogName);
        return TargetOf(path)
            ?? (FileStatus.Of(path) is { } log && log.Device != FileStatus.Of(data)?.Device ? path : null);
    }

    private static string? TargetOf(string link) => new FileInfo(link).LinkTarget is null ? null
        : File.ResolveLinkTarget(link, returnFinalTarget: false)?.FullName;

    private static string Escaped(string path) => path.Replace("=", "\\=", StringComparison.Ordinal);
}
