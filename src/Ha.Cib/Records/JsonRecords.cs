using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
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

    /// <summary>Returns an option name for a key, which may be too long for one or contain any character.</summary>
    internal static string NameOf(string prefix, string key) =>
        prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)), 0, 8);

    /// <summary>Returns the readable records whose names start with a prefix. A record under another's name is left
    /// out, because its owner could never remove it.</summary>
    internal static ValueList<T> ReadAll<T>(
        Configuration configuration, string prefix, Func<string?, T?> parse, Func<T, string> nameOf)
        where T : class
    {
        // Several actors call this after every commit, and there can be hundreds of other records.
        var records = new List<T>();
        foreach (var set in configuration.Properties)
        {
            foreach (var pair in set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal) ? set.Values : [])
            {
                if (pair.Name.StartsWith(prefix, StringComparison.Ordinal) && parse(pair.Value) is { } record
                    && nameOf(record) == pair.Name)
                {
                    records.Add(record);
                }
            }
        }

        return [.. records];
    }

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
[JsonSerializable(typeof(Acknowledgment))]
[JsonSerializable(typeof(CheckRecord))]
[JsonSerializable(typeof(ConditionRecord))]
[JsonSerializable(typeof(DoubleRun))]
[JsonSerializable(typeof(PendingPowerOn))]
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
