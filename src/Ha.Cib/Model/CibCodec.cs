using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Ha.InformationBase.Migrations;

namespace Ha.InformationBase.Model;

/// <summary>Encodes the CIB and its changes for disk, network and digests. The encoding is canonical, so each value has
/// one form. It is JSON, so that log entries are human-readable.</summary>
public static class CibCodec
{
    /// <summary>The maximum size of an encoded change in bytes.</summary>
    public const int MaxChangeBytes = 8 * 1024 * 1024;

    private const int MaxDepth = 64;

    private const string Undecodable = "the data is damaged or comes from an incompatible version of ha";

    private static readonly JsonSerializerOptions s_options = MakeOptions();

    /// <summary>Encodes a CIB as JSON.</summary>
    public static byte[] Encode(Cib cib) => JsonSerializer.SerializeToUtf8Bytes(cib, s_options);

    /// <summary>Encodes a change as JSON.</summary>
    public static byte[] Encode(CibChange change) => JsonSerializer.SerializeToUtf8Bytes(change, s_options);

    /// <summary>Returns the SHA-256 of the encoded CIB as 64 hex digits.</summary>
    public static string Digest(Cib cib) => SharedWork.Of(
        cib, (object?)null, static (whole, _) => Convert.ToHexStringLower(SHA256.HashData(Encode(whole))));

    /// <summary>Decodes a CIB. Never throws.</summary>
    /// <returns>False, with the reason in <paramref name="error"/>, if the bytes are not a valid CIB.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, out Cib? cib, out string error)
    {
        return TryDecodeAny(bytes, out cib, out error);
    }

    /// <summary>Decodes a change. Never throws.</summary>
    /// <returns>False, with the reason in <paramref name="error"/>, if the bytes are invalid or the kind of change is
    /// unknown. The caller must then stop applying the log and must not skip the entry.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, out CibChange? change, out string error)
    {
        if (bytes.Length > MaxChangeBytes)
        {
            change = null;
            error = $"the data is too large: it has {bytes.Length} bytes, but the limit is {MaxChangeBytes} bytes";
            return false;
        }

        return TryDecodeAny(bytes, out change, out error);
    }

    private static bool TryDecodeAny<T>(ReadOnlySpan<byte> bytes, out T? value, out string error)
        where T : class
    {
        try
        {
            value = JsonSerializer.Deserialize<T>(bytes, s_options);
            error = value is null ? Undecodable : "";
            return value is not null;
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException
            or ArgumentException or FormatException)
        {
            value = null;
            error = Undecodable;
            return false;
        }
    }

    private static JsonSerializerOptions MakeOptions()
    {
        var resolver = new DefaultJsonTypeInfoResolver();
        resolver.Modifiers.Add(AddPolymorphicTypes);
        resolver.Modifiers.Add(AlwaysWriteInitializedProperties);
        resolver.Modifiers.Add(RequireNonNullableParameters);
        resolver.Modifiers.Add(WriteAlertsCompatibly);
        var options = new JsonSerializerOptions
        {
            TypeInfoResolver = resolver,
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
            IgnoreReadOnlyProperties = true,
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
            RespectNullableAnnotations = true,
            MaxDepth = MaxDepth,
            Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        };
        options.Converters.Add(new ScoreConverter());
        options.Converters.Add(new OriginConverter());
        options.Converters.Add(new TimeSpanConverter());
        options.Converters.Add(new ValueCollectionConverters());
        options.MakeReadOnly();
        return options;
    }

    // Registers the subtypes of each polymorphic base type. The C# type name is the discriminator on disk, so these
    // types must never be renamed.
    private static void AddPolymorphicTypes(JsonTypeInfo type)
    {
        var family = type.Type;
        if (family != typeof(Resource) && family != typeof(Constraint) && family != typeof(RuleExpression)
            && family != typeof(CibChange))
        {
            return;
        }

        type.PolymorphismOptions = new JsonPolymorphismOptions
        {
            TypeDiscriminatorPropertyName = "is",
            UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FailSerialization,
        };
        foreach (var member in family.Assembly.GetTypes()
            .Where(member => member.IsSealed && family.IsAssignableFrom(member))
            .OrderBy(member => member.Name, StringComparer.Ordinal))
        {
            type.PolymorphismOptions.DerivedTypes.Add(new JsonDerivedType(member, member.Name));
        }
    }

    // Always writes the properties whose initializer differs from their type's default. Otherwise a zero would be
    // omitted and read back as the initializer's value.
    private static void AlwaysWriteInitializedProperties(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            if ((type.Type == typeof(Node) && property.Name == nameof(Node.Votes))
                || (type.Type == typeof(Alert) && property.Name == nameof(Alert.Timeout)))
            {
                property.ShouldSerialize = static (_, _) => true;
            }
            else if (property.PropertyType == typeof(Origin))
            {
                // All origins compare equal, so the serializer would omit each of them as a default value.
                property.ShouldSerialize = static (_, value) => value is Origin { File.Length: > 0 };
            }
        }
    }

    /// <summary>Stores some fields of an alert inside its events; see <see cref="AlertFieldEncoding"/>.</summary>
    private static void WriteAlertsCompatibly(JsonTypeInfo type)
    {
        if (type.Type != typeof(Alert))
        {
            return;
        }

        string[] names =
        [
            nameof(Alert.Events), nameof(Alert.Attributes), nameof(Alert.TimestampFormat), nameof(Alert.RetryFor),
            nameof(Alert.Parameters),
        ];
        var folded = type.Properties.Where(property => names.Contains(property.Name))
            .Select(property => (Property: property, Get: property.Get!, Set: property.Set!)).ToList();
        foreach (var (property, _, set) in folded)
        {
            if (property.Name != nameof(Alert.Events))
            {
                type.Properties.Remove(property);
                continue;
            }

            property.Get = alert => AlertFieldEncoding.Join((Alert)alert);
            property.Set = (alert, words) =>
            {
                var read = AlertFieldEncoding.Split((ValueList<string>)words!);
                folded.ForEach(one => one.Set(alert, one.Get(read)));
            };
        }
    }

    // Makes decoding fail if a non-nullable constructor parameter of a reference type is missing. A null name would
    // otherwise throw when the change is applied, on all nodes at once.
    private static void RequireNonNullableParameters(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            property.IsRequired |= property.AssociatedParameter is not null && !property.PropertyType.IsValueType
                && !property.IsSetNullable;
            property.IsGetNullable = !property.PropertyType.IsValueType || property.IsGetNullable;
        }
    }
}
