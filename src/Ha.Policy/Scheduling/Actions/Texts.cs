using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Parses booleans, roles and durations from configuration text.</summary>
internal static class Texts
{
    public static bool Truth(string? text, bool otherwise) => text?.ToLowerInvariant() switch
    {
        "true" or "yes" or "on" or "y" or "1" => true,
        "false" or "no" or "off" or "n" or "0" => false,
        _ => otherwise,
    };

    public static Role RoleOf(string? text) => text?.ToLowerInvariant() switch
    {
        "stopped" => Role.Stopped,
        "started" => Role.Started,
        "unpromoted" or "slave" => Role.Unpromoted,
        "promoted" or "master" => Role.Promoted,
        _ => Role.Unknown,
    };

    /// <summary>Parses a duration into milliseconds; null if the text is invalid.</summary>
    public static long? Milliseconds(string? text) =>
        text is not null && IntervalText.TryParse(text, out var length) ? (long)length.TotalMilliseconds : null;
}
