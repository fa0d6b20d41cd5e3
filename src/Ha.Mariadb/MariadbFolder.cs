using System.Globalization;
using System.Text;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>A server's data folder, as files: read and written with the rights of its account.</summary>
internal sealed class MariadbFolder(MariadbSettings settings, ServerAccount account, string node)
{
    // InnoDB writes its log anew and never grows it, but the binary log does with each row.
    private const long LeastFreeBytes = 64L << 20;
    private const long LongestLogBytes = 16L << 20;
    private const int LastLines = 200;
    private const string MarkFile = "ha-mark";
    private const string LineageFile = "ha-lineage";
    private const string Seed = "ha-seed";
    private const string Complete = "ha-complete";
    private const string Moving = "ha-moving";

    // What a server makes for itself, and what file systems and packages keep there.
    private static readonly string[] s_ownFolders =
        ["mysql", "performance_schema", "sys", "test", "lost+found", Fresh, Seed, Complete, Moving];

    /// <summary>Where a copy is made, until it takes the data's place.</summary>
    public const string Fresh = "ha-new";

    /// <summary>Has <see cref="ServerDialect.FirstStatements"/>.</summary>
    public const string FirstFile = "ha-first.sql";

    private (DataMark? Mark, bool IsRead) _mark;
    private GtidSet? _lineage;

    /// <summary>Where the server has its own data that takes a copy: see <see cref="MysqlCopy"/>.</summary>
    public string SeedFolder => Of(Seed);

    /// <summary>The lineage of the last primary that this data followed or was (<see cref="LineageChecks"/>); null for
    /// none.</summary>
    public GtidSet? Lineage => _lineage ??= account.Files(
        () => File.Exists(Of(LineageFile)) ? GtidSet.Parse(File.ReadAllText(Of(LineageFile))) ?? GtidSet.Empty : null);

    /// <summary>What is in it.</summary>
    public DataKind Kind => account.Files(() =>
        !Directory.Exists(Of("mysql")) || Directory.Exists(Of(Complete)) || Directory.Exists(Of(Moving)) ? DataKind.None
        : Mark is not null ? DataKind.Marked
        : Directory.GetDirectories(settings.Data).Select(path => Path.GetFileName(path))
            .Any(name => !s_ownFolders.Contains(name) && !name.StartsWith('#') && !name.StartsWith('.'))
            ? DataKind.Unmarked : DataKind.Fresh);

    /// <summary>What the agent keeps beside the data; null for nothing.</summary>
    public DataMark? Mark
    {
        get
        {
            if (!_mark.IsRead)
            {
                _mark = (account.Files(
                    () => File.Exists(Of(MarkFile)) ? DataMark.Parse(File.ReadAllText(Of(MarkFile))) : null), true);
            }

            return _mark.Mark;
        }
    }

    /// <summary>Data that no cluster has marked has an identity, too, so that two databases are not taken for
    /// one.</summary>
    public ulong OwnIdentity
    {
        get
        {
            // FNV-1a: a hash that is the same in each run.
            var made = account.Files(() => Directory.GetCreationTimeUtc(Of("mysql")).Ticks);
            var text = string.Create(CultureInfo.InvariantCulture, $"{node} {made}");
            return Encoding.UTF8.GetBytes(text).Aggregate(
                14695981039346656037, (hash, letter) => (hash ^ letter) * 1099511628211) | 1;
        }
    }

    /// <summary>Keeps the mark, on the disk when this returns.</summary>
    public void Write(DataMark mark)
    {
        if (Mark == mark)
        {
            return;
        }

        account.Files(() => WriteTo(Of(MarkFile), mark.Text));
        _mark = (mark, true);
    }

    /// <summary>Keeps the lineage, on the disk when this returns.</summary>
    public void Write(GtidSet lineage)
    {
        if (Lineage != lineage)
        {
            account.Files(() => WriteTo(Of(LineageFile), lineage.Text));
            _lineage = lineage;
        }
    }

    /// <summary>Writes what the server does first: these statements, then those of its configuration's file.</summary>
    public void WriteFirst(string statements, string? configured) => account.Files(() =>
    {
        var text = statements + (configured is { Length: > 0 } ? File.ReadAllText(Of(configured)) : "");

        // The disk may be full.
        if (!File.Exists(Of(FirstFile)) || File.ReadAllText(Of(FirstFile)) != text + "\n")
        {
            WriteTo(Of(FirstFile), text, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    });

    /// <summary>Puts a copy in the place of the data. Whatever ends it in the middle, it can be done again: until it is
    /// done the folder counts as empty, and the copy is whole.</summary>
    /// <param name="mark">The copy's; null to go on with one that was complete before.</param>
    public bool PutInPlace(DataMark? mark)
    {
        (_mark, _lineage) = (default, null);
        if (mark is not null)
        {
            WriteTo(Path.Combine(Of(Fresh), MarkFile), mark.Text);
            Directory.Move(Of(Fresh), Of(Complete));
        }

        FolderPlace.Take(
            settings.Data, Complete, name => !name.StartsWith("debian-", StringComparison.Ordinal), MarkFile);
        return true;
    }

    /// <summary>A copy was complete before something came between: it need only take its place.</summary>
    public bool HasCopy => account.Files(() => Directory.Exists(Of(Complete)) || Directory.Exists(Of(Moving)));

    /// <summary>Makes room for a copy.</summary>
    public string BeginCopy() => account.Files(() =>
    {
        if (Directory.Exists(Of(Fresh)))
        {
            Directory.Delete(Of(Fresh), recursive: true);
        }

        return Directory.CreateDirectory(Of(Fresh)).FullName;
    });

    /// <summary>What a person must know of the disk; empty while there is room.</summary>
    public string Space() => DiskSpace.Warning(account, settings.Data, LeastFreeBytes);

    /// <summary>Where the server writes, unless its configuration names a log.</summary>
    public string StartLog => Of("ha-start.log");

    /// <summary>Begins the log anew once it is long: nobody else would.</summary>
    public void TurnLog() => account.Files(() =>
    {
        if (File.Exists(StartLog) && new FileInfo(StartLog).Length > LongestLogBytes)
        {
            File.Move(StartLog, StartLog + ".1", overwrite: true);
        }
    });

    /// <summary>Why the server ended, as it said itself; where its log is, if it said nothing there.</summary>
    public string LastWords()
    {
        try
        {
            var lines = account.Files(() => File.ReadLines(StartLog).TakeLast(LastLines).ToList());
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

    private string Of(string name) => Path.Combine(settings.Data, name);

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
