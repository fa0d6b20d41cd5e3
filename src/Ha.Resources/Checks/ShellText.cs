using System.Text.RegularExpressions;

namespace Ha.Resources.Checks;

/// <summary>Splits text into commands and words, roughly as a POSIX shell does. Any text is accepted, so that the
/// paths in a script of another language are found too.</summary>
internal static partial class ShellText
{
    /// <summary>Returns the words of each simple command, without quotes, comments and the targets of output
    /// redirections.</summary>
    public static IEnumerable<List<string>> Commands(string text)
    {
        var (words, isOutput) = (new List<string>(), false);
        foreach (Match token in Token().Matches(text.Replace("\\\n", "", StringComparison.Ordinal)))
        {
            if (token.Groups["end"].Success)
            {
                yield return words;
                words = [];
            }
            else if (token.Groups["word"].Success && !isOutput)
            {
                words.Add(Quoted().Replace(token.Value, "$1$2$3"));
            }

            isOutput = token.Groups["output"].Success;
        }

        yield return words;
    }

    /// <summary>True if a shell would split the word, or run a part of it.</summary>
    public static bool IsCompound(string word) => word.AsSpan().ContainsAny(" \t\n;|&(`<>");

    /// <summary>Returns the commands that a shell runs to expand a word.</summary>
    public static IEnumerable<string> Substitutions(string word) =>
        Substitution().Matches(word).Select(match => match.Groups[1].Value + match.Groups[2].Value);

    /// <summary>Replaces the known variables in a word with their values.</summary>
    public static string Expand(string word, IReadOnlyDictionary<string, string> variables) => Variable().Replace(
        word, match => variables.GetValueOrDefault(match.Groups[1].Value + match.Groups[2].Value, match.Value));

    /// <summary>Returns the parts of NAME=VALUE, or null for another word.</summary>
    public static (string Name, string Value)? Assignment(string word) =>
        Name().Match(word) is { Success: true, Length: var length } ? (word[..(length - 1)], word[length..]) : null;

    /// <summary>Returns the absolute paths in a word such as --file=/a, -I/a or /a:/b. A URL has none.</summary>
    public static IEnumerable<string> Paths(string word) => AbsolutePath().Matches(word).Select(match => match.Value);

    [GeneratedRegex("""#[^\n]*|(?<output>>[>&|]?)|(?<end>[\n;|&()`])|(?<word>(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s;|&()`<>'"\\])+)""")]
    private static partial Regex Token();

    [GeneratedRegex("""'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)""")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\$\(([^)]*)|`([^`]*)`?")]
    private static partial Regex Substitution();

    [GeneratedRegex(@"\$(?:(\w+)|\{(\w+)\})")]
    private static partial Regex Variable();

    [GeneratedRegex(@"^[A-Za-z_]\w*=")]
    private static partial Regex Name();

    [GeneratedRegex(@"(?<=^|^-\w|:-|[=:,@\[{])(?!(?<=:)//)/[^\s:,=\[\]{}]*")]
    private static partial Regex AbsolutePath();
}
