using System.Globalization;
using Ha.Policy;

namespace Ha.Cli.Commands.Queries;

/// <summary>Parses a past point in time given on the command line.</summary>
internal static class PastTimeParser
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_millisecond = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan s_day = TimeSpan.FromDays(1);

    /// <summary>Parses a date and time (UTC unless an offset is given), a time of day within the last 24 hours, or a
    /// duration before now.</summary>
    /// <param name="text">For example 2026-02-28T03:12:05.250, 03:12 or 20m.</param>
    /// <param name="now">The current time.</param>
    /// <returns>Null if the text is invalid or in the future. A time without a fraction resolves to the end of that
    /// second, so that events within the second are included.</returns>
    public static DateTimeOffset? Parse(string text, DateTimeOffset now)
    {
        if (Arguments.Duration(text) is { } ago)
        {
            return now - ago;
        }

        // Accept a space between date and time, as printed by ha events.
        var normalized = text.Trim().Replace(' ', 'T');
        var (whole, fraction) = (normalized, s_second - s_millisecond);
        if (normalized.LastIndexOf('.') is > 0 and var dot)
        {
            var digits = normalized[(dot + 1)..].TakeWhile(char.IsAsciiDigit).Count();
            if (digits is 0 or > 7 || !double.TryParse(
                $"0.{normalized.AsSpan(dot + 1, digits)}", NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var part))
            {
                return null;
            }

            (whole, fraction) = (normalized[..dot] + normalized[(dot + 1 + digits)..], TimeSpan.FromSeconds(part));
        }

        if (SimulationTime.Parse(whole, now.ToUnixTimeSeconds()) is not { } seconds)
        {
            return null;
        }

        var moment = DateTimeOffset.FromUnixTimeSeconds(seconds);
        var isTimeAlone = whole.Contains(':') && !whole.Contains('T');
        moment = moment > now && isTimeAlone ? moment - s_day : moment;
        return moment > now ? null : moment + fraction;
    }
}
