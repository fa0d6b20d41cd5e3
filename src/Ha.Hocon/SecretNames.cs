using System.Text.RegularExpressions;

namespace Ha.Hocon;

/// <summary>Recognizes the parameter names whose values are secrets and must never be displayed.</summary>
public static partial class SecretNames
{
    // Name components that resource agents and fence agents use for secrets.
    private static readonly HashSet<string> s_words = new(StringComparer.OrdinalIgnoreCase)
    {
        "pass", "passwd", "password", "passphrase", "passcode", "pw", "pwd", "psw", "secret", "secrets", "token",
        "key", "apikey", "authkey", "accesskey", "privkey", "credential", "credentials", "community",
    };

    // A name that ends in one of these, such as password_file, refers to a secret but does not contain one.
    private static readonly string[] s_nonSecretSuffixes = ["script", "file", "path", "dir", "folder", "mode", "id", "name", "empty"];
    private static readonly char[] s_digits = [.. "0123456789"];

    /// <summary>True if the name denotes a secret.</summary>
    public static bool IsSecret(string name)
    {
        var parts = Border().Split(name).Select(part => part.TrimEnd(s_digits)).Where(part => part.Length > 0).ToList();
        return parts.Count > 0
            && !(parts.Count > 1 && s_nonSecretSuffixes.Contains(parts[^1], StringComparer.OrdinalIgnoreCase))
            && (parts.Any(s_words.Contains)
                || parts.Any(part => part.EndsWith("passwd", StringComparison.OrdinalIgnoreCase)
                    || part.EndsWith("password", StringComparison.OrdinalIgnoreCase)
                    || part.StartsWith("passw", StringComparison.OrdinalIgnoreCase)
                    || part.Contains("secret", StringComparison.OrdinalIgnoreCase)
                    || part.Contains("token", StringComparison.OrdinalIgnoreCase)));
    }

    /// <summary>True if a line of text assigns a value to a secret name.</summary>
    public static bool AreSetIn(string line)
    {
        foreach (var match in Assignment().EnumerateMatches(line))
        {
            if (IsSecret(line.AsSpan(match.Index, match.Length).TrimEnd(" \t\"'=:+").ToString()))
            {
                return true;
            }
        }

        return false;
    }

    [GeneratedRegex("[_.-]|(?<=[a-z])(?=[A-Z])")]
    private static partial Regex Border();

    [GeneratedRegex("""[A-Za-z0-9_.-]+["']?[ \t]*\+?[=:]""")]
    private static partial Regex Assignment();
}
