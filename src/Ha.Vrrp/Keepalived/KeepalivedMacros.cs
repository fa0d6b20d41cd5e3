using System.Globalization;

namespace Ha.Vrrp.Keepalived;

/// <summary>A ~SEQ or ~LST line of keepalived.conf, which expands to several lines.</summary>
/// <param name="Names">The parameters that change with each iteration.</param>
/// <param name="Rounds">The parameter values for each iteration.</param>
/// <param name="Line">The line to repeat.</param>
internal sealed record KeepalivedRepetition(
    IReadOnlyList<string> Names, IEnumerable<IReadOnlyList<string>> Rounds, string Line);

/// <summary>Recognizes the preprocessor lines of keepalived.conf: includes, parameter definitions and
/// repetitions.</summary>
internal static class KeepalivedMacros
{
    private static readonly HashSet<string> s_includes = new(StringComparer.Ordinal)
    {
        "include", "includer", "includem", "includew", "includeb", "includea",
    };

    /// <summary>True if the character is valid in a parameter name.</summary>
    public static bool IsNameCharacter(char letter) => char.IsAsciiLetterOrDigit(letter) || letter == '_';

    /// <summary>True if the line has the form $NAME=VALUE, with no space before the equals sign.</summary>
    public static bool IsDefinition(string line) =>
        line.StartsWith('$') && line.IndexOf('=', StringComparison.Ordinal) is > 1 and var end
        && !char.IsAsciiDigit(line[1]) && line[1..end].All(IsNameCharacter);

    /// <summary>Returns the file name of an include line; null for any other line.</summary>
    public static string? IncludedName(string line)
    {
        var (word, rest) = FirstWord(line);
        return s_includes.Contains(word) && rest.Length > 0 ? rest.Trim('"', '\'') : null;
    }

    /// <summary>Splits a line into its first word and the rest.</summary>
    public static (string Word, string Others) FirstWord(string line)
    {
        var end = line.AsSpan().IndexOfAny(' ', '\t');
        return end < 0 ? (line, "") : (line[..end], line[end..].Trim());
    }

    /// <summary>Parses "~SEQ(NAME, FIRST, STEP, LAST) LINE" or "~LST(NAME, VALUE, ...) LINE"; returns null for any
    /// other line.</summary>
    public static KeepalivedRepetition? Repetition(string line)
    {
        var isHex = line.StartsWith("~SEQx(", StringComparison.Ordinal);
        var isSequence = isHex || line.StartsWith("~SEQ(", StringComparison.Ordinal);
        var end = line.IndexOf(')', StringComparison.Ordinal);
        if (end < 0 || (!isSequence && !line.StartsWith("~LST(", StringComparison.Ordinal)))
        {
            return null;
        }

        var start = line.IndexOf('(', StringComparison.Ordinal) + 1;
        var parts = Split(line[start..end]);
        var rest = line[(end + 1)..].Trim();
        if (!isSequence)
        {
            return parts.Count < 2
                ? null : new KeepalivedRepetition(Items(parts[0]), parts.Skip(1).Select(Items), rest);
        }

        var numbers = parts.Skip(1).Select(Number).ToList();
        if (numbers.Count is 0 or > 3 || numbers.Contains(null))
        {
            return null;
        }

        var last = numbers[^1]!.Value;
        var first = numbers.Count > 1 ? numbers[0]!.Value : last > 0 ? 1 : -1;
        var step = numbers.Count > 2 ? numbers[1]!.Value : last >= first ? 1 : -1;
        return step == 0 ? null : new KeepalivedRepetition([parts[0]], Sequence(first, step, last, isHex), rest);
    }

    private static IEnumerable<IReadOnlyList<string>> Sequence(long first, long step, long last, bool isHex)
    {
        for (var value = first; step > 0 ? value <= last : value >= last; value += step)
        {
            yield return [value.ToString(isHex ? "x" : "D", CultureInfo.InvariantCulture)];
        }
    }

    // Only 32-bit integers are accepted, so the 64-bit loop counter of a sequence cannot overflow and loop forever.
    private static long? Number(string text)
    {
        var isHex = text.StartsWith("0x", StringComparison.OrdinalIgnoreCase);
        return int.TryParse(
            isHex ? text.AsSpan(2) : text, isHex ? NumberStyles.AllowHexSpecifier : NumberStyles.AllowLeadingSign,
            CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    private static List<string> Items(string text) =>
        text.StartsWith('{') && text.EndsWith('}') ? Split(text[1..^1]) : [text];

    // Splits at the commas that are outside braces.
    private static List<string> Split(string text)
    {
        var parts = new List<string>();
        var (depth, from) = (0, 0);
        for (var at = 0; at <= text.Length; at++)
        {
            if (at == text.Length || (text[at] == ',' && depth == 0))
            {
                parts.Add(text[from..at].Trim());
                from = at + 1;
            }
            else
            {
                depth += text[at] == '{' ? 1 : text[at] == '}' ? -1 : 0;
            }
        }

        return parts;
    }
}
