using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Tests.Hocon;

/// <summary>The standard HOCON type conversions, from "Automatic type conversions" in the HOCON specification. The
/// readers of the cluster configuration file apply stricter rules.</summary>
internal static class StandardConversions
{
    /// <summary>Converts true, false, yes, no, on or off to a boolean; null for anything else.</summary>
    public static bool? AsBoolean(this HoconValue? value) =>
        value.AsText() is { } text ? BooleanText.Parse(text) : null;

    /// <summary>Converts to an integer, accepting strings and values such as 3.0; null for anything else or on
    /// overflow.</summary>
    public static long? AsLong(this HoconValue? value)
    {
        if (value.AsText() is not { } text)
        {
            return null;
        }

        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole))
        {
            return whole;
        }

        return value.AsDouble() is { } number && number == Math.Truncate(number) && Math.Abs(number) < long.MaxValue
            ? (long)number
            : null;
    }

    /// <summary>Converts to a finite number, accepting strings; null for anything else.</summary>
    public static double? AsDouble(this HoconValue? value) =>
        value.AsText() is { } text
        && double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && double.IsFinite(number)
            ? number
            : null;

    /// <summary>Returns a list's items, or the values of an object's numeric keys sorted by key; null for anything
    /// else.</summary>
    public static IReadOnlyList<HoconValue>? AsList(this HoconValue? value) => value switch
    {
        HoconArray array => array.Items,
        HoconObject body when IndexedFields(body) is { Count: > 0 } fields =>
            [.. fields.OrderBy(field => field.Index).Select(field => field.Value)],
        _ => null,
    };

    /// <summary>Converts to a duration, where a number without a unit means milliseconds; null for anything
    /// else.</summary>
    public static TimeSpan? AsDuration(this HoconValue? value) =>
        value.AsText() is { } text && HoconUnits.TryDuration(text, "ms", out var duration).Length == 0 ? duration
            : null;

    /// <summary>Converts to a size in bytes; null for anything else.</summary>
    public static long? AsSize(this HoconValue? value) =>
        value.AsText() is { } text && HoconUnits.TrySize(text, out var size).Length == 0 ? size : null;

    /// <summary>Converts to a calendar period, where a number without a unit means days; null for anything
    /// else.</summary>
    public static HoconPeriod? AsPeriod(this HoconValue? value) =>
        value.AsText() is { } text && HoconUnits.TryPeriod(text, out var period).Length == 0 ? period : null;

    private static List<(int Index, HoconValue Value)> IndexedFields(HoconObject body)
    {
        var fields = new List<(int, HoconValue)>();
        foreach (var field in body.Fields)
        {
            if (int.TryParse(field.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var index))
            {
                fields.Add((index, field.Value));
            }
        }

        return fields;
    }
}
