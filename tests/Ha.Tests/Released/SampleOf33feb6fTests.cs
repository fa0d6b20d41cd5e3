using Ha.Api.Views;
using Ha.Cli.Commands.Backups;
using Ha.Daemon.Api;
using Ha.Daemon.Hosting;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml;
using Ha.Policy;

namespace Ha.Tests.Released;

/// <summary>This build reads what 1.0 stored. 33feb6f/README.md describes the samples.</summary>
public sealed class SampleOf33feb6fTests
{
    private const string Release = "33feb6f";

    private static readonly Recording s_recorded = new(Release);
    private static readonly DateTimeOffset s_recordedAt = new(2027, 1, 3, 9, 17, 16, TimeSpan.Zero);

    [Theory, InlineData("n1"), InlineData("n2"), InlineData("n3")]
    public async Task The_log_and_the_history_give_what_was_recorded(string name)
    {
        using var node = await SampleNode.Open(name, Release);
        var cib = node.View.Cib;
        var export = CibXmlWriter.Write(RecordRegistry.ForExport(PacemakerView.Of(cib)), CibDialect.Pacemaker3);
        Assert.Equal(s_recorded.Text("cib.xml"), export.TrimEnd());
        Assert.Equal(s_recorded.Text("cluster.conf"), cib.SourceText.TrimEnd());

        // Sentences for humans may change. The daemon, and not the log, knew lost-after and the longest silence.
        var now = ClockCorrection.ToCluster(cib, s_recordedAt.ToUnixTimeSeconds());
        var status = StatusView.Of(node.View, PolicyEngine.Plan(cib, now), now);
        s_recorded.AssertSame("status.json", status, "sinceSeconds", "text", "next", "lostAfterMs", "longestSilenceMs");
        s_recorded.AssertSame("fencing.json", FenceView.History(cib, HealthRules.FencingOf(node.View), null));

        // The recorded times are those of n1.
        var events = await new EventFilter(null, null, null, null, null).Find(node, 0, default);
        s_recorded.AssertSame("events.json", events, name == "n1" ? "" : "at");
    }

    [Fact]
    public void Every_record_is_declared_and_readable() => s_recorded.AssertRecordsAreReadable();

    [Fact]
    public async Task The_files_and_the_backup_give_the_members_and_the_configuration_of_the_log()
    {
        using var node = await SampleNode.Open("n1", Release);
        var list = EngineFiles.Of(node.Settings).ReadNodes(out var error);
        Assert.Equal(("", TimeSpan.FromSeconds(12)), (error, list!.LostAfter));
        Assert.Equal(["n1", "n2", "n3"], list.Nodes.Select(one => one.Name));

        var file = ClusterFileReader.Read([("cluster.conf", File.ReadAllBytes(node.PathOf("etc/ha/cluster.conf")))]);

        // ha apply has added default monitors to the resources, so their operations differ.
        Assert.Equal(
            node.Applied[^1].Resources.Select(one => (one.Id, one.Meta)),
            file.Configuration!.Resources.Select(one => (one.Id, one.Meta)));
        var backup = BackupFile.Read(File.ReadAllBytes(SampleNode.Recorded("backup.tar", Release))).Backup!;
        Assert.Equal(("n1", node.View.Cib.Configuration), (backup.Node, backup.Change.Configuration));
    }

    [Theory]
    [InlineData("9wjgf-de17q-j52kw-ab0gb-wfzqr", 204)]
    [InlineData("2ew63-0bejh-hx44v-pexjr-dmaxc", 401)]
    public async Task The_web_token_signs_in_unless_it_was_revoked(string token, int status)
    {
        using var node = await SampleNode.Open("n2", Release);
        var signIn = SampleNode.WebRequest("POST", "/session", token);
        await node.WebAuth().Invoke(signIn, _ => Task.CompletedTask);
        Assert.Equal(status, signIn.Response.StatusCode);
    }
}
