using System.Globalization;
using Ha.Databases.Data;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Processes;

namespace Ha.Databases.Server;

/// <summary>Finds, watches and signals the processes of one database server. They are identified by their executable
/// name and by having the data directory as their working directory, whichever paths were used to start them. A PID in
/// a lock file is not trusted by itself, because PIDs are reused.</summary>
/// <param name="data">The data directory.</param>
/// <param name="account">The account that owns the data.</param>
/// <param name="programs">The possible names of the server executable; null for PostgreSQL's.</param>
internal sealed class ServerProcess(string data, ServerAccount account, string[]? programs = null) : IDisposable
{
    // Some distributions start the server under its old name, postmaster, and EnterpriseDB uses its own names.
    private static readonly string[] s_programs = ["postgres", "postmaster", "edb-postgres", "edb-postmaster"];

    private readonly string[] _programs = programs ?? s_programs;

    // Arguments of a standalone backend, which accepts no clients. pg_rewind or an administrator runs one to repair the
    // data.
    private static readonly string[] s_standaloneArguments = ["--single", "--boot", "--check"];

    // How often the thread that waits for a process to exit checks for cancellation.
    private const int WatchMs = 1000;

    private int _descriptor = -1;

    /// <summary>The PID of the server's main process; 0 if none has been found.</summary>
    public int Id { get; private set; }

    /// <summary>True if the previously found main process is still running. This costs one system call.</summary>
    public bool IsAlive()
    {
        if (_descriptor >= 0)
        {
            unsafe
            {
                // A pidfd becomes readable when the process exits, even before the process is reaped.
                var entry = new NativeProcess.PollEntry { Descriptor = _descriptor, Events = NativeProcess.PollIn };
                if (Libc.poll(&entry, 1, 0) == 0)
                {
                    return true;
                }
            }

            Dispose();
        }

        return false;
    }

    /// <summary>Finds the server's main process and returns true if it is running. If the lock file does not identify
    /// it, all processes are scanned, because the file can be missing while the server runs.</summary>
    public bool Find()
    {
        if (IsAlive())
        {
            return true;
        }

        var named = LockedBy();
        if ((named is { } number && IsOurs(number) ? number : FindMainProcess(named)) is not { } id)
        {
            return false;
        }

        _descriptor = (int)Libc.syscall(NativeProcess.PidfdOpenCall, id, 0);
        Id = _descriptor >= 0 ? id : 0;
        return IsAlive();
    }

    /// <summary>Invokes a callback once when a process exits. It waits on a pidfd, so the delay is under a
    /// millisecond.</summary>
    /// <param name="ended">Called on a dedicated thread.</param>
    /// <param name="cancel">Stops watching.</param>
    public static void NotifyOnExit(int id, Action ended, CancellationToken cancel) => _ = Task.Factory.StartNew(
        () =>
        {
            var descriptor = (int)Libc.syscall(NativeProcess.PidfdOpenCall, id, 0);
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
                    if (Libc.poll(&entry, 1, WatchMs) > 0)
                    {
                        ended();
                        break;
                    }
                }
            }

            _ = Libc.close(descriptor);
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>True if the server's executable was replaced on disk, as a package upgrade does.</summary>
    public bool IsOutdated => ReadProc(
        () => new FileInfo($"/proc/{Id}/exe").LinkTarget?.EndsWith(" (deleted)", StringComparison.Ordinal) == true);

    /// <summary>True if the server's main thread is using the CPU or waiting for it, rather than blocked or
    /// stopped.</summary>
    public bool IsRunnable =>
        ReadProc(() => File.ReadAllText($"/proc/{Id}/stat").Contains(") R", StringComparison.Ordinal));

    /// <summary>True if a process is stopped, or is in uninterruptible sleep, as when it waits for a disk.</summary>
    public static bool IsBlocked(int id) => ReadProc(
        () => File.ReadAllText($"/proc/{id}/stat") is var text && text[text.LastIndexOf(')') + 2] is 'D' or 'T');

