using System.Globalization;
using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Policy.Rules;

namespace Ha.Policy;

/// <summary>The only parser for a point in time that a user gives. It accepts the forms of systemd.time(7) and of ISO
/// 8601. Every method returns null for text that is no time.</summary>
/// <remarks>
/// <para>The absolute forms are "[WEEKDAY] [DATE] [H:MM[:SS[.FRACTION]]] [ZONE]", "now" and "@UNIXTIME". A DATE may be
/// yesterday, today or tomorrow. A ZONE is an offset, UTC, an IANA name, or an abbreviation of the default zone.</para>
/// <para>The relative forms are "-2h", "2 hours ago", "+2h", "in 2h" and "2h left".</para>
/// <para>A duration alone, a time of day alone, and a time that the end of daylight saving time repeats have several
/// readings. The method says which one is meant.</para>
/// </remarks>
public static partial class TimeText
{
    /// <summary>Examples for a message about a past time.</summary>
    public const string PastForms = "16:00, '2027-01-08 16:00', yesterday, or 2h for two hours ago";

    /// <summary>Examples for a message about a future time.</summary>
    public const string FutureForms = "3:00, 'tomorrow 3:00', 2027-02-28T03:00+01:00, or 90m for 90 minutes from now";

    private const int MaxLength = 100;
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture;

    private static readonly TimeSpan s_restOfSecond = TimeSpan.FromMilliseconds(999);

    /// <summary>Parses the start of a past period. Returns null for a time in the future.</summary>
    /// <param name="zone">The zone of a text that names none.</param>
    public static DateTimeOffset? Since(string text, DateTimeOffset now, TimeZoneInfo zone) =>
        Readings(text, now, zone, -1).Where(one => one.At <= now).Max(one => (DateTimeOffset?)one.At);

    /// <summary>Parses the end of a past period. A time without a fraction means the end of its second, so that the
    /// events of that second are included. Returns null for a time in the future.</summary>
    public static DateTimeOffset? Until(string text, DateTimeOffset now, TimeZoneInfo zone) =>
        Readings(text, now, zone, -1).Where(one => one.At <= now)
            .Max(one => (DateTimeOffset?)(one.IsWholeSecond ? one.At + s_restOfSecond : one.At));

    /// <summary>Parses a time that is expected to be in the future, but returns a past one too.</summary>
    public static DateTimeOffset? Next(string text, DateTimeOffset now, TimeZoneInfo zone) =>
        Readings(text, now, zone, +1).OrderBy(one => one.At < now).ThenBy(one => one.At)
            .Select(one => (DateTimeOffset?)one.At).FirstOrDefault();

    /// <summary>Formats a time in ISO 8601, with milliseconds and the zone's offset.</summary>
    public static string Show(DateTimeOffset at, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(at, zone);
        return local.ToString(
            local.Offset == TimeSpan.Zero ? "yyyy-MM-dd'T'HH:mm:ss.fff'Z'" : "yyyy-MM-dd'T'HH:mm:ss.fffzzz", CultureInfo.InvariantCulture);
    }

    private static IEnumerable<Reading> Readings(string text, DateTimeOffset now, TimeZoneInfo zone, int direction)
    {
        text = text.Trim();
        if (text.Length is 0 or > MaxLength)
        {
            return [];
        }

        if (KeywordText.Parse(text, "now") is not null)
        {
            return [new(now)];
        }

        if (UnixTime().IsMatch(text))
        {
            return [new(DateTimeOffset.UnixEpoch + SecondsOf(text[1..]), !text.Contains('.'))];
        }

        // systemd reads a capital M as months, and Pacemaker as minutes.
        var relative = Relative().Match(text);
        if (relative.Groups["span"].Value is var span && !Months().IsMatch(span)
            && HoconUnits.Duration(span) is { } length)
        {
            var sign = relative.Groups["past"].Success ? -1 : relative.Groups["future"].Success ? 1 : direction;
            return [new(sign < 0 ? now - length : now + length)];
        }

        return Absolute().Match(text) is { Success: true } match && ZoneOf(match.Groups["zone"].Value, zone) is { } own
            ? OfCalendar(match.Groups, now, own) : [];
    }

