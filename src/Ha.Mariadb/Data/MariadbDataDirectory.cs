using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.Mariadb.Replication;
using Ha.Mariadb.Server;
using Ha.Mariadb.Settings;
using Ha.Resources.Agents;

namespace Ha.Mariadb.Data;

/// <summary>The files in a MariaDB or MySQL data directory. They are read and written with the privileges of the
/// server's account.</summary>
internal sealed partial class MariadbDataDirectory(MariadbSettings settings, ServerAccount account, string node)
{
    private const long MaxLogBytes = 16L << 20;
    private const string MarkerFile = "ha-mark";
    private const string LineageFile = "ha-lineage";
    private const string ReachedFile = "ha-reached";
    private const string Seed = "ha-seed";
    private const string Complete = "ha-complete";
    private const string Moving = "ha-moving";

    // Subdirectories that are not user databases: they are created by the server, the file system, the package or this
    // agent.
    private static readonly string[] s_systemDirectories =
        ["mysql", "performance_schema", "sys", "lost+found", StagingName, Seed, Complete, Moving];

    /// <summary>The subdirectory in which a copy is assembled before it replaces the data.</summary>
    public const string StagingName = DataDirectorySwap.StagingName;

    /// <summary>The name of the init file that contains <see cref="ServerDialect.InitFileSql"/>.</summary>
    public const string InitFile = "ha-first.sql";

    private (MariadbMarker? Mark, bool IsRead) _marker;
    private GtidSet? _lineage;

    /// <summary>The data directory of the temporary server that receives a clone; see
    /// <see cref="MysqlCopy"/>.</summary>
    public string SeedDirectory => PathOf(Seed);

    /// <summary>The stored GTID set that contains all transactions allowed in this data (the lineage; see
    /// <see cref="LineageChecks"/>). It comes from the primary that the server last replicated from, or from the server
    /// itself if it was the primary. Null if none is stored.</summary>
    public GtidSet? Lineage => _lineage ??= account.Impersonate(
        () => File.Exists(PathOf(LineageFile)) ? GtidSet.Parse(File.ReadAllText(PathOf(LineageFile)))
            ?? GtidSet.Empty : null);

    /// <summary>The kind of data that the directory contains.</summary>
    public DataKind Kind => account.Impersonate(() =>
        !Directory.Exists(PathOf("mysql")) || Directory.Exists(PathOf(Complete)) || Directory.Exists(PathOf(Moving)) ? DataKind.None
        : Marker is not null ? DataKind.Marked
        : UserDatabases().Count > 0 ? DataKind.Unmarked : DataKind.Fresh);

    /// <summary>The names of the directories of user databases.</summary>
    public IReadOnlyList<string> Databases => account.Impersonate(UserDatabases);

    /// <summary>The host from which this MariaDB data replicated with GTIDs, according to <c>master.info</c>; null if
    /// there is none.</summary>
    public string? ConfiguredSource => Source is { UsesGtids: true } source ? source.Host : null;

    /// <summary>The replication source in <c>master.info</c>; null if there is none.</summary>
    public (string Host, bool UsesGtids)? Source => account.Impersonate(() => File.Exists(PathOf("master.info"))
        && File.ReadAllLines(PathOf("master.info")) is [_, _, _, { Length: > 0 } host, ..] lines
            ? (host, lines.Any(line => line is "using_gtid=1" or "using_gtid=2")) : default((string, bool)?));

    /// <summary>True if a copy would contain this entry of a data directory. Logs are not copied.</summary>
    public static bool IsCopied(string name) => name != StagingName && !LogName().IsMatch(name);

    /// <summary>Forgets the cached marker, because the administrator may have replaced the files.</summary>
    public void Forget() => (_marker, _lineage) = (default, null);

    /// <summary>The contents of the agent's marker file, or null if there is none.</summary>
    public MariadbMarker? Marker
    {
        get
        {
            if (!_marker.IsRead)
            {
                _marker = (account.Impersonate(
                    () => File.Exists(PathOf(MarkerFile)) ? MariadbMarker.Parse(
                        File.ReadAllText(PathOf(MarkerFile))) : null),
                    true);
            }

            return _marker.Mark;
        }
    }

    /// <summary>A database identifier derived from the node name and the data's creation time. It is used until the
    /// data has a <see cref="MariadbMarker"/> file, so that two unrelated databases are not mistaken for the same
    /// one.</summary>
    public ulong OwnIdentity
    {
        get
        {
            // FNV-1a is used because, unlike string.GetHashCode, it gives the same result in every process.
            var made = account.Impersonate(() => Directory.GetCreationTimeUtc(PathOf("mysql")).Ticks);
            var text = string.Create(CultureInfo.InvariantCulture, $"{node} {made}");
            return Encoding.UTF8.GetBytes(text).Aggregate(
                14695981039346656037, (hash, letter) => (hash ^ letter) * 1099511628211) | 1;
        }
    }

