using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Checks;

/// <summary>Finds the secrets among the arguments of a check's command, and masks them.</summary>
/// <remarks>A reference is a whole argument, or its end, as in --password=secret://NAME. A file:// URL is no reference
/// here, because programs such as curl take one as it is.</remarks>
public static partial class CommandSecrets
{
    private const string Key = "command";

    /// <summary>Returns the references among the arguments.</summary>
    public static IEnumerable<string> ReferencesIn(IEnumerable<string> command) =>
        command.Select(word => Reference().Match(word).Value).Where(one => one.Length > 0).Distinct();

    /// <summary>Returns the references in all checks of a resource or a balancer, with their attributes.</summary>
    public static IEnumerable<(NameValue Attribute, string Reference)> ReferencesOf(Resource resource) =>
        from pair in resource.Meta.Concat(resource.Parameters).SelectMany(set => set.Values)
        where pair.Name is "check" or "servers"
        from reference in ReferencesIn(CommandsIn("", Parse(pair.Value)))
        select (pair, reference);

    /// <summary>Returns the command with a value in place of each reference.</summary>
    public static IReadOnlyList<string> Replace(IEnumerable<string> command, Func<string, string> valueOf) =>
        [.. command.Select(word => Reference().Replace(word, match => valueOf(match.Value)))];

    /// <summary>Returns an attribute's value with the commands in it masked.</summary>
    public static string Masked(string text) =>
        Parse(text) is { } stored && CommandsIn("", stored).Any() ? HoconWriter.Line(Masked("", stored)) : text;

    /// <summary>Returns a line of an exported configuration with the commands in it masked.</summary>
    public static string MaskedLine(string line) =>
        $"{{ {line.Trim()} }}" is var text && Masked(text) is ['{', ' ', .. var masked, ' ', '}'] shown && shown != text
            ? line[..^line.TrimStart().Length] + masked : line;

    /// <summary>Returns a field's value with the commands in it masked. Any argument may be a password, so only option
    /// names, paths, URLs, small numbers and references stay.</summary>
    internal static HoconValue Masked(string name, HoconValue value) => value switch
    {
        HoconObject body => HoconWriter.Object(body.Fields.Select(one => (one.Name, Masked(one.Name, one.Value)))),
        HoconArray list when name == Key => HoconWriter.List(MaskedWords(WordsOf(list)).Select(HoconWriter.Text)),
        HoconScalar { IsNull: false } line when name == Key => HoconWriter.Text(MaskedProgram(line.Text)),
        HoconScalar { IsNull: false } stored when name is "check" or "servers" => HoconWriter.Text(Masked(stored.Text)),
        _ => value,
    };

    /// <summary>True if an argument is recognizable as a password in plain text.</summary>
    internal static bool HasPlainSecret(IReadOnlyList<string> command) => command.Any(EmbeddedSecrets.AreIn)
        || command.Zip(command.Skip(1)).Any(pair => IsPassword(pair.First, pair.Second));

    /// <summary>True if a reference would reach the script as text, or a secret would reach a shell as code.</summary>
    internal static bool HasMisplacedReference(IReadOnlyList<string> command) =>
        command.Any(word => Scheme().IsMatch(Reference().Replace(word, "")))
        || command.Zip(command.Skip(1)).Any(
            pair => pair.First == "-c" && pair.Second.Contains(' ') && Scheme().IsMatch(pair.Second));

    private static List<string> WordsOf(HoconValue? value) =>
        [.. ((value as HoconArray)?.Items ?? (value is null ? [] : [value])).OfType<HoconScalar>()
            .Select(one => one.Text)];

    private static HoconObject? Parse(string? text) =>
        text is ['{', ..] && text.Contains(Key, StringComparison.Ordinal)
            ? HoconDocument.ParseText(text).Root as HoconObject : null;

    private static IEnumerable<string> CommandsIn(string name, HoconValue? value) => value switch
    {
        HoconObject body => body.Fields.SelectMany(field => CommandsIn(field.Name, field.Value)),
        HoconScalar stored when name is "check" or "servers" => CommandsIn("", Parse(stored.Text)),
        _ => name == Key ? WordsOf(value) : [],
    };

    private static IEnumerable<string> MaskedWords(List<string> words) => words.Take(1).Select(MaskedProgram)
        .Concat(words.Zip(words.Skip(1), (before, word) => word switch
        {
            _ when IsPassword(before, word) => EmbeddedSecrets.Mask,
            _ when Harmless().IsMatch(word) => EmbeddedSecrets.Hidden(word),
            _ when Reference().Replace(word, "") == OptionName().Match(word).Value && Reference().IsMatch(word) => word,
            _ => OptionName().Match(word).Value + EmbeddedSecrets.Mask,
        }));

    private static string MaskedProgram(string program) =>
        program.Split(' ', 2) is [var path, _] ? $"{path} {EmbeddedSecrets.Mask}" : program;

    private static bool IsPassword(string option, string value) => !Reference().IsMatch(value)
        && (option is "-u" or "--user" ? value.Contains(':')
            : option.StartsWith('-') && !option.Contains('=') && SecretChecks.IsSecret(option)
                && value is not ("" or ['-', '-', ..])
                && !(value[0] == '/' && !option.Contains("pass", StringComparison.OrdinalIgnoreCase)));

    [GeneratedRegex(@"(secret|cred)://[\w.-]+\z")]
    private static partial Regex Reference();

    [GeneratedRegex("(secret|cred)://")]
    private static partial Regex Scheme();

    [GeneratedRegex(@"^(-[A-Za-z]|--[a-z-]*|[0-9]{1,5}|/\S*|https?://\S+)\z")]
    private static partial Regex Harmless();

    [GeneratedRegex(@"^(--[a-z-]+=|[A-Z_]+=(?=[^=])|-[A-Za-z])")]
    private static partial Regex OptionName();
}
