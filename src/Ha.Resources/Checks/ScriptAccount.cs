using System.Collections.Concurrent;
using Ha.Resources.Agents;
using Ha.Resources.Linux;

namespace Ha.Resources.Checks;

/// <summary>Chooses the user for check and notify scripts: the configured one, or else, as in keepalived,
/// keepalived_script if that user exists and root otherwise. A script that a non-root user could modify is never run as
/// root. Source: script_user and enable_script_security in keepalived.conf(5).</summary>
internal static class ScriptAccount
{
    /// <summary>The default user, if it exists.</summary>
    public const string DefaultUser = "keepalived_script";

    private const string SetPrivileges = "/usr/bin/setpriv";
    private static readonly Lazy<string> s_default = new(() => Find(DefaultUser) is null ? "root" : DefaultUser);
    private static readonly ConcurrentDictionary<string, (uint User, uint Group)> s_known = new(StringComparer.Ordinal);

    /// <summary>True if this host has the user <see cref="DefaultUser"/>.</summary>
    public static bool HasDefaultUser => s_default.Value == DefaultUser;

    /// <summary>Wraps a command in setpriv if it must run as a non-root user.</summary>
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

        if (account.User == 0)
        {
            return ScriptSecurity.Problem(command) is { } problem
                ? $"refusing to run the script as root, because {problem}; make the path writable only by root, or run the script as another user (set 'user' in the check, or 'notify-user' for a notify script)"
                : "";
        }

        whole =
        [
            SetPrivileges, $"--reuid={name}", $"--regid={(parts.Length > 1 ? parts[1] : account.Group.ToString(System.Globalization.CultureInfo.InvariantCulture))}",
            "--init-groups", "--", .. command,
        ];
        return "";
    }

    /// <summary>Returns the user for a router's track script. If root's own program would run another user's code, that
    /// user replaces root, because a refusal would make the router give up its addresses on every host.</summary>
    public static string OfTrackScript(string user, IReadOnlyList<string> command) =>
        Environment.IsPrivilegedProcess && Find(NameIn(user)) is { User: 0 }
        && ScriptSecurity.FirstUnsafe(command) is { Owner: var owner } && ScriptSecurity.IsProgramSafe(command[0])
            ? (owner == 0 ? null : NameService.User(owner)?.Name) ?? "nobody" : user;

    private static string NameIn(string user) => user.Split(':')[0] is [_, ..] name ? name : s_default.Value;

    public static (uint User, uint Group)? Find(string name)
    {
        if (s_known.TryGetValue(name, out var known))
        {
            return known;
        }

        return NameService.User(name) is { } entry ? s_known[name] = (entry.UserId, entry.GroupId) : null;
    }
}
