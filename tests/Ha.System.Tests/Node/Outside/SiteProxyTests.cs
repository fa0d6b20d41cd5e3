using System.Net;
using Ha.Resources.Proxy;

namespace Ha.Tests.Node.Outside;

/// <summary>Requests with a proxy in the agents' environment file. The server answers each new name with 200.</summary>
public sealed class SiteProxyTests : IAsyncLifetime
{
    private readonly string _file = Path.GetTempFileName();

    private MockBucket Server { get; } = new();

    public Task InitializeAsync() => Server.Start();

    public async Task DisposeAsync()
    {
        await Server.DisposeAsync();
        File.Delete(_file);
    }

    [Fact]
    public async Task The_proxy_gets_its_password_and_a_change_of_the_file_applies_at_once()
    {
        using var proxy = new MockProxy(Server.Port) { Account = "bob:p@ss word" };
        using var client = NewClient($"http_proxy=http://bob:p@ss%20word@{proxy.Address}/");
        Assert.Equal(HttpStatusCode.OK, await Put(client, $"{Server.Url}/first"));
        await File.AppendAllTextAsync(_file, "\nno_proxy=127.0.0.0/8");
        Assert.Equal(HttpStatusCode.OK, await Put(client, $"{Server.Url}/second"));
        Assert.Equal([$"PUT {Server.Url}/first HTTP/1.1"], proxy.Requests.Distinct());
    }

    [Theory]
    [InlineData(403)]
    [InlineData(503)]
    public async Task A_server_that_the_proxy_refuses_is_reached_directly(int status)
    {
        using var proxy = new MockProxy(Server.Port) { Refusal = status };
        using var client = NewClient($"http_proxy={proxy.Address}");
        Assert.Equal(HttpStatusCode.OK, await Put(client, $"{Server.Url}/first"));
        Assert.Equal(HttpStatusCode.OK, await Put(client, $"{Server.Url}/second"));
        Assert.Single(proxy.Requests);
    }

    [Fact]
    public async Task A_server_is_reached_directly_while_the_proxy_is_down()
    {
        using var client = NewClient($"http_proxy=127.0.0.1:{TestPorts.Next()}");
        Assert.Equal(HttpStatusCode.OK, await Put(client, $"{Server.Url}/first"));
    }

    [Fact]
    public async Task After_a_request_that_the_proxy_has_not_answered_a_retry_is_direct()
    {
        using var proxy = new MockProxy(Server.Port) { Refusal = 0 };
        using var client = NewClient($"http_proxy={proxy.Address}");
        await Eventually.TrueAsync(async () =>
        {
            using var limit = new CancellationTokenSource();
            var before = proxy.Requests.Count;
            var request = Put(client, $"{Server.Url}/first", limit.Token);
            Eventually.True(() => request.IsCompleted || proxy.Requests.Count > before);
            await limit.CancelAsync();
            await ((Task)request).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return request.IsCompletedSuccessfully;
        });
        Assert.NotEmpty(proxy.Requests);
    }

    [Fact]
    public async Task If_both_ways_fail_the_error_names_the_proxy_without_its_password()
    {
        using var proxy = new MockProxy(Server.Port) { Refusal = 403 };
        using var client = NewClient($"https_proxy=http://bob:hunter2@{proxy.Address}");
        var error = await Assert.ThrowsAsync<HttpRequestException>(() => Put(client, $"https://127.0.0.1:{TestPorts.Next()}/"));
        Assert.Matches($@"403.*\(through the proxy {proxy.Address}\)$", error.Message);
        Assert.DoesNotContain("hunter2", error.ToString(), StringComparison.Ordinal);
    }

    private static async Task<HttpStatusCode> Put(HttpClient client, string url, CancellationToken cancel = default)
    {
        using var content = new StringContent("text");
        using var answer = await client.PutAsync(url, content, cancel);
        return answer.StatusCode;
    }

    private HttpClient NewClient(string lines)
    {
        File.WriteAllText(_file, lines);
        return new SiteProxy(new(_file)).NewClient(followsRedirects: false, Eventually.Limit);
    }
}
