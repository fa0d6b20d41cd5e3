using System.Globalization;
using System.Text.RegularExpressions;

namespace Ha.Hocon;

/// <summary>A calendar period in years, months and days.</summary>
public readonly record struct HoconPeriod(int Years, int Months, int Days);

/// <summary>The only parser for durations and sizes. It follows "Units format" in the HOCON specification, and also
/// accepts units in any case, the units of Pacemaker and systemd, sums such as 1h 30m, and ISO 8601
/// durations.</summary>
public static partial class HoconUnits
{
    private const decimal Day = 86_400_000;
    private const decimal MaxMilliseconds = Day * 36_500;
    private const string OutOfRange = "a duration must be between 0 and 100 years";

    private static readonly List<(string Unit, decimal Bytes)> s_sizeUnits = [.. SizeUnits()];

    /// <summary>Parses a duration. Returns null if the text is missing or invalid.</summary>
    /// <param name="text">As for <see cref="TryDuration"/>.</param>
    /// <param name="bareUnit">The unit of a number without one; null to reject such numbers, except 0.</param>
    public static TimeSpan? Duration(string? text, string? bareUnit = null) =>
        text is not null && TryDuration(text, bareUnit, out var value).Length == 0 ? value : null;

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
        if (trimmed is ['P' or 'p', ..])
        {
            return TryIso(trimmed.ToUpperInvariant(), out value);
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

        List<(decimal Amount, string Unit)> terms = Sum().Match(trimmed) is { Success: true, Groups: var parts }
            ? [.. TermsOf(parts["number"], parts["unit"])] : [(amount, unit)];
        if (terms.Find(term => MillisecondsOf(term.Unit.ToLowerInvariant()) is null).Unit is { } unknown)
        {
            return $"'{unknown}' is not a time unit (use ms, s, m, h or d)";
        }

        return TryAdd(
            terms.Select(term => (term.Amount, MillisecondsOf(term.Unit.ToLowerInvariant())!.Value)), out value);
    }

    /// <summary>Returns a duration as one number with a lowercase unit of at most a day. Text that has this form, or
    /// the form PT30S, or that is no duration is returned unchanged.</summary>
    public static string PlainDuration(string text) =>
        MillisecondsOf(Split(text.Trim()).Unit) <= Day || PlainIso().IsMatch(text) || text.All(char.IsAsciiDigit)
        || Duration(text) is not { } value ? text : Show(value);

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

    /// <summary>Parses a size in bytes. The units K and KiB mean 1024, and kB means 1000, in any case.</summary>
    /// <returns>An error message; empty on success.</returns>
    public static string TrySize(string text, out long value)
    {
        value = 0;
        var (number, unit) = Split(text.Trim());
        if (!TryNumber(number, out var amount) || amount < 0)
        {
            return "write a number and a unit, such as 512K";
        }

        if (SizeUnit(unit) is not (not null, var factor))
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

    /// <summary>Returns a size with its unit in the case that the HOCON specification requires.</summary>
    public static string PlainSize(string text) =>
        Split(text.Trim()) is var (number, unit) && SizeUnit(unit).Unit is { } plain && plain != unit
            ? number + plain : text;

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

    private static decimal? MillisecondsOf(string unit) => unit switch
    {
        "ns" or "nano" or "nanos" or "nanosecond" or "nanoseconds" => 0.000_001m,
        "us" or "micro" or "micros" or "microsecond" or "microseconds" or "usec" => 0.001m,
        "ms" or "milli" or "millis" or "millisecond" or "milliseconds" or "msec" => 1,
        "s" or "second" or "seconds" or "sec" => 1000,
        "m" or "minute" or "minutes" or "min" => 60_000,
        "h" or "hour" or "hours" or "hr" => 3_600_000,
        "d" or "day" or "days" => Day,
        "w" or "week" or "weeks" => 7 * Day,
        _ => null,
    };

    private static (string? Unit, decimal Bytes) SizeUnit(string unit) => s_sizeUnits
        .Where(one => one.Unit.Equals(unit, StringComparison.OrdinalIgnoreCase))
        .OrderBy(one => one.Unit != unit).FirstOrDefault();

    private static IEnumerable<(string Unit, decimal Bytes)> SizeUnits()
    {
        string[] tens = ["kilo", "mega", "giga", "tera", "peta", "exa"];
        string[] twos = ["kibi", "mebi", "gibi", "tebi", "pebi", "exbi"];
        IEnumerable<(string, decimal)> Named(decimal bytes, params string[] names) =>
            names.Select(name => (name, bytes));
        return "KMGTPE".SelectMany((letter, index) =>
            Named(
                Power(1024, index + 1), $"{letter}", $"{char.ToLowerInvariant(letter)}", $"{letter}i", $"{letter}iB",
                $"{twos[index]}byte", $"{twos[index]}bytes")
            .Concat(Named(Power(1000, index + 1), index == 0 ? "kB" : $"{letter}B", $"{tens[index]}byte", $"{tens[index]}bytes")))
            .Concat(Named(1, "", "B", "b", "byte", "bytes"));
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

    // A year counts as 365 days and a month as 30 days. As in Pacemaker, only minutes need the T.
    private static string TryIso(string text, out TimeSpan value)
    {
        value = TimeSpan.Zero;
        if (Iso().Match(text) is not { Success: true, Groups: var parts })
        {
            return "the value is not a valid ISO 8601 duration, such as PT30S";
        }

        static decimal Of(string unit, decimal m) =>
            unit == "Y" ? 365 * Day : unit == "M" ? m : MillisecondsOf(unit.ToLowerInvariant())!.Value;
        return TryAdd(
            TermsOf(parts["days"], parts["dateUnit"]).Select(term => (term.Amount, Of(term.Unit, 30 * Day)))
                .Concat(TermsOf(parts["number"], parts["unit"]).Select(term => (term.Amount, Of(term.Unit, 60_000)))),
            out value);
    }

    private static IEnumerable<(decimal Amount, string Unit)> TermsOf(Group numbers, Group units) =>
        numbers.Captures.Zip(
            units.Captures, (number, unit) => (TryNumber(number.Value, out var amount) ? amount : -1, unit.Value));

    private static string TryAdd(IEnumerable<(decimal Amount, decimal Milliseconds)> terms, out TimeSpan value)
    {
        var sum = terms.Sum(
            term => term.Amount is < 0 or > MaxMilliseconds ? MaxMilliseconds + 1 : term.Amount * term.Milliseconds);
        value = sum > MaxMilliseconds ? TimeSpan.Zero : TimeSpan.FromTicks((long)(sum * TimeSpan.TicksPerMillisecond));
        return sum > MaxMilliseconds ? OutOfRange : "";
    }

    [GeneratedRegex(@"\A((?<number>[0-9]+(\.[0-9]+)?) *(?<unit>[A-Za-z]+) *){2,8}\z", RegexOptions.ExplicitCapture)]
    private static partial Regex Sum();

    [GeneratedRegex(
        @"\AP(?=T?[0-9])((?<days>[0-9]+)(?<dateUnit>[YMWDHS])){0,6}(T((?<number>[0-9]+(\.[0-9]+)?)(?<unit>[HMS])){0,3})?\z",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Iso();

    [GeneratedRegex(@"\APT[0-9]+[HMS]\z")]
    private static partial Regex PlainIso();
}
