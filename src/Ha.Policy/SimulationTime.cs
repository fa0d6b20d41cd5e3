using System.Globalization;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy.Rules;

namespace Ha.Policy;

/// <summary>Determines the effective current time of a simulation.</summary>
public static class SimulationTime
{
    /// <summary>Parses an ISO 8601 time (UTC unless it has an offset) or a Unix time in seconds.</summary>
    /// <param name="text">For example 2024-02-29T10:30, 2005-020 or 1714000000.</param>
    /// <param name="now">Unix time in seconds; supplies the date if the text has only a time of day.</param>
    /// <returns>Unix time in seconds; null if the text is invalid.</returns>
    public static long? Parse(string text, long now) => IsoTime.Parse(text, now, TimeSpan.Zero)?.EpochSeconds;

    /// <summary>Returns the Unix time to simulate: the time that the user gave, else the CIB's execution-date, else the
    /// clock.</summary>
    /// <param name="cib">The CIB, which may have an execution-date.</param>
    /// <param name="at">The time that the user gave, or null.</param>
    /// <param name="clock">The current Unix time in seconds.</param>
    /// <param name="remark">A message that names the source of the time; empty if it is the clock.</param>
    /// <returns>Null if <paramref name="at"/> is not a valid time.</returns>
    public static long? Of(Cib cib, string? at, long clock, out string remark)
    {
        remark = at is null ? "" : $"Setting effective cluster time: {at}";
        if (at is not null)
        {
            // Pacemaker's forms keep their meaning. The offset depends on the time itself, because of daylight saving
            // time.
            var seconds = Parse(at, clock) is { } rough
                ? IsoTime.Parse(at, clock, ClusterTimeZone.OffsetAt(cib, rough))?.EpochSeconds
                : TimeText.Next(at, DateTimeOffset.FromUnixTimeSeconds(clock), ClusterTimeZone.Of(cib))
                    ?.ToUnixTimeSeconds();
            return seconds - ClockCorrection.Of(cib.Configuration);
        }

        if (!long.TryParse(cib.ImportedAttributes.GetValueOrDefault("execution-date"), CultureInfo.InvariantCulture,
            out var recorded))
        {
            return ClockCorrection.ToCluster(cib, clock);
        }

        remark = string.Create(CultureInfo.InvariantCulture,
            $"Using the original execution date of: {DateTimeOffset.FromUnixTimeSeconds(recorded):yyyy-MM-dd HH:mm:ss}Z");
        return recorded;
    }
}
