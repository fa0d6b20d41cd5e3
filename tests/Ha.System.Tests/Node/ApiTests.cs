using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Text;
using Ha.Daemon.Api;
using Ha.InformationBase.Model;
using Ha.Resources.Linux.Cgroups;
using static Ha.Tests.Node.ApiPeer;

namespace Ha.Tests.Node;

/// <summary>What anyone may send to the interface: a clear refusal, no change, and the next one is served.</summary>
public sealed class ApiTests : IAsyncLifetime
{
    private TestNode _node = null!;
    private HttpClient _http = null!;

    public async Task InitializeAsync()
    {
        _node = await TestNode.Start();
        _http = Client(_node.Socket);
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task Who_asks_for_it_hears_what_a_resource_uses_on_this_host()
    {
        await _node.Propose(
            new CibChange.RecordResult(
                "n1", "a", new AgentName("ocf", "lab", "a"),
                new HistoryEntry { Id = "a_start_0", Operation = "start", OperationKey = "a_start_0", TransitionKey = "1:1:0:x", OnNode = "n1", LastChange = 1 },
                null, 1),
            "root", TimeSpan.FromSeconds(5), default);
        _node.Usage["a"] = new ResourceUsage(3, 52_400_000, TimeSpan.FromSeconds(7.25), TimeSpan.FromMinutes(22));
        var reply = JsonSerializer.Deserialize(
            await _http.GetStringAsync("/v1/status?usage=true"), ReplyJson.Default.StatusReply)!;
        Assert.Equal(new UsageReply("n1", 3, 52_400_000, 7.25, 1320), reply.Resources.Single(one => one.Id == "a").Usage);
        Assert.Contains("    on n1: 3 processes, 52.4 MB of memory, 7.3 s of CPU time, running for 22 min\n", StatusText.Of(reply));
        Assert.DoesNotContain("usage", await _http.GetStringAsync("/v1/status"));
    }

    [Theory]
    [InlineData("GET", "/v1/nothing", 404, 105, "The API has no path /v1/nothing. The valid paths are /v1/status")]
    [InlineData("GET", "/", 404, 105, "The API has no path /")]
    [InlineData("GET", "/v1/why/", 404, 105, "The API has no path /v1/why/")]
    [InlineData("GET", "/v1/why/nobody", 404, 105, "There is no resource or node 'nobody'. Known names: a, b, power, n1, n2.")]
    [InlineData("GET", "/v1/why/a?on=n3", 404, 105, "There is no node 'n3'. Did you mean n1?")]
    [InlineData("GET", "/v1/why/a?on=n1&on=n2", 400, 64, "The query parameter 'on' is given 2 times.")]
    [InlineData("GET", "/v1/why/a?promoted=maybe", 400, 64, "The query parameter 'promoted' must be true or false, not 'maybe'.")]
    [InlineData("GET", "/v1/why/a?promoted=true", 409, 113, "a is not a promotable clone (cluster.conf:5:")]
    [InlineData("GET", "/v1/why/a%1b%5b31m", 404, 105, "There is no resource or node 'a\\u001b[31m'")]
    [InlineData("DELETE", "/v1/status", 405, 64, "/v1/status does not support DELETE. Use GET")]
    [InlineData("POST", "/v1/status", 405, 64, "/v1/status does not support POST. Use GET")]
    [InlineData("GET", "/v1/change", 405, 64, "/v1/change does not support GET. Use POST")]
    [InlineData("GET", "/v1/status?after=1&after=2", 400, 64, "The query parameter 'after' is given 2 times.")]
    [InlineData("GET", "/v1/events?wait=5", 400, 64, "The query parameter 'wait' must be true or false, not '5'.")]
    [InlineData("GET", "/v1/events?after=-1", 400, 64, "The query parameter 'after' must be an integer from 0 to 3162240000000, not '-1'.")]
    [InlineData("GET", "/v1/events?after=99999999999999999999", 400, 64, "The query parameter 'after' must be an integer")]
    [InlineData("GET", "/v1/events?since=soon", 400, 64, "The query parameter 'since' must be a time in the past")]
    [InlineData("GET", "/v1/events?sinceMs=9223372036854775807", 400, 64, "The query parameter 'sinceMs' must be an integer")]
    [InlineData("GET", "/v1/settled?index=x", 400, 64, "The query parameter 'index' must be an integer")]
    public async Task A_request_that_makes_no_sense_is_answered_in_words(
        string method, string path, int status, int code, string text)
    {
        using var response = await _http.SendAsync(new HttpRequestMessage(new HttpMethod(method), path));
        Assert.Equal(status, (int)response.StatusCode);
        var error = await ErrorOf(response);
        Assert.Equal(code, error.Code);
        Assert.StartsWith(text, error.Text, StringComparison.Ordinal);
        Assert.Empty(_node.Proposed);
    }

    [Theory]
    [InlineData("", 400)]
    [InlineData("{", 400)]
    [InlineData("null", 400)]
    [InlineData("[]", 400)]
    [InlineData("\"SetProperty\"", 400)]
    [InlineData("\u0000\u0001\u0002", 400)]
    [InlineData("""{"is":"ExplodeCluster"}""", 400)]
    [InlineData("""{"is":"SetProperty","Name":5,"Reason":""}""", 400)]
    [InlineData("""{"is":"SetProperty","Name":null,"Reason":""}""", 400)]
    [InlineData("""{"is":"SetProperty","Reason":""}""", 400)]
    [InlineData("""{"is":"SetProperty","Name":"a","Reason":"","More":1}""", 400)]
    [InlineData("""{"is":"RecordFencing","RequestId":"x","State":1,"Device":"d","Error":"","At":1}""", 403)]
    [InlineData("""{"is":"LeaveNode","Node":"n1","At":1}""", 403)]
    public async Task A_body_that_is_no_change_changes_nothing(string body, int status)
    {
        using var response = await _http.PostAsync("/v1/change", new StringContent(body));
        Assert.Equal(status, (int)response.StatusCode);
        Assert.NotEmpty((await ErrorOf(response)).Text);
        Assert.Empty(_node.Proposed);
    }

    [Fact]
    public async Task A_body_nested_too_deep_is_refused()
    {
        var body = string.Concat(Enumerable.Repeat("""{"is":"Clone","Child":""", 100_000));
        using var response = await _http.PostAsync("/v1/change", new StringContent(body));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Empty(_node.Proposed);
    }

    [Fact]
    public async Task A_file_in_UTF_16_is_stored_as_its_text()
    {
        var text = $"# Büro\n{TestNode.Configuration}";
        using var response = await _http.PostAsync(
            "/v1/configuration", new ByteArrayContent([0xff, 0xfe, .. Encoding.Unicode.GetBytes(text)]));
        Assert.Equal((HttpStatusCode.OK, text), (response.StatusCode, _node.View.Cib.SourceText));
    }

    [Theory]
    [InlineData("/v1/change")]
    [InlineData("/v1/configuration")]
    public async Task A_body_of_50_MB_is_refused_before_it_is_read(string path)
    {
        using var socket = Connect(_node.Socket);
        await Send(socket, $"POST {path} HTTP/1.1\r\nHost: ha\r\nContent-Length: 50000000\r\n\r\n");
        var reply = await ReadAll(socket);
        Assert.StartsWith("HTTP/1.1 413 ", reply, StringComparison.Ordinal);
        Assert.Contains("body is longer than 8388608 bytes", reply, StringComparison.Ordinal);
        Assert.Empty(_node.Proposed);
        await AssertServes();
    }

    [Fact]
    public async Task A_helper_command_has_its_own_limit_and_longer_bodies_come_in_turn()
    {
        // Only the headers are sent, because the server may close the connection before a body is written.
        using var socket = Connect(_node.Socket);
        await Send(socket, $"POST /v1/tool HTTP/1.1\r\nHost: ha\r\nContent-Length: {ApiLimits.MaxToolBytes + 1}\r\n\r\n");
        var reply = await ReadAll(socket);
        Assert.StartsWith("HTTP/1.1 413 ", reply, StringComparison.Ordinal);
        Assert.Contains("\"The request body is longer than 131072 bytes.\"", reply, StringComparison.Ordinal);

        // As many as may be at all, each as long as may be: every one is answered, and the next is served.
        var body = new byte[ApiLimits.MaxBodyBytes];
        var answers = await Task.WhenAll(Enumerable.Range(0, ApiLimits.MaxChangesAtOnce)
            .Select(_ => _http.PostAsync("/v1/change", new ByteArrayContent(body))));
        Assert.All(answers, answer => Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode));
        await AssertServes();
    }

