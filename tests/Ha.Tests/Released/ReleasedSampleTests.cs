using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Commands.Backups;
using Ha.Daemon.Api;
using Ha.Daemon.Events;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Daemon.Web;
using Ha.History;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Xml;
using Ha.Policy;

namespace Ha.Tests.Released;

/// <summary>This build reads every file that adef640 stored. adef640/README.md describes the samples.</summary>
public sealed class ReleasedSampleTests
{
    public static TheoryData<string> Nodes => ["n1", "n2", "n3"];

    [Theory]
    [MemberData(nameof(Nodes))]
    public async Task The_log_with_its_WAL_gives_the_recorded_configuration_and_status(string name)
    {
        using var node = await SampleNode.Open(name);
        var (cib, now) = (node.View.Cib, SampleNode.RecordedAt.ToUnixTimeSeconds());
        Assert.Equal(203, node.View.CommitIndex);
        Assert.Equal(2, cib.Revision);
        Assert.Equal(File.ReadAllText(SampleNode.Recorded("cib.xml")).TrimEnd(), CibXmlWriter.Write(cib).TrimEnd());

        var plan = PolicyEngine.Plan(cib, now);
        Assert.Equal(["n2"], plan.Nodes.Where(one => one.IsStandby).Select(one => one.Name));
        var status = StatusView.Of(node.View, plan, now);
        var recorded = Recorded("status.json")!;

        // These sentences for humans have been reworded since the recording.
        Assert.Equal("n2 is drained", (string?)recorded["attention"]![0]!["text"]);
        recorded["attention"]![0]!["text"] = "n2 is drained (in standby)";
        Assert.Equal("state: n2: it is drained", (string?)recorded["attention"]![1]!["text"]);
        recorded["attention"]![1]!["text"] = "state: n2 is drained (in standby)";
        AssertSame(recorded, JsonSerializer.SerializeToNode(status, ReplyJson.Default.StatusReply));
    }

    [Theory]
    [MemberData(nameof(Nodes))]
    public async Task The_history_has_the_recorded_revisions_and_events(string name)
    {
        using var node = await SampleNode.Open(name);
        await AssertHistory(node);
    }

    [Theory]
    [MemberData(nameof(Nodes))]
    public async Task The_history_is_the_same_after_this_build_writes_the_spool_to_the_database(string name)
    {
        using var node = await SampleNode.Open(name);
        var (database, spool) = (node.PathOf("var/lib/ha/history.db"), node.PathOf("var/lib/ha/history.db.new"));
        string[] streams = [HistoryStreams.Events, HistoryStreams.Revisions, HistoryStreams.Steps];
        var result = HistoryWriter.Run(new HistoryWriteJob(database, spool, streams.ToDictionary(s => s, _ => 1000L)));
        Assert.Equal(new HistoryWriteResult("", ""), result);
        File.Delete(spool);
        await AssertHistory(node);
    }

    [Theory]
    [MemberData(nameof(Nodes))]
    public async Task The_node_files_the_cluster_key_and_the_secret_are_read(string name)
    {
        using var node = await SampleNode.Open(name);
        var (settings, diagnostics) = NodeFile.Read(
            "node.conf", File.ReadAllBytes(node.PathOf("etc/ha/node.conf")), node.Settings);
        Assert.Empty(diagnostics);
        Assert.Equal("embedded", settings!.Engine);
        Assert.Equal(IPEndPoint.Parse($"10.77.0.1{name[1]}:9664"), settings.Metrics.Listen);
        Assert.Equal(IPEndPoint.Parse($"10.77.0.1{name[1]}:7630"), settings.Page.Listen);

        var files = EngineFiles.Of(settings);
        var list = files.ReadNodes(out var error);
        Assert.Equal("", error);
        Assert.Equal((1, 5490), (list!.Revision, list.Port));
        Assert.Equal((TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5)), (list.Heartbeat, list.LostAfter));
        Assert.Equal(
            ["1 n1 1 10.77.0.11", "2 n2 1 10.77.0.12", "3 n3 1 10.77.0.13"],
            list.Nodes.Select(one => $"{one.Id} {one.Name} {one.Votes} {one.Addresses.Single()}"));

