using static Ha.Health.Facts.EventCodes;

namespace Ha.Health.Migrations;

/// <summary>Reads the events that were stored before events had codes.</summary>
internal static class UncodedEvents
{
    /// <summary>Returns the code that such an event would have today, or null.</summary>
    public static string? CodeOf(string kind, string node, string text) => kind switch
    {
        "member" when text == $"{node} joined" => NodeJoined,
        "member" when text == $"{node} was lost" => NodeLost,
        "member" when text == $"{node} left cleanly" => NodeLeft,
        "member" when text.StartsWith("The cluster restarted:", StringComparison.Ordinal) => ClusterRestarted,
        "fence" when text.StartsWith($"fencing of {node} succeeded", StringComparison.Ordinal) => NodeFenced,
        "fence" when text.Contains($"confirmed that {node} is powered off", StringComparison.Ordinal) => NodeConfirmedOff,
        "op" when text.EndsWith("had no quorum at the time)", StringComparison.Ordinal) => UnloggedOperation,
        _ => null,
    };
}
