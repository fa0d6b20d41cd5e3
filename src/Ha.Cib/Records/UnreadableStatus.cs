using System.Text.Json;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>A fence device that keeps failing to report the power status of a running node. Its monitor can succeed
/// nevertheless, as after a guest was renamed, or if only the node that monitors the device can reach it.</summary>
/// <param name="Device">The device's ID.</param>
/// <param name="Target">The node.</param>
/// <param name="Asker">The node that has asked.</param>
/// <param name="Error">The agent's message.</param>
public sealed record UnreadableStatus(string Device, string Target, string Asker, string Error)
{
    /// <summary>The prefix of the cluster option.</summary>
    public const string Prefix = JsonRecords.Prefix + "unreadable-status-";

    private string Option => JsonRecords.NameOf(Prefix, $"{Device} {Target}");

    /// <summary>Returns the stored records.</summary>
    public static ValueList<UnreadableStatus> AllOf(Configuration configuration) =>
        JsonRecords.ReadAll(configuration, Prefix, Parse, one => one.Option);

    /// <summary>Returns the record, or null if the text is not one.</summary>
    public static UnreadableStatus? Parse(string? text) => JsonRecords.Parse(text, RecordJson.Default.UnreadableStatus);

    /// <summary>Returns the change that stores this record.</summary>
    public CibChange.SetProperty Store() =>
        new(Option, JsonSerializer.Serialize(this, RecordJson.Default.UnreadableStatus), "");

    /// <summary>Returns the change that removes this record.</summary>
    public CibChange.SetProperty Remove(Configuration seen) => new(Option, null, "", seen.Property(Option) ?? "");
}
