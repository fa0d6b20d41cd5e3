using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>A host that claimed to be a node, and was kept out.</summary>
/// <param name="Node">The node.</param>
/// <param name="Host">The host's <see cref="HostIdentity.Text"/>.</param>
/// <param name="At">When it was kept out, in Unix seconds.</param>
/// <param name="WasMember">True if this very boot had been the node before another one took its place.</param>
public sealed record DuplicateHost(string Node, string Host, long At, bool WasMember);

/// <summary>The machine that a node is. Unlike the node's status, the record outlives a shutdown and fencing.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="NodeId">Its ID in the engine. A replaced node has a new one, for which the record does not
/// count.</param>
/// <param name="Host">The <see cref="HostIdentity.Text"/> of the boot that joined last.</param>
/// <param name="Since">When that boot joined, in Unix seconds.</param>
/// <param name="EarlierBoots">The last few boots before it, oldest first.</param>
/// <param name="Crashes">The last few times at which the host came back from a reboot without having shut down or been
/// fenced, in Unix seconds, oldest first.</param>
/// <param name="Duplicate">The last host that was kept out; null if there was none.</param>
public sealed record HostRecord(
    string Node, uint NodeId, string Host, long Since, IReadOnlyList<string> EarlierBoots, IReadOnlyList<long> Crashes,
    DuplicateHost? Duplicate)
{
    /// <summary>The prefix of the cluster option, which ends with the node's name.</summary>
    public const string Prefix = JsonRecords.Prefix + "host-";

    /// <summary>Returns the stored records.</summary>
    public static ValueList<HostRecord> AllOf(Configuration configuration) =>
        JsonRecords.ReadAll(configuration, Prefix, Parse, one => Prefix + one.Node);

    /// <summary>Returns the record of a node, or null if it has none.</summary>
    public static HostRecord? Of(Configuration configuration, string node, uint nodeId) =>
        Parse(configuration.Property(Prefix + node)) is { } record && record.NodeId == nodeId ? record : null;

    /// <summary>Returns the record, or null if the text is not one.</summary>
    public static HostRecord? Parse(string? text) => JsonRecords.Parse(text, HostRecordJson.Default.HostRecord);

    /// <summary>Returns the change that stores this record, unless the stored one has changed meanwhile.</summary>
    public CibChange.SetProperty Store(Configuration seen) =>
        Remove(seen) with { Value = JsonSerializer.Serialize(this, HostRecordJson.Default.HostRecord) };

    /// <summary>Returns the change that removes this record, unless it has changed meanwhile.</summary>
    public CibChange.SetProperty Remove(Configuration seen) =>
        new(Prefix + Node, null, "", seen.Property(Prefix + Node) ?? "");
}

// The property names are a stored format.
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(HostRecord))]
internal sealed partial class HostRecordJson : JsonSerializerContext;
