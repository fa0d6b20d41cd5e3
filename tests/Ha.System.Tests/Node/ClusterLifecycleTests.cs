using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using Ha.Api;
using Ha.Engine.Transport;

namespace Ha.Tests.Node;

/// <summary>The commands that set up, change and take down a cluster, on real daemons.</summary>
[Trait("Tier", "full/integration")]
public sealed class ClusterLifecycleTests : IAsyncLifetime, IDisposable
{
    private readonly DaemonCluster _cluster = new();

    public Task InitializeAsync() => _cluster.Create();

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Waiting_fails_if_a_resource_cannot_start()
    {
        await File.AppendAllTextAsync($"{_cluster.Root}/cluster.conf", "\nresources.bad.agent = \"ocf:test:absent\"\n");
        var (code, reply) = await _cluster.Run("n1", $"apply {_cluster.Root}/cluster.conf --no-agents --wait 2m");
        Assert.Equal((ExitCode.NotAchieved, "bad"), (code, (string?)reply!["failed"]![0]!["resource"]));
    }

    [Fact]
    public async Task A_stop_moves_nothing_and_a_node_that_was_down_gets_the_new_secret_and_key()
    {
        var key = await Key("n1");
        await AssertDryRunsChangeNothing();
        await _cluster.Ok("n2", "cluster rotate-key");
        Assert.NotEqual(key, await Key("n1"));
        Assert.Equal((await Key("n1"), await Key("n1")), (await Key("n2"), await Key("n3")));

        await _cluster.Ok("n1", "pause");
        Assert.Equal(ExitCode.Refused, (await _cluster.Run("n1", "cluster stop --yes")).Code);
        await _cluster.Ok("n1", "resume --wait 2m");
        Assert.Equal(ExitCode.Refused, (await _cluster.Run("n1", "cluster stop")).Code);
        await _cluster.Ok("n2", "cluster stop --yes");
        Assert.Equal(["start n1 first", "stop n1"], _cluster.Operations);

        // n1 shut down cleanly, so the others start without it.
        _cluster.Start("n2");
        _cluster.Start("n3");
        Eventually.True(() => _cluster.Operations.Length == 3);
        var status = await _cluster.Ok("n2", "status");
        Assert.Equal("offline", (string?)status["nodes"]![0]!["state"]);
        Assert.Equal(ExitCode.Refused, (await _cluster.Run("n2", "cluster rotate-key")).Code);
        Assert.Equal(ExitCode.Refused, (await _cluster.Run("n2", "cluster dissolve --yes")).Code);

        await _cluster.SetSecret("n3", "own", "db", "--local");
        await _cluster.SetSecret("n2", "second", "db");
        var report = await _cluster.Ok("n2", $"report {_cluster.Root}/report.tgz --from 1h");
        Assert.Equal(("n3", "n1"), ((string?)report["nodes"]![0], (string?)report["missing"]![0]));
        Assert.Contains("ha-report/nodes/n3/status.txt", EntriesOf($"{_cluster.Root}/report.tgz"));

        await _cluster.Ok("n2", "node set-address n1=127.0.0.11");
        await _cluster.Ok("n1", "node set-address n1=127.0.0.11");
        _cluster.Start("n1");
        Eventually.True(() => _cluster.Operations[^1].StartsWith("start n1", StringComparison.Ordinal));
        Assert.Equal(("start n1 second", "own"), (_cluster.Operations[^1], _cluster.Secret("n3", "db")));
        Assert.False((bool)(await _cluster.SetSecret("n1", "second", "db"))["changed"]!);
        await _cluster.SetSecret("n1", "second", "db", "--all-nodes");
        Assert.Equal("second", _cluster.Secret("n3", "db"));
    }

