using System.Globalization;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;

namespace Ha.Postgres.Data;

/// <summary>The files in a PostgreSQL data directory. The server's account controls their contents, including symlinks,
/// so they are accessed with that account's privileges rather than as root.</summary>
internal sealed class PostgresDataDirectory(PostgresSettings settings, ServerAccount account)
{
    private const string CollectorFile = "current_logfiles";
    private const string RecoveredFile = "ha-recovered";

    internal const string AutoFile = "postgresql.auto.conf";
    internal const string PasswordFile = "ha.pgpass";
    private const string ReservedTimeline = "# reserved by ha\n";

    private static readonly string[] s_recoveryTargets =
        ["recovery_target", "recovery_target_name", "recovery_target_time", "recovery_target_xid", "recovery_target_lsn"];

    private Fork? _fork;
    private long _launchedAt;
    private DateTime? _earlierCollector;

    private sealed record Fork(int Timeline, ulong At);

    public string Path => settings.Data;

    /// <summary>True if the directory contains PostgreSQL data.</summary>
    /// <exception cref="IOException">The directory is unreadable, and so must not be assumed empty.</exception>
    public bool HasData => account.Impersonate(() =>
    {
        try
        {
            _ = File.GetAttributes(PathOf("PG_VERSION"));
            return true;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
        catch (UnauthorizedAccessException)
        {
            throw new IOException($"{account.Name} cannot read {settings.Data}. Run 'chown -R {account.Name}: {settings.Data}'");
        }
    });

    /// <summary>The major version in <c>PG_VERSION</c>; null if there is no data, and 0 if the file does not contain a
    /// number.</summary>
    public int? Version => !HasData ? null
        : int.TryParse(ReadText("PG_VERSION").Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var major)
            ? major : 0;

    /// <summary>True if the data is a base backup that no server has recovered yet.</summary>
    public bool IsBackup => account.Impersonate(() => File.Exists(PathOf("backup_label")));

    /// <summary>True if pg_rewind has run crash recovery on this data, and the server has not been started since. The
    /// data then looks cleanly shut down, but its shutdown checkpoint is not in the new primary's WAL.</summary>
    public bool WasRecoveredForRewind => account.Impersonate(() => File.Exists(PathOf(RecoveredFile)));

    /// <summary>Stores or clears <see cref="WasRecoveredForRewind"/>, so that it outlives the daemon.</summary>
    public void MarkRecoveredForRewind(bool isSet) => account.Impersonate(() =>
    {
        if (isSet)
        {
            DurableFile.Write(PathOf(RecoveredFile), "");
        }
        else if (File.Exists(PathOf(RecoveredFile)))
        {
            File.Delete(PathOf(RecoveredFile));
        }
    });

    /// <summary>The directory of the PostgreSQL binaries for this data's version.</summary>
    public string BinDirectory => settings.BinDirectory ?? PackagedServers.OfHost.BinDirectoryOf(Version);

    /// <summary>Reads the control file. Returns null and an error message if it cannot be read.</summary>
    public (ControlFile? Control, string Error) Control()
    {
        try
        {
            var bytes = new byte[ControlFile.NeededBytes];
            var count = account.Impersonate(() =>
            {
                using var file = File.OpenHandle(PathOf("global/pg_control"), options: FileOptions.None);
                return RandomAccess.Read(file, bytes, 0);
            });
            return ControlFile.TryDecode(bytes.AsSpan(0, count), out var control, out var error)
                ? (control, "") : (null, $"{settings.Data}: {error}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (null, e.Message);
        }
    }

    /// <summary>Returns the state of the data, based on <c>standby.signal</c> and the control file.</summary>
    public DataState State() => !HasData ? DataState.Empty
        : account.Impersonate(() => File.Exists(PathOf("standby.signal"))) ? DataState.Standby
        : Control().Control?.State ?? DataState.PrimaryCrashed;

    /// <summary>Returns the highest timeline among the WAL segment names, or 0 on error. The segments show a new
    /// timeline before the control file does.</summary>
    public int LatestTimeline()
    {
        try
        {
            return account.Impersonate(() => Directory.GetFiles(PathOf("pg_wal")))
                .Select(System.IO.Path.GetFileName)
                .Where(name => name is { Length: 24 })
                .Select(name => int.TryParse(
                    name![..8], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var timeline)
                        ? timeline : 0)
                .DefaultIfEmpty()
                .Max();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    /// <summary>Returns the WAL segment that has a position, or null if it is missing. Call it with the
    /// privileges of the server's account.</summary>
    public FileInfo? SegmentOf(WalPosition at) => Array.Find(
        new DirectoryInfo(PathOf("pg_wal")).GetFiles($"{at.Timeline:X8}{at.Lsn >> 32:X8}????????"),
        file => file.Length > 0
            && file.Name.EndsWith($"{(uint)at.Lsn / file.Length:X8}", StringComparison.Ordinal));

    /// <summary>True if there is a history file for the timeline after the given one. A standby fetches its primary's
    /// history files before any WAL.</summary>
    public bool KnowsTimelineAfter(long timeline) => account.Impersonate(
        () => Directory.EnumerateFiles(PathOf("pg_wal"), "*.history").Any(
            path => string.CompareOrdinal(System.IO.Path.GetFileName(path), $"{timeline:X8}.history") > 0));

    /// <summary>Returns the LSN at which a timeline forked from its parent. Returns null for the first timeline, or if
    /// the history file is not available.</summary>
    public ulong? ForkOf(int timeline)
    {
        if (_fork is { } known && known.Timeline == timeline)
        {
            return known.At;
        }

        try
        {
            var line = ReadText($"pg_wal/{timeline:X8}.history").Split('\n').LastOrDefault(text => text.Contains('\t', StringComparison.Ordinal));
            if (line?.Split('\t') is not [_, var lsn, ..] || !WalPosition.TryParseLsn(lsn, out var fork))
            {
                return null;
            }

            // A timeline history file never changes, so the result can be cached.
            _fork = new Fork(timeline, fork);
            return fork;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Returns the free space of the WAL disk or the data disk, whichever has less.</summary>
    public DiskUse Disk() => DiskSpace.Of(account, PathOf("pg_wal"), settings.Data);

    /// <summary>Returns the path of the libpq password file that holds the replication password.</summary>
    public static string PasswordFileOf(PostgresSettings settings) =>
        System.IO.Path.Combine(settings.Data, PasswordFile);

    /// <summary>The file that receives the server's output until its own logging has started.</summary>
    public string StartLog => PathOf("ha-start.log");

    /// <summary>Makes <see cref="ReadLastError"/> ignore the logs of earlier runs.</summary>
    public void MarkLaunch()
    {
        _launchedAt = account.Impersonate(() => new FileInfo(StartLog) is { Exists: true } log ? log.Length : 0);
        _earlierCollector = CollectorStartedAt;
    }

    /// <summary>Returns the last fatal errors of the server's latest run, or the path of its log if there are
    /// none.</summary>
    public string ReadLastError() =>
        ErrorsIn(StartLog, _launchedAt) is { Length: > 0 } early ? early
        : CollectorLog() is not { } log ? $"see {StartLog}"
        : ErrorsIn(log) is { Length: > 0 } later ? later : $"see {log}";

    /// <summary>Returns what the server has logged since an earlier call, and where its log ends now.</summary>
    /// <param name="end">The earlier call's result; the default value to read nothing.</param>
    public (List<string> Lines, (string? Path, long Length) End) ReadLogAfter((string? Path, long Length) end)
    {
        var path = CollectorLog() ?? StartLog;
        return account.Impersonate(() => new FileInfo(path) is { Exists: true, Length: var length }
            ? (path == end.Path && length > end.Length ? LogFile.LastLines(path, end.Length) : [], (path, length))
            : (new List<string>(), default((string?, long))));
    }

    private DateTime CollectorStartedAt => account.Impersonate(() => File.GetLastWriteTimeUtc(PathOf(CollectorFile)));

    // With logging_collector, the server names its log in a file. A start that fails early leaves the old one there.
    private string? CollectorLog()
    {
        try
        {
            var text = CollectorStartedAt == _earlierCollector ? "" : ReadText(CollectorFile);
            return text.Split('\n').Select(line => line.Split(' ', 2))
                .FirstOrDefault(words => words is ["stderr", _]) is [_, var path] ? PathOf(path) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private string ErrorsIn(string log, long from = 0)
    {
        try
        {
            return StartErrors.In(account.Impersonate(() => LogFile.LastLines(log, from)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The server failed before it created its log.
            return "";
        }
    }

    /// <summary>Writes settings to <c>postgresql.auto.conf</c>.</summary>
    /// <returns>False if the file did not change.</returns>
    public bool Set(params IReadOnlyList<(string Name, string? Value)> values)
    {
        var before = ReadText(AutoFile);
        if (ServerConfiguration.HasSettings(before, values))
        {
            return false;
        }

        var after = ServerConfiguration.WithSettings(before, values);

        // Where a standby connects to is set again after every start, so that change need not delay a failover.
        Write(AutoFile, after, mustSurvive: !values.Any(value => value.Name == "primary_conninfo"));
        return true;
    }

    /// <summary>Creates <c>standby.signal</c>, so that the server next starts as a standby.</summary>
    public void MarkStandby()
    {
        if (!account.Impersonate(() => File.Exists(PathOf("standby.signal"))))
        {
            Write("standby.signal", "");
        }
    }

    /// <summary>Removes the target of a finished point-in-time recovery. Backup tools leave it in the configuration,
    /// where a primary ignores it but a standby would wait for it and then fail.</summary>
    /// <returns>An error message if such a recovery has not finished; otherwise empty.</returns>
    public string ClearRecoveryTarget()
    {
        var main = ReadText(settings.ConfigFile ?? "postgresql.conf");
        var both = $"{main}\n{Settings}";
        if (s_recoveryTargets.Any(name => ServerConfiguration.ValueOf(both, name).Length > 0)
            && account.Impersonate(() => File.Exists(PathOf("recovery.signal"))))
        {
            return $"{settings.Data} is set up for a point-in-time recovery that has not finished (it has recovery.signal and a recovery target). "
                + "Stop the resource with 'ha stop', run PostgreSQL with pg_ctl until it accepts writes, shut it down, and start the resource again";
        }

        // An empty value is written only where needed. It is copied into backups, and would override a later target.
        Set([.. s_recoveryTargets.Select(
            name => (name, ServerConfiguration.ValueOf(main, name).Length > 0 ? "" : null))]);
        return "";
    }

    /// <summary>Makes the next promotion choose a timeline above <paramref name="last"/>. PostgreSQL takes the first
    /// number without a history file, so a restored backup would reuse a number under which other nodes have different
    /// WAL. They would then stream from it, and corrupt their data.</summary>
    public void ReserveTimelines(int current, int last)
    {
        for (var timeline = current + 1; timeline <= last; timeline++)
        {
            var name = $"pg_wal/{timeline:X8}.history";
            if (!account.Impersonate(() => File.Exists(PathOf(name))))
            {
                Write(name, ReservedTimeline);
            }
        }
    }

    /// <summary>Removes the reservations of a promotion that did not happen. The server would try to recover to the
    /// highest of them, and fail to start.</summary>
    public void ReleaseTimelines()
    {
        var names = account.Impersonate(
            () => Directory.Exists(PathOf("pg_wal")) ? Directory.GetFiles(PathOf("pg_wal"), "*.history") : []);
        foreach (var path in names.OrderDescending(StringComparer.Ordinal)
            .TakeWhile(path => ReadText($"pg_wal/{System.IO.Path.GetFileName(path)}") == ReservedTimeline))
        {
            account.Impersonate(() => File.Delete(path));
        }
    }

    /// <summary>Removes the history files of timelines after the given one. A standby fetches them from any primary
    /// that it contacts, and cannot start with them if its data has gone past the fork. It fetches them again if it
    /// needs them.</summary>
    public void ForgetTimelinesAfter(int timeline) => account.Impersonate(() =>
    {
        foreach (var path in Directory.GetFiles(PathOf("pg_wal"), "*.history").Where(path =>
            string.CompareOrdinal(System.IO.Path.GetFileName(path), $"{timeline:X8}.history") > 0))
        {
            File.Delete(path);
        }
    });

    /// <summary>Writes the replication password to the server's password file. In <c>primary_conninfo</c> it would be
    /// visible to anyone who can read the server log.</summary>
    public void WritePasswordFile()
    {
        var text = ServerConfiguration.PasswordLine(settings);
        if (text.Length > 0 && ReadText(PasswordFile) != text)
        {
            Write(PasswordFile, text);
        }
    }

    /// <summary>The tablespace directories outside the data directory.</summary>
    public IReadOnlyList<string> Tablespaces => account.Impersonate(() => !Directory.Exists(PathOf("pg_tblspc")) ? []
        : Directory.GetFileSystemEntries(PathOf("pg_tblspc"))
            .Select(link => new FileInfo(link).LinkTarget)
            .OfType<string>()
            .Where(target => target.StartsWith('/'))
            .ToList());

    /// <summary>Returns an error if a tablespace has lost its files, as when its disk is not mounted; otherwise empty.
    /// PostgreSQL would start, and its recovery would recreate the files without the earlier rows.</summary>
    public string CheckTablespaces() => Tablespaces.FirstOrDefault(path => Version is var major && account.Impersonate(
        () => !Directory.Exists(path) || Directory.GetDirectories(path, $"PG_{major}_*").Length == 0)) is { } empty
            ? $"the tablespace {empty} has no data. Mount its file system. If the data is lost, rebuild this node with 'ha db reclone'" : "";

    /// <summary>Returns an error if the WAL is gone, as when its disk is not mounted; otherwise empty. A standby would
    /// wait for that WAL without accepting connections.</summary>
    public string CheckWal() => LatestTimeline() > 0 || IsBackup ? ""
        : $"{PathOf("pg_wal")} has no WAL. Mount its file system. If the WAL is lost, rebuild this node with 'ha db reclone'";

    /// <summary>The data directory, the WAL directory if it is elsewhere, and the tablespaces.</summary>
    public IReadOnlyList<string> Directories =>
    [
        settings.Data,
        .. account.Impersonate(() => DataCopy.WalDirectoryOf(settings.Data)) is { } log ? [log] : Array.Empty<string>(),
        .. Tablespaces,
    ];

    /// <summary>The latest modification time of the server's configuration file and of Debian's conf.d.</summary>
    public DateTime ConfiguredAt => account.Impersonate(() =>
    {
        var main = settings.ConfigFile ?? PathOf("postgresql.conf");
        var more = System.IO.Path.Combine(System.IO.Path.GetDirectoryName(main)!, "conf.d");
        return (Directory.Exists(more) ? Directory.GetFiles(more) : []).Append(more).Append(main)
            .Max(path => File.GetLastWriteTimeUtc(path));
    });

    /// <summary>Returns the environment variables for the server from the "environment" file (NAME = 'value') that
    /// Debian keeps next to <c>postgresql.conf</c>.</summary>
    public Dictionary<string, string> Environment()
    {
        var path = System.IO.Path.Combine(System.IO.Path.GetDirectoryName(settings.ConfigFile ?? PathOf("")) ?? "/", "environment");
        return settings.ConfigFile is null ? [] : ServerConfiguration.Environment(ReadText(path));
    }

    /// <summary>The contents of <c>postgresql.auto.conf</c>, which both the agent and ALTER SYSTEM write.</summary>
    public string Settings => ReadText(AutoFile);

    /// <summary>The settings with the TLS options that the server's own connections have.</summary>
    public PostgresSettings RemoteSettings
    {
        get
        {
            var options = ServerConfiguration.AddedParameters(Settings);

            // The daemon opens these files as root, so the account must not be able to name one that it cannot read.
            string? Readable(string option, string usual) =>
                PathOf(options.GetValueOrDefault(option) ?? $"{account.Home}/.postgresql/{usual}") is var path
                && account.Impersonate(() => CanRead(path)) ? path : null;
            return settings with
            {
                Tls = new(
                    options.GetValueOrDefault("sslmode"), Readable("sslrootcert", "root.crt"), Readable("sslcert", "postgresql.crt"),
                    Readable("sslkey", "postgresql.key"), options.GetValueOrDefault("sslpassword")),
            };
        }
    }

    private static bool CanRead(string path)
    {
        try
        {
            using var file = File.Exists(path) ? File.OpenHandle(path) : null;
            return file is not null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private string PathOf(string name) => System.IO.Path.Combine(settings.Data, name);

    /// <summary>Returns a file's contents, or empty if it does not exist.</summary>
    public string ReadText(string name) => account.Impersonate(() =>
    {
        try
        {
            return File.ReadAllText(PathOf(name));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return "";
        }
    });

    /// <summary>Replaces a file atomically.</summary>
    public void Write(string name, string text, bool mustSurvive = true) =>
        account.Impersonate(() => DurableFile.Write(PathOf(name), text, mustSurvive));
}