    private static bool ReadProc(Func<bool> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Sends a signal to the server's main process.</summary>
    public void Signal(int signal)
    {
        if (IsAlive())
        {
            _ = Libc.kill(Id, signal);
        }
    }

    /// <summary>Returns the PIDs of all running processes of this server.</summary>
    public List<int> All() =>
        FileStatus.Of(data) is { } directory ? AllPids().Where(id => IsIn(id, directory)).ToList() : [];

    /// <summary>True if a server is being launched but has not changed into its data directory yet. At that stage it
    /// may still be pg_ctl, or the shell that pg_ctl starts.</summary>
    public bool IsLaunching() => AllPids().Any(id => TitleOf(id) is var title
        && title.Contains(data, StringComparison.Ordinal) && title.Contains("-D", StringComparison.Ordinal)
        && !IsOurs(id)
        && (title.StartsWith("/bin/sh\0-c\0exec ", StringComparison.Ordinal)
            || Path.GetFileName(title.Split('\0')[0]) is var name && (name == "pg_ctl" || s_programs.Contains(name))));

    /// <summary>Returns the PID of another PostgreSQL server on this host that uses the directory as a tablespace, or
    /// null if there is none.</summary>
    public int? UserOf(string tablespace)
    {
        if (FileStatus.Of(tablespace) is not { } space || FileStatus.Of(data) is not { } own)
        {
            return null;
        }

        return AllPids()
            .Where(id => IsServer(id) && FileStatus.Of($"/proc/{id}/cwd") is { } folder && !folder.IsSameAs(own))
            .Where(id => TablespacesOf(id).Any(used => used.IsSameAs(space)))
            .Select(id => (int?)id)
            .FirstOrDefault();
    }

    private static IEnumerable<int> AllPids() => Directory.EnumerateDirectories("/proc")
        .Select(path => int.TryParse(
            Path.GetFileName(path), NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : 0)
        .Where(id => id > 0);

    // Resolves the tablespace links under that process's root directory, because it may run in a container.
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

    // Finds the main process. If the lock file names a PID, the main process is the one with that PID in its own PID
    // namespace. Otherwise it is the server process whose parent is not a server process. The lock file is preferred
    // because an orphan of a killed server looks like a main process until it sets its title.
    private int? FindMainProcess(int? named)
    {
        var all = All();
        return all.Where(id => named is { } number ? NamespacePidOf(id) == number
                : TitleOf(id) is var title && !title.StartsWith("postgres: ", StringComparison.Ordinal)
                    && !title.Split('\0').Any(s_standaloneArguments.Contains) && !all.Contains(ParentOf(id)))
            .Select(id => (int?)id)
            .FirstOrDefault();
    }

    private static int NamespacePidOf(int id)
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

    /// <summary>Returns the titles of the server's child processes that contain the given word, one per line; empty if
    /// there are none.</summary>
    public string TitlesOf(string word) => string.Join(
        '\n',
        All().Where(id => id != Id).Select(TitleOf).Where(title => title.Contains(word, StringComparison.Ordinal)));

    /// <summary>Sends a signal to the server's child processes whose title contains the given word.</summary>
    public void SignalChildren(int signal, string word)
    {
        foreach (var id in All().Where(id => id != Id && TitleOf(id).Contains(word, StringComparison.Ordinal)))
        {
            _ = Libc.kill(id, signal);
        }
    }

    /// <summary>Wakes PostgreSQL's startup process, which may be sleeping between attempts to reach a primary.
    /// Signaling it directly avoids the log line that a full reload writes.</summary>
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
            _ = Libc.kill(id, hangUp);
        }
    }

    /// <summary>True if a child of the main process has one of the words in its title, or if the children cannot be
    /// listed.</summary>
    public bool HasChild(params string[] words) => Children() is not { } children
        || children.Any(id => words.Any(word => TitleOf(id).Contains(word, StringComparison.Ordinal)));

