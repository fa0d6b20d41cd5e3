using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>The seconds that turn a time of the cluster clock into a calendar time, as <c>ha cluster sync-clock</c> has
/// recorded them.</summary>
/// <remarks>The cluster clock itself is never set. Stored times and running timeouts are compared with it, so a jump
/// would expire failures, end grace periods and make old fencing look recent. Only date rules, displayed times and
/// readings of a host's clock are converted.</remarks>
public static class ClockCorrection
{
    /// <summary>The cluster option with the correction.</summary>
    public const string Option = JsonRecords.Prefix + "clock-correction";

    // More than the range of Linux's clock, and little enough that each converted time is a valid date.
    private const long MaxSeconds = 10_000_000_000;

    /// <summary>Returns the correction in seconds; 0 if there is none.</summary>
    public static long Of(Configuration configuration) => Parse(configuration.Property(Option)) ?? 0;

    /// <summary>Returns a difference between two clocks in seconds, or null if the text is not one.</summary>
    public static long? Parse(string? text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var seconds)
        && seconds is >= -MaxSeconds and <= MaxSeconds ? seconds : null;

    /// <summary>Returns the change that records a correction.</summary>
    public static CibChange.SetProperty Store(long seconds, string reason) =>
        new(Option, seconds.ToString(CultureInfo.InvariantCulture), reason);

    /// <summary>Converts a time of the cluster clock to a calendar time, both in Unix seconds.</summary>
    public static long ToCalendar(Cib cib, long seconds) => seconds + Of(cib.Configuration);

    /// <summary>Converts a calendar time to a time of the cluster clock, both in Unix seconds.</summary>
    public static long ToCluster(Cib cib, long seconds) => seconds - Of(cib.Configuration);

    /// <summary>Returns a time of the cluster clock for display.</summary>
    public static DateTimeOffset DateOf(Cib cib, long seconds) =>
        DateTimeOffset.FromUnixTimeSeconds(ToCalendar(cib, seconds));

    /// <summary>Returns a fencing record with calendar times, for display.</summary>
    public static FencingRecord Dated(Cib cib, FencingRecord record) => record with
    {
        RequestedAt = ToCalendar(cib, record.RequestedAt),
        CompletedAt = record.CompletedAt > 0 ? ToCalendar(cib, record.CompletedAt) : 0,
    };
}
