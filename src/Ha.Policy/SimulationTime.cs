using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Rules;

namespace Ha.Policy;

/// <summary>Points of time as people write them for a simulation.</summary>
public static class SimulationTime
{
    /// <summary>Reads ISO 8601 (UTC unless it says otherwise) or seconds since 1970.</summary>
    /// <param name="text">Such as 2024-02-29T10:30, 2005-020, 1714000000.</param>
    /// <param name="now">Seconds since 1970: gives the day to a time alone.</param>
    /// <returns>Seconds since 1970; null for anything else.</returns>
    public static long? Parse(string text, long now) => IsoTime.Parse(text, now, TimeSpan.Zero)?.EpochSeconds;

    /// <summary>Seconds since 1970 that count as now, and where they come from.</summary>
    /// <param name="cib">May have been recorded at some time.</param>
    /// <param name="at">The time that somebody named; null for the file's own, or the clock.</param>
    /// <param name="clock">Seconds since 1970.</param>
    /// <param name="remark">Where it comes from; empty for the clock.</param>
    /// <returns>Null when the named time is none.</returns>
    public static long? Of(Cib cib, string? at, long clock, out string remark)
    {
        remark = at is null ? "" : $"Setting effective cluster time: {at}";
        if (at is not null)
        {
            return Parse(at, clock);
        }

        if (!long.TryParse(cib.ImportedAttributes.GetValueOrDefault("execution-date"), CultureInfo.InvariantCulture,
            out var recorded))
        {
            return clock;
        }

        remark = string.Create(CultureInfo.InvariantCulture,
            $"Using the original execution date of: {DateTimeOffset.FromUnixTimeSeconds(recorded):yyyy-MM-dd HH:mm:ss}Z");
        return recorded;
    }
}
