using System.Text;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.Cli.Commands.Clusters;
using Ha.Cli.Text;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Tests.Node;

/// <summary>Where the failure detection time comes from.</summary>
public sealed class LostAfterTests
{
    [Theory]
    [InlineData(null, "", 3, 8)]
    [InlineData(null, "totem {\n  version: 2\n  # token: 30000\n}", 3, 8)]
    [InlineData(null, "totem {\n  token: 30000\n  consensus: 36000\n}", 2, 66)]
    [InlineData(null, "totem {\r\n\ttoken : 3000 \r\n\ttoken_retransmits_before_loss_const: 10\r\n}\r\n", 3, 8.03)]
    [InlineData(null, "totem {\n  token: 1000\n  token_coefficient: 0\n}", 5, 2.2)]
    [InlineData(null, "totem {\n  token: 900000\n}", 2, 120)]
    [InlineData("1500ms", "totem {\n  token: 30000\n}", 2, 1.5)]
    public void A_new_cluster_takes_the_option_or_corosyncs_timeouts_or_the_default(
        string? given, string corosync, int nodes, double seconds) =>
        Assert.Equal(seconds, LostAfterSetting.ForNewCluster(given, corosync, nodes).Value?.TotalSeconds);

    [Theory]
    [InlineData("8", "with its unit")]
    [InlineData("soon", "is not a duration")]
    [InlineData("100ms", "between 150ms and 2m")]
    [InlineData("3m", "between 150ms and 2m")]
    public void A_bad_value_is_refused_with_its_cause(string given, string cause)
    {
        var (value, text) = LostAfterSetting.ForNewCluster(given, "", 2);
        Assert.Null(value);
        Assert.Contains(cause, text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_existing_node_list_keeps_its_value_also_without_the_key()
    {
        const string text = "nodes { n1 { id = 1, addresses = [\"10.0.0.1\"] } }";
        Assert.Equal(1, NodesFile.Read("nodes.conf", Encoding.UTF8.GetBytes(text)).List?.LostAfter.TotalSeconds);
    }

    [Theory]
    [InlineData(150, 50)]
    [InlineData(500, 100)]
    [InlineData(600, 200)]
    [InlineData(120_000, 200)]
    public void The_heartbeat_is_shortened_only_if_the_value_needs_that(int lostAfterMs, int heartbeatMs) =>
        Assert.Equal(
            heartbeatMs,
            new NodeList().WithLostAfter(TimeSpan.FromMilliseconds(lostAfterMs)).Heartbeat.TotalMilliseconds);

    [Fact]
    public void The_file_takes_precedence_over_the_command()
    {
        var cib = CibChanges.Apply(Cib.Empty, new CibChange.SetProperty(LostAfterOption.Name, "12s", "")).Cib;
        Assert.Equal(12, LostAfterOption.Of(cib.Configuration)?.TotalSeconds);

        cib = CibChanges.Apply(cib, new CibChange.SetConfiguration(Read("20s").Configuration!, "", null, "")).Cib;
        Assert.Equal(20, LostAfterOption.Of(cib.Configuration)?.TotalSeconds);
    }

    [Fact]
    public void A_value_out_of_range_is_an_error_in_the_file() =>
        Assert.Contains(Read("5m").Diagnostics, one => one is { Code: "HA2230", At.Line: 3 });

    [Fact]
    public void The_status_shows_the_longest_silence_against_the_limit()
    {
        var view = new ReplicaView("n1", Cib.Empty, new EpochState.Active(1, ["n1", "n2"], "n1"), 9, ["n1", "n2"])
        {
            DetectionTime = TimeSpan.FromSeconds(8),
            Silences = [new PeerSilence("n2") { Longest = TimeSpan.FromMilliseconds(5140) }],
        };
        var status = StatusView.Of(view, PolicyEngine.Plan(Cib.Empty, 0), 0);
        Assert.Equal([null, 5140], status.Nodes.Select(node => node.LongestSilenceMs));
        Assert.Contains(
            "failed after 8 s of silence (lost-after). Longest in the last 24 hours: n2 5.1 s.", StatusText.Of(status),
            StringComparison.Ordinal);
    }

    private static ClusterFile Read(string value) =>
        ClusterFileReader.ReadText($"cluster.name = t\nnodes.n1.id = 1\ncluster.properties.lost-after = {value}");
}
