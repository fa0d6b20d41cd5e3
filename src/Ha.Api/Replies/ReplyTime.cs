using System.Globalization;

namespace Ha.Api.Replies;

/// <summary>The format of timestamps in replies and events: ISO 8601 in UTC, with milliseconds.</summary>
internal static class ReplyTime
{
    public const string Format = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    public static string Of(DateTimeOffset at) => at.UtcDateTime.ToString(Format, CultureInfo.InvariantCulture);
}
