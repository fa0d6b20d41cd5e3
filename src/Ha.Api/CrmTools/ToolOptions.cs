using System.Diagnostics.CodeAnalysis;

namespace Ha.Api.CrmTools;

/// <summary>A command-line option of an emulated Pacemaker tool.</summary>
/// <param name="Name">The long name, without dashes.</param>
/// <param name="Letter">The short name; a space for none.</param>
/// <param name="Value">Whether the option takes a value.</param>
internal sealed record ToolOption(string Name, char Letter, OptionValue Value);

/// <summary>Whether an option takes a value.</summary>
internal enum OptionValue
{
    /// <summary>The option takes no value.</summary>
    None,

    /// <summary>The option requires a value, attached or as the next argument.</summary>
    Required,

    /// <summary>The value is optional. It may be attached (--name=value or -nvalue), or be the next argument if that
    /// does not start with a dash.</summary>
    Optional,
}

/// <summary>The parsed options of an emulated Pacemaker tool. As with getopt_long, short options may be combined and
/// long options may be abbreviated to a unique prefix.</summary>
internal sealed class ToolOptions
{
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);

    private readonly List<(string Name, string Value)> _given = [];

    private ToolOptions()
    {
    }

    /// <summary>True if the option was given.</summary>
    public bool Has(string name) => _values.ContainsKey(name);

    /// <summary>All options in command-line order, including repeats.</summary>
    public IReadOnlyList<(string Name, string Value)> All => _given;

    /// <summary>Returns an option's last value; null if the option was not given.</summary>
    public string? this[string name] => _values.GetValueOrDefault(name);

    /// <summary>Returns whichever of the named options was given last; null for none. Pacemaker's tools likewise run
    /// the last of several commands.</summary>
    public string? LastOf(params IReadOnlyList<string> names) =>
        _given.FindLast(one => names.Contains(one.Name, StringComparer.Ordinal)).Name;

    /// <summary>Parses a command line.</summary>
    /// <returns>False, with the reason, for an unknown option, a missing value or a stray argument.</returns>
    public static bool TryParse(
        IReadOnlyList<string> args, IReadOnlyList<ToolOption> known, [NotNullWhen(true)] out ToolOptions? options,
        out string error)
    {
        var found = new ToolOptions();
        options = null;
        error = "";
        for (var at = 0; at < args.Count && error.Length == 0; at++)
        {
            error = args[at] switch
            {
                "--" when at == args.Count - 1 => "",
                ['-', '-', .. var name] => found.ParseLongOption(name, args, ref at, known),
                ['-', _, ..] => found.ParseShortOptions(args, ref at, known),
                var word => $"unexpected argument '{word}'",
            };
        }

        options = error.Length == 0 ? found : null;
        return options is not null;
    }

    private string ParseLongOption(string text, IReadOnlyList<string> args, ref int at, IReadOnlyList<ToolOption> known)
    {
        var equals = text.IndexOf('=', StringComparison.Ordinal);
        var name = equals < 0 ? text : text[..equals];
        var fits = known.Where(option => option.Name == name).ToList();
        if (fits.Count == 0)
        {
            fits = [.. known.Where(option => option.Name.StartsWith(name, StringComparison.Ordinal))];
        }

        if (fits is not [{ } one])
        {
            return $"option --{name} is not supported";
        }

        return equals >= 0 && one.Value == OptionValue.None
            ? $"--{name} takes no value"
            : Put(one, equals < 0 ? null : text[(equals + 1)..], args, ref at);
    }

    private string ParseShortOptions(IReadOnlyList<string> args, ref int at, IReadOnlyList<ToolOption> known)
    {
        var word = args[at];
        for (var index = 1; index < word.Length; index++)
        {
            if (known.FirstOrDefault(option => option.Letter == word[index]) is not { } one)
            {
                return $"option -{word[index]} is not supported";
            }

            if (one.Value != OptionValue.None)
            {
                return Put(one, index + 1 < word.Length ? word[(index + 1)..] : null, args, ref at);
            }

            Set(one, "");
        }

        return "";
    }

    private string Put(ToolOption one, string? value, IReadOnlyList<string> args, ref int at)
    {
        if (value is null && one.Value != OptionValue.None && at + 1 < args.Count
            && (one.Value == OptionValue.Required || !args[at + 1].StartsWith('-')))
        {
            value = args[++at];
        }

        if (value is null && one.Value == OptionValue.Required)
        {
            return $"--{one.Name} needs a value";
        }

        Set(one, value ?? "");
        return "";
    }

    private void Set(ToolOption one, string value)
    {
        _values[one.Name] = value;
        _given.Add((one.Name, value));
    }
}
