using System.Globalization;

namespace Ha.Hocon;

/// <summary>A calendar period in years, months and days.</summary>
public readonly record struct HoconPeriod(int Years, int Months, int Days);

/// <summary>Parses and formats durations, sizes and booleans. Follows "Units format" in the HOCON specification, and
/// also accepts Pacemaker's unit names and ISO 8601 durations.</summary>
public static class HoconUnits
{
    private const decimal MaxMilliseconds = 86_400_000m * 36_500;

    /// <summary>Parses a duration.</summary>
    /// <param name="text">Text such as 500ms, 1.5s, 10 minutes or PT30S.</param>
    /// <param name="bareUnit">The unit of a number without one (ms in standard HOCON); null to reject such numbers,
    /// except 0.</param>
    /// <param name="value">The parsed duration.</param>
    /// <returns>An error message; empty on success.</returns>
    public static string TryDuration(string text, string? bareUnit, out TimeSpan value)
    {
        value = TimeSpan.Zero;
        var trimmed = text.Trim();
        if (trimmed.StartsWith('P'))
        {
            return TryIso(trimmed, out value);
        }

        var (number, unit) = Split(trimmed);
        if (!TryNumber(number, out var amount))
        {
            return "write a number and a unit, such as 10s";
        }

        if (unit.Length == 0)
        {
            if (amount == 0)
            {
                return "";
            }

            if (bareUnit is null)
            {
                return $"a duration needs a unit: write {number}s for seconds (Pacemaker's default unit) "
                    + $"or {number}ms for milliseconds";
            }

            unit = bareUnit;
        }

        if (MillisecondsOf(unit) is not { } milliseconds)
        {
            return $"'{unit}' is not a time unit (use ms, s, m, h or d)";
        }

        var result = Math.Abs(amount) > MaxMilliseconds ? MaxMilliseconds + 1 : amount * milliseconds;
        if (result is < 0 or > MaxMilliseconds)
        {
            return "a duration must be between 0 and 100 years";
        }

        value = TimeSpan.FromTicks((long)(result * TimeSpan.TicksPerMillisecond));
        return "";
    }

    /// <summary>Formats a duration in the largest unit that represents it exactly, such as 10m, 1500ms or 0.</summary>
    public static string Show(TimeSpan value)
    {
        foreach (var (unit, ticks) in ((string, long)[])[
            ("d", TimeSpan.TicksPerDay), ("h", TimeSpan.TicksPerHour), ("m", TimeSpan.TicksPerMinute),
            ("s", TimeSpan.TicksPerSecond), ("ms", TimeSpan.TicksPerMillisecond), ("us", TimeSpan.TicksPerMicrosecond)])
        {
            if (value.Ticks != 0 && value.Ticks % ticks == 0)
            {
                return string.Create(CultureInfo.InvariantCulture, $"{value.Ticks / ticks}{unit}");
            }
        }

        return value.Ticks == 0 ? "0" : string.Create(CultureInfo.InvariantCulture, $"{value.Ticks * 100}ns");
    }

    /// <summary>Parses a size in bytes. The units K and KiB mean 1024, and kB means 1000.</summary>
    /// <returns>An error message; empty on success.</returns>
    public static string TrySize(string text, out long value)
    {
        value = 0;
        var (number, unit) = Split(text.Trim());
        if (!TryNumber(number, out var amount) || amount < 0)
        {
            return "write a number and a unit, such as 512K";
        }

        if (BytesOf(unit) is not { } factor)
        {
            return $"'{unit}' is not a size unit (use B, K, M or G for powers of two, or kB, MB or GB for powers of ten)";
        }

        if (amount > long.MaxValue / factor)
        {
            return "a size must be less than 8 EiB";
        }

        value = (long)(amount * factor);
        return "";
    }

    /// <summary>Parses a calendar period in days (the default unit), weeks, months or years.</summary>
    /// <returns>An error message; empty on success.</returns>
    public static string TryPeriod(string text, out HoconPeriod value)
    {
        value = default;
        var (number, unit) = Split(text.Trim());
        if (!int.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var amount)
            || Math.Abs((long)amount) > int.MaxValue / 7)
        {
            return "write a whole number and a unit, such as 3 months";
        }

        switch (unit)
        {
            case "" or "d" or "day" or "days":
                value = new HoconPeriod(0, 0, amount);
                return "";
            case "w" or "week" or "weeks":
                value = new HoconPeriod(0, 0, amount * 7);
                return "";
            case "m" or "mo" or "month" or "months":
                value = new HoconPeriod(0, amount, 0);
                return "";
            case "y" or "year" or "years":
                value = new HoconPeriod(amount, 0, 0);
                return "";
            default:
                return $"'{unit}' is not a calendar unit (use d for days, w for weeks, m for months or y for years)";
        }
    }

    /// <summary>Parses true, yes, on, false, no or off; null for any other text.</summary>
    public static bool? Boolean(string text) => text switch
    {
        "true" or "yes" or "on" => true,
        "false" or "no" or "off" => false,
        _ => null,
    };

    private static decimal? MillisecondsOf(string unit) => unit switch
    {
        "ns" or "nano" or "nanos" or "nanosecond" or "nanoseconds" => 0.000_001m,
        "us" or "micro" or "micros" or "microsecond" or "microseconds" or "usec" => 0.001m,
        "ms" or "milli" or "millis" or "millisecond" or "milliseconds" or "msec" => 1,
        "s" or "second" or "seconds" or "sec" => 1000,
        "m" or "minute" or "minutes" or "min" => 60_000,
        "h" or "hour" or "hours" or "hr" => 3_600_000,
        "d" or "day" or "days" => 86_400_000,
        _ => null,
    };

    private static decimal? BytesOf(string unit)
    {
        if (unit is "" or "B" or "b" or "byte" or "bytes")
        {
            return 1;
        }

        const string Letters = "KMGTPE";
        string[] tens = ["kilo", "mega", "giga", "tera", "peta", "exa"];
        string[] twos = ["kibi", "mebi", "gibi", "tebi", "pebi", "exbi"];
        for (var index = 0; index < Letters.Length; index++)
        {
            var two = Letters[index].ToString();
            var ten = index == 0 ? "k" : two;
            if (unit == two || unit == two.ToLowerInvariant() || unit == two + "i" || unit == two + "iB"
                || unit == twos[index] + "byte" || unit == twos[index] + "bytes")
            {
                return Power(1024, index + 1);
            }

            if (unit == ten + "B" || unit == tens[index] + "byte" || unit == tens[index] + "bytes")
            {
                return Power(1000, index + 1);
            }
        }

        return null;
    }

    private static decimal Power(decimal of, int times) =>
        Enumerable.Repeat(of, times).Aggregate(1m, (product, factor) => product * factor);

    private static bool TryNumber(string text, out decimal value) => decimal.TryParse(
        text, NumberStyles.AllowDecimalPoint | NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value);

    private static (string Number, string Unit) Split(string text)
    {
        var end = 0;
        while (end < text.Length && (char.IsAsciiDigit(text[end]) || text[end] is '.' or '-' or '+'))
        {
            end++;
        }

        return (text[..end], text[end..].Trim());
    }

    private static string TryIso(string text, out TimeSpan value)
    {
        value = TimeSpan.Zero;
        try
        {
            var read = System.Xml.XmlConvert.ToTimeSpan(text);
            if (read < TimeSpan.Zero || (decimal)read.TotalMilliseconds > MaxMilliseconds)
            {
                return "a duration must be between 0 and 100 years";
            }

            value = read;
            return "";
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return "the value is not a valid ISO 8601 duration, such as PT30S";
        }
    }
}
