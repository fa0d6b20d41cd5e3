using Ha.Hocon;

namespace Ha.InformationBase.Xml;

/// <summary>Reads a duration in the CIB or in an argument of Pacemaker's tools, where a number without a unit is in
/// seconds.</summary>
public static class IntervalText
{
    /// <summary>Parses a duration. Returns false if the text is invalid.</summary>
    public static bool TryParse(string text, out TimeSpan length) =>
        HoconUnits.TryDuration(text, "s", out length).Length == 0;
}
