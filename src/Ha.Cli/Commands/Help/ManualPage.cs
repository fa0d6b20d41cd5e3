using System.CommandLine;
using System.Globalization;
using System.Text;

namespace Ha.Cli.Commands.Help;

/// <summary>Generates man(7) pages from the command tree: ha(8) as the overview, and ha-NAME(8) for each command with
/// its subcommands.</summary>
internal static class ManualPage
{
    private const string Codes = "0 done, 1 failed, 10 there are differences, 64 usage, 65 a file cannot be read, "
        + "69 no node answers, 77 not permitted, 78 configuration invalid, 102 connection lost, 103 the revision moved on, "
        + "105 no such object, 106 no quorum, 107 refused, 113 cannot come about, 114 no coordinator yet, 124 still in progress";

    private static readonly (string Path, string What)[] s_files =
    [
        ("/etc/ha/cluster.conf", "the cluster: nodes, fencing, resources, constraints"),
        ("/etc/ha/node.conf", "what is set for this node alone"),
        ("/var/lib/ha", "the cluster's log"),
        ("/run/ha/api.sock", "where the node answers"),
    ];

    /// <summary>Returns the man page source for a command.</summary>
    public static string Of(Command command)
    {
        var text = new StringBuilder();
        var isRoot = command is RootCommand;
        var name = isRoot ? "ha" : $"ha-{command.Name}";
        text.Append(CultureInfo.InvariantCulture, $".TH {name.ToUpperInvariant().Replace("-", "\\-", StringComparison.Ordinal)} 8 \"\" HaCluster\n");
        text.Append(CultureInfo.InvariantCulture, $".SH NAME\n{Escape(name)} \\- {Escape(command.Description ?? "")}\n");
        text.Append(CultureInfo.InvariantCulture, $".SH SYNOPSIS\n{Bold(Synopsis(command))}\n");
        if (command.Subcommands.Any(sub => !sub.Hidden))
        {
            text.Append(".SH COMMANDS\n");
            Commands(text, command, isRoot);
        }

        Options(text, ".SH OPTIONS\n", command);
        if (isRoot)
        {
            text.Append(".SH FILES\n");
            foreach (var (path, what) in s_files)
            {
                Item(text, path, what);
            }

            text.Append(CultureInfo.InvariantCulture, $".SH EXIT STATUS\n{Escape(Codes)}\n");
        }

        var others = isRoot ? command.Subcommands.Where(sub => !sub.Hidden).Select(sub => $"ha-{sub.Name}") : ["ha"];
        text.Append(CultureInfo.InvariantCulture, $".SH SEE ALSO\n{string.Join(",\n", others.Select(other => $"{Bold(other)}(8)"))}\n");
        return text.ToString();
    }

    private static void Commands(StringBuilder text, Command command, bool isRoot)
    {
        foreach (var sub in command.Subcommands.Where(sub => !sub.Hidden))
        {
            Item(text, Synopsis(sub), sub.Description ?? "");
            if (!isRoot)
            {
                text.Append(".RS\n");
                Options(text, "", sub);
                Commands(text, sub, isRoot);
                text.Append(".RE\n");
            }
        }
    }

    private static void Options(StringBuilder text, string title, Command command)
    {
        var options = command.Options.Where(option => !option.Hidden).ToList();
        if (options.Count > 0)
        {
            text.Append(title);
        }

        foreach (var option in options)
        {
            var value = option.Arity.MaximumNumberOfValues > 0 && option.ValueType != typeof(bool) ? " VALUE" : "";
            Item(text, string.Join(", ", option.Aliases.Prepend(option.Name)) + value, option.Description ?? "");
        }
    }

    private static string Synopsis(Command command) =>
        UsageErrors.Usage(command).Split("    more: ")[0];

    private static void Item(StringBuilder text, string what, string meaning) =>
        text.Append(CultureInfo.InvariantCulture, $".TP\n{Bold(what)}\n{Escape(meaning)}\n");

    private static string Bold(string text) => $"\\fB{Escape(text)}\\fR";

    // Escapes text for roff, which treats a line starting with a dot or an apostrophe as a request.
    private static string Escape(string text)
    {
        var safe = text.Replace("\\", "\\e", StringComparison.Ordinal).Replace("-", "\\-", StringComparison.Ordinal)
            .Replace('\n', ' ');
        return safe.StartsWith('.') || safe.StartsWith('\'') ? "\\&" + safe : safe;
    }
}
