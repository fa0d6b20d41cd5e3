using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Chooses the spelling in which a value is stored where the CIB keeps the user's text. A plain spelling
/// stays, so that applying an unchanged file restarts nothing. Any other becomes a plain one, which every release
/// reads.</summary>
internal static class PlainSpelling
{
    /// <summary>Returns a value in a plain spelling, or unchanged if it is invalid.</summary>
    public static string Of(ValueKind? kind, string text) => kind switch
    {
        ValueKind.Boolean when BooleanText.Parse(text) is { } flag =>
            KeywordText.Parse(text, "yes", "no", "on", "off") ?? (flag ? "true" : "false"),
        ValueKind.Duration => HoconUnits.PlainDuration(text),
        _ => text,
    };

    /// <summary>Does the same for the value of one of a section's keys.</summary>
    public static string Of(SchemaSection section, string key, string text) =>
        Of(section.Keys.FirstOrDefault(one => one.Name == key)?.Kind, text);
}
