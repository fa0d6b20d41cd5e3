using System.CommandLine;
using System.CommandLine.Parsing;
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
            lines.Add($"'{NameOf(command)}' requires a subcommand: {string.Join(", ", Known(command))}.");
        }
        else if (parsed.Tokens.FirstOrDefault(IsOption) is { } stray)
        {
            lines.Add(Unmatched(command, [stray.Value]));
        }

        if (lines.Count == 0)
        {
            lines.AddRange(parsed.Errors.Select(error => error.SymbolResult is { Tokens.Count: > 0 } or OptionResult
                ? Text(OfNumber(error) ?? error.Message.Replace("\n\t", " ", StringComparison.Ordinal))
                : Missing(command, error)));
        }

        return [.. lines.Take(Limit), $"usage: {Usage(command)}    (see '{NameOf(command)} --help')"];
    }

    /// <summary>Returns a command's usage line.</summary>
    public static string Usage(Command command)
    {
        var arguments = command.Arguments.Select(argument => argument.Arity.MinimumNumberOfValues == 0
            ? $"[{argument.Name.ToUpperInvariant()}]"
            : argument.Name.ToUpperInvariant());
        var name = NameOf(command);
        var rest = command.Subcommands.Count > 0 ? ["COMMAND"] : arguments;
        return string.Join(' ', rest.Prepend(name).Append("[options]"));
    }

    // The library's message names a .NET type.
    private static string? OfNumber(ParseError error)
    {
        var (name, type) = error.SymbolResult switch
        {
            OptionResult { Option: var option } => (option.Name, option.ValueType),
            ArgumentResult { Argument: var argument } => (argument.Name.ToUpperInvariant(), argument.ValueType),
            _ => ("", typeof(string)),
        };
        var wanted = Type.GetTypeCode(Nullable.GetUnderlyingType(type) ?? type) switch
        {
            TypeCode.UInt16 => "a port from 1 to 65535",
            >= TypeCode.SByte and <= TypeCode.UInt64 => "a whole number",
            TypeCode.Double => "a number",
            _ => null,
        };
        return wanted is not null && error.Message.Contains(type.ToString(), StringComparison.Ordinal)
            && error.SymbolResult!.Tokens is [var token, ..] ? $"{name} must be {wanted}, not '{token.Value}'." : null;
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
            return $"Unknown option '{Text(first)}' for '{NameOf(command)}'.{DidYouMean(first.Split('=')[0], options)}";
        }

        if (command.Subcommands.Count > 0)
        {
            var hint = PcsCrmHints.Hint(command.Name, tokens);
            return $"Unknown command '{NameOf(command)} {Text(first)}'."
                + (hint.Length > 0 ? hint : DidYouMean(first, Known(command)));
        }

        var taken = command.Arguments.Count == 0 ? "no arguments"
            : $"only {string.Join(' ', command.Arguments.Select(argument => argument.Name.ToUpperInvariant()))}";
        return $"Unexpected argument '{Text(first)}'. '{NameOf(command)}' takes {taken}."
            + (first is "resource" or "stonith" ? PcsCrmHints.Hint("", tokens)
                : command.Name == "move" ? $" To choose the node, use '--to {Text(first)}'." : "");
    }

    private static string Missing(Command command, ParseError error) =>
        ((error.SymbolResult as ArgumentResult)?.Argument
            ?? command.Arguments.FirstOrDefault(one => one.Arity.MinimumNumberOfValues > 0)) is { } argument
            ? $"'{NameOf(command)}' requires the argument {argument.Name.ToUpperInvariant()}: {LowerFirst(argument.Description)}."
            : Text(error.Message);

    private static string? LowerFirst(string? text) =>
        text is [var first, var second, ..] && !char.IsUpper(second) ? char.ToLowerInvariant(first) + text[1..] : text;

    private static string DidYouMean(string written, IEnumerable<string> known) =>
        Suggestion.For(written, known) is { Length: > 0 } meant ? $" {char.ToUpperInvariant(meant[0])}{meant[1..]}" : "";

    private static IEnumerable<string> Known(Command command) =>
        command.Subcommands.Where(sub => !sub.Hidden).Select(sub => sub.Name);

    /// <summary>Returns a command's visible options, followed by the global ones.</summary>
    public static IEnumerable<Option> Options(Command command) => command.Options
        .Concat(command.Parents.OfType<Command>().SelectMany(Options).Where(option => option.Recursive))
        .Where(option => !option.Hidden);

    /// <summary>Returns a command's full name, such as "ha node drain".</summary>
    public static string NameOf(Command command) => command is RootCommand
        ? "ha"
        : $"{command.Parents.OfType<Command>().Select(NameOf).FirstOrDefault() ?? "ha"} {command.Name}";

    private static string Text(string text) => UserText.Printable(text);
}
