using Ha.Actors.Replication;
using Ha.Actors.WitnessStore;
using Ha.Daemon.Settings;
using Ha.Daemon.WitnessStore;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using static Ha.Tests.Node.Outside.TagHandling;

namespace Ha.Tests.Node.Outside;

/// <summary>The test of a store and the claims of two nodes, through the real S3 client. Each step gets a new client,
/// as after a restart.</summary>
public sealed class S3StoreTests : IAsyncLifetime
{
    private static readonly EpochState.Active s_both = new(1, ["n1", "n2"], "n1");

    private readonly string _directory = Directory.CreateTempSubdirectory("ha-s3-").FullName;

    private MockBucket Bucket { get; } = new();

    private NodeSettings Settings => new() { StateDirectory = _directory, EnvironmentFile = $"{_directory}/agents.env" };

    public Task InitializeAsync()
    {
        Assert.Equal("", Settings.OpenSecrets().Save(StoreWitness.Secret, "id:0123456789abcdef"));
        return Bucket.Start();
    }

    public async Task DisposeAsync()
    {
        await Bucket.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(Compares, Compares, "")]
    [InlineData(Compares, Refuses, "")]
    [InlineData(Compares, Ignores, "")]
    [InlineData(Refuses, Compares, "")]
    [InlineData(Refuses, Refuses, "the witness store has refused a write although its condition was true")]
    [InlineData(Refuses, Ignores, StoreProbe.Unsuitable + "refuses If-Match with quotes, and ignores it without them")]
    [InlineData(Ignores, Compares, StoreProbe.Unsuitable + "ignores If-Match")]
    public async Task A_store_passes_if_it_compares_the_form_of_the_tag_that_it_accepts(
        TagHandling quoted, TagHandling bare, string problem)
    {
        Bucket.Tags = (quoted, bare);
        Assert.Equal(problem, await Test(Bucket.Url));
        Assert.Equal(quoted == Refuses, Bucket.Conditions.Any(tag => !tag.StartsWith('"')));
    }

    [Theory]
    [InlineData(Refuses, Compares)]
    [InlineData(Compares, Refuses)]
    [InlineData(Compares, Ignores)]
    public async Task One_of_two_claims_is_granted_whatever_an_upgrade_has_made_of_a_store_without_quotes(
        TagHandling quoted, TagHandling bare)
    {
        Bucket.Tags = (Refuses, Compares);
        var store = await CreateRecord();
        Bucket.Tags = (quoted, bare);
        var results = await Task.WhenAll(Claim(store, "n1", "n2"), Claim(store, "n2", "n1"));
        Assert.Single(results, result => result.Problem.Length == 0);
        Assert.Single(results, result => result.IsRefused);

        var next = new StoreTarget(store.Url, store, new(3, ["n1", "n2"], "n1"), RecordTask.Widen);
        Assert.Equal("", (await RequestsOf("n2").Check(next, StoreTest.Write)).Problem);
        Assert.Equal(["n1", "n2"], await Holders());
    }

    [Fact]
    public async Task No_claim_is_written_without_quotes_to_a_store_that_has_begun_to_ignore_those()
    {
        var store = await CreateRecord();
        Bucket.Tags = (Refuses, Ignores);
        Assert.StartsWith(StoreProbe.Unsuitable, (await Claim(store, "n1", "n2")).Problem, StringComparison.Ordinal);
        Assert.Equal(["n1", "n2"], await Holders());
    }

    [Theory]
    [InlineData(429, "TooManyRequests")]
    [InlineData(429, "")]
    [InlineData(503, "SlowDown")]
    public async Task The_test_and_a_claim_succeed_after_the_store_has_asked_for_a_pause(int status, string code)
    {
        Bucket.Errors.Enqueue((status, code));
        var store = await CreateRecord();
        Bucket.Errors.Enqueue((status, code));
        Bucket.Errors.Enqueue((status, code));
        Assert.Equal("", (await Claim(store, "n2", "n1")).Problem);
        Assert.Equal(["n2"], await Holders());
    }

    [Theory]
    [InlineData(501, "NotImplemented", 1, StoreProbe.Unsuitable + "does not implement conditional writes")]
    [InlineData(500, "InternalError", 1, "ENDPOINT answers with HTTP status 500 (InternalError)")]
    [InlineData(429, "TooManyRequests", 5, "ENDPOINT keeps refusing requests as too frequent (HTTP status 429)")]
    public async Task An_error_is_named_and_only_a_throttled_write_is_repeated(
        int status, string code, int writes, string problem)
    {
        for (var count = 0; count < 10; count++)
        {
            Bucket.Errors.Enqueue((status, code));
        }

        var found = await Test(Bucket.Url);
        Assert.Equal(problem, found.Replace($"http://127.0.0.1:{Bucket.Port}", "ENDPOINT", StringComparison.Ordinal));
        Assert.Equal(writes, 10 - Bucket.Errors.Count);
    }

    [Fact]
    public async Task A_store_is_reached_through_the_proxy_of_the_agents()
    {
        using var proxy = new MockProxy(Bucket.Port);
        await File.WriteAllTextAsync(Settings.EnvironmentFile, $"http_proxy={proxy.Address}  # checked");
        Assert.Equal("", await Test($"http://127.0.0.1:{TestPorts.Next()}/bucket"));
    }

    private S3Store NewClient() =>
        new(Settings.OpenSecrets(), Settings.Proxy(isDaemon: false)) { RequestTimeout = Eventually.Limit };

    private Task<string> Test(string url) => new StoreProbe(NewClient(), url, "test", "nonce").TestConditions();

    private StoreRequests RequestsOf(string node) => new(
        NewClient(), new ReplicaView(node, Cib.Empty, s_both, 1, s_both.Members) { ClusterId = "c" }, $"{Guid.NewGuid()}");

    private Task<RecordResult> Claim(StoreInUse store, string node, string peer) =>
        RequestsOf(node).Claim(new DueClaim(peer, store, LogEpoch: 1, Promised: 1, TimeSpan.Zero));

    private async Task<string[]> Holders() =>
        StoreRecord.Parse((await NewClient().Read(Bucket.Url, "ha-c.json")).Text)!.Holders;

    private async Task<StoreInUse> CreateRecord()
    {
        var other = await RequestsOf("n2").Check(new(Bucket.Url, null, s_both, RecordTask.Read), StoreTest.Conditions);
        var own = await RequestsOf("n1").Check(new(Bucket.Url, null, s_both, RecordTask.Create), StoreTest.Conditions);
        Assert.Equal(("", ""), (other.Problem, own.Problem));
        return own.Created!;
    }
}
