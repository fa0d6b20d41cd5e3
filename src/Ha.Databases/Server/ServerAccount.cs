using System.Runtime.InteropServices;
using System.Text;
using Ha.Databases.Data;
using Ha.Resources.Agents;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Accounts;
using Ha.Resources.Linux.Processes;

namespace Ha.Databases.Server;

/// <summary>The Unix account that a database server runs as. The account controls the contents of its directories,
/// including symlinks, so files there are accessed and programs are run with its privileges, never as root.</summary>
/// <param name="GroupId">The ID of its primary group.</param>
/// <param name="Home">Its home directory.</param>
internal sealed record ServerAccount(string Name, uint UserId, uint GroupId, string Home)
{
    private const uint Unchanged = uint.MaxValue;
    private const int MaxGroups = 1024;

    // The numbers of setresuid, setresgid and setgroups. The raw system calls affect only the calling thread, whereas
    // the libc wrappers change all threads.
    private static readonly (long SetUserIds, long SetGroupIds, long SetGroups) s_calls =
        RuntimeInformation.ProcessArchitecture == Architecture.X64 ? (117, 119, 116) : (147, 149, 159);

    // Reads environment variables from standard input and then execs the program. The shell already runs as the
    // account, so no root process has these variables in its environment.
    private const string Script = "while IFS= read -r line; do export \"$line\"; done; exec \"$@\"";

    /// <summary>Looks up an account. Returns null and an error message if it does not exist or is root.</summary>
    /// <remarks>An account must outlast an outage of its directory server. Otherwise a running server would count as
    /// not installed, and another could be promoted.</remarks>
    public static (ServerAccount? Account, string Error) Find(string name) => ProgramAccounts.OfHost.User(name) switch
    {
        null => (null, $"the account {SafeText.Of(name)} does not exist on this host"),
        { UserId: 0 } =>
            (null, $"a database server must not run as {SafeText.Of(name)}. Set the resource parameter 'user' to an unprivileged account"),
        var user => (new ServerAccount(name, user.UserId, user.GroupId, user.Home is ['/', ..] ? user.Home : "/"), ""),
    };

    /// <summary>Returns the words that make root run the following command as this account.</summary>
    public string[] CommandPrefix() =>
        ProgramAccounts.OfHost.CommandPrefix(new UserEntry(Name, UserId, GroupId, Home), GroupId);

    /// <summary>Runs file operations on the current thread with this account's privileges. The action must not wait for
    /// other work, and must not start a thread, because that thread would keep the account's privileges
    /// permanently.</summary>
    public T Impersonate<T>(Func<T> act)
    {
        if (Libc.geteuid() != 0)
        {
            return act();
        }

        var groups = Groups();
        try
        {
            Become([GroupId], GroupId, UserId);
            return act();
        }
        finally
        {
            // Restore the root user ID first, because restoring the groups requires it.
            _ = Libc.syscall(s_calls.SetUserIds, Unchanged, 0, Unchanged);
            Become(groups, 0, 0);
        }
    }

    /// <summary>Runs file operations without a result on the current thread with this account's privileges.</summary>
    public void Impersonate(Action act) => Impersonate(() =>
    {
        act();
        return true;
    });

    /// <summary>Runs slow, synchronous work on a dedicated thread with this account's privileges. The restrictions
    /// of <see cref="Impersonate{T}"/> apply; see <see cref="PeerRelay"/> for libraries that start threads.</summary>
    public Task<T> ImpersonateAsync<T>(Func<T> act) => Task.Factory.StartNew(
        () => Impersonate(act), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Runs a program as this account.</summary>
    /// <param name="arguments">The arguments, which every user on the host can read.</param>
    /// <param name="environment">The environment variables, which only this account and root can read.</param>
    public Task<ChildResult> Run(
        string path, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, TimeSpan timeout,
        CancellationToken cancel)
    {
        var own = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = "/sbin:/bin:/usr/sbin:/usr/bin",
            ["LC_ALL"] = "C",
            ["HOME"] = Home,
            ["USER"] = Name,
            ["LOGNAME"] = Name,
        };
        var lines = new StringBuilder();
        foreach (var (name, value) in environment.Where(pair => !pair.Value.Contains('\n', StringComparison.Ordinal)))
        {
            lines.Append(name).Append('=').Append(value).Append('\n');
        }

        string[] command =
            [.. Libc.geteuid() == UserId ? [] : CommandPrefix(), "/bin/sh", "-c", Script, "sh", path, .. arguments];
        return ChildProcess.Run(command[0], command, own, lines.ToString(), timeout, cancel);
    }

    /// <summary>Creates a directory owned by this account if it does not exist. If the account cannot create it, root
    /// does, but only under a path in which no other user can plant a symlink.</summary>
    /// <exception cref="IOException">The directory cannot be created.</exception>
    public void CreateDirectory(string path, UnixFileMode mode)
    {
        try
        {
            Impersonate(() => Directory.CreateDirectory(path, mode));
        }
        catch (UnauthorizedAccessException)
        {
            // Checked here rather than in an exception filter, because a filter would run while the thread still has
            // the account's privileges.
            if (Libc.geteuid() != 0 || !FileStatus.IsRootControlled(Path.GetDirectoryName(path)!))
            {
                throw new IOException(
                    $"{path} does not exist, and the user {Name} has no permission to create it. Run 'install -d -o {Name} -m 700 {path}'");
            }

            Directory.CreateDirectory(path, mode);
            SelinuxLabels.Restore(path);
            if (Libc.lchown(path, UserId, GroupId) != 0)
            {
                throw new IOException($"cannot change the owner of {path} to {Name}: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
            }
        }
    }

    /// <summary>Returns whether this account owns the file or directory, or null if that cannot be
    /// determined.</summary>
    public bool? Owns(string path) => FileStatus.Of(path)?.Owner is { } owner ? owner == UserId : null;

    private static void Become(uint[] groups, uint group, uint user)
    {
        unsafe
        {
            fixed (uint* start = groups)
            {
                if (Libc.syscall(s_calls.SetGroups, groups.Length, (nint)start, 0) != 0
                    || Libc.syscall(s_calls.SetGroupIds, Unchanged, group, Unchanged) != 0
                    || Libc.syscall(s_calls.SetUserIds, Unchanged, user, Unchanged) != 0)
                {
                    throw new IOException($"the ha daemon cannot switch to user ID {user}, which it must do to access the database's files safely. "
                        + $"Check that ha.service has the capabilities CAP_SETUID and CAP_SETGID. Error: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
                }
            }
        }
    }

    private static uint[] Groups()
    {
        unsafe
        {
            var groups = stackalloc uint[MaxGroups];
            var count = Libc.getgroups(MaxGroups, groups);
            return new ReadOnlySpan<uint>(groups, Math.Max(count, 0)).ToArray();
        }
    }
}
