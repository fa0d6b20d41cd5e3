using System.CommandLine;
using Ha.Cli;
using Ha.Cli.Commands.Help;

namespace Ha.Tests.Node;

/// <summary>Generates docs/commands.md and docs/configuration-reference.md.</summary>
internal static class ReferencePages
{
    private const string Marker = "<!-- Generated from the code. Do not edit: run ReferencePageTests with HA_WRITE_SCRIPTS=1. -->\n";

    /// <summary>Returns the command reference.</summary>
    public static string Commands(RootCommand root)
    {
        var groups = HelpText.Groups(root).ToList();
        var index = groups.Select(group =>
            $"| {group.Title} | {string.Join(", ", group.Commands.Select(one => $"[{one.Name}](#ha-{one.Name})"))} |\n");
        return $"{Marker}# Command reference\n\n{Escape(CommandManual.Of(root)!.Description)}\n\n"
            + $"| task | commands |\n| --- | --- |\n{string.Concat(index)}"
            + $"\n## Global options\n{Table("option", HelpText.Options(root.Options))}"
            + $"\n## Exit status\n{Table("status", CommandManual.ExitCodes)}"
            + string.Concat(groups.SelectMany(group => group.Commands).Select(command => Of(command, "##")));
    }

    /// <summary>Returns the configuration reference, from the texts of reference.conf and node.conf.</summary>
    public static string Configuration(string cluster, string node) =>
        $"{Marker}# Configuration reference\n{Of("cluster.conf", SettingsSection.OfClusterFile(cluster))}{Of("node.conf", SettingsSection.OfNodeFile(node))}";

    private static string Of(string file, List<SettingsSection> sections)
    {
        var (_, description, example) = CommandManual.OfFile(file);
        return $"\n## {file}\n\n{Escape(description)}\n\n```hocon\n{example}\n```\n" + string.Concat(sections.Select(section =>
            (section.Title.Length > 0 ? $"\n### {Escape(section.Title)}\n" : "")
            + (section.Text.Length > 0 ? $"\n{Escape(section.Text)}\n" : "") + Table("setting and default", section.Settings)));
    }

    private static string Of(Command command, string level)
    {
        var manual = level == "##" ? CommandManual.Of(command) : null;
        var examples = manual?.Examples.Select(one => $"# {one.Purpose}\n{one.Line}\n") ?? [];
        return $"\n{level} {UsageErrors.NameOf(command)}\n\n{Escape(command.Description ?? "")}.\n\n`{UsageErrors.Usage(command)}`\n"
            + (manual is null ? "" : $"\n{Escape(manual.Description)}\n\n```sh\n{string.Concat(examples)}```\n")
            + Table("argument or option", [.. HelpText.Arguments(command), .. HelpText.Options(command.Options)])
            + string.Concat(command.Subcommands.Where(sub => !sub.Hidden).Select(sub => Of(sub, "###")));
    }

    private static string Table(string heading, IReadOnlyList<(string Term, string Meaning)> rows) => rows.Count == 0 ? ""
        : $"\n| {heading} | description |\n| --- | --- |\n" + string.Concat(rows.Select(row =>
            $"| `{row.Term.Replace("|", "\\|", StringComparison.Ordinal)}` | {Escape(row.Meaning)} |\n"));

    private static string Escape(string text) => string.Concat(text.Select(one => one is '|' or '<' or '*' ? $"\\{one}" : $"{one}"));
}
