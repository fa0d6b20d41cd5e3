using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Validates and normalizes configuration values according to their definitions.</summary>
internal static class ValueChecks
{
    // No process runs with fewer bytes, so a smaller number without a unit was meant in another unit.
    private const long MinBareSize = 1 << 20;

    /// <summary>Returns true if the value is valid. Otherwise adds an error and returns false.</summary>
    public static bool Check(string path, PropertyDefinition definition, HoconScalar scalar, DiagnosticList diagnostics)
    {
        var text = scalar.Text;
        var error = ErrorOf(definition, text);
        if (error.Length > 0)
        {
            // A duration error such as "a duration needs a unit: 10s or 10ms?" is split at the colon into the message
            // and the fix.
            var (what, fix) = error.IndexOf(": ", StringComparison.Ordinal) is > 0 and var at
                && definition.Kind is ValueKind.Duration or ValueKind.Size
                ? (error[..at], error[(at + 2)..])
                : (error, Suggestion.For(text, definition.Words));
            diagnostics.Error(
                "HA2011", scalar.At, $"{path} has the invalid value '{text}': {what}", fix, length: Math.Max(1, text.Length));
            return false;
        }

        var isNumber = definition.Kind is ValueKind.Integer or ValueKind.Score;
        if (isNumber && text.Length > 1 && text.TrimStart('-').StartsWith('0') && text.Trim('-', '0').Length > 0)
        {
            diagnostics.Warning(
                "HA2107", scalar.At, $"{path} is '{text}': this is read as a decimal number, and a leading zero does not make it octal",
                $"write {text.TrimStart('0')}", length: text.Length);
        }

        if (definition.Kind == ValueKind.Size && text.All(char.IsAsciiDigit))
        {
            diagnostics.Warning(
                "HA2107", scalar.At, $"{path} is '{text}': this is read as bytes, because it has no unit",
                $"add a unit, as in {text}B", length: text.Length);
        }

        return true;
    }

    /// <summary>Turns a list into the text that is stored, for an option that takes several words.</summary>
    public static HoconField WithListAsText(HoconField field, IReadOnlyList<PropertyDefinition>? catalog) =>
        field.Value is HoconArray { Items: var items } && items.All(item => item.AsText() is not null)
        && catalog?.Any(known => known.Name == field.Name && known.TakesList) is true
            ? field with
            {
                Value = HoconWriter.Text(string.Join(' ', items.Select(item => item.AsText()!)
                    .Select(word => word.Contains(' ') && !word.Contains('\'') ? $"'{word}'" : word))),
            }
            : field;

    /// <summary>Returns the canonical form of a value, so that later code handles only one spelling: booleans become
    /// true or false, durations use their largest exact unit, and words and units get their usual case.</summary>
    public static string Normalize(PropertyDefinition definition, string text) => definition.Kind switch
    {
        ValueKind.Boolean when BooleanText.Parse(text) is { } flag => flag ? "true" : "false",
        ValueKind.Duration when HoconUnits.TryDuration(text, null, out var duration).Length == 0 =>
            HoconUnits.Show(duration),
        ValueKind.Size => HoconUnits.PlainSize(text),
        ValueKind.Word => KeywordText.Parse(text, definition.Words) ?? text,
        _ => text,
    };

    private static string ErrorOf(PropertyDefinition definition, string text) => definition.Kind switch
    {
        ValueKind.Boolean when BooleanText.Parse(text) is null => "write true or false",
        ValueKind.Integer when !int.TryParse(
            text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _) =>
            "write a whole number",
        ValueKind.Duration when text.StartsWith('-') && definition.Words.Contains("-1") => "",
        ValueKind.Duration => HoconUnits.TryDuration(text, null, out _),
        ValueKind.Size => HoconUnits.TrySize(text, out var size) is { Length: > 0 } wrong ? wrong
            : size == 0 ? "the size must be greater than 0"
            : size < MinBareSize && text.Trim() is [.., >= '0' and <= '9'] ? $"a size needs a unit: write {text}M for mebibytes, or {text}G for gibibytes" : "",
        ValueKind.Score when !Score.TryParse(text, out _) => "write a whole number, INFINITY or -INFINITY",
        ValueKind.Word when KeywordText.Parse(text, definition.Words) is null =>
            $"write one of: {string.Join(", ", definition.Words)}",
        ValueKind.Percent when !(text.EndsWith('%')
            && int.TryParse(text[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var percent)
                && percent <= 100) =>
            "write a percentage such as 80%",
        _ => "",
    };
}