    /// <summary>Writes the marker file and flushes it to disk.</summary>
    public void Write(MariadbMarker marker)
    {
        if (Marker == marker)
        {
            return;
        }

        account.Impersonate(() => WriteTo(PathOf(MarkerFile), marker.Text));
        _marker = (marker, true);
    }

    /// <summary>Prepares <see cref="CompleteMarker"/>, which then cannot fail for lack of space.</summary>
    public void Stage(MariadbMarker marker) =>
        account.Impersonate(() => DurableFile.Stage(PathOf(MarkerFile), marker.Text + "\n"));

    /// <summary>Puts the marker that was given to <see cref="Stage"/> into effect.</summary>
    public void CompleteMarker(MariadbMarker marker)
    {
        account.Impersonate(() => DurableFile.Complete(PathOf(MarkerFile)));
        _marker = (marker, true);
    }

    /// <summary>Writes the lineage file and flushes it to disk.</summary>
    public void Write(GtidSet lineage)
    {
        if (Lineage != lineage)
        {
            account.Impersonate(() => WriteTo(PathOf(LineageFile), lineage.Text));
            _lineage = lineage;
        }
    }

    /// <summary>Returns the number that <see cref="WriteReached"/> stored for a promotion, or 0.</summary>
    public ulong ReadReached(string promotion) => account.Impersonate(() =>
        File.Exists(PathOf(ReachedFile))
        && File.ReadAllText(PathOf(ReachedFile)).TrimEnd().Split(' ', 2) is [var digits, var id]
        && id == promotion && ulong.TryParse(digits, CultureInfo.InvariantCulture, out var number) ? number : 0);

    /// <summary>Stores the highest transaction number of a primary, for the next daemon. The file is not synced,
    /// because after a crash there is a new promotion, and the number no longer applies.</summary>
    public void WriteReached(string promotion, ulong number) => account.Impersonate(() =>
    {
        // Overwriting in place needs no new block on a full disk, and does not make the file system flush the file.
        using var file = File.OpenHandle(PathOf(ReachedFile), FileMode.OpenOrCreate, FileAccess.Write);
        var bytes = Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{number:D20} {promotion}\n"));
        RandomAccess.Write(file, bytes, 0);
        RandomAccess.SetLength(file, bytes.Length);
    });

    /// <summary>Writes the server's init file: the given statements, followed by those of the <c>init-file</c> in the
    /// server's configuration, if any.</summary>
    public void WriteInitFile(string statements, string? configured) => account.Impersonate(() =>
    {
        var text = statements + (configured is { Length: > 0 } ? File.ReadAllText(PathOf(configured)) : "");

        // Skip the write if the file is unchanged, so that the server can start even when the disk is full.
        if (!File.Exists(PathOf(InitFile)) || File.ReadAllText(PathOf(InitFile)) != text + "\n")
        {
            WriteTo(PathOf(InitFile), text);
        }
    });

    /// <summary>Replaces the data with the finished copy. An interrupted call can be repeated: until the replacement
    /// completes, the directory counts as empty and the copy stays intact.</summary>
    /// <param name="marker">The contents of the copy's marker file, or null to resume an interrupted
    /// replacement.</param>
    /// <param name="keptName">The name for the old data; see <see cref="KeptData"/>.</param>
    /// <param name="layout">Locates the old data's logs, which are moved aside with it.</param>
    public bool PutInPlace(MariadbMarker? marker, string keptName, ServerLayout layout)
    {
        Forget();
        if (marker is not null)
        {
            // mbstream does not sync what it unpacks, so a power failure would leave a complete copy with empty files.
            DurableFile.SyncTree(PathOf(StagingName));
            WriteTo(Path.Combine(PathOf(StagingName), MarkerFile), marker.Text);
            Directory.Move(PathOf(StagingName), PathOf(Complete));
        }

        KeptData.Replace(settings.Data, keptName, name =>
        {
            layout.MoveLogsAside(name);
            DataDirectorySwap.ReplaceContents(
                settings.Data, Complete, IsDatabaseEntry, MarkerFile, KeptData.Inside(settings.Data, name));
        });
        Forget();
        return true;
    }

    /// <summary>True if a complete copy exists whose installation was interrupted, so that only
    /// <see cref="PutInPlace"/> remains to be done.</summary>
    public bool HasCopy =>
        account.Impersonate(() => Directory.Exists(PathOf(Complete)) || Directory.Exists(PathOf(Moving)));