    [Fact]
    public async Task A_body_without_end_is_cut_off()
    {
        using var socket = Connect(_node.Socket);
        await Send(socket, "POST /v1/change HTTP/1.1\r\nHost: ha\r\nTransfer-Encoding: chunked\r\n\r\n");
        var chunk = Encoding.ASCII.GetBytes($"10000\r\n{new string('x', 0x10000)}\r\n");
        var sent = 0;
        try
        {
            while (sent < 50_000_000)
            {
                sent += await socket.SendAsync(chunk);
            }
        }
        catch (SocketException)
        {
            // The node closed the connection, as it should.
        }

        Assert.InRange(sent, 0, 50_000_000 - 1);
        Assert.Empty(_node.Proposed);
        await AssertServes();
    }

    [Theory]
    [InlineData("GET /v1/status\r\n\r\n")]
    [InlineData("\u0016\u0003\u0001\u0002\u0000\u0001\u0000\u0001\u00fc\u0003\u0003\r\n\r\n")]
    [InlineData("GET /v1/status HTTP/9.9\r\n\r\n")]
    [InlineData("GET /v1/status HTTP/1.1\r\nHost: ha\r\nContent-Length: -5\r\n\r\n")]
    [InlineData("GET /v1/status HTTP/1.1\r\nno colon\r\n\r\n")]
    public async Task What_is_no_HTTP_is_refused_and_the_connection_closed(string request)
    {
        using var socket = Connect(_node.Socket);
        await Send(socket, request);
        var reply = await ReadAll(socket);
        Assert.Matches("^HTTP/1.1 (400|505) ", reply);
        await AssertServes();
    }

