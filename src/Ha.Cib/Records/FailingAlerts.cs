using System.Text.Json;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>The IDs of the alerts whose last delivery by a node has failed.</summary>
public static class FailingAlerts
{
    /// <summary>The transient node attribute.</summary>
    public const string Attribute = "#ha-failing-alerts";

    /// <summary>Returns what a node has published.</summary>
    public static IReadOnlyList<string> Of(NodeState node) => node.Attributes.FindFirst(Attribute)?.Value is { } text
        ? JsonRecords.Parse(text, RecordJson.Default.StringArray) ?? [] : [];

    /// <summary>Returns the attribute's value, or null if there are no such alerts.</summary>
    public static string? TextOf(string[] alerts) =>
        alerts.Length == 0 ? null : JsonSerializer.Serialize(alerts, RecordJson.Default.StringArray);
}
