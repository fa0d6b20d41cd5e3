using System.Globalization;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;
using Ha.Resources.Linux;

namespace Ha.Postgres.Data;

/// <summary>Archives the WAL that a primary had not archived when it stopped. As a standby, the server would remove
/// those files, and no other server archives them.</summary>
/// <remarks>The files are linked into a directory outside the data directory, where pg_rewind does not delete them. It
/// has the layout of pg_wal, because pgBackRest and WAL-G read archive_status. That is a stored format.</remarks>
internal sealed class PendingArchive(PostgresServer server)
{
    private const string Status = "archive_status", Ready = ".ready", Done = ".done";
    private const string Recycle = "wal_recycle", RecycleMark = "ha.keeps_wal";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly Lock _gate = new();
    private readonly PeriodicCheck<string> _archiving = new(
        server.Time, RepairRules.RetryInterval, "", e => e is IOException or UnauthorizedAccessException);

    private volatile string _current = "";

    private string Wal => Path.Combine(server.Settings.Data, "pg_wal");

    // In the order of preference: only a directory on the same file system needs no copy.
    private IEnumerable<string> Places => new[]
    {
        new FileInfo(Wal).LinkTarget is ['/', ..] target ? target.TrimEnd('/') : server.Settings.Data,
        server.Settings.Data, Path.Combine(server.Account.Home, server.Settings.Data.Trim('/').Replace('/', '-')),
    }.Distinct().Select(path => path + ".ha-archive");

    /// <summary>Archives in the background. Returns a warning while files are left.</summary>
    public string Poll() => _archiving.Poll(ArchiveAll) is [_, ..] error ? error : _current;

    /// <summary>Takes over the unarchived files of a stopped server. Returns an error message, or empty.</summary>
    public async Task<string> Save(CancellationToken cancel)
    {
        try
        {
            var hasCrashed = server.DataDirectory.State() == DataState.PrimaryCrashed && !server.DataDirectory.IsBackup;
            var names = server.Account.Impersonate(() => Unarchived(hasCrashed));
            if (names.Count == 0 || await server.Programs.Setting("archive_mode", cancel) is "off" or "")
            {
                return "";
            }

            // Only a server can use archive_library, and the last primary may be promoted again.
            var isShared = await server.Programs.Setting("archive_library", cancel) is not "";
            await server.Account.ImpersonateAsync(() => LinkAside(names, marksDone: !isShared));
            KeepFromRecycling();
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"the WAL that is not archived yet could not be saved: {e.Message}";
        }
    }

    /// <summary>Replaces the links with copies, because pg_rewind overwrites files in place.</summary>
    public Task Unlink() => server.Account.ImpersonateAsync(() =>
    {
        lock (_gate)
        {
            // Without room, the links stay. Up to the fork, pg_rewind writes the same bytes again.
            foreach (var path in Saved().TakeWhile(path => HasRoom(Path.GetDirectoryName(path)!)))
            {
                Copy(path, path);
            }

            return true;
        }
    });

    /// <summary>Keeps the server from reusing WAL files while there are links to them.</summary>
    public void KeepFromRecycling()
    {
        var (file, hasFiles) = (server.DataDirectory.Settings, server.Account.Impersonate(Saved).Count > 0);
        if (hasFiles && ServerConfiguration.ValueOf(file, Recycle) != "off")
        {
            server.Configure((Recycle, "off"), (RecycleMark, "on"));
        }
        else if (!hasFiles && ServerConfiguration.ValueOf(file, RecycleMark).Length > 0)
        {
            server.Configure((Recycle, null), (RecycleMark, null));
        }
    }

    private static bool HasRoom(string path) => new DriveInfo(path).AvailableFreeSpace > DiskUse.LowBytes * 16;

    private static string StatusOf(string path, string suffix) =>
        Path.Combine(Path.GetDirectoryName(path)!, Status, Path.GetFileName(path) + suffix);

