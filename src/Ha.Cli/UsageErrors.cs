using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Ha.Api;
using Ha.Hocon;

namespace Ha.Cli;

/// <summary>Turns command line parse errors into messages with a suggested correction and the command's
/// usage.</summary>
internal static class UsageErrors
{
    /// <summary>The maximum number of errors reported at once.</summary>
    private const int Limit = 3;

    /// <summary>Returns the error lines, followed by the usage line.</summary>
    public static IReadOnlyList<string> Of(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        var lines = new List<string>();
        if (parsed.UnmatchedTokens.Count > 0)
        {
            lines.Add(Unmatched(command, parsed.UnmatchedTokens));
        }
        else if (command.Subcommands.Count > 0 && command.Action is null)
        {
            lines.Add($"which one? {NameOf(command)} {string.Join('|', Known(command))}");
        }

        else if (parsed.Tokens.FirstOrDefault(IsOption) is { } stray)
        {
            lines.Add(Unmatched(command, [stray.Value]));
        }

        if (lines.Count == 0)
        {
            lines.AddRange(parsed.Errors.Select(error => error.SymbolResult is { Tokens.Count: > 0 } or OptionResult
                ? Text(error.Message)
                : Missing(command, error.Message)));
        }

        return [.. lines.Take(Limit), $"usage: {Usage(command)}"];
    }

    /// <summary>Returns a command's usage line.</summary>
    public static string Usage(Command command)
    {
        var arguments = command.Arguments.Select(argument => argument.Arity.MinimumNumberOfValues == 0
            ? $"[{argument.Name.ToUpperInvariant()}]"
            : argument.Name.ToUpperInvariant());
        var name = NameOf(command);
        var rest = command.Subcommands.Count > 0 ? ["COMMAND"] : arguments;
        return $"{string.Join(' ', rest.Prepend(name).Append("[options]"))}    more: {name} --help";
    }

    // Detects an unknown option that the parser accepted as a positional argument.
    private static bool IsOption(Token token) =>
        token is { Type: TokenType.Argument, Value.Length: > 1 } && token.Value.StartsWith('-');

    private static string Unmatched(Command command, IReadOnlyList<string> tokens)
    {
        var first = tokens[0];
        if (first.StartsWith('-'))
        {
            var options = Options(command).SelectMany(option => option.Aliases.Prepend(option.Name));
            return $"{NameOf(command)} has no option '{Text(first)}'{DidYouMean(first.Split('=')[0], options)}";
        }

        if (command.Subcommands.Count > 0)
        {
            var hint = PcsCrmHints.Hint(tokens);
            return $"there is no command '{NameOf(command)} {Text(first)}'"
                + (hint.Length > 0 ? hint : DidYouMean(first, Known(command)));
        }

        var taken = command.Arguments.Count == 0 ? "no argument"
            : $"only {string.Join(' ', command.Arguments.Select(argument => argument.Name.ToUpperInvariant()))}";
        var more = tokens.Count > 1 ? string.Create(CultureInfo.InvariantCulture, $" and {tokens.Count - 1} more") : "";
        return $"{NameOf(command)} takes {taken}; '{Text(first)}'{more} is too much";
    }

    private static string Missing(Command command, string message) =>
        command.Arguments.FirstOrDefault(argument => argument.Arity.MinimumNumberOfValues > 0) is { } argument
            ? $"{NameOf(command)} needs {argument.Name.ToUpperInvariant()}: {argument.Description}"
            : Text(message);

    private static string DidYouMean(string written, IEnumerable<string> known) =>
        Suggestion.For(written, known) is { Length: > 0 } meant ? $"; {meant}" : "";

    private static IEnumerable<string> Known(Command command) =>
        command.Subcommands.Where(sub => !sub.Hidden).Select(sub => sub.Name);

    private static IEnumerable<Option> Options(Command command) => command.Options
        .Concat(command.Parents.OfType<Command>().SelectMany(Options).Where(option => option.Recursive))
        .Where(option => !option.Hidden);

    private static string NameOf(Command command) => command is RootCommand
        ? "ha"
        : $"{command.Parents.OfType<Command>().Select(NameOf).FirstOrDefault() ?? "ha"} {command.Name}";

    private static string Text(string text) => UserText.Printable(text);
}
