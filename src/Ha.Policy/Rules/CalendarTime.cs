namespace Ha.Policy.Rules;

/// <summary>A calendar time with a resolution of one second and a fixed offset from UTC, in the years 1 to
/// 9999.</summary>
/// <param name="Year">1 to 9999.</param>
/// <param name="DayOfYear">1 to 366.</param>
/// <param name="SecondOfDay">0 to 86,399.</param>
/// <param name="OffsetSeconds">The number of seconds that local time is ahead of UTC.</param>
internal readonly record struct CalendarTime(int Year, int DayOfYear, int SecondOfDay, int OffsetSeconds)
{
    public const int SecondsPerDay = 86_400;
    private const int FirstYear = 1;
    private const int LastYear = 9999;

    /// <summary>The Unix time in seconds.</summary>
    public long EpochSeconds =>
        DaysBefore(Year) + DayOfYear - 1 is var days
            ? (days * SecondsPerDay) + SecondOfDay - OffsetSeconds
            : 0;

    /// <summary>The month, 1 to 12.</summary>
    public int Month => Date.Month;

    /// <summary>The day of the month, 1 to 31.</summary>
    public int DayOfMonth => Date.Day;

    /// <summary>The day of the week, from 1 for Monday to 7 for Sunday.</summary>
    public int DayOfWeek => Date.DayOfWeek == System.DayOfWeek.Sunday ? 7 : (int)Date.DayOfWeek;

    /// <summary>The year of the ISO week, which can differ from the calendar year around January 1.</summary>
    public int WeekYear => System.Globalization.ISOWeek.GetYear(Date);

    /// <summary>The ISO week number, 1 to 53.</summary>
    public int Week => System.Globalization.ISOWeek.GetWeekOfYear(Date);

    private DateTime Date => new DateTime(Year, 1, 1, 0, 0, 0, DateTimeKind.Utc).AddDays(DayOfYear - 1);

    /// <summary>Converts a Unix time in seconds, clamping it to the supported years.</summary>
    public static CalendarTime At(long epochSeconds, int offsetSeconds)
    {
        var first = DaysBefore(FirstYear) * SecondsPerDay;
        var last = (DaysBefore(LastYear + 1) * SecondsPerDay) - 1;
        var seconds = Math.Clamp(epochSeconds + offsetSeconds, first, last);
        var date = DateTime.UnixEpoch.AddSeconds(seconds);
        return new CalendarTime(date.Year, date.DayOfYear, (int)date.TimeOfDay.TotalSeconds, offsetSeconds);
    }

    /// <summary>Returns midnight UTC of a calendar date; null if the date is invalid.</summary>
    public static CalendarTime? OfDate(int year, int month, int day) =>
        year is >= FirstYear and <= LastYear && month is >= 1 and <= 12
        && day >= 1 && day <= DateTime.DaysInMonth(year, month)
            ? new CalendarTime(year, new DateOnly(year, month, day).DayOfYear, 0, 0)
            : null;

    /// <summary>Returns midnight UTC of an ordinal date (year and day of the year); null if the date is
    /// invalid.</summary>
    public static CalendarTime? OfOrdinal(int year, int day) =>
        year is >= FirstYear and <= LastYear && day >= 1 && day <= DaysIn(year)
            ? new CalendarTime(year, day, 0, 0)
            : null;

    /// <summary>Returns midnight UTC of an ISO week date; null if the date is invalid.</summary>
    public static CalendarTime? OfWeek(int year, int week, int day)
    {
        var isDay = year is > FirstYear and < LastYear && day is >= 1 and <= 7
            && week >= 1 && week <= System.Globalization.ISOWeek.GetWeeksInYear(year);
        if (!isDay)
        {
            return null;
        }

        var date = System.Globalization.ISOWeek.ToDateTime(year, week, (DayOfWeek)(day % 7));
        return new CalendarTime(date.Year, date.DayOfYear, 0, 0);
    }

    public CalendarTime AddSeconds(long seconds) => At(EpochSeconds + seconds, OffsetSeconds);

    /// <summary>Adds months. Keeps the day of the month, or uses the last day if the new month is shorter.</summary>
    public CalendarTime AddMonths(int months)
    {
        var month = ((long)Year * 12) + Month - 1 + months;
        var year = (int)Math.Clamp(month / 12, FirstYear, LastYear);
        var inYear = (int)(month % 12) + 1;
        var day = Math.Min(DayOfMonth, DateTime.DaysInMonth(year, Math.Clamp(inYear, 1, 12)));
        return this with { Year = year, DayOfYear = new DateOnly(year, Math.Clamp(inYear, 1, 12), day).DayOfYear };
    }

    /// <summary>Adds years. Keeps the day of the year as Pacemaker does, so a leap day can shift the calendar
    /// date.</summary>
    public CalendarTime AddYears(int years)
    {
        var year = (int)Math.Clamp((long)Year + years, FirstYear, LastYear);
        return this with { Year = year, DayOfYear = Math.Min(DayOfYear, DaysIn(year)) };
    }

    private static int DaysIn(int year) => DateTime.IsLeapYear(year) ? 366 : 365;

    // Returns the number of days from 1970-01-01 to January 1 of the year.
    private static long DaysBefore(int year)
    {
        var before = year - 1L;
        return (before * 365) + (before / 4) - (before / 100) + (before / 400) - 719_162;
    }
}
