using System.Globalization;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Parses the values of options and meta attributes as Pacemaker does.</summary>
internal static class ValueText
{
    /// <summary>Parses a duration into milliseconds. A number without a unit is in seconds.</summary>
    public static long Milliseconds(string? text, long otherwise) =>
        text is not null && IntervalText.TryParse(text, out var length) ? (long)length.TotalMilliseconds : otherwise;

    /// <summary>Parses an integer. Returns <paramref name="otherwise"/> if the text is missing or invalid.</summary>
    public static int Number(string? text, int otherwise) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : otherwise;

    public static bool EqualsIgnoreCase(string? one, string other) =>
        string.Equals(one, other, StringComparison.OrdinalIgnoreCase);

    /// <summary>Parses a role's current or legacy name. Returns Unknown for any other text.</summary>
    public static Role RoleOf(string? text) => text?.ToLowerInvariant() switch
    {
        "stopped" => Role.Stopped,
        "started" => Role.Started,
        "unpromoted" or "slave" => Role.Unpromoted,
        "promoted" or "master" => Role.Promoted,
        _ => Role.Unknown,
    };
}