    [Fact]
    public async Task A_password_in_a_file_is_stored_on_all_nodes_and_in_no_log()
    {
        var file = $"{_cluster.Root}/cluster.conf";
        await File.AppendAllTextAsync(file, "\nresources.more { agent = \"ocf:test:app\", params.password = MARK1 }");
        await _cluster.Ok("n2", $"apply {file} --no-agents --wait 2m");
        Eventually.True(() => _cluster.Operations.Any(line => line.EndsWith(" MARK1", StringComparison.Ordinal)));
        Assert.False((bool)(await _cluster.Ok("n3", $"apply {file} --no-agents"))["changed"]!);
        var logs = Directory.GetFiles(_cluster.Root, "log.db*", SearchOption.AllDirectories);
        Assert.NotEmpty(logs);
        Assert.DoesNotContain(logs, log => File.ReadAllText(log).Contains("MARK1", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_copy_of_a_running_node_cannot_change_its_address()
    {
        var copy = Directory.CreateDirectory($"{_cluster.Root}/copy/etc").FullName;
        foreach (var file in Directory.GetFiles($"{_cluster.Root}/n2/etc"))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }

        var settings = await File.ReadAllTextAsync(_cluster.Config("copy"));
        await File.WriteAllTextAsync(_cluster.Config("copy"), settings.Replace("/n2/", "/copy/", StringComparison.Ordinal));
        var (code, reply) = await _cluster.Run("copy", "node set-address n2=127.0.0.22");
        Assert.True(code == ExitCode.Refused && $"{reply}".Contains("is a copy", StringComparison.Ordinal), $"{reply}");
        Assert.DoesNotContain("127.0.0.22", await File.ReadAllTextAsync($"{copy}/nodes.conf"), StringComparison.Ordinal);

        _cluster.Kill("n2");
        await _cluster.Ok("copy", "node set-address n2=127.0.0.22");
    }

    [Fact]
    public async Task An_interrupted_key_rotation_is_reported_until_it_is_repeated()
    {
        async Task<bool> IsReported() => (await _cluster.Ok("n1", "status"))["conditions"]!.AsArray()
            .Any(condition => (string?)condition!["code"] == "key-rotation-unfinished");

        _cluster.Kill("n3");
        var newKey = Convert.ToBase64String(ClusterKey.Generate());
        await File.AppendAllTextAsync($"{_cluster.Root}/n3/etc/cluster.key", $"{newKey}\n");
        _cluster.Start("n3");
        await Eventually.TrueAsync(IsReported);

        await _cluster.Ok("n2", "cluster rotate-key");
        await Eventually.TrueAsync(async () => !await IsReported());
    }

    [Fact]
    public async Task The_port_changes_only_if_all_nodes_can_use_it()
    {
        var port = TestPorts.Next();
        var line = $"cluster set port {port}";
        int Switched() => Enumerable.Range(1, 3).Count(number =>
            File.ReadAllLines($"{_cluster.Root}/n{number}/etc/nodes.conf").Contains($"port = {port}"));
        Assert.Equal(ExitCode.Usage, (await _cluster.Run("n1", "cluster set port 70000")).Code);
        Assert.Equal(ExitCode.Refused, (await _cluster.Run("n1", line)).Code);
        await _cluster.Ok("n1", "pause");
        using (var other = new TcpListener(IPAddress.Parse("127.0.0.3"), port))
        {
            other.Start();
            Assert.Equal(ExitCode.Refused, (await _cluster.Run("n1", line)).Code);
        }

        await _cluster.Ok("n1", $"{line} --dry-run");
        Assert.Equal(0, Switched());

        await _cluster.Ok("n2", line);
        Assert.Equal(3, Switched());
        await _cluster.Ok("n2", "resume --wait 2m");
        await _cluster.WaitForVoters("n3", 3);
        Assert.Equal(["start n1 first"], _cluster.Operations);
    }

    [Fact]
    public async Task A_wrong_cluster_clock_is_reported_and_corrected()
    {
        async Task<bool> IsReported() =>
            $"{(await _cluster.Run("n1", "status")).Reply}".Contains("cluster-clock-wrong", StringComparison.Ordinal);
        await _cluster.Ok("n1", "records set ha-record-clock-correction 31536000 --yes");
        await Eventually.TrueAsync(IsReported);
        await _cluster.Ok("n1", "cluster sync-clock --dry-run");
        Assert.True(await IsReported());
        await _cluster.Ok("n1", "cluster sync-clock --wait 2m");
        Assert.False(await IsReported());
        Assert.Equal(["start n1 first"], _cluster.Operations);
    }

    [Fact]
    public async Task A_cluster_is_dissolved_while_its_resources_keep_running()
    {
        await _cluster.Ok("n2", "cluster dissolve --keep-running --yes");
        Eventually.True(() => ((string[])["n1", "n2", "n3"]).All(node => !File.Exists($"{_cluster.Root}/{node}/etc/nodes.conf")));
        Assert.Equal(["start n1 first"], _cluster.Operations);
    }

    [Fact]
    public async Task A_cluster_is_readdressed_left_dissolved_and_restored()
    {
        await _cluster.SetSecret("n1", "not-in-the-log", "other");
        await _cluster.Ok("n1", "node drain n2");
        await _cluster.Ok("n1", $"backup {_cluster.Root}/backup.tar");
        await _cluster.Ok("n1", "node undrain n2");
        await _cluster.Ok("n2", "node set-address n3=127.0.0.33");
        Eventually.True(() => File.ReadAllText($"{_cluster.Root}/n3/etc/nodes.conf").Contains("127.0.0.33", StringComparison.Ordinal));
        await _cluster.WaitForVoters("n3", 3);
        Assert.Equal(ExitCode.Refused, (await _cluster.Run("n1", "node replace n3")).Code);

        await _cluster.Ok("n3", "cluster leave --yes");
        await _cluster.WaitForVoters("n1", 2);
        Assert.False((bool)(await _cluster.Ok("n3", "cluster leave --yes"))["changed"]!);
        Assert.Equal(
            ExitCode.Refused,
            (await _cluster.Run("n3", $"cluster restore {_cluster.Root}/backup.tar --yes")).Code);

        await _cluster.Ok("n1", "cluster dissolve --yes");
        Eventually.True(() => !File.Exists($"{_cluster.Root}/n2/etc/nodes.conf"));
        Assert.Equal(["start n1 first", "stop n1"], _cluster.Operations);
        var kept = Assert.Single(Directory.GetDirectories($"{_cluster.Root}/n1/state", "dissolved-*"));
        Assert.True(File.Exists($"{kept}/cluster.key") && File.Exists($"{kept}/secrets/db"));
        Assert.DoesNotContain(
            Directory.GetFiles(kept, "log.db*"), path => File.ReadAllText(path).Contains("not-in-the-log", StringComparison.Ordinal));

        await _cluster.JoinAll(await _cluster.Ok("n1", $"cluster restore {_cluster.Root}/backup.tar --yes"));
        Assert.Equal(2, _cluster.Operations.Length);
        await _cluster.Ok("n1", "resume --wait 2m");
        Assert.Equal(("start n1 first", "first"), (_cluster.Operations[^1], _cluster.Secret("n3", "db")));

        Assert.Equal("online", (string?)(await _cluster.Ok("n1", "status"))["nodes"]![1]!["state"]);
        await _cluster.Ok("n1", "cluster stop --yes");
        _cluster.Start("n1");
        _cluster.Start("n2");
        await _cluster.WaitForVoters("n1", 2);
        Assert.Single((await _cluster.Ok("n1", "node replace n3"))["invited"]!.AsArray());
        var again = await _cluster.Ok("n1", "node replace n3");
        Assert.False((bool)again["changed"]!);

        // The old host still has the name and the key, but is no longer a member.
        var join = $"cluster join {again["invited"]![0]!["token"]}";
        Assert.Equal(ExitCode.Refused, (await _cluster.Run("n3", join)).Code);
        await _cluster.Ok("n3", "cluster leave --yes");
        await _cluster.Ok("n3", join);
        _cluster.Start("n3");
        await _cluster.WaitForVoters("n1", 3);
        Assert.False((bool)(await _cluster.Ok("n3", join))["changed"]!);
    }

    private static List<string> EntriesOf(string path)
    {
        var names = new List<string>();
        using var archive = new TarReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        while (archive.GetNextEntry() is { } entry)
        {
            names.Add(entry.Name);
        }

        return names;
    }

    private async Task AssertDryRunsChangeNothing()
    {
        var files = Directory.GetFiles($"{_cluster.Root}/n1/etc").Select(File.ReadAllText).ToList();
        foreach (var line in (string[])
        [
            "cluster stop --dry-run", "cluster dissolve --dry-run", "cluster leave --dry-run", "cluster rotate-key --dry-run",
            "node set-address n2=127.0.0.22 --dry-run", "node set-address n2=127.0.0.2", "node add n2=127.0.0.2",
            $"cluster make n1=127.0.0.1 n2=127.0.0.2 n3=127.0.0.3 --port {_cluster.Port}", "secret remove db --dry-run --yes",
        ])
        {
            Assert.False((bool)(await _cluster.Ok("n1", line))["changed"]!, line);
        }

        Assert.Equal(files, Directory.GetFiles($"{_cluster.Root}/n1/etc").Select(File.ReadAllText));
        Assert.Equal(("first", 1), (_cluster.Secret("n1", "db"), _cluster.Operations.Length));
    }

    private Task<string> Key(string node) => File.ReadAllTextAsync($"{_cluster.Root}/{node}/etc/cluster.key");
}
