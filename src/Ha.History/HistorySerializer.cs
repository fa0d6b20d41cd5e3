using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Actor;
using Akka.Serialization;

namespace Ha.History;

/// <summary>The on-disk encoding of history items: plain JSON, tagged with a format name and version.</summary>
internal static class ItemCodec
{
    private const string Event = "event/1";
    private const string Revision = "revision/1";
    private const string Step = "step/1";

    /// <summary>Returns the item's format name and version, such as "event/1".</summary>
    public static string FormatOf(HistoryItem item) => item switch
    {
        PastEvent => Event,
        PastRevision => Revision,
        PastStep => Step,
    };

    /// <summary>Encodes an item as a single line of JSON.</summary>
    public static byte[] Encode(HistoryItem item) => item switch
    {
        PastEvent one => JsonSerializer.SerializeToUtf8Bytes(one, ItemJson.Stored.PastEvent),
        PastRevision one => JsonSerializer.SerializeToUtf8Bytes(one, ItemJson.Stored.PastRevision),
        PastStep one => JsonSerializer.SerializeToUtf8Bytes(one, ItemJson.Stored.PastStep),
    };

    /// <summary>Decodes an item.</summary>
    /// <returns>Null if it is corrupt or has a format from a newer version, so that the caller can skip it and read the
    /// rest.</returns>
    public static HistoryItem? Decode(string form, ReadOnlySpan<byte> bytes)
    {
        try
        {
            return form switch
            {
                Event => JsonSerializer.Deserialize(bytes, ItemJson.Stored.PastEvent),
                Revision => JsonSerializer.Deserialize(bytes, ItemJson.Stored.PastRevision),
                Step => JsonSerializer.Deserialize(bytes, ItemJson.Stored.PastStep),
                _ => null,
            };
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <summary>The Akka serializer for history items. It uses <c>ItemCodec</c>, so that no .NET type names are stored in
/// the database.</summary>
public sealed class HistorySerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>The serializer ID. It is stored with every item and must never change.</summary>
    public override int Identifier => 7420;

    /// <inheritdoc/>
    public override string Manifest(object o) => ItemCodec.FormatOf((HistoryItem)o);

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj) => ItemCodec.Encode((HistoryItem)obj);

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, string manifest) =>
        ItemCodec.Decode(manifest, bytes) ?? throw new ArgumentException($"Cannot read a history item in the format '{manifest}'.", nameof(manifest));
}

/// <summary>The source-generated JSON context for history data.</summary>
[JsonSerializable(typeof(PastEvent))]
[JsonSerializable(typeof(PastRevision))]
[JsonSerializable(typeof(PastStep))]
[JsonSerializable(typeof(List<HistoryGap>))]
[JsonSerializable(typeof(HistorySyncPayload))]
[JsonSerializable(typeof(Dictionary<string, long>))]
internal sealed partial class ItemJson : JsonSerializerContext
{
    /// <summary>The instance for stored data. Non-ASCII characters are not escaped, which is safe because the JSON is
    /// never embedded in HTML.</summary>
    public static ItemJson Stored { get; } = new(new JsonSerializerOptions(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });
}