    private static IEnumerable<Reading> OfCalendar(GroupCollection parts, DateTimeOffset now, TimeZoneInfo zone)
    {
        var today = TimeZoneInfo.ConvertTime(now, zone).Date;
        var hasTime = parts["hour"].Success;
        DateTime[] days = parts["date"].Value.ToUpperInvariant() switch
        {
            "" => hasTime ? [today.AddDays(-2), today.AddDays(-1), today, today.AddDays(1)] : [],
            "YESTERDAY" => [today.AddDays(-1)],
            "TODAY" => [today],
            "TOMORROW" => [today.AddDays(1)],
            var date => IsoTime.Parse(date, 0, TimeSpan.Zero)?.EpochSeconds is >= 0 and < 1L << 37 and var seconds
                ? [DateTime.SpecifyKind(DateTime.UnixEpoch.AddSeconds(seconds), DateTimeKind.Unspecified)] : [],
        };
        var time = (SecondsOf(parts["hour"].Value) * 3600) + (SecondsOf(parts["minute"].Value) * 60)
            + SecondsOf(parts["second"].Value.Replace(',', '.'));
        var weekday = parts["weekday"].Value;
        return from day in days
               where time <= TimeSpan.FromDays(1)
                   && day.DayOfWeek.ToString().StartsWith(weekday, StringComparison.OrdinalIgnoreCase)
               let local = day + time
               from offset in zone.IsAmbiguousTime(local)
                   ? zone.GetAmbiguousTimeOffsets(local) : [OffsetAt(local, zone)]
               select new Reading(new DateTimeOffset(local, offset), parts["second"].Length <= 2);
    }

    // A time that the start of daylight saving time skips has the offset from before, so 2:30 becomes 3:30.
    private static TimeSpan OffsetAt(DateTime local, TimeZoneInfo zone) =>
        zone.GetUtcOffset(zone.IsInvalidTime(local) ? local.AddDays(-1) : local);

    private static TimeZoneInfo? ZoneOf(string name, TimeZoneInfo zone)
    {
        if (Offset().Match(name) is { Success: true, Groups: var parts })
        {
            var offset = (SecondsOf(parts["hour"].Value) * 3600) + (SecondsOf(parts["minute"].Value) * 60);
            return offset > TimeSpan.FromHours(14) ? null
                : TimeZoneInfo.CreateCustomTimeZone(name, name[0] == '-' ? -offset : offset, name, name);
        }

        return KeywordText.Parse(name, "Z", "UTC", "GMT") is not null ? TimeZoneInfo.Utc
            : KeywordText.Parse(name, "", zone.StandardName, zone.DaylightName) is not null ? zone
            : ClusterTimeZone.Find(name);
    }

    private static TimeSpan SecondsOf(string number) => number.Length == 0 ? TimeSpan.Zero
        : TimeSpan.FromTicks((long)(decimal.Parse(number, CultureInfo.InvariantCulture) * TimeSpan.TicksPerSecond));

    [GeneratedRegex(@"\A@[0-9]{1,11}(\.[0-9]{1,9})?\z")]
    private static partial Regex UnixTime();

    [GeneratedRegex(@"\A((?<past>-)(?<span>.*)|(?<future>\+|in )(?<span>.*)|(?<span>.*) ((?<past>ago)|(?<future>left))|(?<span>.*))\z", Options)]
    private static partial Regex Relative();

    [GeneratedRegex(@"\A[^P]*[0-9] *M(?![A-Za-z])")]
    private static partial Regex Months();

    // An hour without a colon needs a date or a T, because a number alone could also be a duration.
    [GeneratedRegex(
        """
        \A((?<weekday>(mon|tue|wed|thu|fri|sat|sun)[a-z]*),?\ +(?=[0-9]{4}))?
        (?<date>yesterday|today|tomorrow|[0-9]{4}(-?W[0-9]{2}-?[0-9]|-[0-9]{1,2}-[0-9]{1,2}|-[0-9]{3}|[0-9]{3,4}))?
        ((T|\ +|\A(?=[0-9]{1,2}:))(?<hour>[0-9]{2}|[0-9](?![0-9]))
            (:?(?<minute>[0-5][0-9])(:?(?<second>[0-5][0-9]([.,][0-9]{1,9})?))?)?)?
        (\ +(?<zone>[a-z][a-z0-9/_+-]*|[+-][0-9:]+)|(?(hour)(?<zone>Z|[+-][0-9:]+)|(?!)))?\z
        """,
        Options | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Absolute();

    [GeneratedRegex(@"\A[+-](?<hour>[0-9]{2}|[0-9])(:?(?<minute>[0-5][0-9]))?\z", Options)]
    private static partial Regex Offset();

    private readonly record struct Reading(DateTimeOffset At, bool IsWholeSecond = false);
}
