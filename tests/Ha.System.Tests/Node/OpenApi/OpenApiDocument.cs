using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Ha.Api.Replies;

namespace Ha.Tests.Node.OpenApi;

/// <summary>Generates deploy/openapi.json. The schemas come from the serializers that write the replies.</summary>
internal sealed class OpenApiDocument
{
    private readonly SortedDictionary<string, JsonNode?> _schemas = new(StringComparer.Ordinal);

    public static string Text() =>
        new OpenApiDocument().Build().ToJsonString(new JsonSerializerOptions
        {
            WriteIndented = true,
            Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        }) + "\n";

    private JsonObject Build() => new()
    {
        ["openapi"] = "3.1.0",
        ["info"] = new JsonObject
        {
            ["title"] = "HaCluster",
            ["version"] = "1",
            ["description"] = "Each daemon serves this API on the Unix socket /run/ha/api.sock. The caller's account determines its role. Replies may gain fields, but never lose one. See automation.md.",
        },
        ["servers"] = new JsonArray(new JsonObject { ["url"] = "http://ha" }),
        ["paths"] = new JsonObject(ApiOperation.All.GroupBy(one => one.Path).Select(path => Pair(
            path.Key, new JsonObject(path.Select(one => Pair(one.Method.ToLowerInvariant(), Operation(one))))))),
        ["components"] = new JsonObject { ["schemas"] = new JsonObject(_schemas) },
    };

    private JsonObject Operation(ApiOperation operation)
    {
        var inPath = Regex.Matches(operation.Path, @"\{(\w+)\}").Select(match => new JsonObject
        {
            ["name"] = match.Groups[1].Value,
            ["in"] = "path",
            ["required"] = true,
            ["schema"] = OfType(match.Groups[1].Value == "revision" ? "integer" : "string"),
        });
        var inQuery = operation.Query.Select(one => new JsonObject
        {
            ["name"] = one.Name,
            ["in"] = "query",
            ["description"] = one.Description,
            ["schema"] = OfType(one.Type),
        });
        var meaning = operation.Replies.Contains(typeof(ChangeReply))
            ? "The plan of a dry run, or the result of a change. The change succeeded only if the field outcome is ok" : "Success";
        var responses = new JsonObject { ["200"] = Response(meaning, operation.Replies) };
        if (operation.Body == "text/plain")
        {
            responses["422"] = Response("The file is invalid", typeof(CheckReply));
        }

        responses["default"] = Response("The request was refused. The field code is the exit code of ha", typeof(ErrorReply));
        var result = new JsonObject
        {
            ["operationId"] = operation.Id,
            ["summary"] = operation.Summary,
            ["parameters"] = new JsonArray([.. inPath, .. inQuery]),
            ["responses"] = responses,
        };
        if (operation.Body.Length > 0)
        {
            var schema = Schema(operation.Body == "text/plain" ? typeof(string) : operation.Request);
            result["requestBody"] = new JsonObject { ["required"] = true, ["content"] = Content(operation.Body, schema) };
        }

        return result;
    }

    private JsonObject Response(string description, params Type[] types) => new()
    {
        ["description"] = description,
        ["content"] = types switch
        {
            [] => Content("text/plain", OfType("string")),
            [var only] => Content("application/json", Schema(only)),
            _ => Content("application/json", new JsonObject { ["oneOf"] = new JsonArray([.. types.Select(Schema)]) }),
        },
    };

    private JsonObject Schema(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        var info = ReplyJson.Default.GetTypeInfo(type) ?? DetailsJson.Default.GetTypeInfo(type)!;
        return info.Kind switch
        {
            JsonTypeInfoKind.Enumerable => new() { ["type"] = "array", ["items"] = Schema(info.ElementType!) },
            JsonTypeInfoKind.Dictionary =>
                new() { ["type"] = "object", ["additionalProperties"] = Schema(info.ElementType!) },
            JsonTypeInfoKind.Object => new() { ["$ref"] = $"#/components/schemas/{Define(info)}" },
            _ when type == typeof(byte[]) => new() { ["type"] = "string", ["contentEncoding"] = "base64" },
            _ => Type.GetTypeCode(type) switch
            {
                TypeCode.String => OfType("string"),
                TypeCode.Boolean => OfType("boolean"),
                TypeCode.Double => OfType("number"),
                >= TypeCode.SByte and <= TypeCode.UInt64 => OfType("integer"),
                _ => throw new NotSupportedException($"add a schema for {type}"),
            },
        };
    }

    // A null property is omitted, so exactly the others are always present.
    private string Define(JsonTypeInfo info)
    {
        var name = info.Type.Name.Replace("Reply", "", StringComparison.Ordinal);
        if (_schemas.TryAdd(name, null))
        {
            var written = info.Properties.Where(one => one.Get is not null).ToList();
            _schemas[name] = new JsonObject
            {
                ["type"] = "object",
                ["required"] = new JsonArray(
                    [.. written.Where(IsRequired).Select(one => JsonValue.Create(one.Name))]),
                ["properties"] = new JsonObject(written.Select(one => Pair(one.Name, Schema(one.PropertyType)))),
            };
        }

        return name;
    }

    private static bool IsRequired(JsonPropertyInfo property) => !property.IsGetNullable
        && !(property.DeclaringType == typeof(ProcedureRequest) && property.PropertyType == typeof(bool));

    private static JsonObject Content(string mediaType, JsonObject schema) =>
        new() { [mediaType] = new JsonObject { ["schema"] = schema } };

    private static JsonObject OfType(string type) => new() { ["type"] = type };

    private static KeyValuePair<string, JsonNode?> Pair(string name, JsonNode value) => new(name, value);
}
