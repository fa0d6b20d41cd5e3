using System.Text.Json;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>The second half of a reboot that has left a host switched off, or may have. It is stored until the host has
/// been switched on, so that another node can do that if the node that fenced the host stops.</summary>
/// <param name="Target">The host.</param>
/// <param name="Devices">The power switches, joined with "+".</param>
/// <param name="Executor">The node that switched them off.</param>
/// <param name="RequestedAt">When the reboot was requested, in Unix seconds.</param>
/// <param name="DueAt">When to switch them on, in Unix seconds.</param>
/// <param name="HasOneSupply">True if a running target shows that its only device is on.</param>
public sealed record PendingPowerOn(
    string Target, string Devices, string Executor, long RequestedAt, long DueAt, bool HasOneSupply)
{
    /// <summary>The prefix of the cluster option, which ends with the target's name.</summary>
    public const string Prefix = JsonRecords.Prefix + "power-on-";

    /// <summary>Returns the stored records.</summary>
    public static ValueList<PendingPowerOn> AllOf(Configuration configuration) =>
        JsonRecords.ReadAll(configuration, Prefix, Parse, one => Prefix + one.Target);

    /// <summary>Returns the record, or null if the text is not one.</summary>
    public static PendingPowerOn? Parse(string? text) => JsonRecords.Parse(text, RecordJson.Default.PendingPowerOn);

    /// <summary>Returns the change that stores this record.</summary>
    public CibChange.SetProperty Store() =>
        new(Prefix + Target, JsonSerializer.Serialize(this, RecordJson.Default.PendingPowerOn), "");

    /// <summary>Returns the change that removes this record, unless it has been replaced meanwhile.</summary>
    public CibChange.SetProperty Remove(Configuration seen) =>
        new(Prefix + Target, null, "", seen.Property(Prefix + Target) ?? "");
}