    /// <summary>Sends SIGKILL to the backends left behind by a dead postmaster, without waiting for them. They can do
    /// nothing after that, even while the kernel is still freeing their memory. Processes of a newly started server are
    /// not affected.</summary>
    public void KillOrphans() => All()
        .Where(id => TitleOf(id).StartsWith("postgres: ", StringComparison.Ordinal) && !IsServer(ParentOf(id)))
        .ToList()
        .ForEach(id => _ = Libc.kill(id, NativeProcess.Kill));

    /// <summary>Kills all processes of the server and waits until they are gone.</summary>
    /// <returns>False if a process is still stuck in the kernel at the time limit.</returns>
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

            left.ForEach(id => _ = Libc.kill(id, NativeProcess.Kill));
            if (time.GetElapsedTime(began) > limit)
            {
                return false;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(2), time);
        }
    }

    /// <summary>Removes PostgreSQL lock files that no running server holds. After a crash they can block the next
    /// start, because their PID may have been reused by another process.</summary>
    public void RemoveStaleLocks(string socketDirectory, int port)
    {
        if (All().Count > 0)
        {
            return;
        }

        account.Impersonate(() => File.Delete(Path.Combine(data, "postmaster.pid")));
        RemoveStaleSocket(
            Path.Combine(socketDirectory, string.Create(CultureInfo.InvariantCulture, $".s.PGSQL.{port}")));
    }

    /// <summary>Removes a socket and its lock file if the PID in that file is not a running server's. PostgreSQL and
    /// MySQL refuse to start while any process has that PID, even a zombie.</summary>
    public void RemoveStaleSocket(string socket)
    {
        if (Holder(socket + ".lock") is not { } holder || _programs.Contains(ProgramOf(holder)))
        {
            return;
        }

        account.Impersonate(() =>
        {
            File.Delete(socket + ".lock");
            File.Delete(socket);
        });
    }

    /// <summary>Returns the PID in <c>postmaster.pid</c> if it is not a process of this server, otherwise
    /// null.</summary>
    public int? StaleLock() => LockedBy() is { } id && !IsOurs(id) ? id : null;

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_descriptor >= 0)
        {
            _ = Libc.close(_descriptor);
            _descriptor = -1;
            Id = 0;
        }
    }

    /// <summary>True if <c>postmaster.pid</c> shows that PostgreSQL has been asked to shut down.</summary>
    public bool IsShuttingDown() => account.Impersonate(() =>
    {
        // The eighth line is the postmaster's status. Source: LOCK_FILE_LINE_PM_STATUS in PostgreSQL's pidfile.h.
        const int statusLine = 7;
        try
        {
            return File.ReadLines(Path.Combine(data, "postmaster.pid")).ElementAtOrDefault(statusLine)?.Trim() == "stopping";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    });

    private int? LockedBy() => Holder(Path.Combine(data, "postmaster.pid"));

    /// <summary>Returns the PID in a lock file, or null if there is none.</summary>
    public int? Holder(string path) => account.Impersonate(() => ReadPid(path));

    /// <summary>Returns a process's command name, or empty if the process no longer exists.</summary>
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

    // Returns null if the kernel does not provide the list of children.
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

    private static int? ReadPid(string path)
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

    private bool IsOurs(int id) => FileStatus.Of(data) is { } directory && IsIn(id, directory);

    private bool IsIn(int id, FileStatus directory) =>
        FileStatus.Of(string.Create(CultureInfo.InvariantCulture, $"/proc/{id}/cwd")) is { } work && work.IsSameAs(directory)
        && _programs.Contains(ProgramOf(id));

    /// <summary>True if the process is alive and belongs to any PostgreSQL server.</summary>
    public static bool IsServer(int id) => s_programs.Contains(ProgramOf(id));

    // An exiting process has no exe link anymore, so its comm name is used. It still counts as running, because it
    // holds its memory and files until it becomes a zombie.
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
            // The exe link is gone. Fall back to the comm name.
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

    // Returns 0 if the process no longer exists. Parsing starts after the last parenthesis, because the command name
    // can contain spaces and parentheses.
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

    /// <summary>Returns a process's command line, or empty if the process no longer exists.</summary>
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
