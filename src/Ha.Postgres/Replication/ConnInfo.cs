using System.Text;
using Ha.InformationBase.Model;

namespace Ha.Postgres.Replication;

/// <summary>Formats and parses libpq keyword/value connection strings, such as <c>host=10.0.0.1 application_name='n
/// 1'</c>.</summary>
/// <remarks>Source: PostgreSQL's documentation, "Connection Strings".</remarks>
public static class ConnInfo
{
    /// <summary>Formats the parameters as a connection string, in the given order.</summary>
    public static string Text(IEnumerable<KeyValuePair<string, string>> words) =>
        string.Join(' ', words.Select(word => $"{word.Key}={Quoted(word.Value)}"));

    /// <summary>Parses a connection string. Returns an empty map if the text is malformed or is a URI.</summary>
    public static ValueMap<string> Parse(string text)
    {
        var words = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var at = SkipBlanks(text, 0); at < text.Length; at = SkipBlanks(text, at))
        {
            var equals = text.IndexOf('=', at);
            var name = equals < 0 ? "" : text[at..equals].Trim();
            if (name.Length == 0 || !name.All(letter => char.IsAsciiLetterLower(letter) || letter == '_'))
            {
                return [];
            }

            at = SkipBlanks(text, equals + 1);
            if (Value(text, ref at) is not { } value)
            {
                return [];
            }

            words[name] = value;
        }

        return ValueMap<string>.Of(words);
    }

    // Returns null if a quoted value is not terminated.
    private static string? Value(string text, ref int at)
    {
        var value = new StringBuilder();
        var isQuoted = at < text.Length && text[at] == '\'';
        for (at += isQuoted ? 1 : 0; at < text.Length; at++)
        {
            if (isQuoted ? text[at] == '\'' : char.IsWhiteSpace(text[at]))
            {
                at++;
                return value.ToString();
            }

            if (text[at] == '\\' && at + 1 < text.Length)
            {
                at++;
            }

            value.Append(text[at]);
        }

        return isQuoted ? null : value.ToString();
    }

    private static int SkipBlanks(string text, int at)
    {
        while (at < text.Length && char.IsWhiteSpace(text[at]))
        {
            at++;
        }

        return at;
    }

    // Simple values are left unquoted for readability.
    private static string Quoted(string value) =>
        value.Length > 0
            && value.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-' or ':' or '/')
            ? value
            : $"'{value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "\\'", StringComparison.Ordinal)}'";
}
