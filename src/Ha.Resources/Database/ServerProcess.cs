using System.Globalization;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Database;

/// <summary>The processes of one server, by whatever name and path it was started, that work in its data folder,
/// whatever path leads there. A number in a lock file proves nothing, since the kernel uses numbers again.</summary>
/// <param name="data">The data folder.</param>
/// <param name="account">Whose it is.</param>
/// <param name="programs">Names of the server's program; null for PostgreSQL's.</param>
internal sealed class ServerProcess(string data, ServerAccount account, string[]? programs = null) : IDisposable
{
    // Some distributions start the first process by its old name, and EnterpriseDB's server has one of its own.
    private static readonly string[] s_programs = ["postgres", "postmaster", "edb-postgres", "edb-postmaster"];

    private readonly string[] _programs = programs ?? s_programs;

    // A server that answers nobody: it works in the data while pg_rewind or a person repairs it.
    private static readonly string[] s_alone = ["--single", "--boot", "--check"];

    // How often a watch looks whether it is still wanted.
    private const int WatchMs = 1000;

    private int _descriptor = -1;

    /// <summary>Its first process; 0 for none.</summary>
    public int Id { get; private set; }

    /// <summary>It is there. Looks at the process that was found before; costs a system call.</summary>
    public bool IsAlive()
    {
        if (_descriptor >= 0)
        {
            unsafe
            {
                // The descriptor becomes readable when the process has ended, also while nobody has reaped it.
                var entry = new NativeProcess.PollEntry { Descriptor = _descriptor, Events = NativeProcess.PollIn };
                if (NativeProcess.Poll(&entry, 1, 0) == 0)
                {
                    return true;
                }
            }

            Dispose();
        }

        return false;
    }

    /// <summary>Looks for it: by its lock file, and among all processes where there is none, since the file can be gone
    /// while the server goes on.</summary>
    public bool Find()
    {
        if (IsAlive())
        {
            return true;
        }

        var named = LockedBy();
        if ((named is { } number && IsOurs(number) ? number : First(named)) is not { } id)
        {
            return false;
        }

        _descriptor = (int)NativeProcess.SystemCall(NativeProcess.PidfdOpenCall, id, 0);
        Id = _descriptor >= 0 ? id : 0;
        return IsAlive();
    }

