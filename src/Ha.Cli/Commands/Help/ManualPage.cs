using System.CommandLine;

namespace Ha.Cli.Commands.Help;

/// <summary>Generates man(7) pages: ha(8) as the overview, ha-NAME(8) for each command with its subcommands, and
/// cluster.conf(5) and node.conf(5).</summary>
internal static class ManualPage
{
    private static readonly (string Term, string Meaning)[] s_files =
    [
        ("/etc/ha/cluster.conf", "The resources, constraints and fence devices. Changes to this file take effect only when you run 'ha apply'"),
        ("/etc/ha/node.conf", "The settings of this node"),
        ("/etc/ha/nodes.conf", "The names and addresses of the nodes, unless the cluster uses corosync"),
        ("/etc/ha/cluster.key", "The key with which the nodes authenticate each other, unless the cluster uses corosync"),
        ("/etc/ha/node-NAME.key", "This node's own key, which the other nodes require in addition"),
        ("/var/lib/ha", "The cluster's state, history and secrets"),
        ("/run/ha/api.sock", "The API socket of the ha daemon"),
    ];

    /// <summary>Returns the man page source for a command.</summary>
    public static string Of(Command command)
    {
        var isRoot = command is RootCommand;
        var examples = CommandManual.ExamplesOf(command).Select(one =>
            $".PP\n{Escape(one.Purpose)}:\n.PP\n.RS\n.nf\n{Escape(one.Line)}\n.fi\n.RE\n");
        var others = isRoot
            ? command.Subcommands.Where(sub => !sub.Hidden).Select(sub => $"{Bold($"ha-{sub.Name}")}(8)") : [$"{Bold("ha")}(8)"];
        return Head(UsageErrors.NameOf(command).Replace(' ', '-'), 8, command.Description ?? "")
            + Section("SYNOPSIS", Bold(UsageErrors.Usage(command)) + "\n")
            + Section("DESCRIPTION", Paragraphs(CommandManual.Of(command)?.Description ?? $"{command.Description}."))
            + Section("COMMANDS", isRoot ? Overview(command) : Subcommands(command))
            + Section("ARGUMENTS", Items(HelpText.Arguments(command)))
            + Section("OPTIONS", Items(HelpText.Options(command.Options)))
            + Section("EXAMPLES", string.Concat(examples))
            + (isRoot ? Section("FILES", Items(s_files)) + Section("EXIT STATUS", Items(CommandManual.ExitCodes)) : "")
            + Section("SEE ALSO", string.Join(",\n", others.Append($"{Bold("cluster.conf")}(5)").Append($"{Bold("node.conf")}(5)")) + "\n");
    }

    /// <summary>Returns the man page source for cluster.conf or node.conf.</summary>
    /// <param name="file">The file's name.</param>
    /// <param name="reference">The text of its annotated list of settings.</param>
    public static string OfSettings(string file, string reference)
    {
        var (summary, description, example) = CommandManual.OfFile(file);
        var sections = file == "node.conf" ? SettingsSection.OfNodeFile(reference) : SettingsSection.OfClusterFile(reference);
        var settings = sections.Select(section => (section.Title.Length > 0 ? $".SS\n{Escape(section.Title)}\n" : "")
            + (section.Text.Length > 0 ? Escape(section.Text) + "\n" : "") + Items(section.Settings));
        return Head(file, 5, summary)
            + Section("SYNOPSIS", Bold($"/etc/ha/{file}") + "\n")
            + Section("DESCRIPTION", Paragraphs(description))
            + Section("SETTINGS", string.Concat(settings))
            + Section("EXAMPLES", $".nf\n{string.Concat(example.Split('\n').Select(line => Escape(line) + "\n"))}.fi\n")
            + Section("SEE ALSO", $"{Bold("ha")}(8),\n{Bold("ha-check")}(8)\n");
    }

    private static string Overview(Command root) => string.Concat(HelpText.Groups(root).Select(group =>
        $".SS {group.Title}\n{Items(group.Commands.Select(sub => (UsageErrors.Usage(sub), sub.Description ?? "")))}"));

    private static string Subcommands(Command command) => string.Concat(command.Subcommands
        .Where(sub => !sub.Hidden).Select(sub =>
        $"{Items([(UsageErrors.Usage(sub), sub.Description ?? "")])}.RS\n"
        + $"{Items(HelpText.Arguments(sub).Concat(HelpText.Options(sub.Options)))}{Subcommands(sub)}.RE\n"));

    private static string Head(string name, int section, string summary) =>
        $".TH {Escape(name.ToUpperInvariant())} {section} \"\" HaCluster\n.SH NAME\n{Escape(name)} \\- {Escape(summary)}\n";

    private static string Section(string title, string body) => body.Length == 0 ? "" : $".SH {title}\n{body}";

    private static string Paragraphs(string text) =>
        string.Join(".PP\n", text.Split("\n\n").Select(paragraph => Escape(paragraph) + "\n"));

    private static string Items(IEnumerable<(string Term, string Meaning)> items) =>
        string.Concat(items.Select(item => $".TP\n{Bold(item.Term)}\n{Escape(item.Meaning)}\n"));

    private static string Bold(string text) => $"\\fB{Escape(text)}\\fR";

    // Escapes text for roff, which treats a line starting with a dot as a request, and prints an apostrophe as a
    // typographic quote that a shell does not accept.
    private static string Escape(string text)
    {
        var safe = text.Replace("\\", "\\e", StringComparison.Ordinal).Replace("-", "\\-", StringComparison.Ordinal)
            .Replace("'", "\\(aq", StringComparison.Ordinal).Replace('\n', ' ');
        return safe.StartsWith('.') ? "\\&" + safe : safe;
    }
}