    [Fact]
    public async Task Lines_and_headers_have_their_limits()
    {
        using (var socket = Connect(_node.Socket))
        {
            await Send(socket, $"GET /v1/why/{new string('a', ApiLimits.MaxRequestLineBytes)} HTTP/1.1\r\nHost: ha\r\n\r\n");
            Assert.StartsWith("HTTP/1.1 414 ", await ReadAll(socket), StringComparison.Ordinal);
        }

        using (var socket = Connect(_node.Socket))
        {
            await Send(socket, $"GET /v1/status HTTP/1.1\r\nHost: ha\r\nX: {new string('a', ApiLimits.MaxHeaderBytes)}\r\n\r\n");
            Assert.StartsWith("HTTP/1.1 431 ", await ReadAll(socket), StringComparison.Ordinal);
        }

        await AssertServes();
    }

    // Who opens connections and says nothing gets no thread and no plan; others are served meanwhile.
    [Fact]
    public async Task Clients_that_say_nothing_stop_nobody()
    {
        var silent = new List<Socket>();
        for (var count = 0; count < ApiLimits.MaxConnections / 2; count++)
        {
            silent.Add(Connect(_node.Socket));
            await Send(silent[^1], "GET /v1/st");
        }

        await AssertServes();
        silent.ForEach(socket => socket.Dispose());
    }

    [Fact]
    public async Task More_connections_than_allowed_are_closed_and_served_again_when_others_end()
    {
        var open = new List<Socket>();
        for (var count = 0; count < ApiLimits.MaxConnections + 20; count++)
        {
            open.Add(Connect(_node.Socket));
        }

        Assert.Equal("", await ReadAll(open[^1]));
        open.ForEach(socket => socket.Dispose());
        await AssertServes();
    }

