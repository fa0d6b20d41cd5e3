using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ha.Daemon.Api;
using Ha.Tests.Tidy;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Ha.Tests.Node.OpenApi;

/// <summary>deploy/openapi.json agrees with the server. HA_WRITE_SCRIPTS=1 rewrites it.</summary>
public sealed class OpenApiTests : IAsyncLifetime
{
    private static readonly string s_file = Path.Combine(SourceTree.Root, "deploy/openapi.json");

    private readonly JsonNode _document = JsonNode.Parse(OpenApiDocument.Text())!;
    private TestNode _node = null!;

    public async Task InitializeAsync() => _node = await TestNode.Start();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public void The_document_is_current()
    {
        if (Environment.GetEnvironmentVariable("HA_WRITE_SCRIPTS") == "1")
        {
            File.WriteAllText(s_file, OpenApiDocument.Text());
        }

        Assert.True(OpenApiDocument.Text() == File.ReadAllText(s_file), "deploy/openapi.json is out of date; run this test with HA_WRITE_SCRIPTS=1");
    }

    [Fact]
    public async Task Every_route_is_documented_or_internal()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRoutingCore();
        await using var app = builder.Build();
        new ApiRoutes(_node).Map(app);
        var mapped = from source in ((IEndpointRouteBuilder)app).DataSources
                     from endpoint in source.Endpoints.Cast<RouteEndpoint>()
                     from method in endpoint.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods
                     select $"{method} {endpoint.RoutePattern.RawText}";
        Assert.Equal(
            mapped.Order(), ApiOperation.All.Select(one => $"{one.Method} {one.Path}").Concat(ApiOperation.Internal).Order());
    }

    [Fact]
    public void Every_query_parameter_that_the_server_reads_is_documented()
    {
        var read = Directory.GetFiles(Path.Combine(SourceTree.Root, "src/Ha.Daemon/Api"))
            .SelectMany(file => Regex.Matches(File.ReadAllText(file), @"\b(Text|Number|Flag|Since|Until)\(""(\w+)""\)"))
            .Select(match => $"{match.Groups[2]} {match.Groups[1].Value switch { "Number" => "integer", "Flag" => "boolean", _ => "string" }}");
        Assert.Equal(
            read.Except(ApiOperation.InternalQuery).Order(),
            ApiOperation.All.SelectMany(one => one.Query).Select(one => $"{one.Name} {one.Type}").Distinct().Order());
    }

    [Fact]
    public async Task Each_route_reads_its_documented_parameters()
    {
        foreach (var operation in ApiOperation.All)
        {
            foreach (var name in operation.Query.Select(one => one.Name))
            {
                var (status, reply) = await Call(operation, $"?{name}=1&{name}=2", TestNode.Configuration);
                Assert.True(status == HttpStatusCode.BadRequest, $"{operation.Id} ignores {name}");
                Assert.Contains(name, reply["text"]!.GetValue<string>(), StringComparison.Ordinal);
            }
        }
    }

    [Theory]
    [InlineData("applyConfiguration", "?dryRun=true", TestNode.Configuration, 200)]
    [InlineData("applyConfiguration", "", TestNode.Configuration + "\nop-defaults.timeout = 1m", 200)]
    [InlineData("applyConfiguration", "", "resourcse {}", 422)]
    [InlineData("act", "", """["stop", "a", "--dry-run"]""", 200)]
    [InlineData("act", "", """["stop", "a", "--yes"]""", 200)]
    [InlineData("act", "", """["stop", "nothing"]""", 404)]
    [InlineData("requestProcedure", "", """{"action": "start", "key": "cluster-stop", "dryRun": true}""", 200)]
    [InlineData("requestProcedure", "", """{"action": "start", "key": "node-patch/n1"}""", 200)]
    [InlineData("requestProcedure", "", """{"action": "start", "key": "cluster-stop"}""", 409)]
    [InlineData("requestProcedure", "", """{"action": "start", "key": "node-patch/n1", "dry-run": true}""", 400)]
    [InlineData("requestProcedure", "", """{"action": "start", "key": "db-restart/a"}""", 404)]
    [InlineData("requestProcedure", "", """{"action": "cancel", "key": "cluster-stop"}""", 409)]
    [InlineData("requestProcedure", "", "null", 400)]
    [InlineData("rollBack", "?dryRun=true", "", 200)]
    public async Task The_reply_to_a_change_matches_its_schema(string id, string query, string body, int expected) =>
        await AssertMatches(ApiOperation.All.Single(one => one.Id == id), query, body, expected);

    [Fact]
    public async Task The_reply_to_each_query_matches_its_schema()
    {
        var cib = _node.View.Cib;
        foreach (var operation in ApiOperation.All.Where(one => one is { Method: "GET", Replies.Length: > 0 }))
        {
            // Nothing runs the test node's actions, so it is idle only without resources.
            var idle = cib with { Configuration = cib.Configuration with { Resources = [] } };
            _node.Become(operation.Id == "waitUntilSettled" ? idle : cib);
            await AssertMatches(operation, "", "", 200);
        }
    }

    private async Task AssertMatches(ApiOperation operation, string query, string body, int expected)
    {
        var (status, reply) = await Call(operation, query, body);
        Assert.True((int)status == expected, $"{operation.Id}: {status} {reply}");
        var responses = _document["paths"]![operation.Path]![operation.Method.ToLowerInvariant()]!["responses"]!;
        var schema = (responses[$"{expected}"] ?? responses["default"])!["content"]!["application/json"]!["schema"]!;
        Assert.Empty(Violations(schema, reply, operation.Id));
    }

    private async Task<(HttpStatusCode Status, JsonNode Reply)> Call(ApiOperation operation, string query, string body)
    {
        using var client = ApiPeer.Client(_node.Socket);
        var path = operation.Path.Replace("nodes/{name}", "nodes/n1").Replace("{name}", "a").Replace("{revision}", "1");
        using var request = new HttpRequestMessage(new HttpMethod(operation.Method), $"http://ha{path}{query}")
        {
            Content = operation.Body.Length > 0 ? new StringContent(body) : null,
        };
        using var response = await client.SendAsync(request);
        return (response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!);
    }

    // Stricter than JSON Schema: a field that the document does not list is a violation too.
    private IEnumerable<string> Violations(JsonNode? schema, JsonNode? value, string at) => (schema, value) switch
    {
        (null, _) => [$"{at} is not documented"],
        (_, null) => [$"{at} is null or missing"],
        _ when schema["$ref"] is { } name =>
            Violations(_document["components"]!["schemas"]![$"{name}".Split('/')[^1]], value, at),
        _ when schema["oneOf"] is JsonArray all =>
            all.Count(one => !Violations(one, value, at).Any()) == 1 ? [] : [$"{at} does not match exactly one schema"],
        (_, JsonArray items) when $"{schema["type"]}" == "array" =>
            items.SelectMany(item => Violations(schema["items"], item, $"{at}[]")),
        (_, JsonObject fields) when $"{schema["type"]}" == "object" => fields.Select(field => field.Key)
            .Union((schema["required"]?.AsArray() ?? []).Select(name => $"{name}"))
            .SelectMany(name => Violations(
                schema["properties"]?[name] ?? schema["additionalProperties"], fields[name], $"{at}.{name}")),
        _ => ($"{schema["type"]}", value.GetValueKind()) is ("string", JsonValueKind.String)
            or ("integer" or "number", JsonValueKind.Number) or ("boolean", JsonValueKind.True or JsonValueKind.False)
            ? [] : [$"{at} is not of type {schema["type"]}"],
    };
}
