using System.Globalization;
using Ha.Policy;

namespace Ha.Cli.Commands.Queries;

/// <summary>A moment of the past, as people write it.</summary>
internal static class PastMoment
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_millisecond = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan s_day = TimeSpan.FromDays(1);

    /// <summary>Reads one: a date and time (UTC unless it says otherwise), a time of the last day, or how long
    /// ago.</summary>
    /// <param name="text">Such as 2026-02-28T03:12:05.250, 03:12 or 20m.</param>
    /// <param name="now">The time of day.</param>
    /// <returns>Null for anything else, and for what is yet to come. A second that is written without parts of it
    /// counts to its end: what happened in it is meant.</returns>
    public static DateTimeOffset? Of(string text, DateTimeOffset now)
    {
        if (Arguments.Duration(text) is { } ago)
        {
            return now - ago;
        }

        // A blank between date and time, as ha events prints it.
        var words = text.Trim().Replace(' ', 'T');
        var (whole, fraction) = (words, s_second - s_millisecond);
        if (words.LastIndexOf('.') is > 0 and var dot)
        {
            var digits = words[(dot + 1)..].TakeWhile(char.IsAsciiDigit).Count();
            if (digits is 0 or > 7 || !double.TryParse(
                $"0.{words.AsSpan(dot + 1, digits)}", NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var part))
            {
                return null;
            }

            (whole, fraction) = (words[..dot] + words[(dot + 1 + digits)..], TimeSpan.FromSeconds(part));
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
