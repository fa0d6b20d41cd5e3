using System.Text.RegularExpressions;

namespace Ha.Cli.Commands.Help;

/// <summary>The reference texts from the hocon directory that are embedded in the program.</summary>
internal static partial class HelpTopics
{
    /// <summary>Returns the annotated list of settings for cluster.conf or node.conf; null for other names.</summary>
    public static string? Settings(string file) => file switch
    {
        "cluster.conf" => Read("reference.conf"),
        "node.conf" => Read("node.conf"),
        _ => null,
    };

    /// <summary>True if the text has the form of a diagnostic code, in either case.</summary>
    public static bool IsCode(string text) => Code().IsMatch(text);

    /// <summary>Returns the title and paragraphs that explain a diagnostic code; null if the code is unknown.</summary>
    public static string? Explanation(string code) => Read("diagnostics.md").Split("\n## ")
        .Select(section => section.Split('\n', 2))
        .FirstOrDefault(section => string.Equals(section[0].Trim(), code, StringComparison.OrdinalIgnoreCase))
        is [_, var body] ? body.Trim() : null;

    private static string Read(string name)
    {
        using var reader = new StreamReader(typeof(HelpTopics).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }

    [GeneratedRegex(@"^[Hh][Aa][0-9]{4}\z")]
    private static partial Regex Code();
}
