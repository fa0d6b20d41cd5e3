using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Readiness;

namespace Ha.InformationBase.Records;

/// <summary>Internal state that is stored as JSON in cluster options. A release that does not know a record preserves
/// it, and ignores fields that it does not know.</summary>
public static class JsonRecords
{
    /// <summary>The prefix of these options. The scheduler reads only <see cref="ClockCorrection"/>.</summary>
    public const string Prefix = "ha-record-";

    /// <summary>Returns true if an option has the reserved prefix.</summary>
    public static bool Includes(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns a part of an option's name for a key, which may be too long or contain any character.</summary>
    internal static string Digest(string key) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)), 0, 8);

    /// <summary>Returns the record, or null if the text is not one.</summary>
    public static T? Parse<T>(string? text, JsonTypeInfo<T> type)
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
[JsonSerializable(typeof(Acknowledgment))]
[JsonSerializable(typeof(CheckRecord))]
[JsonSerializable(typeof(ConditionRecord))]
[JsonSerializable(typeof(DoubleRun))]
[JsonSerializable(typeof(HostRecord))]
[JsonSerializable(typeof(PendingPowerOn))]
[JsonSerializable(typeof(PowerOffTime))]
[JsonSerializable(typeof(Procedure))]
[JsonSerializable(typeof(StoreInUse))]
[JsonSerializable(typeof(StoreRecord))]
[JsonSerializable(typeof(ThirdPartyReport))]
[JsonSerializable(typeof(UnreadableStatus))]
[JsonSerializable(typeof(WrongDevice))]
[JsonSerializable(typeof(Dictionary<string, ResourceReadiness>), TypeInfoPropertyName = "Readiness")]
[JsonSerializable(typeof(Dictionary<string, RemoteResult>), TypeInfoPropertyName = "RemoteResults")]
[JsonSerializable(typeof(Dictionary<string, HolderFinding>), TypeInfoPropertyName = "HolderFindings")]
[JsonSerializable(typeof(string[]))]
internal sealed partial class RecordJson : JsonSerializerContext;