    /// <summary>Creates an empty staging directory for a copy and returns its path.</summary>
    public string BeginCopy() => account.Impersonate(() =>
    {
        if (Directory.Exists(PathOf(StagingName)))
        {
            Directory.Delete(PathOf(StagingName), recursive: true);
        }

        return Directory.CreateDirectory(PathOf(StagingName)).FullName;
    });

    /// <summary>Deletes an incomplete copy.</summary>
    public void DiscardCopy() => account.Impersonate(() => DataDirectorySwap.Delete(PathOf(StagingName)));

    /// <summary>The file that receives the server's output unless its configuration names an error log.</summary>
    public string StartLog => PathOf("ha-start.log");

    /// <summary>Rotates the start log when it is too large. No logrotate configuration covers this file.</summary>
    public void RotateLog() => account.Impersonate(() =>
    {
        if (File.Exists(StartLog) && new FileInfo(StartLog).Length > MaxLogBytes)
        {
            File.Move(StartLog, StartLog + ".1", overwrite: true);
        }
    });

    /// <summary>Returns the first errors after the last start in a server's log, without their SQL.</summary>
    internal static List<string> ErrorsOfLastRun(List<string> lines) => lines
        .Skip(lines.FindLastIndex(line => line.Contains(" as process ", StringComparison.Ordinal)) + 1)
        .Select(line => line.Split("[ERROR] ", 2) is [_, var error] ? ServerDialect.WithoutData(error) : "")
        .Where(error => error.Length > 0 && error != "Aborting")
        .Take(2).ToList();

    /// <summary>Returns the errors that the server logged since its last start, or a pointer to its log if there are
    /// none.</summary>
    /// <param name="errorLog">The configured error log, which the RPMs have by default; null for none. Errors from
    /// before the server opens it are in <see cref="StartLog"/>.</param>
    public string ReadLastError(string? errorLog)
    {
        try
        {
            var errors = ErrorsOfLastRun(account.Impersonate(() => LogFile.LastLines(
                errorLog is not null && File.GetLastWriteTimeUtc(errorLog) >= File.GetLastWriteTimeUtc(StartLog)
                    ? errorLog : StartLog)));
            return errors.Count > 0 ? SafeText.Of(string.Join("; ", errors)) : $"see {StartLog} or {errorLog ?? "the server's error log"}";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "see the server's error log";
        }
    }

    private string PathOf(string name) => Path.Combine(settings.Data, name);

    private static void WriteTo(string path, string text) => DurableFile.Write(path, text + "\n");

    // Some packages create an empty database named test. It counts as user data as soon as it has a table.
    private List<string> UserDatabases() =>
    [
        .. Directory.GetDirectories(settings.Data).Select(path => Path.GetFileName(path))
            .Where(
                name => !s_systemDirectories.Contains(name) && name[0] is not ('#' or '.') && IsDatabaseDirectory(name)
                && (name != "test" || Directory.GetFiles(PathOf(name)).Any(path => Path.GetFileName(path) != "db.opt")))
            .Order(StringComparer.Ordinal),
    ];

    // MySQL keeps nothing in the directory of a database without tables.
    private bool IsDatabaseDirectory(string name) => Directory.GetFileSystemEntries(PathOf(name)) is var entries
        && (entries.Length == 0 || entries.Any(path => TableFile().IsMatch(path)));

    // Any other entry, such as a TLS key, belongs to this host and stays when the data is replaced.
    private bool IsDatabaseEntry(string name) => Directory.Exists(PathOf(name))
        ? name[0] == '#' || s_systemDirectories.Contains(name) || IsDatabaseDirectory(name)
        : LogName().IsMatch(name) || ServerFile().IsMatch(name)
            || (File.Exists(Path.Combine(PathOf(Complete), name)) && !name.StartsWith("debian-", StringComparison.Ordinal));

    [GeneratedRegex(@"(/db\.opt|\.(frm|ibd|isl|sdi|MYD|MAD|CSV|ARZ))\z")]
    private static partial Regex TableFile();

    [GeneratedRegex(@"\.(\d{6,}(\.idx)?|index|state)\z")]
    private static partial Regex LogName();

    [GeneratedRegex(@"\A(#|ib_|ibdata|ibtmp|undo_?\d|aria_log|ddl_recovery|xtrabackup_|mariadb_backup_|(multi-)?master.*\.info\z"
        + @"|relay-log.*\.info\z|(auto|mysqld-auto|backup-my)\.cnf\z|tc\.log\z|ha-(mark|lineage|reached|running|inherited)\z|(.*\.)?ha-stamp\z|.*\.ib[du]\z)")]
    private static partial Regex ServerFile();
}