        // The file holds a P-256 private key. Peers accept each other by the public key that they derive from it.
        using var key = files.ReadKey(out error);
        Assert.Equal("", error);
        using var expected = ECDsa.Create(new ECParameters
        {
            Curve = ECCurve.NamedCurves.nistP256,
            D = Convert.FromBase64String(File.ReadAllText(settings.KeyFile)),
        });
        var point = expected.ExportParameters(false).Q;
        Assert.EndsWith(Convert.ToHexString([.. point.X!, .. point.Y!]), Convert.ToHexString(key!.PublicKey));

        Assert.Equal("", settings.OpenSecrets().Find("secret://chat", out var secret));
        Assert.Equal("Bearer lab-only-word", secret);
    }

    [Theory]
    [MemberData(nameof(Nodes))]
    public async Task The_web_token_signs_in_and_the_certificate_is_kept(string name)
    {
        using var node = await SampleNode.Open(name);
        var auth = node.WebAuth();
        var signIn = SampleNode.WebRequest("POST", "/session", SampleNode.WebToken);
        await auth.Invoke(signIn, _ => Task.CompletedTask);
        Assert.Equal(204, signIn.Response.StatusCode);

        var request = SampleNode.WebRequest("GET", "/v1/access");
        request.Request.Headers.Cookie = signIn.Response.Headers.SetCookie.ToString().Split(';')[0];
        (string, AccessRole)? user = null;
        await auth.Invoke(request, context =>
        {
            user = (ApiServer.PrincipalOf(context), ApiServer.RoleOf(context, node.View.Cib.Configuration));
            return Task.CompletedTask;
        });
        Assert.Equal(("token ana", AccessRole.Operator), user);

        using var stored = X509Certificate2.CreateFromPem(File.ReadAllText(node.PathOf("var/lib/ha/page.pem")));
        var certificate = new WebCertificate(node.Settings, TimeProvider.System);
        certificate.Prepare();
        Assert.Equal(stored.Thumbprint, certificate.Current().TargetCertificate.Thumbprint);
        Assert.True(certificate.Current().TargetCertificate.HasPrivateKey);
    }

    // The file is named by the SHA-256 hash of the guest's key, which was not recorded, and holds an expiry time that
    // has passed. So the test renames it for a key of its own, and then moves the expiry time by 50 years.
    [Fact]
    public async Task The_invitation_is_valid_until_its_expiry_time_and_only_once()
    {
        using var node = await SampleNode.Open("n1");
        var directory = node.PathOf("var/lib/ha/invitations");
        var stored = Assert.Single(Directory.GetFiles(directory));
        Assert.Matches("^[0-9a-f]{64}$", Path.GetFileName(stored));
        var expiry = DateTimeOffset.FromUnixTimeSeconds(
            long.Parse(File.ReadAllText(stored), NumberStyles.None, CultureInfo.InvariantCulture));

        byte[] guest = [1, 2, 3];
        var path = Path.Combine(directory, Convert.ToHexStringLower(SHA256.HashData(guest)));
        File.Move(stored, path);
        var files = EngineFiles.Of(node.Settings);
        Assert.Equal(expiry > DateTimeOffset.UtcNow, files.IsInvited(guest));

        File.WriteAllText(path, $"{expiry.AddYears(50).ToUnixTimeSeconds()}");
        Assert.True(files.IsInvited(guest));
        Assert.NotNull(files.TryUse(guest, System.Net.IPAddress.Loopback));
        Assert.False(files.IsInvited(guest));
    }

    [Fact]
    public async Task The_backup_has_the_configuration_of_the_log_and_the_files_of_the_host()
    {
        using var node = await SampleNode.Open("n1");
        var archive = File.ReadAllBytes(SampleNode.Recorded("backup.tar"));
        var (change, files, _) = BackupFile.Read(archive).Backup!;
        Assert.Equal(node.View.Cib.Configuration, change.Configuration);
        Assert.Equal(node.View.Cib.SourceText, change.SourceText);

        var paths = files.Select(file => file.Place switch
        {
            BackupLocation.Host => $"etc/ha/{file.Name}",
            BackupLocation.Secrets => $"var/lib/ha/secrets/{file.Name}",
            _ => $"var/lib/ha/{file.Name}",
        }).ToList();
        Assert.Equal(
            [
                "etc/ha/cluster.conf", "etc/ha/cluster.key", "etc/ha/node.conf", "etc/ha/nodes.conf",
                "var/lib/ha/secrets/chat", "var/lib/ha/page-tokens.json", "var/lib/ha/page.pem",
            ],
            paths);
        Assert.Equal(paths.Select(path => File.ReadAllBytes(node.PathOf(path))), files.Select(file => file.Bytes));
    }

    [Fact]
    public async Task The_cluster_file_still_gives_the_configuration_of_the_log()
    {
        using var node = await SampleNode.Open("n1");
        var bytes = File.ReadAllBytes(node.PathOf("etc/ha/cluster.conf"));
        var read = ClusterFileReader.Read([("cluster.conf", bytes)]);
        Assert.Equal(node.Applied[^1], read.Configuration);
    }

    private static async Task AssertHistory(SampleNode node)
    {
        var request = SampleNode.WebRequest("GET", "/v1/revisions");
        await new ApiRevisions(node).List(request);
        await request.Response.CompleteAsync();
        var revisions = JsonNode.Parse(((MemoryStream)request.Response.Body).ToArray())!;
        var found = await new EventFilter(null, null, null, null, null).Find(node, 0, default);
        var events = JsonSerializer.SerializeToNode(found, ReplyJson.Default.EventsReply)!;
        Assert.Null(revisions["trouble"]);
        Assert.Null(found.Trouble);

        // The recordings are from n1, and each node stores the time of its own clock.
        var ignored = node.Settings.Name == "n1" ? "" : "at";
        AssertSame(Recorded("history.json"), revisions, ignored);
        AssertSame(Recorded("events.json"), events, ignored);

        var stored = await node.QueryHistory(HistoryStreams.Revisions, new HistoryQuery { Max = 10 }, default);
        Assert.Equal(
            node.Applied, stored.Items.Cast<PastRevision>().Select(item => RevisionLog.Unpack(item)!.Configuration));

        var past = await PastState.At(node, SampleNode.RecordedAt, default);
        Assert.Equal("", past.Error);
        Assert.Equal(CibXmlWriter.Write(node.View.Cib), CibXmlWriter.Write(past.Cib!));
    }

    private static JsonNode? Recorded(string file) => JsonNode.Parse(File.ReadAllText(SampleNode.Recorded(file)));

    internal static void AssertSame(JsonNode? recorded, JsonNode? actual, params string[] ignoredFields)
    {
        var differences = Differences(recorded, actual, "$").ToList();
        Assert.True(differences.Count == 0, string.Join('\n', differences));

        // A later build may add fields.
        IEnumerable<string> Differences(JsonNode? was, JsonNode? now, string path) => (was, now) switch
        {
            (JsonObject before, JsonObject after) => before.Where(field => !ignoredFields.Contains(field.Key))
                .SelectMany(field => Differences(field.Value, after[field.Key], $"{path}.{field.Key}")),
            (JsonArray before, JsonArray after) => before.Count == after.Count
                ? before.SelectMany((item, index) => Differences(item, after[index], $"{path}[{index}]"))
                : [$"{path} had {before.Count} items and has {after.Count}"],
            _ => JsonNode.DeepEquals(was, now) ? [] : [$"{path} was {was} and is {now}"],
        };
    }
}
