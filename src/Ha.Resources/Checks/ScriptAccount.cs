using Ha.Resources.Agents;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Accounts;

namespace Ha.Resources.Checks;

/// <summary>Chooses the user for check and notify scripts: the configured one, or else, as in keepalived,
/// keepalived_script if that user exists and root otherwise. A script that a non-root user could modify is never run as
/// root. Source: script_user and enable_script_security in keepalived.conf(5).</summary>
internal static class ScriptAccount
{
    /// <summary>The default user, if it exists.</summary>
    public const string DefaultUser = "keepalived_script";

    private static readonly Lazy<string> s_default = new(() => Find(DefaultUser) is null ? "root" : DefaultUser);

    /// <summary>True if this host has the user <see cref="DefaultUser"/>.</summary>
    public static bool HasDefaultUser => s_default.Value == DefaultUser;

    /// <summary>Wraps a command in a change of user if it must not run as root.</summary>
    /// <param name="user">USER or USER:GROUP; empty for the default.</param>
    /// <param name="command">The executable's absolute path, followed by its arguments.</param>
    /// <param name="whole">The command line to execute.</param>
    /// <returns>The reason why the command must not run, or empty if it may.</returns>
    public static string Prepare(string user, IReadOnlyList<string> command, out IReadOnlyList<string> whole)
    {
        whole = command;
        if (!Environment.IsPrivilegedProcess)
        {
            // An unprivileged process cannot switch users, so the command runs as the current user.
            return "";
        }

        var parts = user.Split(':', 2);
        var name = NameIn(user);
        if (Find(name) is not { } account)
        {
            return $"the user '{SafeText.Of(name)}' does not exist on this host";
        }

        if (account.UserId == 0)
        {
            return ScriptSecurity.Problem(command) is { } problem
                ? $"refusing to run the script as root, because {problem}; make the path writable only by root, or run the script as another user (set 'user' in the check, or 'notify-user' for a notify script)"
                : "";
        }

        var group = parts is [_, var named]
            ? AccountFiles.Id(named) ?? ProgramAccounts.OfHost.GroupId(named) : account.GroupId;
        if (group is null)
        {
            return $"the group '{SafeText.Of(parts[1])}' does not exist on this host";
        }

        whole = [.. ProgramAccounts.OfHost.CommandPrefix(account, group.Value), .. command];
        return "";
    }

    /// <summary>Returns the user for a router's track script. If root's own program would run another user's code, that
    /// user replaces root, because a refusal would make the router give up its addresses on every host.</summary>
    public static string OfTrackScript(string user, IReadOnlyList<string> command) =>
        Environment.IsPrivilegedProcess && Find(NameIn(user)) is { UserId: 0 }
        && ScriptSecurity.FirstUnsafe(command) is { Owner: var owner } && ScriptSecurity.IsProgramSafe(command[0])
            ? (owner == 0 ? null : ProgramAccounts.OfHost.NameOf(owner)) ?? "nobody" : user;

    private static string NameIn(string user) => user.Split(':')[0] is [_, ..] name ? name : s_default.Value;

    public static UserEntry? Find(string name) => ProgramAccounts.OfHost.User(name);
}
