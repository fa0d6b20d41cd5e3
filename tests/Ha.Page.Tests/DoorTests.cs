using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Ha.Api;
using Ha.Daemon.Api;
using Ha.Daemon.Web;
using Microsoft.AspNetCore.Builder;

namespace Ha.Page.Tests;

/// <summary>Who gets in at the page's door, and what he may do behind it.</summary>
public sealed class DoorTests : IAsyncLifetime
{
    private const string Configuration = """
        cluster { name = web }
        nodes { alpha { id = 1 }, beta { id = 2 } }
        fencing { power { agent = fence_lab, targets = [alpha, beta], params { password = "hidden" } } }
        resources { vip { agent = "ocf:lab:vip" } }
        """;

    private PaperCluster _cluster = null!;
    private NodeClient _socket = null!;
    private WebApplication _app = null!;
    private OneTimeLinkAuth _entrance = null!;

    public async Task InitializeAsync()
    {
        _cluster = await PaperCluster.Start(Configuration);
        _socket = new NodeClient(_cluster.Socket, TimeSpan.FromSeconds(30));
        (_app, _entrance) = await WebUiApp.StartOnLoopback(_socket, 0, TimeProvider.System, CancellationToken.None);
    }

    public async Task DisposeAsync()
    {
        await _app.DisposeAsync();
        _socket.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_printed_address_is_good_once()
    {
        using var first = Client();
        Assert.Equal(HttpStatusCode.Unauthorized, (await first.GetAsync("/v1/status")).StatusCode);
        var key = _entrance.Address.Split("#key=")[1];
        var answer = await first.PostAsync("/session", new StringContent(key));
        Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
        var cookie = answer.Headers.GetValues("Set-Cookie").Single();
        Assert.Contains("httponly", cookie, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("samesite=strict", cookie, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(HttpStatusCode.OK, (await first.GetAsync("/v1/status")).StatusCode);
        using var second = Client();
        Assert.Equal(HttpStatusCode.Unauthorized, (await second.PostAsync("/session", new StringContent(key))).StatusCode);
        Assert.Equal(HttpStatusCode.NoContent, (await first.DeleteAsync("/session")).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await first.GetAsync("/v1/status")).StatusCode);
    }

    [Fact]
    public void And_for_five_minutes()
    {
        var time = new LateClock();
        var entrance = new OneTimeLinkAuth(time);
        time.Minutes = 6;
        Assert.Null(entrance.Authenticate(entrance.Address.Split("#key=")[1]));
        Assert.NotNull(new OneTimeLinkAuth(time) is var fresh ? fresh.Authenticate(fresh.Address.Split("#key=")[1]) : null);
    }

    [Theory]
    [InlineData("Host", "evil.example", 421)]                          // another site's name for this host
    [InlineData("Origin", "http://evil.example", 403)]                 // another site's page
    [InlineData("Sec-Fetch-Site", "cross-site", 403)]
    [InlineData("X-Ha-Page", "", 403)]                                 // what any form could send
    public async Task Other_sites_cannot_ask_in_a_browsers_name(string header, string value, int status)
    {
        using var client = await SignedIn();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/act")
        {
            Content = new StringContent("""["pause"]"""),
        };
        if (header == "X-Ha-Page")
        {
            client.DefaultRequestHeaders.Remove(header);
        }
        else
        {
            request.Headers.TryAddWithoutValidation(header, value);
        }

        Assert.Equal(status, (int)(await client.SendAsync(request)).StatusCode);
        Assert.Null(_cluster.View.Cib.Configuration.Property("maintenance-mode"));
    }

    [Theory]
    [InlineData("/v1/tool")]
    [InlineData("/v1/command")]
    [InlineData("/v1/change")]
    [InlineData("/v1/cib")]
    [InlineData("/metrics")]
    [InlineData("/v1/status/../change")]
    [InlineData("/v1/statusquo")]
    public async Task What_is_for_this_host_alone_stays_there(string path)
    {
        using var client = await SignedIn();
        Assert.Equal(HttpStatusCode.NotFound, (await client.GetAsync(path)).StatusCode);
    }

    [Fact]
    public async Task Every_file_has_its_type_and_the_rules_for_browsers()
    {
        using var client = Client();
        Assert.Contains("index.html", WebFiles.Names);
        foreach (var name in WebFiles.Names)
        {
            var answer = await client.GetAsync($"/{name}");
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
            Assert.Equal("nosniff", answer.Headers.GetValues("X-Content-Type-Options").Single());
            Assert.Contains("default-src 'none'", answer.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
            using var again = new HttpRequestMessage(HttpMethod.Get, $"/{name}");
            again.Headers.IfNoneMatch.Add(answer.Headers.ETag!);
            Assert.Equal(HttpStatusCode.NotModified, (await client.SendAsync(again)).StatusCode);
            var text = await answer.Content.ReadAsStringAsync();
            Assert.DoesNotContain("innerHTML", text, StringComparison.Ordinal);
            Assert.DoesNotMatch("""(src|href|url\(|from|import\()\s*=?\s*["']?https?:""", text);
        }
    }

    [Theory]
    [InlineData("viewer", 403, 403)]
    [InlineData("operator", 200, 403)]
    [InlineData("admin", 200, 200)]
    public async Task A_token_gives_its_role_over_the_network(string role, int drain, int pause)
    {
        await using var server = await ServedPage.Of(_cluster, AccessLog.None);
        var token = await Token("ana", role);
        using var client = Client(server);
        Assert.Equal(HttpStatusCode.NoContent, (await client.PostAsync("/session", new StringContent(token.ToUpperInvariant()))).StatusCode);
        var access = JsonElement.Parse(await client.GetStringAsync("/v1/access"));
        Assert.Equal(("token ana", role), (access.GetProperty("name").GetString(), access.GetProperty("role").GetString()));
        Assert.Equal(200, await Act(client, "node", "drain", "beta", "--dry-run"));
        Assert.Equal(drain, await Act(client, "node", "drain", "beta"));
        Assert.Equal(pause, await Act(client, "pause"));
        Assert.Equal(role == "admin", (await client.GetStringAsync("/v1/configuration")).Contains("hidden", StringComparison.Ordinal));
        if (drain == 200)
        {
            Assert.Contains(_cluster.EventsAfter(0), item => item.Text == "token ana drained beta (put it in standby)");
        }

        // Whoever loses his token is out at once.
        await _cluster.Run("token", "remove", "ana", "--state", _cluster.Folder);
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.GetAsync("/v1/status")).StatusCode);
    }

    [Fact]
    public async Task A_wrong_token_waits_and_a_right_one_does_not()
    {
        await using var server = await ServedPage.Of(_cluster, AccessLog.None);
        var token = await Token("ana", "viewer");
        using var client = Client(server);
        var wrong = Enumerable.Range(0, WebLimits.MaxWrongTokensAtOnce + 2)
            .Select(_ => client.PostAsync("/session", new StringContent("00000-00000-00000-00000-00000"))).ToList();
        var early = await Task.WhenAny(wrong);
        Assert.Equal(HttpStatusCode.TooManyRequests, (await early).StatusCode);
        Assert.Equal(HttpStatusCode.NoContent, (await client.PostAsync("/session", new StringContent(token))).StatusCode);
        Assert.Equal(
            WebLimits.MaxWrongTokensAtOnce,
            (await Task.WhenAll(wrong)).Count(answer => answer.StatusCode == HttpStatusCode.Unauthorized));
        Assert.Equal(
            HttpStatusCode.RequestEntityTooLarge, (await client.PostAsync("/session", new StringContent(new string('0', 5000)))).StatusCode);
    }

    [Fact]
    public async Task Tokens_are_hashed_listed_and_end()
    {
        var token = await Token("ana", "operator");
        var file = Path.Combine(_cluster.Folder, "page-tokens.json");
        Assert.DoesNotContain(token, await File.ReadAllTextAsync(file), StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        var (_, list, _) = await _cluster.Run("token", "list", "--state", _cluster.Folder);
        Assert.StartsWith("ana                     operator  until ", list, StringComparison.Ordinal);
        var (code, _, error) = await _cluster.Run("token", "add", "ana", "--state", _cluster.Folder);
        Assert.Equal((ExitCode.Refused, "ha: ana already has a sign-in token. To replace it, run 'ha token remove ana' first.\n"), (code, error));
        var tokens = WebTokenStore.Of(_cluster.Folder).Read();
        var now = TimeProvider.System.GetUtcNow();
        Assert.Single(tokens.Matching(WebTokenStore.HashOf(token), now.AddDays(89)));
        Assert.Empty(tokens.Matching(WebTokenStore.HashOf(token), now.AddDays(91)));
    }

    private static async Task<int> Act(HttpClient client, params string[] words) => (int)(await client.PostAsync(
        "/v1/act", new StringContent(JsonSerializer.Serialize(words), Encoding.UTF8, "application/json"))).StatusCode;

    private async Task<string> Token(string name, string role)
    {
        var (code, token, error) = await _cluster.Run("token", "add", name, "--role", role, "--state", _cluster.Folder);
        Assert.True(code == ExitCode.Ok, error);
        return token.Trim();
    }

    private async Task<HttpClient> SignedIn()
    {
        var client = Client();
        (await client.PostAsync("/session", new StringContent(_entrance.Address.Split("#key=")[1]))).EnsureSuccessStatusCode();
        return client;
    }

    // As a careful person does: what the node printed is what the browser shows.
    private HttpClient Client(ServedPage? server = null)
    {
        var client = new HttpClient(new SocketsHttpHandler
        {
            SslOptions =
            {
                RemoteCertificateValidationCallback = (_, shown, _, _) =>
                    shown?.GetCertHashString(HashAlgorithmName.SHA256) == server?.Fingerprint,
            },
        })
        {
            BaseAddress = new Uri(server?.Address ?? $"http://127.0.0.1:{_entrance.Port}"),
        };
        client.DefaultRequestHeaders.Add(WebAuthMiddleware.CsrfHeader, "1");
        return client;
    }

    private sealed class LateClock : TimeProvider
    {
        public int Minutes { get; set; }

        public override long GetTimestamp() => Minutes * 60L * TimestampFrequency;
    }
}
