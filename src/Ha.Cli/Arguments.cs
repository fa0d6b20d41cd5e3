using System.CommandLine;
using Ha.Api;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.Cli;

/// <summary>Options and arguments shared by several commands, and their parsers.</summary>
internal static class Arguments
{
    /// <summary>The longest duration that any option accepts.</summary>
    public const int MaxDays = 36_500;

    /// <summary>Creates --reason, whose text is recorded in the event log.</summary>
    public static Option<string> Reason() => new("--reason") { Description = "Record this reason in the event log" };

    public static Option<bool> DryRun() => new("--dry-run") { Description = "Show what would happen without changing anything" };

    /// <summary>Creates --wait, which waits until the cluster is idle.</summary>
    public static Option<string> Wait()
    {
        var option = DurationOption("--wait", "Wait at most this long until the cluster has finished all resulting actions (default: 60s)");
        option.Arity = ArgumentArity.ZeroOrOne;
        return option;
    }

    /// <summary>Creates an option whose value is a duration.</summary>
    /// <param name="maxDays">The limit. The default is about the longest time that a .NET timer accepts.</param>
    public static Option<string> DurationOption(string name, string description, int maxDays = 24)
    {
        var option = new Option<string>(name) { Description = description, HelpName = "DURATION" };
        option.Validators.Add(result =>
        {
            if (result.Tokens.Count > 0 && Duration(result.Tokens[0].Value) is null)
            {
                result.AddError(
                    $"{name} '{UserText.Printable(result.Tokens[0].Value)}' is not a duration. Use a number with a unit, such as 500ms, 30s, 5m or 2h.");
            }
            else if (result.Tokens.Count > 0 && Duration(result.Tokens[0].Value) > TimeSpan.FromDays(maxDays))
            {
                result.AddError($"{name} '{result.Tokens[0].Value}' is too long. The limit is {maxDays}d.");
            }
        });
        return option;
    }

    /// <summary>Creates an option whose value is a node or resource name, with shell completion.</summary>
    public static Option<string> NameOption(string name, string description)
    {
        var option = new NamingOption(name) { Description = description };
        option.Validators.Add(result =>
        {
            if (result.Tokens.Count > 0 && !IsName(result.Tokens[0].Value))
            {
                result.AddError($"{name}: {InvalidNameMessage(result.Tokens[0].Value)}");
            }
        });
        option.CompletionSources.Add(NameCompletion.For(name));
        return option;
    }

    /// <summary>Creates --yes, which skips confirmation.</summary>
    public static Option<bool> Yes() => new("--yes", "-y") { Description = "Do not ask for confirmation" };

    /// <summary>Creates the option that accepts a finding of the gate.</summary>
    public static Option<string[]> Accept() => new("--accept")
    {
        Description = "Accept the risk of an outage or of lost data that has this code, such as HA2195 (repeatable)",
        HelpName = "CODE",
    };

    /// <summary>Creates an argument that is a node or resource name, with shell completion.</summary>
    public static Argument<string> Name(string name, string description)
    {
        var argument = new NamingArgument<string>(name) { Description = description };
        argument.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(token => !IsName(token.Value)))
            {
                result.AddError(InvalidNameMessage(token.Value));
            }
        });
        argument.CompletionSources.Add(NameCompletion.For(name));
        return argument;
    }

    /// <summary>Creates an argument that accepts zero or more node or resource names.</summary>
    public static Argument<string[]> Names(string name, string description)
    {
        var argument = new NamingArgument<string[]>(name)
        {
            Description = description,
            Arity = ArgumentArity.ZeroOrMore,
        };
        argument.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(token => !IsName(token.Value)))
            {
                result.AddError(InvalidNameMessage(token.Value));
            }
        });
        argument.CompletionSources.Add(NameCompletion.For(name));
        return argument;
    }

    /// <summary>Parses a duration such as 500ms, 10s, 5m or 1h. Returns null if it is invalid or over 100
    /// years.</summary>
    public static TimeSpan? Duration(string? text) => HoconUnits.Duration(text);

    private static string InvalidNameMessage(string text) =>
        $"'{UserText.Printable(text)}' is not a valid name. Use at most {UserText.MaxNameLength} letters, digits, '_', '-', '.' and ':'.";

    // Uses the same validation as the configuration file, so that every configured name is accepted on the command
    // line.
    private static bool IsName(string text) => NameChecks.Problem(text) is null;

    private sealed class NamingOption(string name) : Option<string>(name), INameSymbol;

    private sealed class NamingArgument<T>(string name) : Argument<T>(name), INameSymbol;
}
