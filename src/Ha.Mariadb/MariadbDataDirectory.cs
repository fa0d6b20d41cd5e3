using System.Globalization;
using System.Text;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>The files in a MariaDB or MySQL data directory. They are read and written with the privileges of the
/// server's account.</summary>
internal sealed class MariadbDataDirectory(MariadbSettings settings, ServerAccount account, string node)
{
    // The InnoDB redo log is reused and does not grow, but the binlog needs more space for every row.
    private const long MinFreeBytes = 64L << 20;
    private const long MaxLogBytes = 16L << 20;
    private const int LastLines = 200;
    private const string MarkerFile = "ha-mark";
    private const string LineageFile = "ha-lineage";
    private const string Seed = "ha-seed";
    private const string Complete = "ha-complete";
    private const string Moving = "ha-moving";

    // Subdirectories that are not user databases: they are created by the server, the file system, the package or this
    // agent.
    private static readonly string[] s_systemDirectories =
        ["mysql", "performance_schema", "sys", "test", "lost+found", StagingName, Seed, Complete, Moving];

    /// <summary>The subdirectory in which a copy is assembled before it replaces the data.</summary>
    public const string StagingName = "ha-new";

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
        : Directory.GetDirectories(settings.Data).Select(path => Path.GetFileName(path))
            .Any(name => !s_systemDirectories.Contains(name) && !name.StartsWith('#') && !name.StartsWith('.'))
            ? DataKind.Unmarked : DataKind.Fresh);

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

    /// <summary>Writes the lineage file and flushes it to disk.</summary>
    public void Write(GtidSet lineage)
    {
        if (Lineage != lineage)
        {
            account.Impersonate(() => WriteTo(PathOf(LineageFile), lineage.Text));
            _lineage = lineage;
        }
    }

    /// <summary>Writes the server's init file: the given statements, followed by those of the <c>init-file</c> in the
    /// server's configuration, if any.</summary>
    public void WriteInitFile(string statements, string? configured) => account.Impersonate(() =>
    {
        var text = statements + (configured is { Length: > 0 } ? File.ReadAllText(PathOf(configured)) : "");

        // Skip the write if the file is unchanged, so that the server can start even when the disk is full.
        if (!File.Exists(PathOf(InitFile)) || File.ReadAllText(PathOf(InitFile)) != text + "\n")
        {
            WriteTo(PathOf(InitFile), text, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    });

    /// <summary>Replaces the data with the finished copy. An interrupted call can be repeated: until the replacement
    /// completes, the directory counts as empty and the copy stays intact.</summary>
    /// <param name="marker">The contents of the copy's marker file, or null to resume an interrupted
    /// replacement.</param>
    public bool PutInPlace(MariadbMarker? marker)
    {
        (_marker, _lineage) = (default, null);
        if (marker is not null)
        {
            WriteTo(Path.Combine(PathOf(StagingName), MarkerFile), marker.Text);
            Directory.Move(PathOf(StagingName), PathOf(Complete));
        }

        DataDirectorySwap.ReplaceContents(
            settings.Data, Complete, name => !name.StartsWith("debian-", StringComparison.Ordinal), MarkerFile);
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

    /// <summary>Returns a warning if the disk is nearly full, otherwise empty.</summary>
    public string DiskWarning() => DiskSpace.Warning(account, settings.Data, MinFreeBytes);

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

    /// <summary>Returns the errors that the server logged since its last start, or a pointer to its log if there are
    /// none.</summary>
    public string ReadLastError()
    {
        try
        {
            var lines = account.Impersonate(() => File.ReadLines(StartLog).TakeLast(LastLines).ToList());
            var at = lines.FindLastIndex(line => line.Contains(" as process ", StringComparison.Ordinal));
            var errors = lines.Skip(at + 1)
                .Select(line => line.IndexOf("[ERROR] ", StringComparison.Ordinal) is var word and >= 0 ? line[(word + 8)..] : "")
                .Where(line => line.Length > 0 && line != "Aborting")
                .Take(2).ToList();
            return errors.Count > 0 ? SafeText.Of(string.Join("; ", errors)) : $"see {StartLog}, or the log that its configuration names";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"see the log that its configuration names";
        }
    }

    private string PathOf(string name) => Path.Combine(settings.Data, name);

    private static void WriteTo(string path, string text, UnixFileMode? mode = null)
    {
        var next = path + ".new";
        using (var file = new FileStream(
            next, new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, UnixCreateMode = mode }))
        {
            file.Write(Encoding.UTF8.GetBytes(text + "\n"));
            file.Flush(flushToDisk: true);
        }

        File.Move(next, path, overwrite: true);
    }
}
