using System.Text.RegularExpressions;

namespace Ha.Cli.Commands.Help;

/// <summary>A part of hocon/reference.conf or hocon/node.conf, for the man pages and the manual.</summary>
/// <param name="Title">The path of the settings; empty for introductory text.</param>
/// <param name="Text">The comment above the settings.</param>
/// <param name="Settings">Each setting as it is written with its default, and its description.</param>
internal sealed partial record SettingsSection(string Title, string Text, List<(string Term, string Meaning)> Settings)
{
    /// <summary>Parses reference.conf. Blank lines separate its sections, and a setting's description is on the same
    /// line.</summary>
    public static List<SettingsSection> OfClusterFile(string text)
    {
        var sections = new List<SettingsSection>();
        foreach (var lines in Paragraphs(text))
        {
            var settings = lines.Select(line => DescribedSetting().Match(line)).Where(match => match.Success)
                .Select(match => (match.Groups[1].Value, match.Groups[2].Value)).ToList();
            var others = lines.Where(line => !DescribedSetting().IsMatch(line)).ToList();
            var comment = Comment(others);
            var path = string.Join('.', others.Where(line => line[0] != '#' && line[^1] == '{')
                .Select(line => line.Trim(' ', '{')));
            sections.Add(path.Length == 0 && settings.Count > 0 && comment.Split(": ", 2) is [var title, var meaning]
                ? new SettingsSection(title, meaning, settings)
                : new SettingsSection(path, comment, settings));
        }

        return sections;
    }

    /// <summary>Parses node.conf. After the introduction, each paragraph is a description followed by one
    /// setting.</summary>
    public static List<SettingsSection> OfNodeFile(string text)
    {
        var paragraphs = Paragraphs(text).ToLookup(lines => lines.Length > 1 && Setting().IsMatch(lines[^1]));
        return
        [
            new SettingsSection(
                "", Comment(paragraphs[false].SelectMany(lines => lines)),
                [.. paragraphs[true].Select(lines => (lines[^1][2..], Comment(lines[..^1])))]),
        ];
    }

    private static IEnumerable<string[]> Paragraphs(string text) => text.Split("\n\n")
        .Select(paragraph => paragraph.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        .Where(lines => lines.Length > 0);

    private static string Comment(IEnumerable<string> lines) =>
        string.Join(' ', lines.Where(line => line[0] == '#').Select(line => line[1..].Trim()));

    [GeneratedRegex(@"^ *(?:# )?(\S+ (?:= .*?|\{ \.\.\. \})) +# (.*)$")]
    private static partial Regex DescribedSetting();

    [GeneratedRegex(@"^# \S+ = ")]
    private static partial Regex Setting();
}
