using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Commands.Backups;
using Ha.Daemon.Api;
using Ha.Daemon.Hosting;
using Ha.Daemon.Hosts;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml;
using Ha.Policy;

namespace Ha.Tests.Released;

/// <summary>This build reads what 1.1.0 stored. 156496b/README.md describes the samples.</summary>
public sealed class SampleOf156496bTests
{
    private const string Release = "156496b";

    private static readonly Recording s_recorded = new(Release);
    private static readonly DateTimeOffset s_recordedAt = new(2027, 1, 8, 17, 12, 0, TimeSpan.Zero);

    [Theory, InlineData("d1"), InlineData("d2"), InlineData("d3")]
    public async Task The_compacted_log_gives_what_was_recorded(string name)
    {
        using var node = await SampleNode.Open(name, Release);
        var cib = node.View.Cib;
        Assert.True(node.View.CommitIndex > node.Changes.Count, "the log has no snapshot");
        var export = CibXmlWriter.Write(RecordRegistry.ForExport(PacemakerView.Of(cib)), CibDialect.Pacemaker3);
        Assert.Equal(s_recorded.Text("cib.xml"), export.TrimEnd());
        Assert.Equal(s_recorded.Text("cluster.conf"), cib.SourceText.TrimEnd());

        // Sentences for humans may change. The daemon, and not the log, knew lost-after.
        var now = ClockCorrection.ToCluster(cib, s_recordedAt.ToUnixTimeSeconds());
        var status = StatusView.Of(node.View, PolicyEngine.Plan(cib, now), now);
        s_recorded.AssertSame("status.json", status, "sinceSeconds", "text", "next", "lostAfterMs");
        s_recorded.AssertSame("fencing.json", FenceView.History(cib, HealthRules.FencingOf(node.View), null));
        s_recorded.AssertSame("report.json", TestReportReply.Of(cib, hasOutages: true));
        s_recorded.AssertSame(
            "procedures.json",
            new ProceduresReply(ProcedureRules.Of(cib).ConvertAll(one => ProcedureRules.ReplyOf(cib, one)), true));
    }

    // During a rolling upgrade, the nodes of both releases compare these digests.
    [Fact]
    public async Task Each_entry_gives_the_state_that_it_gave()
    {
        using var node = await SampleNode.Open("d1", Release);
        Assert.Equal(s_recorded.Text("digests.txt").Split('\n'), node.States.Select(CibCodec.Digest));
    }

    [Fact]
    public async Task The_history_gives_the_recorded_events_and_incidents()
    {
        using var node = await SampleNode.Open("d1", Release);
        var events = await new EventFilter(null, null, null, null, null).Find(node, 0, default);
        s_recorded.AssertSame("events.json", events);
        var incidents = IncidentView.Of(events.Events, node.View.Cib.Configuration, null);
        s_recorded.AssertSame("incidents.json", events with { Events = [], Incidents = incidents });
    }

    [Fact]
    public void Every_record_is_declared_and_readable() => s_recorded.AssertRecordsAreReadable();

    [Fact]
    public async Task The_files_and_the_backup_give_the_members_the_secrets_and_the_configuration()
    {
        using var node = await SampleNode.Open("d1", Release);
        var list = EngineFiles.Of(node.Settings).ReadNodes(out var error);
        Assert.Equal("", error);
        Assert.Equal([("d1", false), ("d2", false), ("d3", true)], list!.Nodes.Select(one => (one.Name, one.IsRestricted)));
        Assert.Equal(["app", "replicator"], SecretSharing.ListOf(node.Settings.StateDirectory).Shared!);

        // ha apply has added default monitors to the resources, so their operations differ.
        var file = ClusterFileReader.Read([("cluster.conf", File.ReadAllBytes(node.PathOf("etc/ha/cluster.conf")))]);
        Assert.Equal(
            node.Applied[^1].Resources.Select(one => (one.Id, one.Meta)),
            file.Configuration!.Resources.Select(one => (one.Id, one.Meta)));
        var backup = BackupFile.Read(File.ReadAllBytes(SampleNode.Recorded("backup.tar", Release))).Backup!;
        Assert.Equal(("d1", node.View.Cib.Configuration), (backup.Node, backup.Change.Configuration));
    }

    [Theory, InlineData("d1"), InlineData("d2")]
    public async Task The_web_token_signs_in(string name)
    {
        using var node = await SampleNode.Open(name, Release);
        var signIn = SampleNode.WebRequest("POST", "/session", "nkvh3-yqkar-8gvez-wavrf-3j6a2");
        await node.WebAuth().Invoke(signIn, _ => Task.CompletedTask);
        Assert.Equal(204, signIn.Response.StatusCode);
    }
}
