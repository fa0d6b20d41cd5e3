using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Hosting;
using Ha.Daemon.Hosts;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.Engine.Transport;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>Real daemons, and a client that has all the files of the witness n3 but none of its own checks.</summary>
[Trait("Tier", "full/integration")]
public sealed class WitnessTrustTests : IAsyncLifetime, IDisposable
{
    private const string Retired = "the cluster key was rotated without this node";

    private readonly DaemonCluster _cluster = new();

    public async Task InitializeAsync()
    {
        await _cluster.Create();
        await _cluster.Ok("n1", "node drain n3 --wait 2m");
        await _cluster.Ok("n1", "node add n3 --witness");
        Eventually.True(() => ((string[])["n1", "n2", "n3"]).All(node => new PeerClient(SettingsOf(node)).IsRestricted("n3")));
        await _cluster.WaitForVoters("n1", 3);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task A_witness_gets_no_secret_changes_nothing_and_runs_nothing_and_cannot_connect_once_removed()
    {
        Eventually.True(() => _cluster.Secret("n3", "db") is null, "the witness drops the secret that it had");
        Assert.Contains("is a witness", $"{(await _cluster.Run("n3", "stop app")).Reply}", StringComparison.Ordinal);
        _cluster.Kill("n3");
        await _cluster.WaitForVoters("n1", 2);

        await AssertRequestsAreRefused();
        Assert.Equal(PeerRequestOutcome.WrongKey, await PingAs(2));
        await AssertChangesAreDropped();
        await _cluster.WaitForVoters("n1", 2);

        var list = EngineFiles.Of(SettingsOf("n3")).ReadNodes(out _);
        await _cluster.Ok("n1", "node remove n3");
        await Eventually.TrueAsync(async () => await PingAs(3, list) == PeerRequestOutcome.UnknownSender);
        Assert.Equal(PeerRequestOutcome.WrongKey, await PingAs(2, list));
        _cluster.Start("n3");
        Eventually.True(() => Journal("n3").Contains("was removed from the cluster", StringComparison.Ordinal));
        Assert.Equal(["start n1 first"], _cluster.Operations);
    }

    [Fact]
    public async Task A_witness_is_patched_in_its_turn_and_its_failure_halts_no_other_node()
    {
        var (log, gate) = ($"{_cluster.Root}/patches", $"{_cluster.Root}/gate");
        await File.WriteAllTextAsync($"{_cluster.Root}/update", $"echo begin $1 >> {log}; until [ -e {gate} ]; do sleep 0.1; done; echo end $1 >> {log}");
        await WaitUntilWitnessCanBePatched();

        var first = Patch("n2", "--", "sh", $"{_cluster.Root}/update", "n2");
        await WaitForPatch("n2", "update");
        Assert.Equal(ExitCode.NotPermitted, (await Patch("n3", "--unlock")).Code);
        var second = Patch("n3", "--", "sh", $"{_cluster.Root}/update", "n3");
        await WaitForPatch("n3", "queued");
        await File.WriteAllTextAsync(gate, "");
        Assert.All(await Task.WhenAll(first, second), end => Assert.True(end.Code == ExitCode.Ok, end.Text));
        Assert.Equal(["begin n2", "end n2", "begin n3", "end n3"], await File.ReadAllLinesAsync(log));

        Assert.Equal(ExitCode.Usage, (await Patch("n3", "--within", "1s", "--", "true")).Code);
        Assert.Equal(ExitCode.Failed, (await Patch("n3", "--", "false")).Code);
        Assert.Contains("patch-failed/n3", $"{(await _cluster.Run("n1", "status")).Reply}", StringComparison.Ordinal);
        Assert.Equal(ExitCode.Ok, (await Patch("n3", "--unlock")).Code);
        Assert.DoesNotContain("patch-failed/n3", $"{(await _cluster.Run("n3", "status")).Reply}", StringComparison.Ordinal);
        Assert.Equal(ExitCode.Failed, (await Patch("n3", "--", "false")).Code);
        Assert.Equal(ExitCode.Ok, (await Patch("n2", "--", "true")).Code);
        Assert.Equal(["start n1 first"], _cluster.Operations);
    }

    [Fact]
    public async Task A_witnesss_patch_outlasts_a_restart_of_its_daemon_and_does_not_begin_while_a_node_is_down()
    {
        var gate = $"{_cluster.Root}/gate";
        await WaitUntilWitnessCanBePatched();
        var patch = Patch("n3", "--", "sh", "-c", $"touch {gate}.began; until [ -e {gate} ]; do sleep 0.1; done");
        Eventually.True(() => File.Exists($"{gate}.began"));
        _cluster.Kill("n3");
        _cluster.Start("n3");
        await File.WriteAllTextAsync(gate, "");
        Assert.True((await patch).Code == ExitCode.Ok, (await patch).Text);

        _cluster.Kill("n2");
        await _cluster.WaitForVoters("n3", 2);
        Assert.Equal(ExitCode.Refused, (await Patch("n3", "--", "rm", gate)).Code);
        Assert.True(File.Exists(gate));
    }

    [Fact]
    public async Task A_host_that_lost_its_key_rejoins_without_quorum_and_the_witness_can_leave()
    {
        await _cluster.Ok("n2", "cluster rotate-key");
        await _cluster.Ok("n1", "pause");
        _cluster.Kill("n3");
        _cluster.Kill("n2");
        File.Delete(NodeKeyFile.PathOf(SettingsOf("n2")));
        await Eventually.TrueAsync(async () => (long?)(await _cluster.Run("n1", "status")).Reply!["epoch"] is 0);

        var token = (await _cluster.Ok("n1", "node add n2"))["invited"]![0]!["token"];
        Assert.True((bool)(await _cluster.Ok("n2", $"cluster join {token}"))["changed"]!);
        _cluster.Start("n2");
        _cluster.Start("n3");
        await _cluster.WaitForVoters("n3", 3);
        Assert.False((bool)(await _cluster.Ok("n2", $"cluster join {token}"))["changed"]!);

        await _cluster.Ok("n1", "resume --wait 2m");
        await _cluster.Ok("n3", "cluster leave --yes");
        Eventually.True(() => new PeerClient(SettingsOf("n1")).ReadNodes()?.Nodes.Count == 2);
        Assert.Equal(["start n1 first"], _cluster.Operations);
    }

    [Fact]
    public async Task Former_nodes_stay_out_after_a_recovery_on_the_witness()
    {
        Array.ForEach(["n1", "n2", "n3"], _cluster.Kill);
        await _cluster.Ok("n3", "cluster recover n1 n2 --yes");
        _cluster.Start("n3");
        await _cluster.WaitForVoters("n3", 1);
        _cluster.Start("n1");
        Eventually.True(() => Journal("n1").Contains("n3 reports that this node (n1) was removed", StringComparison.Ordinal));

        await _cluster.Ok("n2", "cluster leave --yes");
        var token = (await _cluster.Ok("n3", "node add n2=127.0.0.2"))["invited"]![0]!["token"];
        await _cluster.Ok("n2", $"cluster join {token}");
        _cluster.Start("n2");
        Eventually.True(() => new PeerClient(SettingsOf("n2")).IsRestricted("n3"));
        await _cluster.WaitForVoters("n2", 2);
        Assert.Contains("only a witness", $"{(await _cluster.Run("n2", "cluster leave --yes")).Reply}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("n2", "n3")]
    [InlineData("n3", "n2")]
    public async Task Former_nodes_stay_out_after_a_recovery_and_key_rotations(string survivor, string other)
    {
        string[] former = ["n1", other];
        Array.ForEach(["n1", "n2", "n3"], _cluster.Kill);
        await _cluster.Ok(survivor, $"cluster recover n1 {other} --yes");
        _cluster.Start(survivor);
        await _cluster.WaitForVoters(survivor, 1);
        await _cluster.Ok(survivor, "cluster rotate-key");
        await _cluster.Ok(survivor, "cluster rotate-key");
        Array.ForEach(former, node => _cluster.Start(node));
        Eventually.True(() => former.All(node => Journal(node).Contains(Retired, StringComparison.Ordinal)));
        foreach (var node in former)
        {
            Assert.False((bool)(await _cluster.Run(node, "status")).Reply!["quorate"]!);
            await _cluster.Ok(node, "cluster leave --yes");
        }
    }

    [Fact]
    public async Task A_member_with_a_retired_key_rejoins_once_it_has_the_current_one()
    {
        var (file, old) = (SettingsOf("n3").KeyFile, await File.ReadAllTextAsync(SettingsOf("n3").KeyFile));
        await _cluster.Ok("n1", "cluster rotate-key");
        _cluster.Kill("n3");
        await File.WriteAllTextAsync(file, old);
        _cluster.Start("n3");
        Eventually.True(() => Journal("n3").Contains(Retired, StringComparison.Ordinal));
        File.Copy(SettingsOf("n1").KeyFile, file, overwrite: true);
        await _cluster.WaitForVoters("n3", 3);
        Assert.Equal(["start n1 first"], _cluster.Operations);
    }

    private async Task<(int Code, string Text)> Patch(string node, params string[] words)
    {
        var (code, output, error) = await CommandLine.Run(
            null, ["--socket", $"{_cluster.Root}/{node}/api.sock", "node", "patch", .. words]);
        return (code, output + error);
    }

    private Task WaitUntilWitnessCanBePatched() => Eventually.TrueAsync(async () =>
        (await Patch("n3", "--dry-run", "--", "true")).Text.StartsWith("Would take", StringComparison.Ordinal));

    private Task WaitForPatch(string node, string phase) => Eventually.TrueAsync(async () =>
        (await _cluster.Ok("n1", "procedures list"))["procedures"]!.AsArray()
            .Any(one => (string?)one!["key"] == $"node-patch/{node}" && (string?)one["phase"] == phase));

    private string Journal(string node) => File.ReadAllText($"{_cluster.Root}/{node}/journal");

    private NodeSettings SettingsOf(string node) =>
        NodeFile.Read("node.conf", File.ReadAllBytes(_cluster.Config(node)), new NodeSettings()).Settings!;

    private async Task<PeerRequestOutcome> PingAs(uint id, NodeList? list = null)
    {
        var files = EngineFiles.Of(SettingsOf("n3"));
        using var key = files.ReadKey(out _)!;
        list ??= files.ReadNodes(out _)!;
        return (await PeerRequests.Send(list, id, list.Nodes[0], key, [.. "{\"kind\":\"ping\"}"u8], default)).Outcome;
    }

    private async Task AssertRequestsAreRefused()
    {
        var kinds = typeof(HostRequestKind).GetFields().Select(field => (string)field.GetValue(null)!);
        foreach (var kind in kinds.Except([HostRequestKind.Ping, HostRequestKind.ReadNodes]))
        {
            var request = new HostRequest(kind) { Name = "n2", Nodes = ["n2"] };
            var answer = (await new PeerClient(SettingsOf("n3")).Ask(["n1"], request, default))[0];
            Assert.StartsWith("n3 is a witness", answer.Text, StringComparison.Ordinal);
            Assert.Null(answer.Data);
        }
    }

    // The last change is one that a witness may make. Once it is appended, the leader has seen the others too.
    private async Task AssertChangesAreDropped()
    {
        var entry = new HistoryEntry { Id = "app_last_0", Operation = OperationName.Start };
        var start = new OperationIntent { Node = "n2", ResourceId = "app", Agent = new("ocf", "test", "app"), Entry = entry };
        (string Id, CibChange Change)[] changes =
        [
            ("forged-configuration", new CibChange.SetConfiguration(Cib.Empty.Configuration, "", null, "")),
            ("forged-start", new CibChange.RecordIntent("T1", [start], 0)),
            ("allowed", new CibChange.SetAttribute("n3", AttributeKeys.DiskFull.Name, null, IsPermanent: false, "")),
        ];
        var appended = new System.Collections.Concurrent.ConcurrentQueue<string>();
        using var link = new EmbeddedLink("n3", EngineFiles.Of(SettingsOf("n3")));
        link.Start(happened =>
        {
            if (happened is not LinkEvent.Delivered { Message: var part }
                || !ClusterMessageCodec.TryDecode(part.Span[MessageParts.HeaderBytes..], out var message, out _)
                || message is not ClusterMessage.Append append)
            {
                return;
            }

            appended.Enqueue(append.RequestId);
            foreach (var (id, change) in changes)
            {
                var operation = new ClusterMessage.Operation(append.View, append.Epoch, id, "root", CibCodec.Encode(change));
                link.Multicast(MessageParts.Split(ClusterMessageCodec.Encode(operation), 1).Single());
            }
        });
        await Eventually.TrueAsync(() => Task.FromResult(appended.Contains("allowed")));
        Assert.DoesNotContain(appended, id => id.StartsWith("forged", StringComparison.Ordinal));
    }
}