    [Fact]
    public async Task A_flood_of_requests_is_answered_with_few_plans()
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 500).Select(_ => _http.GetAsync("/v1/status")));
        Assert.All(answers, answer => Assert.Equal(HttpStatusCode.OK, answer.StatusCode));
        await AssertServes();
    }

    [Fact]
    public async Task More_changes_than_allowed_at_a_time_are_refused_and_looking_goes_on()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var arrivals = new CountdownEvent(ApiLimits.MaxChangesAtOnce);
        (_node.Gate, _node.Arrivals) = (gate.Task, arrivals);
        Task<HttpResponseMessage> Change() => _http.PostAsync(
            "/v1/change", new ByteArrayContent(CibCodec.Encode(new CibChange.SetProperty("p", "1", ""))));
        var waiting = Enumerable.Range(0, ApiLimits.MaxChangesAtOnce).Select(_ => Change()).ToList();
        Assert.True(arrivals.Wait(TimeSpan.FromSeconds(30)));
        _node.Arrivals = null;

        using var refused = await Change();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
        Assert.Equal("The ha daemon is already processing 16 changes. Try again later.", (await ErrorOf(refused)).Text);
        await AssertServes();

        gate.SetResult();
        Assert.All(await Task.WhenAll(waiting), answer => Assert.Equal(HttpStatusCode.OK, answer.StatusCode));
        using var later = await Change();
        Assert.Equal(HttpStatusCode.OK, later.StatusCode);
    }

    [Fact]
    public async Task Whatever_bytes_come_the_next_one_is_served()
    {
        var random = new Random(11);
        var whole = Encoding.Latin1.GetBytes(
            "POST /v1/change HTTP/1.1\r\nHost: ha\r\nContent-Length: 20\r\nConnection: close\r\n\r\n{\"is\":\"CheckDigest\"}");
        for (var round = 0; round < 300; round++)
        {
            var bytes = whole.ToArray();
            for (var hit = random.Next(6); hit >= 0; hit--)
            {
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            }

            using var socket = Connect(_node.Socket);
            await socket.SendAsync(bytes.AsMemory(0, random.Next(bytes.Length + 1)));
            socket.Shutdown(SocketShutdown.Send);
            await ReadAll(socket);
        }

        Assert.Empty(_node.Proposed);
        await AssertServes();
    }

    [Fact]
    public async Task A_slow_body_is_given_up()
    {
        using var socket = Connect(_node.Socket);
        await Send(socket, "POST /v1/change HTTP/1.1\r\nHost: ha\r\nContent-Length: 100000\r\n\r\nx");
        var reply = await ReadAll(socket);
        Assert.StartsWith("HTTP/1.1 408 ", reply, StringComparison.Ordinal);
        Assert.Empty(_node.Proposed);
        await AssertServes();
    }

    [Fact]
    public async Task A_changed_configuration_that_no_file_could_hold_never_reaches_the_log()
    {
        var resources = _node.View.Cib.Configuration.Resources;
        var broken = _node.View.Cib.Configuration with { Resources = resources.Concat(resources).ToValueList() };
        var change = CibCodec.Encode(new CibChange.SetConfiguration(broken, "", null, ""));
        using var response = await _http.PostAsync("/v1/change", new ByteArrayContent(change));
        var reply = await Read(response, ReplyJson.Default.ChangeReply);
        Assert.Equal(("fail", "the id 'a' is used twice in the new configuration; give one of the two definitions a different id"), (reply.Outcome, reply.Text));
        Assert.Empty(_node.Proposed);
    }

    [Fact]
    public async Task A_peer_that_is_nobody_here_is_refused_before_it_is_heard()
    {
        await using var node = await TestNode.Start(new SocketAuthorizer(new NoAccounts(), ownUserId: -1));
        File.SetUnixFileMode(node.Socket, (UnixFileMode)Convert.ToInt32("666", 8));
        using var socket = ConnectAsStranger(node.Socket, out var user);
        var reply = await ReadAll(socket);
        Assert.StartsWith("HTTP/1.1 403 ", reply, StringComparison.Ordinal);
        Assert.Contains($"uid {user} may not use the ha daemon. Run the command as root or as a member of the group haclient", reply, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_of_the_clients_group_is_let_in_and_named()
    {
        await using var node = await TestNode.Start(new SocketAuthorizer(new OneAccount(), ownUserId: -1));
        File.SetUnixFileMode(node.Socket, (UnixFileMode)Convert.ToInt32("666", 8));
        using var socket = ConnectAsStranger(node.Socket, out _);
        var body = Encoding.UTF8.GetString(CibCodec.Encode(new CibChange.SetProperty("maintenance-mode", "true", "")));
        await Send(socket, $"POST /v1/change HTTP/1.1\r\nHost: ha\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}");
        Assert.StartsWith("HTTP/1.1 200 ", await ReadAll(socket), StringComparison.Ordinal);
        Assert.Equal("ana", node.Proposed.Single().Principal);
    }

    [Theory]
    [InlineData("cluster { name = t", "cluster.conf", 1)]
    [InlineData("cluster { name = t }\nresources {\n  a { agent = ocf:lab:a }\n}", "cluster.conf", 3)]
    [InlineData("cluster { name = t }\nresorces { a { agent = \"ocf:lab:a\" } }", "cluster.conf", 2)]
    [InlineData("\u00ff", "cluster.conf", 1)]
    public async Task A_malformed_file_is_named_by_line_and_the_running_configuration_stays(
        string text, string file, int line)
    {
        var before = _node.View.Cib;
        using var response = await _http.PostAsync(
            "/v1/configuration", new ByteArrayContent(Encoding.Latin1.GetBytes(text)));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        var check = await Read(response, ReplyJson.Default.CheckReply);
        Assert.True(check.Errors > 0);
        Assert.All(check.Diagnostics, item => Assert.NotEmpty(item.Message));
        Assert.Contains(check.Diagnostics, item =>
            item.Severity == "error" && item.File == file && item.Line == line && item.Column > 0);
        Assert.Empty(_node.Proposed);
        Assert.Equal(before, _node.View.Cib);
    }

    [Fact]
    public async Task A_file_by_the_interface_is_tried_and_applied()
    {
        var text = TestNode.Configuration.Replace("interval = 10s", "interval = 5s", StringComparison.Ordinal);
        using var tried = await _http.PostAsync("/v1/configuration?dryRun=true", new StringContent(text));
        var plan = await Read(tried, ReplyJson.Default.PlanReply);
        Assert.NotEmpty(plan.Changes);
        using var misspelled = await _http.PostAsync("/v1/configuration?dry-run=true", new StringContent(text));
        Assert.Equal(HttpStatusCode.BadRequest, misspelled.StatusCode);
        Assert.Empty(_node.Proposed);

        using var stale = await _http.PostAsync("/v1/configuration?expectRevision=9", new StringContent(text));
        Assert.Equal("fail", (await Read(stale, ReplyJson.Default.ChangeReply)).Outcome);

        using var done = await _http.PostAsync("/v1/configuration?expectRevision=1", new StringContent(text));
        Assert.Equal("ok", (await Read(done, ReplyJson.Default.ChangeReply)).Outcome);
        Assert.Equal(2, _node.View.Cib.Revision);
    }

    [Theory]
    [InlineData("/v1/act")]
    [InlineData("/v1/tool")]
    [InlineData("/v1/hosts")]
    public async Task A_route_without_a_dry_run_parameter_refuses_it(string route)
    {
        using var reply = await _http.PostAsync($"{route}?dryRun=true", new StringContent("[\"pause\"]"));
        Assert.Equal(HttpStatusCode.BadRequest, reply.StatusCode);
        Assert.Contains("'dryRun' is unknown", (await ErrorOf(reply)).Text, StringComparison.Ordinal);
        Assert.Empty(_node.Proposed);
    }

    private async Task AssertServes()
    {
        using var fresh = Client(_node.Socket);
        using var response = await fresh.GetAsync("/v1/status");
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    private static Task<ErrorReply> ErrorOf(HttpResponseMessage response) =>
        Read(response, ReplyJson.Default.ErrorReply);

    private static async Task<T> Read<T>(
        HttpResponseMessage response, System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> type)
    {
        var body = await response.Content.ReadAsStringAsync();
        return JsonSerializer.Deserialize(body, type) ?? throw new InvalidOperationException(body);
    }

    private sealed class NoAccounts : IAccounts
    {
        public bool IsInGroup(int userId, int[] groupIds, string group) => false;

        public string? NameOf(int userId) => null;
    }

    private sealed class OneAccount : IAccounts
    {
        public bool IsInGroup(int userId, int[] groupIds, string group) => group == "haclient";

        public string? NameOf(int userId) => "ana";
    }
}
