using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Globalization;
using System.Text;

namespace Ha.Cli.Commands.Help;

/// <summary>Formats the output of --help. It replaces System.CommandLine's help, which cannot group commands.</summary>
internal static class HelpText
{
    private const int Columns = 100;
    private const int MaxTermColumns = 30;

    /// <summary>Makes --help print this text. The aliases -?, /h and /? work, but are not shown.</summary>
    public static void Install(RootCommand root)
    {
        var help = root.Options.OfType<HelpOption>().Single();
        help.Description = "Show help for the command";
        help.Action = new PrintAction();
        root.Options.OfType<VersionOption>().Single().Description = "Show the version of this program";
    }

    /// <summary>Returns the help for a command.</summary>
    public static string Of(Command command)
    {
        var text = new StringBuilder($"{Wrap($"{command.Description}.", 0)}\n\nUsage: {UsageErrors.Usage(command)}\n");
        text.Append(Table("Arguments", Arguments(command)));
        foreach (var (title, commands) in Groups(command))
        {
            text.Append(Table(title, [.. commands.Select(sub => (sub.Name, sub.Description ?? ""))], least: 11));
        }

        text.Append(Table("Options", Options(command.Options)));
        text.Append(Table("Global options", Options(UsageErrors.Options(command).Except(command.Options))));
        var examples = CommandManual.ExamplesOf(command).ToList();
        text.Append(examples.Count == 0 ? "" : $"\nExamples:\n{string.Concat(examples.Select(one => $"  # {one.Purpose}\n  {one.Line}\n"))}");
        return command is RootCommand
            ? $"{text}\nRun 'ha help COMMAND' for details. 'ha help' also explains an agent (ha:vip), a diagnostic code\n(HA2105), cluster.conf and node.conf.\n"
            : text.ToString();
    }

    /// <summary>Returns the visible subcommands under their headings.</summary>
    public static IEnumerable<(string Title, List<Command> Commands)> Groups(Command command) => command.Subcommands
        .Where(sub => !sub.Hidden)
        .OrderBy(sub => command is RootCommand ? CommandManual.PositionOf(sub) : 0)
        .GroupBy(sub => command is RootCommand ? CommandManual.Of(sub)?.Group ?? "Other" : "Commands")
        .Select(group => (group.Key, group.ToList()));

    /// <summary>Returns the name and description of each argument.</summary>
    public static List<(string Term, string Meaning)> Arguments(Command command) =>
        [.. command.Arguments.Select(argument => (argument.Name.ToUpperInvariant(), argument.Description ?? ""))];

    /// <summary>Returns the syntax and description of each visible option.</summary>
    public static List<(string Term, string Meaning)> Options(IEnumerable<Option> options) =>
    [
        .. options.Where(option => !option.Hidden).Select(option => (
            string.Join(", ", option.Aliases.Where(alias => alias is not ("-?" or "/h" or "/?")).Order(StringComparer.Ordinal).Append(option.Name)) + ValueOf(option),
            option.Description + DefaultOf(option))),
    ];

    /// <summary>Formats two columns under a heading. Returns an empty string if there are no rows.</summary>
    public static string Table(string title, IReadOnlyList<(string Term, string Meaning)> rows, int least = 0)
    {
        var width = rows.Select(row => row.Term.Length).Where(length => length <= MaxTermColumns)
            .Append(least).Max() + 4;
        string Row((string Term, string Meaning) row) =>
            (row.Term.Length + 4 > width ? $"  {row.Term}\n{new string(' ', width)}" : $"  {row.Term}".PadRight(width))
            + Wrap(row.Meaning, width);
        return rows.Count == 0 ? "" : $"\n{title}:\n{string.Concat(rows.Select(row => Row(row).TrimEnd() + "\n"))}";
    }

    // The first line is not indented, because it continues the caller's line.
    private static string Wrap(string text, int indent)
    {
        var (lines, column) = (new StringBuilder(), indent);
        foreach (var word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var isBreak = column > indent && column + 1 + word.Length > Columns;
            lines.Append(isBreak ? "\n" + new string(' ', indent) : column > indent ? " " : "").Append(word);
            column = (isBreak || column == indent ? indent : column + 1) + word.Length;
        }

        return lines.ToString();
    }

    private static string ValueOf(Option option)
    {
        if (option.Arity.MaximumNumberOfValues == 0 || option.ValueType == typeof(bool))
        {
            return "";
        }

        var type = Nullable.GetUnderlyingType(option.ValueType) ?? option.ValueType;
        var name = option.HelpName ?? option.Name switch
        {
            "--to" or "--on" => "NODE",
            "--allow" => "RESOURCE",
            "--allow-env" => "VARIABLE",
            "--at" => "TIME",
            "--reason" => "TEXT",
            "--expect-rev" => "REVISION",
            "--config-id" => "ID",
            "--state" or "--tools" => "DIR",
            "--out" or "--read" or "--config" or "--cib" or "--html" or "--summary" or "--graph" or "--scores" or "--dot" or "--batch" => "FILE",
            var other when other.StartsWith("--node-", StringComparison.Ordinal) => "NODE",
            var other when other.StartsWith("--ticket-", StringComparison.Ordinal) => "TICKET",
            var other when other.StartsWith("--op-", StringComparison.Ordinal) => "RESULT",
            _ when type == typeof(int) || type == typeof(long) => "N",
            var other => other.TrimStart('-').ToUpperInvariant(),
        };
        return option.Arity is { MinimumNumberOfValues: 0, MaximumNumberOfValues: 1 } ? $" [{name}]" : $" {name}";
    }

    private static string DefaultOf(Option option) =>
        option.HasDefaultValue && option.Description?.Contains("default", StringComparison.Ordinal) is not true
        && option.GetDefaultValue() is (string { Length: > 0 } or int or long) and var value
            ? string.Create(CultureInfo.InvariantCulture, $" (default: {value})") : "";

    private sealed class PrintAction : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            parseResult.InvocationConfiguration.Output.Write(Of(parseResult.CommandResult.Command));
            return 0;
        }
    }
}
