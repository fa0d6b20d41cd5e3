using Ha.Hocon;

namespace Ha.Cli.Commands.Recipes;

/// <summary>Collects what a generated configuration still needs: values to fill in, secrets and other steps.</summary>
internal sealed class RecipeDraft
{
    /// <summary>Stands for an unknown value. It is an undefined substitution, so a file that still contains it cannot
    /// be applied.</summary>
    public const string Placeholder = "${FILL_IN}";

    private const string SecretPrefix = "secret://";

    /// <summary>The steps that the administrator must take, as sentences.</summary>
    public List<string> Steps { get; } = [];

    /// <summary>The names of the secrets that the file refers to.</summary>
    public SortedSet<string> Secrets { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns a value in HOCON syntax. For null, returns the placeholder and adds a step.</summary>
    /// <param name="value">The value.</param>
    /// <param name="what">What the value is.</param>
    /// <param name="option">The option of <c>ha init</c> that supplies it.</param>
    public string Value(string? value, string what, string option)
    {
        if (value is null)
        {
            Steps.Add($"In the generated file, replace {Placeholder} with {what}, or run 'ha init' again with {option}.");
            return Placeholder;
        }

        if (value.StartsWith(SecretPrefix, StringComparison.Ordinal))
        {
            Secrets.Add(value[SecretPrefix.Length..]);
        }

        return Quoted(value);
    }

    /// <summary>Returns text as a HOCON value, in quotes if it needs them.</summary>
    public static string Quoted(string text) => HoconWriter.Line(HoconWriter.Text(text));
}
