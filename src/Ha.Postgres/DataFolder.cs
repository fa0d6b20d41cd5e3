using System.Globalization;
using System.Text;
using Ha.Resources.Database;

namespace Ha.Postgres;

/// <summary>A server's data folder, as files. All of them are the account's, which may have put anything there: they
/// are read and written with its rights.</summary>
internal sealed class DataFolder(PostgresSettings settings, ServerAccount account)
{
    // Four pieces of the log, as they are where nobody has set another size.
    private const long LeastFreeBytes = 64L << 20;
    private const string AutoFile = "postgresql.auto.conf";
    internal const string PasswordFile = "ha.pgpass";

    // Of a log that nobody cuts only the end says why the server ended.
    private const int LastLines = 100;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private Fork? _fork;

    private sealed record Fork(int Timeline, ulong At);

    /// <summary>Where it is.</summary>
    public string Path => settings.Data;

    /// <summary>There is data in it.</summary>
    /// <exception cref="IOException">That cannot be known: what nobody can read is not empty.</exception>
    public bool HasData => account.Files(() =>
    {
        try
        {
            _ = File.GetAttributes(Of("PG_VERSION"));
            return true;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
        catch (UnauthorizedAccessException)
        {
            throw new IOException($"{account.Name} cannot read {settings.Data}: chown -R {account.Name}: {settings.Data}");
        }
    });

    /// <summary>Major version of the data; null without data, and 0 where it is none that PostgreSQL writes.</summary>
    public int? Version => !HasData ? null
        : int.TryParse(ReadText("PG_VERSION").Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var major)
            ? major : 0;

    /// <summary>Folder of the programs for this data.</summary>
    public string Programs => settings.Programs ?? ServerVersions.ProgramsOf(Version);

    /// <summary>What the control file says; null, with the reason, where it cannot be read.</summary>
    public (ControlFile? Control, string Error) Control()
    {
        try
        {
            var bytes = new byte[ControlFile.NeededBytes];
            var count = account.Files(() =>
            {
                using var file = File.OpenHandle(Of("global/pg_control"), options: FileOptions.None);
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

    /// <summary>What the data is.</summary>
    public DataState State() => !HasData ? DataState.Empty
        : account.Files(() => File.Exists(Of("standby.signal"))) ? DataState.Standby
        : Control().Control?.State ?? DataState.PrimaryCrashed;

    /// <summary>The latest timeline of which there is a piece of the log: the folder knows it before the control file
    /// does.</summary>
    public int LatestTimeline()
    {
        try
        {
            return account.Files(() => Directory.GetFiles(Of("pg_wal")))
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

    /// <summary>Where a timeline left the one before it; null for the first, or where that is not known here.</summary>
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

            // What is written there once stays so.
            _fork = new Fork(timeline, fork);
            return fork;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>What a person must know of the disks that the server writes to; empty while there is room.</summary>
    public string Space() => DiskSpace.Warning(account, Of("pg_wal"), LeastFreeBytes) is { Length: > 0 } full ? full
        : DiskSpace.Warning(account, settings.Data, LeastFreeBytes);

    /// <summary>Where the replication password is.</summary>
    public static string PasswordFileOf(PostgresSettings settings) =>
        System.IO.Path.Combine(settings.Data, PasswordFile);

    /// <summary>Where the server writes until its own log is open.</summary>
    public string StartLog => Of("ha-start.log");

    /// <summary>Why the server ended, as it said itself; where its log is, if it said nothing there.</summary>
    public string LastWords()
    {
        var words = new List<string>();
        try
        {
            foreach (var line in account.Files(() => File.ReadLines(StartLog).TakeLast(LastLines).ToList()))
            {
                var at = new[] { "FATAL: ", "PANIC: ", "DETAIL: " }
                    .Select(word => line.IndexOf(word, StringComparison.Ordinal)).Max();
                if (at >= 0)
                {
                    words.Add(line[at..]);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It did not even come that far.
        }

        return words.Count == 0 ? $"see {StartLog}" : string.Join(' ', words.TakeLast(2));
    }

    /// <summary>Sets the cluster's settings.</summary>
    /// <returns>False where they were so already.</returns>
    public bool Set(params IReadOnlyList<(string Name, string? Value)> values)
    {
        var before = ReadText(AutoFile);
        var after = ServerConfiguration.WithSettings(before, values);
        if (after == before)
        {
            return false;
        }

        Write(AutoFile, after);
        return true;
    }

    /// <summary>Lets the next start be one of a standby.</summary>
    public void MarkStandby()
    {
        if (!account.Files(() => File.Exists(Of("standby.signal"))))
        {
            Write("standby.signal", "");
        }
    }

    /// <summary>Keeps the replication password where the server looks for it. Among its settings everybody who reads
    /// its log would find it.</summary>
    public void KeepPassword()
    {
        var text = ServerConfiguration.PasswordLine(settings);
        if (text.Length > 0 && ReadText(PasswordFile) != text)
        {
            Write(PasswordFile, text);
        }
    }

    /// <summary>Folders that this data has elsewhere.</summary>
    public IReadOnlyList<string> Tablespaces => account.Files(() => !Directory.Exists(Of("pg_tblspc")) ? []
        : Directory.GetFileSystemEntries(Of("pg_tblspc"))
            .Select(link => new FileInfo(link).LinkTarget)
            .OfType<string>()
            .Where(target => target.StartsWith('/'))
            .ToList());

    /// <summary>When the server's configuration file was written.</summary>
    public DateTime ConfiguredAt =>
        account.Files(() => File.GetLastWriteTimeUtc(settings.ConfigFile ?? Of("postgresql.conf")));

    /// <summary>Settings for the server's environment, which Debian keeps beside its configuration: NAME =
    /// 'value'.</summary>
    public Dictionary<string, string> Environment()
    {
        var path = System.IO.Path.Combine(System.IO.Path.GetDirectoryName(settings.ConfigFile ?? Of("")) ?? "/", "environment");
        return settings.ConfigFile is null ? [] : ServerConfiguration.Environment(ReadText(path));
    }

    /// <summary>The settings that were written by the cluster and by ALTER SYSTEM.</summary>
    public string Settings => ReadText(AutoFile);

    private string Of(string name) => System.IO.Path.Combine(settings.Data, name);

    // Empty where there is no such file.
    private string ReadText(string name) => account.Files(() =>
    {
        try
        {
            return File.ReadAllText(Of(name));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return "";
        }
    });

    private void Write(string name, string text) => account.Files(() =>
    {
        var (path, next) = (Of(name), Of(name) + ".ha");
        File.Delete(next);
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = OwnerOnly,
        };
        using (var file = new FileStream(next, options))
        {
            file.Write(Encoding.UTF8.GetBytes(text));
        }

        File.Move(next, path, overwrite: true);
    });
}