    /// <summary>Tells once when a process has ended: within a millisecond, since the kernel says so.</summary>
    /// <param name="id">The process.</param>
    /// <param name="ended">Told on a thread of its own.</param>
    /// <param name="cancel">Ends the watching.</param>
    public static void TellEnd(int id, Action ended, CancellationToken cancel) => _ = Task.Factory.StartNew(
        () =>
        {
            var descriptor = (int)NativeProcess.SystemCall(NativeProcess.PidfdOpenCall, id, 0);
            if (descriptor < 0)
            {
                ended();
                return;
            }

            while (!cancel.IsCancellationRequested)
            {
                unsafe
                {
                    var entry = new NativeProcess.PollEntry { Descriptor = descriptor, Events = NativeProcess.PollIn };
                    if (NativeProcess.Poll(&entry, 1, WatchMs) > 0)
                    {
                        ended();
                        break;
                    }
                }
            }

            _ = NativeProcess.Close(descriptor);
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Sends a signal to its first process.</summary>
    public void Signal(int signal)
    {
        if (IsAlive())
        {
            _ = NativeProcess.SendSignal(Id, signal);
        }
    }

    /// <summary>All its processes that live.</summary>
    public List<int> All() => FileStatus.Of(data) is { } folder ? Numbers().Where(id => IsIn(id, folder)).ToList() : [];

    /// <summary>One was begun, and does not work in its data folder yet: pg_ctl's child becomes a shell, and that the
    /// server.</summary>
    public bool IsBegun() => Numbers().Any(id => TitleOf(id) is var title
        && title.Contains(data, StringComparison.Ordinal) && title.Contains("-D", StringComparison.Ordinal)
        && !IsOurs(id)
        && (title.StartsWith("/bin/sh\0-c\0exec ", StringComparison.Ordinal)
            || Path.GetFileName(title.Split('\0')[0]) is var name && (name == "pg_ctl" || s_programs.Contains(name))));

    /// <summary>Another server that runs on this host and has this folder as a tablespace; null for none.</summary>
    public int? UserOf(string tablespace)
    {
        if (FileStatus.Of(tablespace) is not { } space || FileStatus.Of(data) is not { } own)
        {
            return null;
        }

        return Numbers()
            .Where(id => IsServer(id) && FileStatus.Of($"/proc/{id}/cwd") is { } folder && !folder.IsSameAs(own))
            .Where(id => TablespacesOf(id).Any(used => used.IsSameAs(space)))
            .Select(id => (int?)id)
            .FirstOrDefault();
    }

    private static IEnumerable<int> Numbers() => Directory.EnumerateDirectories("/proc")
        .Select(path => int.TryParse(
            Path.GetFileName(path), NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : 0)
        .Where(id => id > 0);

    // As that server sees them: it may run in a container.
    private static List<FileStatus> TablespacesOf(int id)
    {
        try
        {
            return Directory.GetFileSystemEntries($"/proc/{id}/cwd/pg_tblspc")
                .Select(link => File.ResolveLinkTarget(link, returnFinalTarget: false))
                .Select(target => target is null ? null : FileStatus.Of($"/proc/{id}/root{target.FullName}"))
                .OfType<FileStatus>()
                .ToList();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    // Where there is a lock file, the one that has this number in its container: an orphan of a server that was killed
    // looks like a first process until it has a title. Where there is none, the one that is nobody's child among them.
    private int? First(int? named)
    {
        var all = All();
        return all.Where(id => named is { } number ? NumberWithin(id) == number
                : TitleOf(id) is var title && !title.StartsWith("postgres: ", StringComparison.Ordinal)
                    && !title.Split('\0').Any(s_alone.Contains) && !all.Contains(ParentOf(id)))
            .Select(id => (int?)id)
            .FirstOrDefault();
    }

    private static int NumberWithin(int id)
    {
        try
        {
            var line = File.ReadLines($"/proc/{id}/status")
                .FirstOrDefault(line => line.StartsWith("NSpid:", StringComparison.Ordinal));
            return int.TryParse(line?.Split('\t')[^1], CultureInfo.InvariantCulture, out var number) ? number : 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    /// <summary>Titles of those of its processes that have a word in it; empty for none.</summary>
    public string TitlesOf(string word) => string.Join(
        '\n',
        All().Where(id => id != Id).Select(TitleOf).Where(title => title.Contains(word, StringComparison.Ordinal)));

    /// <summary>Sends a signal to those of its processes whose title has a word.</summary>
    public void SignalChildren(int signal, string word)
    {
        foreach (var id in All().Where(id => id != Id && TitleOf(id).Contains(word, StringComparison.Ordinal)))
        {
            _ = NativeProcess.SendSignal(id, signal);
        }
    }

    /// <summary>Wakes the process that replays the log, which may sleep between two looks for a primary. Without a
    /// line in the server's log, as a reload would leave.</summary>
    public void WakeStartup()
    {
        const int hangUp = 1;
        if (!IsAlive() || Children() is not { } children)
        {
            Signal(hangUp);
            return;
        }

        foreach (var id in children.Where(id => TitleOf(id).Contains("startup", StringComparison.Ordinal)))
        {
            _ = NativeProcess.SendSignal(id, hangUp);
        }
    }

    /// <summary>A child of its first process has one of these words in its title, or that cannot be known.</summary>
    public bool HasChild(params string[] words) => Children() is not { } children
        || children.Any(id => words.Any(word => TitleOf(id).Contains(word, StringComparison.Ordinal)));

    /// <summary>Kills what a first process that ended has left behind, and does not wait for it: from then on nothing
    /// of that server does anything, though the kernel still clears its memory up. Spares a new server.</summary>
    public void KillOrphans() => All()
        .Where(id => TitleOf(id).StartsWith("postgres: ", StringComparison.Ordinal) && !IsServer(ParentOf(id)))
        .ToList()
        .ForEach(id => _ = NativeProcess.SendSignal(id, NativeProcess.Kill));

    /// <summary>Ends all of them at once, and waits until none is left.</summary>
    /// <returns>False where one did not go: the kernel holds it.</returns>
    public async Task<bool> KillAll(TimeProvider time, TimeSpan limit)
    {
        for (var began = time.GetTimestamp(); ;)
        {
            var left = All();
            if (left.Count == 0)
            {
                Dispose();
                return true;
            }

            left.ForEach(id => _ = NativeProcess.SendSignal(id, NativeProcess.Kill));
            if (time.GetElapsedTime(began) > limit)
            {
                return false;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(2), time).ConfigureAwait(false);
        }
    }

    /// <summary>Removes lock files that no process of this server holds: after a crash they stand in the way of the
    /// next start, and their number may be another program's by now.</summary>
    public void RemoveStaleLocks(string socketFolder, int port)
    {
        if (All().Count > 0)
        {
            return;
        }

        var socket = Path.Combine(socketFolder, string.Create(CultureInfo.InvariantCulture, $".s.PGSQL.{port}"));
        var isStale = Holder(socket + ".lock") is { } holder && !IsServer(holder);
        account.Files(() =>
        {
            File.Delete(Path.Combine(data, "postmaster.pid"));
            if (isStale)
            {
                File.Delete(socket + ".lock");
                File.Delete(socket);
            }
        });
    }

    /// <summary>The number in the lock file that is not held by a process of this server; null for none.</summary>
    public int? StaleLock() => LockedBy() is { } id && !IsOurs(id) ? id : null;

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_descriptor >= 0)
        {
            _ = NativeProcess.Close(_descriptor);
            _descriptor = -1;
            Id = 0;
        }
    }

    private int? LockedBy() => Holder(Path.Combine(data, "postmaster.pid"));

    /// <summary>The process that a lock file names; null for none.</summary>
    public int? Holder(string path) => account.Files(() => Number(path));

    /// <summary>Name of a process's program; empty where it is gone.</summary>
    public static string NameOf(int id)
    {
        try
        {
            return File.ReadAllText($"/proc/{id}/comm").Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    // Null where the kernel does not tell.
    private List<int>? Children()
    {
        try
        {
            return File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{Id}/task/{Id}/children"))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(text => int.Parse(text, CultureInfo.InvariantCulture))
                .ToList();
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static int? Number(string path)
    {
        try
        {
            return int.TryParse(
                File.ReadLines(path).FirstOrDefault(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture,
                    out var id)
                && id > 1 ? id : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private bool IsOurs(int id) => FileStatus.Of(data) is { } folder && IsIn(id, folder);

    private bool IsIn(int id, FileStatus folder) =>
        FileStatus.Of(string.Create(CultureInfo.InvariantCulture, $"/proc/{id}/cwd")) is { } work && work.IsSameAs(folder)
        && _programs.Contains(ProgramOf(id));

    /// <summary>A process that lives and is some PostgreSQL server's.</summary>
    public static bool IsServer(int id) => s_programs.Contains(ProgramOf(id));

    // Of one that is on its way out only the short name is left; it holds its memory and files until it is a zombie.
    private static string ProgramOf(int id)
    {
        try
        {
            const string replaced = " (deleted)";
            if (File.ResolveLinkTarget($"/proc/{id}/exe", returnFinalTarget: false)?.Name is { Length: > 0 } name)
            {
                return name.EndsWith(replaced, StringComparison.Ordinal) ? name[..^replaced.Length] : name;
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It has no program any more.
        }

        return File.Exists($"/proc/{id}/stat") && !IsZombie(id) ? NameOf(id) : "";
    }

    private static bool IsZombie(int id)
    {
        try
        {
            return File.ReadAllText($"/proc/{id}/stat").Contains(") Z", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    // 0 for one that is gone. The name before it may have blanks and brackets.
    private static int ParentOf(int id)
    {
        try
        {
            var text = File.ReadAllText($"/proc/{id}/stat");
            return int.Parse(text[(text.LastIndexOf(')') + 1)..].Split(' ')[2], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>A process's command line; empty where it is gone.</summary>
    public static string TitleOf(int id)
    {
        try
        {
            return File.ReadAllText($"/proc/{id}/cmdline");
        }
        catch (IOException)
        {
            return "";
        }
    }
}
