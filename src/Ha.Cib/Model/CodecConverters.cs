using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ha.InformationBase.Model;

/// <summary>Encodes a score as a JSON number.</summary>
internal sealed class ScoreConverter : JsonConverter<Score>
{
    public override Score Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Score.Of(reader.GetInt64());

    public override void Write(Utf8JsonWriter writer, Score value, JsonSerializerOptions options) =>
        writer.WriteNumberValue(value.Value);
}

/// <summary>Encodes a duration as a number of ticks.</summary>
internal sealed class TimeSpanConverter : JsonConverter<TimeSpan>
{
    public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        TimeSpan.FromTicks(reader.GetInt64());

    public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
        writer.WriteNumberValue(value.Ticks);
}

/// <summary>Encodes a source position as "file:line:column".</summary>
internal sealed class OriginConverter : JsonConverter<Origin>
{
    public override Origin Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var text = reader.GetString() ?? "";
        var last = text.LastIndexOf(':');
        var middle = last <= 0 ? -1 : text.LastIndexOf(':', last - 1);
        return middle >= 0
            && int.TryParse(text.AsSpan(middle + 1, last - middle - 1), out var line)
            && int.TryParse(text.AsSpan(last + 1), out var column)
            ? new Origin(text[..middle], line, column)
            : throw new JsonException($"'{text}' is not a valid position in a configuration file (expected FILE:LINE:COLUMN)");
    }

    public override void Write(Utf8JsonWriter writer, Origin value, JsonSerializerOptions options) =>
        writer.WriteStringValue($"{value.File}:{value.Line}:{value.Column}");
}

/// <summary>Encodes a <c>ValueList</c> as a JSON array and a <c>ValueMap</c> as a JSON object.</summary>
public sealed class ValueCollectionConverters : JsonConverterFactory
{
    /// <inheritdoc/>
    public override bool CanConvert(Type typeToConvert) =>
        typeToConvert.IsGenericType
        && (typeToConvert.GetGenericTypeDefinition() == typeof(ValueList<>)
            || typeToConvert.GetGenericTypeDefinition() == typeof(ValueMap<>));

    /// <inheritdoc/>
    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options)
    {
        var element = typeToConvert.GetGenericArguments()[0];
        var definition = typeToConvert.GetGenericTypeDefinition() == typeof(ValueList<>)
            ? typeof(ListConverter<>)
            : typeof(MapConverter<>);
        return (JsonConverter)Activator.CreateInstance(definition.MakeGenericType(element))!;
    }

    // A nested call of JsonSerializer would scan the value once more for each level.
    private static JsonConverter<T> ConverterOf<T>(JsonSerializerOptions options) =>
        (JsonConverter<T>)options.GetTypeInfo<T>().Converter;

    private sealed class ListConverter<T> : JsonConverter<ValueList<T>>
    {
        public override ValueList<T> Read(ref Utf8JsonReader reader, Type typeToConvert,
            JsonSerializerOptions options) =>
            ConverterOf<T[]>(options).Read(ref reader, typeof(T[]), options) is { } items
                && !Array.Exists(items, item => item is null)
                ? new(items)
                : throw new JsonException("a JSON array is null or contains a null item");

        public override void Write(Utf8JsonWriter writer, ValueList<T> value, JsonSerializerOptions options) =>
            ConverterOf<T[]>(options).Write(writer, value.AsSpan().ToArray(), options);
    }

    private sealed class MapConverter<T> : JsonConverter<ValueMap<T>>
    {
        public override ValueMap<T> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            if (reader.TokenType != JsonTokenType.StartObject)
            {
                throw new JsonException("expected a JSON object of names and values");
            }

            var entries = new List<KeyValuePair<string, T>>();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var name = reader.GetString()!;
                reader.Read();
                entries.Add(new KeyValuePair<string, T>(
                    name,
                    ConverterOf<T>(options).Read(ref reader, typeof(T), options)
                        ?? throw new JsonException($"the JSON field '{name}' is null")));
            }

            return ValueMap<T>.Of(entries);
        }

        public override void Write(Utf8JsonWriter writer, ValueMap<T> value, JsonSerializerOptions options)
        {
            writer.WriteStartObject();
            foreach (var (name, item) in value)
            {
                writer.WritePropertyName(name);
                JsonSerializer.Serialize(writer, item, options);
            }

            writer.WriteEndObject();
        }
    }
}
