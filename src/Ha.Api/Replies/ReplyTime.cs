using System.Globalization;

namespace Ha.Api.Replies;

/// <summary>The format of timestamps in replies and events: ISO 8601 in UTC, with milliseconds.</summary>
internal static class ReplyTime
{
    public const string Format = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    public static string Of(DateTimeOffset at) => at.UtcDateTime.ToString(Format, CultureInfo.InvariantCulture);

    /// <summary>Reads a timestamp in this format. Returns null for any other text.</summary>
    public static DateTimeOffset? Parse(string text) => DateTimeOffset.TryParseExact(
        text, Format, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at) ? at : null;
}
