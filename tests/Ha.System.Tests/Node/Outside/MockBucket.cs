using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Ha.Tests.Node.Outside;

/// <summary>What a store does with one form of the tag in If-Match.</summary>
public enum TagHandling
{
    Compares,
    Refuses,
    Ignores,
}

/// <summary>An S3 bucket on loopback, with the habits that providers document or their users report.</summary>
internal sealed class MockBucket : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (string Text, string Tag)> _objects = [];
    private readonly WebApplication _app;
    private int _versions;

    public MockBucket()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options => options.Listen(IPAddress.Loopback, Port));
        _app = builder.Build();
        _app.Run(Serve);
    }

    public int Port { get; } = TestPorts.Next();

    public string Url => $"http://127.0.0.1:{Port}/bucket";

    public (TagHandling Quoted, TagHandling Bare) Tags { get; set; }

    /// <summary>The next writes get these answers, whatever their condition. An empty code means no body.</summary>
    public ConcurrentQueue<(int Status, string Code)> Errors { get; } = new();

    /// <summary>The value of each If-Match header.</summary>
    public ConcurrentQueue<string> Conditions { get; } = new();

    public Task Start() => _app.StartAsync();

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private static (int Status, string Body, string? Tag) Error(int status, string code) =>
        (status, code.Length == 0 ? "" : $"<Error><Code>{code}</Code></Error>", null);

    private async Task Serve(HttpContext context)
    {
        using var reader = new StreamReader(context.Request.Body);
        var (status, body, tag) = Answer(context.Request, await reader.ReadToEndAsync());
        context.Response.StatusCode = status;
        context.Response.Headers.ETag = tag is null ? null : $"\"{tag}\"";
        context.Response.ContentLength = body.Length;
        await context.Response.WriteAsync(body);
    }

    private (int Status, string Body, string? Tag) Answer(HttpRequest request, string text)
    {
        lock (_gate)
        {
            var exists = _objects.TryGetValue(request.Path, out var stored);
            if (HttpMethods.IsGet(request.Method))
            {
                return exists ? (200, stored.Text, stored.Tag) : Error(404, "NoSuchKey");
            }

            if (Errors.TryDequeue(out var error))
            {
                return Error(error.Status, error.Code);
            }

            if (request.Headers.IfMatch is [{ } condition] ? !Holds(condition, stored.Tag) : exists)
            {
                return Error(412, "PreconditionFailed");
            }

            // The client takes a tag without a hyphen for the content's MD5, and verifies it.
            _objects[request.Path] = stored = (text, $"{++_versions:x32}-1");
            return (200, "", stored.Tag);
        }
    }

    private bool Holds(string condition, string? tag)
    {
        Conditions.Enqueue(condition);
        var handling = condition.StartsWith('"') ? Tags.Quoted : Tags.Bare;
        return handling == TagHandling.Ignores || (handling == TagHandling.Compares && condition.Trim('"') == tag);
    }
}
