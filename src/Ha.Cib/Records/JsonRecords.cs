using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>Internal state that is stored as JSON in cluster options. A release that does not know a record preserves
/// it, and ignores fields that it does not know.</summary>
public static class JsonRecords
{
    /// <summary>The prefix of these options. The scheduler reads none of them.</summary>
    public const string Prefix = "ha-record-";

    /// <summary>Returns true if an option has the reserved prefix.</summary>
    public static bool Includes(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns the readable records whose names start with a prefix.</summary>
    internal static IEnumerable<T> ReadAll<T>(Configuration configuration, string prefix, JsonTypeInfo<T> type)
        where T : class =>
        configuration.Properties.SelectMany(set => set.Values)
            .Where(pair => pair.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Select(pair => Parse(pair.Value, type)).OfType<T>();

    /// <summary>Returns the record, or null if the text is not one.</summary>
    internal static T? Parse<T>(string? text, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return text is null ? null : JsonSerializer.Deserialize(text, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

// The property names of these types are a stored format.
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(PendingPowerOn))]
internal sealed partial class RecordJson : JsonSerializerContext;
