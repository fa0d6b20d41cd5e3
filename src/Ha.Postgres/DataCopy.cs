using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Postgres;

/// <summary>A fresh copy of a primary, made within the folders whose place it takes: the data folder, and those of the
/// log and the tablespaces, which may be links or disks of their own. To be used with the rights of the account whose
/// data it is.</summary>
internal sealed class DataCopy
{
    private const string FreshName = "ha-new";
    private const string CompleteName = "ha-complete";
    private const string VersionFile = "PG_VERSION";
    private const string LogName = "pg_wal";
    private const string StartLogName = "ha-start.log";

    private readonly string _data;
    private readonly string? _log;

    private DataCopy(string data, string? log) => (_data, _log) = (data, log);

    /// <summary>Where the copy is made.</summary>
    public string Fresh => Path.Combine(_data, FreshName);

    /// <summary>It was made before, and something came between: it need only take its place.</summary>
    public bool IsComplete => Directory.Exists(Path.Combine(_data, CompleteName))
        || Directory.Exists(Path.Combine(_data, FolderPlace.MovingName));

    /// <summary>What pg_basebackup must be told beside.</summary>
    public required IReadOnlyList<string> Arguments { get; init; }

    private bool HasLogDisk => _log == Path.Combine(_data, LogName);

    /// <summary>Makes room for a copy.</summary>
    /// <param name="data">The data folder.</param>
    /// <param name="tablespaces">Folders that the primary has outside of its own.</param>
    /// <exception cref="IOException">There is something else in the data folder.</exception>
    public static DataCopy Begin(string data, IReadOnlyList<string> tablespaces)
    {
        var log = LogOf(data);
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
            // Whatever was left of an earlier copy is older than this data.
            FolderPlace.Delete(Path.Combine(data, CompleteName));
            FolderPlace.Delete(Path.Combine(data, FolderPlace.MovingName));
        }
        else if (!copy.IsComplete
            && FolderPlace.Entries(data).Find(
                name => name is not (FreshName or LogName or StartLogName)) is { } stranger)
        {
            throw new IOException(
                $"{data} has no PG_VERSION, so it is no data folder, and it is not empty ({SafeText.Of(stranger)}): empty it, or set pgdata");
        }

        foreach (var folder in copy.IsComplete ? [] : tablespaces.Append(data).Concat(log is null ? [] : [log]))
        {
            FolderPlace.Delete(Path.Combine(folder, FreshName));
        }

        return copy;
    }

    /// <summary>Lets the copy take the place of the data. Whatever ends it in the middle, it can be done again: until
    /// it is done the folder counts as empty, and the copy is whole.</summary>
    public bool PutInPlace()
    {
        var complete = Path.Combine(_data, CompleteName);
        if (!IsComplete)
        {
            Directory.Move(Fresh, complete);
        }

        File.Delete(Path.Combine(_data, VersionFile));
        if (Directory.Exists(complete))
        {
            foreach (var link in Directory.GetFileSystemEntries(Path.Combine(complete, "pg_tblspc")))
            {
                if (TargetOf(link) is { } target && Path.GetFileName(target) == FreshName)
                {
                    // There may be folders of other versions, which are others'.
                    var place = Path.GetDirectoryName(target)!;
                    FolderPlace.Take(
                        place, FreshName, name => Directory.Exists(Path.Combine(target, name)), VersionFile);
                    Relink(link, place);
                }
            }

            if (_log is not null)
            {
                FolderPlace.Take(_log, FreshName, _ => true, VersionFile);
                Relink(Path.Combine(complete, LogName), HasLogDisk ? null : _log);
            }
        }

        FolderPlace.Take(_data, CompleteName, name => !HasLogDisk || name != LogName, VersionFile);
        return true;
    }

    private static void Relink(string link, string? target)
    {
        FolderPlace.Delete(link);
        if (target is not null)
        {
            Directory.CreateSymbolicLink(link, target);
        }
    }

    // The log is elsewhere by a link, or a disk of its own is mounted there; null where it is with the data.
    private static string? LogOf(string data)
    {
        var path = Path.Combine(data, LogName);
        return TargetOf(path)
            ?? (FileStatus.Of(path) is { } log && log.Device != FileStatus.Of(data)?.Device ? path : null);
    }

    private static string? TargetOf(string link) => new FileInfo(link).LinkTarget is null ? null
        : File.ResolveLinkTarget(link, returnFinalTarget: false)?.FullName;

    private static string Escaped(string path) => path.Replace("=", "\\=", StringComparison.Ordinal);
}
