using System.Globalization;

namespace Ha.Resources.Checks;

/// <summary>The standard programs that do not run their arguments as root. A program that is missing here only makes
/// <see cref="CommandFiles"/> stricter.</summary>
internal static class KnownPrograms
{
    private static readonly string[] s_systemDirectories = ["/bin", "/sbin", "/usr/bin", "/usr/sbin"];

    private static readonly HashSet<string> s_readers = new(StringComparer.Ordinal)
    {
        "[", "[[", "test", "echo", "printf", "logger", "read", "grep", "egrep", "fgrep", "cmp", "diff", "wc", "head",
        "tail", "md5sum", "sha256sum", "ls", "stat", "readlink", "basename", "dirname", "touch", "rm", "df", "du",
        "mountpoint", "findmnt", "ps", "pgrep", "pkill", "pidof", "kill", "killall", "fuser", "lsof", "ss", "systemctl",
    };

    /// <summary>True for a path in a directory that holds the distribution's programs.</summary>
    public static bool IsOfSystem(string path) => s_systemDirectories.Contains(Path.GetDirectoryName(path));

    /// <summary>True if the program treats its arguments as data, or runs them as another user.</summary>
    public static bool IsHarmless(string program, IEnumerable<string> arguments) =>
        (IsOfSystem(program) ? Path.GetFileName(program) : program) switch
        {
            "su" or "runuser" => arguments.Any(IsOtherUser),
            "sudo" or "setpriv" => arguments.SelectMany(word => word.Split('=', 2))
                .SkipWhile(word => word is not ("-u" or "--user" or "--reuid") && !word.Contains('/')).Take(2).ToList()
                is [['-', ..], var user] && IsOtherUser(user),
            var name => s_readers.Contains(name),
        };

    private static bool IsOtherUser(string word) =>
        word.Length > 0 && word[0] != '-' && word.All(letter => char.IsLetterOrDigit(letter) || "_-.@".Contains(letter))
        && (uint.TryParse(word, CultureInfo.InvariantCulture, out var id) ? id : ScriptAccount.Find(word)?.UserId) > 0;
}
