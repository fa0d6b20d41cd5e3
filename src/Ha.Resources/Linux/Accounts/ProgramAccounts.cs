using System.Collections.Concurrent;
using System.Globalization;

namespace Ha.Resources.Linux.Accounts;

/// <summary>Finds the accounts that servers and scripts run as, in such a way that no operation depends on a directory
/// server. /etc/passwd and /etc/group come first. Other names are looked up through NSS with a time limit, and the last
/// answer stands in for a missing one.</summary>
/// <param name="read">Returns the text of a file; empty if it cannot be read.</param>
/// <param name="last">The earlier answers of NSS.</param>
internal sealed class ProgramAccounts(Func<string, string> read, LastAnswers last)
{
    private const string SetPrivileges = "/usr/bin/setpriv";

    private readonly SharedLookups _lookups = new();
    private readonly ConcurrentDictionary<string, string> _files = new(StringComparer.Ordinal);

    /// <summary>The accounts of this host.</summary>
    public static ProgramAccounts OfHost { get; } =
        new(KernelFile.Read, new LastAnswers(Environment.IsPrivilegedProcess ? "/run/ha/accounts" : null));

    public Func<string, UserEntry?> FindUser { get; init; } = NameService.User;

    public Func<string, GroupEntry?> FindGroup { get; init; } = NameService.Group;

    public Func<UserEntry, uint[]> FindGroupsOf { get; init; } = NameService.GroupsOf;

    /// <summary>The path of chroot, which differs between distributions; null if it is missing.</summary>
    public string? Chroot { get; init; } = Array.Find(["/usr/sbin/chroot", "/usr/bin/chroot"], File.Exists);

    /// <summary>The limit of a lookup that has no earlier answer. sssd can take seconds to fill its cache.</summary>
    public TimeSpan FirstTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The limit of a lookup that has an earlier answer.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Returns a user of /etc/passwd, or null.</summary>
    public UserEntry? LocalUser(string name) => AccountFiles.User(TextOf(AccountFiles.Users), name);

    /// <summary>Returns a user, or null if this host has never found it.</summary>
    public UserEntry? User(string name)
    {
        if (LocalUser(name) is { } local)
        {
            return local;
        }

        var key = $"user-{name}";
        Refresh(key, () => FindUser(name) is { } user ? AccountFiles.LineOf(name, user) : null);
        return AccountFiles.User(last.Find(key) ?? "", name);
    }

    /// <summary>Returns the name of a user ID, or null if this host has never found it.</summary>
    public string? NameOf(uint userId)
    {
        var key = FormattableString.Invariant($"uid-{userId}");
        Refresh(key, () => NameService.User(userId)?.Name);
        return last.Find(key) is [_, ..] name ? name : null;
    }

    /// <summary>Returns the ID of a group, or null if this host has never found it.</summary>
    public uint? GroupId(string name)
    {
        if (AccountFiles.GroupId(TextOf(AccountFiles.Groups), name) is { } local)
        {
            return local;
        }

        var key = $"group-{name}";
        Refresh(key, () => FindGroup(name)?.GroupId.ToString(CultureInfo.InvariantCulture));
        return AccountFiles.Id(last.Find(key));
    }

    /// <summary>Returns the words that make root run the following command as a user, with that user's
    /// groups.</summary>
    /// <remarks>setpriv asks every source of NSS, even for a local user or a numeric ID. While that would hang or fail,
    /// chroot takes its place, because it looks up no ID that starts with a plus sign. It keeps the root directory.
    /// Source: the GNU Coreutils manual, "Disambiguating user names and IDs".</remarks>
    /// <param name="groupId">The primary group.</param>
    public string[] CommandPrefix(UserEntry user, uint groupId)
    {
        var (key, group) = ($"groups-{user.Name}", groupId.ToString(CultureInfo.InvariantCulture));
        if (Refresh(key, () => LookUpAsSetpriv(user, group)) || Chroot is null)
        {
            return [SetPrivileges, $"--reuid={user.Name}", $"--regid={group}", "--init-groups", "--"];
        }

        var groups = (last.Find(key) ?? "").Split(',').Select(AccountFiles.Id).OfType<uint>()
            .Concat(AccountFiles.GroupsOf(TextOf(AccountFiles.Groups), user.Name)).Prepend(user.GroupId).Distinct();
        return
        [
            Chroot, FormattableString.Invariant($"--userspec=+{user.UserId}:+{group}"),
            $"--groups=+{string.Join(",+", groups)}", "--skip-chdir", "/",
        ];
    }

    // A read can fail, as when the daemon has no free descriptor. That must not make every account disappear.
    private string TextOf(string path) =>
        read(path) is [_, ..] text ? _files[path] = text : _files.GetValueOrDefault(path, "");

    // Returns the user's groups, or null if NSS does not have the user.
    private string? LookUpAsSetpriv(UserEntry user, string group)
    {
        // sssd's client answers the other two from shared memory, so only this one shows that sssd hangs.
        _ = FindGroup(group);
        return FindUser(user.Name) is null ? null : string.Join(',', FindGroupsOf(user));
    }

    // Returns true if NSS has found the entry in time. A late answer is recorded too.
    private bool Refresh(string key, Func<string?> find)
    {
        var isKnown = last.Find(key) is not null;
        if (isKnown && _lookups.IsAnyOlderThan(Timeout))
        {
            return false;
        }

        string? FindAndRecord()
        {
            var answer = find();
            last.Record(key, answer);
            return answer;
        }

        return _lookups.Find(key, FindAndRecord, isKnown ? Timeout : FirstTimeout) is not null;
    }
}
