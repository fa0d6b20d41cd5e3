using System.Text;
using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.Resources.Proxy;

namespace Ha.Resources.Agents;

/// <summary>The variables that a site adds to the environment of OCF agents, init scripts and fence agents, such as a
/// proxy. The file has the format of systemd's <c>EnvironmentFile</c>, like <c>/etc/default/pacemaker</c>.</summary>
/// <remarks>Agents inherit nothing from the daemon. A proxy in its unit would otherwise also get the requests to a
/// BMC. The daemon's own requests use the file's proxy; see <see cref="SiteProxy"/>.</remarks>
/// <param name="path">The file, which need not exist.</param>
public sealed partial class AgentEnvironment(string path)
{
    /// <summary>The path of the file unless node.conf names another.</summary>
    public const string DefaultPath = "/etc/ha/agents.env";

    private const int MaxBytes = 64 * 1024;
    private const string Code = "HA3009";

    /// <summary>An environment without a file.</summary>
    public static AgentEnvironment None { get; } = new("");

    /// <summary>Assignments that precede those of the file.</summary>
    public IReadOnlyList<(string Name, string Value)> Defaults { get; init; } = [];

    /// <summary>Returns the variables that every agent starts with. The file is read each time, so a change needs no
    /// restart. An invalid line is left out, because it must not prevent a fencing.</summary>
    public Dictionary<string, string> Variables()
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = AgentPaths.SearchPath,
            ["LC_ALL"] = "C",
        };
        foreach (var (name, value) in Defaults.Concat(Read(new DiagnosticList())))
        {
            variables[name] = value;
        }

        return variables;
    }

    /// <summary>Returns the file's assignments in order, and reports its invalid lines.</summary>
    public List<(string Name, string Value)> Read(DiagnosticList diagnostics)
    {
        if (!Path.Exists(path))
        {
            return [];
        }

        if (RegularFile.Read(path, MaxBytes, out var file) is { Length: > 0 } refusal)
        {
            diagnostics.Warning(Code, new Position(path, 1, 1), $"the file {refusal}", "agents get none of its variables");
            return [];
        }

        return Parse(path, BomText.Of(file!.Bytes), diagnostics);
    }

    /// <summary>Returns the assignments of a text in order, and reports its invalid lines.</summary>
    public static List<(string Name, string Value)> Parse(string file, string text, DiagnosticList diagnostics)
    {
        List<(string, string)> assignments = [];
        foreach (var (index, line) in text.ReplaceLineEndings("\n").Split('\n').Index())
        {
            if (line.TrimStart() is [] or ['#' or ';', ..])
            {
                continue;
            }

            // A message never shows the line, which may have a password.
            var match = Assignment().Match(line);
            if (!match.Success)
            {
                diagnostics.Warning(
                    Code, new Position(file, index + 1, 1), "this line sets no variable, and is ignored", "write NAME=VALUE");
                continue;
            }

            var (name, given) = (match.Groups[1].Value, match.Groups[2]);
            if (ValueOf(name, line, given, new Position(file, index + 1, given.Index + 1), diagnostics) is { } value)
            {
                assignments.Add((name, value));
            }
        }

        return assignments;
    }

    /// <summary>Returns the passwords among some variables, including those in URLs.</summary>
    public static IEnumerable<string> SecretsIn(Dictionary<string, string> variables) => variables.SelectMany(
        pair => SecretChecks.IsSecret(pair.Key) && pair.Value.Length > 0 ? [pair.Value]
            : UrlPassword().Matches(pair.Value).Select(url => url.Groups[1].Value));

    /// <summary>Returns the line that <see cref="Parse"/> reads as this assignment.</summary>
    public static string LineOf(string name, string value) => $"{name}=\"{Special().Replace(value, @"\$0")}\"\n";

    // Unlike systemd, this drops a comment after the value as a shell does, unless it could be part of a password.
    private static string? ValueOf(string name, string line, Group given, Position at, DiagnosticList diagnostics)
    {
        var text = given.Value;
        if (text is not ['"' or '\'', ..] && CommentStart().Match(line) is { Success: true } comment)
        {
            if (SecretChecks.IsSecret(name))
            {
                diagnostics.Warning(
                    Code, at, $"the # and the text after it are part of the value of {name}",
                    "write the value in single quotes, and any comment after them");
            }
            else
            {
                text = line[given.Index..Math.Max(given.Index, comment.Index + 1)];
            }
        }

        if (Unquoted(text) is not { } value)
        {
            diagnostics.Warning(
                Code, at, $"the value of {name} is ignored, because it has an unclosed quote or a control character, or ends with a backslash",
                "write the whole value on one line, in single quotes");
            return null;
        }

        if (Reference().Matches(value).Any(one => one.Groups[1].Value == name))
        {
            diagnostics.Warning(
                Code, at, $"the value of {name} is ignored, because it refers to itself, and variables are not expanded",
                "write out the whole value");
            return null;
        }

        if (ProxyRules.IsProxyVariable(name) && value.Length > 0 && ProxyRules.Parse(value) is null)
        {
            diagnostics.Warning(
                Code, at, $"the value of {name} is not the URL of a proxy, so ha connects directly", "write http://HOST:PORT");
        }

        return value;
    }

    // Source: systemd.exec(5), EnvironmentFile=. Quotes count only at the start of a value, and nothing is expanded.
    private static string? Unquoted(string text)
    {
        var quote = text is ['"' or '\'', ..] ? text[0] : '\0';
        var value = new StringBuilder();
        for (var at = quote == '\0' ? 0 : 1; at < text.Length; at++)
        {
            var letter = text[at];
            if ((char.IsControl(letter) && letter != '\t') || (letter == '\\' && at == text.Length - 1))
            {
                return null;
            }

            if (letter == quote)
            {
                return text[(at + 1)..].TrimStart() is [] or ['#', ..] ? value.ToString() : null;
            }

            var isEscape = letter == '\\' && (quote == '\0' || (quote == '"' && Special().IsMatch($"{text[at + 1]}")));
            value.Append(isEscape ? text[++at] : letter);
        }

        return quote == '\0' ? value.ToString() : null;
    }

    [GeneratedRegex(@"^\s*(?:export\s+)?([A-Za-z_][A-Za-z0-9_]*)\s*=\s*(.*\S)?\s*$", RegexOptions.NonBacktracking)]
    private static partial Regex Assignment();

    [GeneratedRegex(@"[^\\\s]\s+#", RegexOptions.NonBacktracking)]
    private static partial Regex CommentStart();

    [GeneratedRegex(@"\$\{?([A-Za-z0-9_]+)", RegexOptions.NonBacktracking)]
    private static partial Regex Reference();

    [GeneratedRegex(@"://[^/:@\s]*:([^/\s]+)@", RegexOptions.NonBacktracking)]
    private static partial Regex UrlPassword();

    [GeneratedRegex(@"[""\\$`]")]
    private static partial Regex Special();
}
