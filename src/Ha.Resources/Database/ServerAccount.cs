using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Ha.Resources.Agents;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Database;

/// <summary>The account that a server runs as. Whatever is in its folders is its own choice, links among it: so files
/// there are read and written, and programs run, with this account's rights and never with root's.</summary>
/// <param name="Name">Its name.</param>
/// <param name="UserId">Its number.</param>
/// <param name="GroupId">Its first group's.</param>
/// <param name="Home">Its home folder.</param>
internal sealed partial record ServerAccount(string Name, uint UserId, uint GroupId, string Home)
{
    private const uint Unchanged = uint.MaxValue;
    private const int MostGroups = 1024;

    // The kernel's own calls change one thread; libc's would change all of them.
    private static readonly (long SetUserIds, long SetGroupIds, long SetGroups) s_calls =
        RuntimeInformation.ProcessArchitecture == Architecture.X64 ? (117, 119, 116) : (147, 149, 159);

    // Programs run with these settings alone. They are read by the account's own shell: root's programs never see them.
    private const string Script = "while IFS= read -r line; do export \"$line\"; done; exec \"$@\"";

    /// <summary>Finds it. Null, with the reason, where it is not there or is root: PostgreSQL does not run as
    /// root.</summary>
    public static (ServerAccount? Account, string Error) Find(string name)
    {
        var fields = File.ReadLines("/etc/passwd").Select(line => line.Split(':')).FirstOrDefault(line =>
            line.Length > 3 && line[0] == name);
        return fields is null
            ? (null, $"there is no account {SafeText.Of(name)} on this host")
            : !uint.TryParse(fields[2], NumberStyles.None, CultureInfo.InvariantCulture, out var user)
                || !uint.TryParse(fields[3], NumberStyles.None, CultureInfo.InvariantCulture, out var group)
                    || user == 0
                ? (null, $"PostgreSQL does not run as {SafeText.Of(name)}; parameter user names another account")
                : (new ServerAccount(name, user, group, fields is [_, _, _, _, _, ['/', ..] home, ..] ? home : "/"), "");
    }

    /// <summary>Does something with files as this account, on this thread. It must not wait for anything else, nor
    /// begin a thread, which would have this account's rights for good.</summary>
    public T Files<T>(Func<T> act)
    {
        if (EffectiveUser() != 0)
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
            // Its rights first: with them the rest may be changed back.
            _ = Call(s_calls.SetUserIds, Unchanged, 0, Unchanged);
            Become(groups, 0, 0);
        }
    }

    /// <summary>The same for what has no result.</summary>
    public void Files(Action act) => Files(() =>
    {
        act();
        return true;
    });

    /// <summary>The same on a thread of its own, for what takes long. A server that knows its local clients by their
    /// account lets it in.</summary>
    public Task<T> As<T>(Func<T> act) => Task.Factory.StartNew(
        () => Files(act), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Runs a program as this account.</summary>
    /// <param name="path">The program.</param>
    /// <param name="arguments">Everybody on this host can read them.</param>
    /// <param name="environment">Only this account and root can read it.</param>
    /// <param name="timeout">How long it may take.</param>
    /// <param name="cancel">Ends it.</param>
    public Task<ChildEnd> Run(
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

        string[] words = ["/bin/sh", "-c", Script, "sh", path, .. arguments];
        return EffectiveUser() == UserId
            ? ChildProcess.Run(words[0], words, own, lines.ToString(), timeout, cancel)
            : ChildProcess.Run(
                "/usr/bin/setpriv",
                ["/usr/bin/setpriv", $"--reuid={Name}", $"--regid={GroupId}", "--init-groups", "--", .. words],
                own, lines.ToString(), timeout, cancel);
    }

    /// <summary>Makes a folder that is this account's alone, where there is none. Root does it only below folders in
    /// which nobody else can put a link.</summary>
    /// <exception cref="IOException">It cannot be made.</exception>
    public void MakeFolder(string path, UnixFileMode mode)
    {
        try
        {
            Files(() => Directory.CreateDirectory(path, mode));
        }
        catch (UnauthorizedAccessException)
        {
            // Asked here and not in a filter, which runs while this thread still has the account's rights.
            if (EffectiveUser() != 0 || !FileStatus.IsRootsAlone(Path.GetDirectoryName(path)!))
            {
                throw new IOException(
                    $"{path} does not exist, and {Name} may not make it: install -d -o {Name} -m 700 {path}");
            }

            Directory.CreateDirectory(path, mode);
            if (ChangeOwner(path, UserId, GroupId) != 0)
            {
                throw new IOException($"{path} cannot be given to {Name}: error {Marshal.GetLastPInvokeError()}");
            }
        }
    }

    /// <summary>A file or folder is this account's; null where nobody can say.</summary>
    public bool? Owns(string path) => FileStatus.Of(path)?.Owner is { } owner ? owner == UserId : null;

    private static void Become(uint[] groups, uint group, uint user)
    {
        unsafe
        {
            fixed (uint* start = groups)
            {
                if (Call(s_calls.SetGroups, groups.Length, (nint)start, 0) != 0
                    || Call(s_calls.SetGroupIds, Unchanged, group, Unchanged) != 0
                    || Call(s_calls.SetUserIds, Unchanged, user, Unchanged) != 0)
                {
                    throw new IOException($"this thread cannot act as account {user}: error {Marshal.GetLastPInvokeError()}");
                }
            }
        }
    }

    private static uint[] Groups()
    {
        unsafe
        {
            var groups = stackalloc uint[MostGroups];
            var count = GroupsOf(MostGroups, groups);
            return new ReadOnlySpan<uint>(groups, Math.Max(count, 0)).ToArray();
        }
    }

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint EffectiveUser();

    [LibraryImport("libc", EntryPoint = "getgroups")]
    private static unsafe partial int GroupsOf(int count, uint* groups);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial long Call(long number, long first, long second, long third);

    // Of a link it changes the link, and not what it points to.
    [LibraryImport("libc", EntryPoint = "lchown", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int ChangeOwner(string path, uint user, uint group);
}
