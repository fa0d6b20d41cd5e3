using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Checks;

/// <summary>Finds the settings of a check that do not do what their author expects.</summary>
/// <remarks>Release 1.0 has stored such checks. They must stay readable, so these findings are warnings.</remarks>
internal static class CheckMistakes
{
    private const string Code = "HA2260";

    private const string ListFix =
        "make the program and each argument a list item of its own, as in command = [/usr/bin/curl, -f, \"URL\"]";

    private static readonly string[] s_shellWords = ["|", "||", "&", "&&", "<", ">", ">>", "2>", "2>&1", ">/dev/null"];

    /// <summary>Warns about the keys that the check ignores.</summary>
    /// <param name="scope">The check.</param>
    /// <param name="check">What was read from it.</param>
    /// <param name="target">The address and port that a URL or the value of tcp names.</param>
    public static void OfKeys(FileScope scope, ServiceCheck check, ServiceCheck target)
    {
        if (check.Command.IsEmpty && scope.Raw("user") is HoconScalar { IsNull: false })
        {
            Warn(scope, "user", "has no effect, because only a script runs as a user", "remove 'user'");
        }

        if (target.Port is { } port && port != check.Port)
        {
            Warn(scope, "port", $"is {check.Port}, and replaces the port {port} of the URL or of 'tcp'", "name the port only once");
        }

        if (target.Address is { } address && check.Address is { } used && !address.Equals(used))
        {
            Warn(scope, "address", $"is {used}, and replaces the address {address} of the URL or of 'tcp'", "name the address only once");
        }
    }

    /// <summary>Returns the words of a check's command, and reports its mistakes without showing an argument.</summary>
    public static ValueList<string> CommandOf(FileScope scope)
    {
        var raw = scope.Raw("command");
        if (((raw as HoconArray)?.Items ?? (raw is null ? [] : [raw])).OfType<HoconScalar>()
            .FirstOrDefault(word => !word.IsQuoted && word.Text.Any(char.IsWhiteSpace)) is { } several)
        {
            scope.Diagnostics.PrivateError(
                "HA2008", several.At, $"an item of {scope.Join("command")} contains a space", ListFix);
            return ["/"];
        }

        var command = scope.Texts("command");
        if (IsCommandLine(command) && !scope.Diagnostics.Items.Any(item => item.At == scope.PlaceOf("command")))
        {
            Warn(scope, "command", "is read as the name of one program, because no shell splits it", ListFix);
        }

        if (command.FirstOrDefault(s_shellWords.Contains) is { } word)
        {
            Warn(scope, "command", $"passes '{word}' to the program as an argument, because it runs without a shell", "put the commands into a script");
        }

        if (CommandSecrets.HasMisplacedReference(command))
        {
            Warn(scope, "command", "has a reference to a secret inside an argument or a shell command", "pass the reference as an argument of its own");
        }

        if (CommandSecrets.HasPlainSecret(command))
        {
            scope.Diagnostics.PrivateWarning(
                "HA2104", scope.PlaceOf("command"), $"{scope.Join("command")} has a secret in plain text",
                "store the value with 'ha secret set NAME', and write \"secret://NAME\" in its place");
        }

        return command;
    }

    /// <summary>Refuses a command line in one string, which can never run. Only for checks in a file.</summary>
    public static void RefuseCommandLine(FileScope scope)
    {
        if (((scope.Raw("command") as HoconArray)?.Items.ElementAtOrDefault(0) ?? scope.Raw("command"))
            is HoconScalar { IsQuoted: true } program && IsCommandLine([program.Text]))
        {
            scope.Diagnostics.PrivateError(
                Code, scope.PlaceOf("command"), $"{scope.Join("command")} is read as the name of one program, because no shell splits it", ListFix);
        }
    }

    // A directory's name may contain a space, as in "/opt/my shop/check".
    private static bool IsCommandLine(IReadOnlyList<string> command) => command is [['/', ..] program, ..]
        && program.Split(' ') is [_, .., var last] words
        && ((command.Count == 1 && !last.Contains('/'))
            || Array.Exists(words[1..], word => word is ['-' or '/', ..] || word.Contains(':')));

    private static void Warn(FileScope scope, string key, string what, string fix) =>
        scope.Diagnostics.PrivateWarning(Code, scope.PlaceOf(key), $"{scope.Join(key)} {what}", fix);
}
