using Ha.Api.Views;
using Ha.Cli.Commands.Backups;
using Ha.Daemon.Api;
using Ha.Daemon.Hosts;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml;
using Ha.Mariadb.Replication;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Tests.Released;

/// <summary>This build reads what eee7e06 stored, and writes its records with the same bytes.</summary>
public sealed class ReleasedRecordTests
{
    private const string Release = "eee7e06";
    private const long RecordedAt = 1798799745;

    private static readonly Recording s_recorded = new(Release);

    [Theory, InlineData("n1"), InlineData("n2"), InlineData("n3")]
    public async Task The_log_and_the_history_give_what_was_recorded(string name)
    {
        using var node = await SampleNode.Open(name, Release);
        var cib = node.View.Cib;
        Assert.Equal(s_recorded.Text("cib.xml"), CibXmlWriter.Write(cib).TrimEnd());
        Assert.Equal(s_recorded.Text("cluster.conf"), cib.SourceText.TrimEnd());

        // The recorded times are those of n1. The next transition adds default monitors, which that release lacked.
        var status = StatusView.Of(node.View, PolicyEngine.Plan(cib, RecordedAt), RecordedAt);
        s_recorded.AssertSame("status.json", status, "sinceSeconds", "transition");
        s_recorded.AssertSame("fencing.json", FenceView.History(node.View.Cib, HealthRules.FencingOf(node.View), null));
        var events = await new EventFilter(null, null, null, null, null).Find(node, 0, default);
        s_recorded.AssertSame("events.json", events, "at");
    }

    [Fact]
    public async Task Every_internal_name_in_the_log_is_declared_and_every_record_keeps_its_bytes()
    {
        using var node = await SampleNode.Open("n1", Release);
        var written = node.Changes.Select(change => change switch
        {
            CibChange.SetProperty set => (Scope: RecordScope.Cluster, set.Name, set.Value),
            CibChange.SetAttribute { IsPermanent: false } set => (Scope: RecordScope.Node, set.Name, set.Value),
            _ => default,
        }).Where(one => one.Value is not null).ToList();
        Assert.All(written.Where(one => RecordRegistry.Find(one.Scope, one.Name)?.IsReadable(one.Value!) != true),
            one => Assert.Matches("^(master-state|shutdown)$", one.Name));

        Dictionary<string, Func<string, string?>> codecs = new()
        {
            [MemberList.Option] = text => MemberList.Parse(text)?.ToString(),
            [PatchLock.Option] = text =>
                ((CibChange.SetProperty)PatchLock.Replace(Cib.Empty, PatchLock.Parse(text), "")).Value,
            [BalancerReport.AttributeOf("www")] = text => BalancerReport.Parse(text)?.ToText(),
        };
        Assert.Empty(codecs.Keys.Except(written.Select(one => one.Name)));
        Assert.All(
            written.Where(one => codecs.ContainsKey(one.Name)),
            one => Assert.Equal(one.Value, codecs[one.Name](one.Value!)));
    }

    // The sample lists what the three database agents of that release published in a lab.
    [Fact]
    public void Every_database_record_is_declared_and_keeps_its_bytes() => Assert.All(
        s_recorded.Text("database-records.txt").Split('\n').Select(line => line.Split(' ', 3)),
        words =>
        {
            var (name, value) = (words[1], words[2]);
            Assert.True(RecordRegistry.Find(Enum.Parse<RecordScope>(words[0]), name)?.IsReadable(value));
            Assert.Equal(value, name.Split('-')[1] switch
            {
                "record" => SyncRecord.TryParse(value, out var record) ? record!.Text : null,
                "position" => $"{value.Split(' ')[0]} {DataReport.Parse("n1", value.Split(' ', 2)[1])?.Text}",
                "replica" => ReplicaAttribute.Parse(value)?.Text,
                _ => value,
            });
        });

    [Fact]
    public async Task The_secrets_and_the_backup_are_read()
    {
        using var node = await SampleNode.Open("n2", Release);
        var secrets = SecretSharing.ListOf(node.Settings.StateDirectory);
        Assert.Equal(("bmc chat", "chat"), (string.Join(' ', secrets.Names), string.Join(' ', secrets.Shared!)));
        var backup = BackupFile.Read(File.ReadAllBytes(SampleNode.Recorded("backup.tar", Release))).Backup!;
        Assert.Equal(("n1", node.View.Cib.Configuration), (backup.Node, backup.Change.Configuration));
    }
}
