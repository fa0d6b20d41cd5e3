using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Ha.Resources.Agents;

namespace Ha.Vrrp.Track;

/// <summary>The account that checks and notify programs run as: the one that is named, else keepalived's own rule, the
/// account keepalived_script where there is one, and root otherwise. As root nothing runs that another could change.
/// Source: keepalived.conf(5), script_user and enable_script_security.</summary>
internal static unsafe partial class ScriptAccount
{
    /// <summary>The account that is taken where none is named and it exists.</summary>
    public const string Usual = "keepalived_script";

    private const string SetPrivileges = "/usr/bin/setpriv";
    private static readonly Lazy<string> s_default = new(() => Find(Usual) is null ? "root" : Usual);
    private static readonly Lock s_gate = new();
    private static readonly ConcurrentDictionary<string, (uint User, uint Group)> s_known = new(StringComparer.Ordinal);

    /// <summary>Makes of a command what runs it as its account.</summary>
    /// <param name="user">USER or USER:GROUP; empty for the rule.</param>
    /// <param name="command">The program's whole path, and its arguments.</param>
    /// <param name="whole">What is to be started.</param>
    /// <returns>Empty, or why it must not run.</returns>
    public static string Prepare(string user, IReadOnlyList<string> command, out IReadOnlyList<string> whole)
    {
        whole = command;
        if (!Environment.IsPrivilegedProcess)
        {
            // Who is nobody special can only be himself.
            return "";
        }

        var parts = user.Split(':', 2);
        var name = parts[0].Length > 0 ? parts[0] : s_default.Value;
        if (Find(name) is not { } account)
        {
            return $"there is no account '{SafeText.Of(name)}' on this host";
        }

        if (account.User == 0)
        {
            return RootOnly.Problem(command) is { } problem
                ? $"it does not run as root, since {problem}; make that root's alone, or name an account"
                : "";
        }

        whole =
        [
            SetPrivileges, $"--reuid={name}", $"--regid={(parts.Length > 1 ? parts[1] : account.Group.ToString(System.Globalization.CultureInfo.InvariantCulture))}",
            "--init-groups", "--", .. command,
        ];
        return "";
    }

    private static (uint User, uint Group)? Find(string name)
    {
        if (s_known.TryGetValue(name, out var known))
        {
            return known;
        }

        // The C library's answer is in a place that the next question overwrites.
        lock (s_gate)
        {
            var entry = GetAccount(name);
            if (entry is null)
            {
                return null;
            }

            return s_known[name] = (entry->UserId, entry->GroupId);
        }
    }

    [LibraryImport("libc", EntryPoint = "getpwnam", StringMarshalling = StringMarshalling.Utf8)]
    private static partial Account* GetAccount(string name);

    /// <summary>struct passwd, as far as it is read.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Account
    {
        public nint Name;
        public nint Password;
        public uint UserId;
        public uint GroupId;
    }
}
