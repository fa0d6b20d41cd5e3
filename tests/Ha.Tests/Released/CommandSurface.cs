using System.CommandLine;
using System.CommandLine.Completions;
using System.Text.RegularExpressions;

namespace Ha.Tests.Released;

/// <summary>Compares a command line of surface.txt with the command tree.</summary>
internal static partial class CommandSurface
{
    /// <summary>Returns what the tree lacks of a line such as "ha move &lt;resource&gt;  --to VALUE; -y, --yes".
    /// </summary>
    public static IEnumerable<string> Problems(Command root, string line, IEnumerable<string> globalFlags)
    {
        if (Line().Match(line) is not { Success: true } match)
        {
            return ["cannot interpret the line"];
        }

        var (command, inherited) = (root, new List<Option>());
        foreach (var word in match.Groups["word"].Captures.Select(capture => capture.Value))
        {
            inherited.AddRange(command.Options.Where(option => option.Recursive));
            var next = command.Subcommands.FirstOrDefault(sub => sub.Name == word || sub.Aliases.Contains(word));
            if (next is null)
            {
                return [$"there is no command '{word}'"];
            }

            command = next;
        }

        List<Option> options = [.. command.Options, .. inherited];
        var isGroup = match.Groups["group"].Success;
        return
        [
            .. Unless(isGroup ? command.Subcommands.Count > 0 : command.Action is not null, "the command does nothing"),
            .. ArgumentProblems(command, [.. match.Groups["argument"].Captures.Select(capture => capture.Value)]),
            .. match.Groups["flag"].Captures.SelectMany(flag => FlagProblems(options, flag.Value)),
            .. globalFlags.SelectMany(flag => Unless(Find(options, flag) is not null, $"{flag} is missing")),
        ];
    }

    private static IEnumerable<string> ArgumentProblems(Command command, string[] recorded) =>
    [
        .. recorded.SelectMany((text, index) => Unless(
            command.Arguments.ElementAtOrDefault(index) is { } argument
            && argument.Name == text.Trim('[', ']', '<', '>', '.')
            && (!text.StartsWith('[') || IsOptional(argument))
            && (!text.Contains("...") || argument.Arity.MaximumNumberOfValues > 1),
            $"argument {index + 1} is no longer {text}")),
        .. command.Arguments.Skip(recorded.Length)
            .SelectMany(argument => Unless(IsOptional(argument), $"<{argument.Name}> is new and required")),
    ];

    private static IEnumerable<string> FlagProblems(List<Option> options, string text)
    {
        if (Flag().Match(text) is not { Success: true } match)
        {
            return [$"cannot interpret '{text}'"];
        }

        var (name, alias) = (match.Groups["name"].Value, match.Groups["alias"]);
        if (Find(options, name) is not { } option)
        {
            return [$"{name} is missing"];
        }

        var takesValue = match.Groups["value"].Success;
        return
        [
            .. Unless(!alias.Success || Find(options, alias.Value) == option, $"{alias} no longer means {name}"),
            .. takesValue
                ? Unless(
                    option.Arity.MaximumNumberOfValues > 0 && option.ValueType != typeof(bool),
                    $"{name} takes no value")
                : Unless(option.Arity.MinimumNumberOfValues == 0, $"{name} requires a value"),
            .. match.Groups["choice"].Captures.SelectMany(choice => Unless(
                option.GetCompletions(CompletionContext.Empty).Any(item => item.Label == choice.Value)
                    || option.HelpName?.Split('|').Contains(choice.Value) == true,
                $"{name} does not offer '{choice}'")),
        ];
    }

    private static bool IsOptional(Argument argument) => argument.Arity.MinimumNumberOfValues == 0;

    private static Option? Find(List<Option> options, string name) =>
        options.FirstOrDefault(option => option.Name == name || option.Aliases.Contains(name));

    private static string[] Unless(bool holds, string problem) => holds ? [] : [problem];

    [GeneratedRegex("""
        ^ha(\ (?<word>[a-z-]+))*
        ((?<group>\ \[command\])|(\ (?<argument>\[?<[a-z]+>(\.\.\.)?\]*))*)
        (\ \ (?<flag>[^;]+)(;\ (?<flag>[^;]+))*)?$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Line();

    [GeneratedRegex(
        @"^((?<alias>-\w), )?(?<name>--[a-z-]+)(?<value> VALUE| <(?<choice>[\w.-]+)(\|(?<choice>[\w.-]+))*>)?$")]
    private static partial Regex Flag();
}
