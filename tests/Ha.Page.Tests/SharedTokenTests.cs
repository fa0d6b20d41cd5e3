using System.Net;
using System.Text;
using Ha.Api;
using Ha.Daemon.Api;
using Ha.Daemon.Web;
using Ha.Health.Records;
using Ha.InformationBase.Model;

namespace Ha.Page.Tests;

/// <summary>Web UI tokens in a cluster whose nodes each have their own state directory.</summary>
public sealed class SharedTokenTests : IAsyncLifetime
{
    private PaperCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await PaperCluster.Start("""
        cluster { name = web, properties.fencing-enabled = false }
        nodes { alpha { id = 1 }, beta { id = 2 }, gamma { id = 3 } }
        """);

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_token_and_its_revocation_hold_on_every_node()
    {
        var token = await Ok("alpha", "add");
        var user = Auth("beta").Authenticate(token);
        Assert.NotNull(user);
        await Share("beta");
        await Ok("gamma", "remove");
        Assert.False(Auth("beta").IsStillAuthorized(user));
        await Share("alpha");
        Assert.Empty(Store("alpha").Read().Tokens);
        Assert.NotNull(Auth("beta").Authenticate(await Ok("alpha", "add")));
        Assert.Null(Auth("beta").Authenticate(token));
    }

    [Fact]
    public async Task A_script_can_run_the_commands_on_each_node()
    {
        string[] tokens = [await Ok("alpha", "add"), await Ok("beta", "add")];
        Assert.All(tokens, token => Assert.NotNull(Auth("gamma").Authenticate(token)));
        await Ok("alpha", "remove");
        await Ok("beta", "remove");
        Assert.All(tokens, token => Assert.Null(Auth("beta").Authenticate(token)));
    }

    [Fact]
    public async Task An_older_release_s_token_is_shared_once()
    {
        var token = WriteOldFile("beta");
        await Share("beta");
        Assert.NotNull(Auth("alpha").Authenticate(token));
        var index = _cluster.View.CommitIndex;
        await Share("alpha");
        await Share("beta");
        Assert.Equal(index, _cluster.View.CommitIndex);
    }

    [Fact]
    public async Task A_token_that_only_an_offline_node_knows_can_be_revoked()
    {
        var token = WriteOldFile("gamma");
        _cluster.Form(["alpha", "beta"]);
        Assert.Contains("gamma is offline", (await Run("alpha", "remove")).Error, StringComparison.Ordinal);
        await Share("gamma");
        Assert.Null(Auth("gamma").Authenticate(token));
    }

    [Fact]
    public async Task A_revocation_without_the_daemon_warns_and_spreads_later()
    {
        var token = await Ok("alpha", "add");
        await _cluster.Leave();
        var (code, _, error) = await Run("alpha", "remove");
        Assert.Equal(ExitCode.Ok, code);
        Assert.Contains("only this node's files", error, StringComparison.Ordinal);
        Assert.Null(Auth("alpha").Authenticate(token));
        await Share("alpha");
        Assert.Null(Auth("beta").Authenticate(token));
    }

    [Fact]
    public async Task Only_an_admin_reads_or_writes_hashes()
    {
        var hash = WebTokenStore.HashOf(await Ok("alpha", "add"));
        var cib = Encoding.UTF8.GetString(EncodedCibCache.BytesFor(AccessRole.Operator, _cluster.View.Cib));
        var events = (await _cluster.Run("events", "--json")).Out;
        Assert.Contains("stored a web UI token for ana", events, StringComparison.Ordinal);
        Assert.DoesNotContain(hash, cib + events, StringComparison.Ordinal);
        var change = new CibChange.SetProperty(WebTokenRecords.OptionOf("ana"), null, "");
        Assert.Equal(AccessRole.Admin, AccessRoles.RequiredFor(change));
    }

    [Fact]
    public async Task A_witness_shares_no_tokens_and_gets_no_link()
    {
        await Ok("alpha", "add");
        WriteOldFile("gamma");
        _cluster.Commit(new CibChange.SetAttribute("gamma", WebRecords.UrlAttribute, "https://gamma.invalid/", false, ""), "gamma");
        var cib = _cluster.View.Cib;
        var marked = cib.Configuration with
        {
            Nodes = [.. cib.Configuration.Nodes.Select(node => node.Name == "gamma" ? Witnesses.Mark(node) : node)],
        };
        Assert.NotNull(WebRecords.UrlOf(cib, "gamma"));
        Assert.Null(WebRecords.UrlOf(cib with { Configuration = marked }, "gamma"));
        Assert.Empty(WebTokenRecords.Changes(Store("gamma").Read(), marked, "gamma"));
        Assert.Single(WebTokenRecords.ForNode(Store("gamma").Read(), marked, "gamma").Tokens);
    }

    [Fact]
    public void Revocations_are_bounded_and_hold_under_a_slow_clock()
    {
        var now = _cluster.Now;
        var old = Enumerable.Range(1, WebTokenSet.MaxRevocations).Select(at => new WebRevocation($"user{at}", at));
        var before = new WebTokenSet([], [.. old]).Add(new WebToken("ana", AccessRole.Admin, "1", now), now);
        var after = WebTokenSet.Merge([before, before.Revoke("ana", DateTimeOffset.UnixEpoch)]);
        Assert.Equal((0, WebTokenSet.MaxRevocations), (after.Tokens.Count, after.Revocations.Count));
    }

    [Theory]
    [InlineData("127.0.0.1:7630", "", null)]
    [InlineData("0.0.0.0:7630", "", "https://beta:7630/")]
    [InlineData("[2001:db8::2]:7630", "alpha.example.org", "https://[2001:db8::2]:7630/")]
    [InlineData("192.0.2.2:7630", "*.example.org", "https://beta.example.org:7630/")]
    public void A_link_prefers_the_name_in_the_certificate(string listen, string certified, string? url) =>
        Assert.Equal(url, WebAddress.Of(IPEndPoint.Parse(listen), [certified], _cluster.View.Cib.Configuration, "beta"));

    private string StateOf(string node) => Directory.CreateDirectory(Path.Combine(_cluster.Folder, node)).FullName;

    private WebTokenStore Store(string node) => WebTokenStore.Of(StateOf(node));

    private TokenAuth Auth(string node) =>
        new(Store(node), TimeProvider.System, Assert.Fail, () => _cluster.View with { Self = node });

    private Task Share(string node) => new WebTokenSharing(Store(node), _cluster, Assert.Fail).Run();

    private Task<(int Code, string Out, string Error)> Run(string node, string verb) =>
        _cluster.Run("token", verb, "ana", "--state", StateOf(node));

    private async Task<string> Ok(string node, string verb)
    {
        var (code, output, error) = await Run(node, verb);
        Assert.True(code == ExitCode.Ok, error);
        return output.Trim();
    }

    private string WriteOldFile(string node)
    {
        var token = WebTokenStore.Generate();
        File.WriteAllText(
            Path.Combine(StateOf(node), "page-tokens.json"),
            $$"""[{ "name": "ana", "role": "Operator", "hash": "{{WebTokenStore.HashOf(token)}}", "until": "2999-01-01T00:00:00+00:00" }]""");
        return token;
    }
}
