namespace Ha.Hocon;

/// <summary>Warns of characters that are valid in a value, but come from another syntax or from a web page. The
/// messages omit the value, which may be a password.</summary>
internal static class StrayCharacters
{
    private const string Quotes = "'\u2018\u2019\u201a\u201c\u201d\u201e\u00ab\u00bb";

    // Without the joiners U+200C and U+200D, which some scripts need.
    private const string Invisible = "\u00ad\u200b\u200e\u200f\u2060";

    /// <summary>Checks the parts of one value.</summary>
    public static void Warn(List<HoconNode> parts, DiagnosticList diagnostics)
    {
        if (parts is [HoconNode.Scalar { IsQuoted: false, Text: [var first, ..] }, ..] && Quotes.Contains(first))
        {
            diagnostics.Warning(
                "HA1109", parts[0].At, $"the character {first} does not quote text, so it becomes part of the value",
                "use straight double quotes (\")");
        }
        else if (parts is [.., HoconNode.Scalar { IsQuoted: false, Text: [.., ';'] }])
        {
            diagnostics.Warning(
                "HA1109", parts[^1].At, "a semicolon does not end a setting, so it becomes part of the value",
                "remove the semicolon, or put the whole value in double quotes");
        }

        foreach (var part in parts)
        {
            if (part is HoconNode.Scalar { Text: var text } && text.AsSpan().IndexOfAny(Invisible) is >= 0 and var at)
            {
                diagnostics.Warning(
                    "HA1109", part.At, $"the value contains the invisible character U+{(int)text[at]:X4}",
                    "delete the value and type it again");
            }
        }
    }
}