    private static IEnumerable<string> ReadyIn(string directory) =>
        !Directory.Exists(Path.Combine(directory, Status)) ? []
        : Directory.GetFiles(Path.Combine(directory, Status), "*" + Ready)
            .Select(path => Path.Combine(directory, Path.GetFileNameWithoutExtension(path))).Where(File.Exists);

    private List<string> Saved() => [.. Places.SelectMany(ReadyIn).Order(StringComparer.Ordinal)];

    // The .ready files are not synced, so after a crash every completed segment without a .done file counts.
    private List<string> Unarchived(bool hasCrashed)
    {
        var segments = hasCrashed && Directory.Exists(Wal) ? Directory.GetFiles(Wal, new string('?', 24)) : [];
        var written = segments.Where(IsWritten).Order(StringComparer.Ordinal).GroupBy(path => path[..^16])
            .LastOrDefault();
        return [.. ReadyIn(Wal).Union((written?.SkipLast(1) ?? []).Where(path => !File.Exists(StatusOf(path, Done))))];
    }

    // A recycled segment still has an older position at offset 8 of its first page.
    private static bool IsWritten(string path)
    {
        if (!ulong.TryParse(path.AsSpan(path.Length - 16), NumberStyles.AllowHexSpecifier, null, out var number))
        {
            return false;
        }

        using var file = File.OpenHandle(path);
        var header = new byte[16];
        return RandomAccess.Read(file, header, 0) == header.Length && BitConverter.ToUInt64(header, 8)
            == (number >> 32 << 32) + ((uint)number * (ulong)RandomAccess.GetLength(file));
    }

    private bool LinkAside(List<string> paths, bool marksDone)
    {
        lock (_gate)
        {
            var place = Places.FirstOrDefault(TryCreate)
                ?? throw new IOException($"run 'install -d -o {server.Account.Name} -m 700 {Places.First()}'");
            foreach (var path in paths)
            {
                var saved = Path.Combine(place, Path.GetFileName(path));
                if (!File.Exists(saved) && Libc.link(path, saved) != 0)
                {
                    Copy(path, saved);
                }

                File.WriteAllText(StatusOf(saved, Ready), "");
            }

            Array.ForEach(
                [Path.GetDirectoryName(place)!, place, Path.Combine(place, Status)], DurableFile.SyncDirectory);
            foreach (var path in marksDone ? paths : [])
            {
                File.WriteAllText(StatusOf(path, Done), "");
                File.Delete(StatusOf(path, Ready));
            }

            return true;
        }
    }

    private static bool TryCreate(string place)
    {
        try
        {
            return Directory.CreateDirectory(place, OwnerOnly).CreateSubdirectory(Status).Exists;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static void Copy(string from, string to)
    {
        File.Copy(from, to + ".new", overwrite: true);
        using (var file = File.OpenHandle(to + ".new", access: FileAccess.Write))
        {
            RandomAccess.FlushToDisk(file);
        }

        File.Move(to + ".new", to, overwrite: true);
    }

    // A file that fails does not hold up the next ones, because the archive may only be refusing a duplicate.
    private async Task<string> ArchiveAll()
    {
        const int maxFailures = 3;
        var (paths, errors) = (server.Account.Impersonate(Saved), new List<string>());
        foreach (var path in paths.TakeWhile(_ => errors.Count < maxFailures))
        {
            _current = $"WAL from this server's time as the primary is not archived yet, and is kept in {Path.GetDirectoryName(path)}";
            if (await server.Programs.Archive(path) is [_, ..] error)
            {
                errors.Add($"{_current}. Repair the archive, or delete {Path.GetFileName(path)} there if it is archived ({error})");
                continue;
            }

            lock (_gate)
            {
                server.Account.Impersonate(() => Array.ForEach([path, StatusOf(path, Ready)], File.Delete));
            }
        }

        _current = "";
        return errors.FirstOrDefault("");
    }
}
