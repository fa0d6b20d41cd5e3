using Ha.Api;
using Ha.Cli.Commands.Backups;
using Ha.Daemon.Api;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>Commands that could cause an outage or destroy a file refuse or warn first.</summary>
public sealed class HazardousCommandTests
{
    [Fact]
    public async Task Removing_a_secret_that_is_in_use_is_refused()
    {
        await using var node = await TestNode.Start();
        var text = $"{TestNode.Configuration}\nresources.b.params.password = \"secret://db\"";
        node.Become(node.View.Cib with { Configuration = ClusterFileReader.ReadText(text).Configuration! });
        var (code, _, error) = await CommandLine.Run(node, "secret", "remove", "db");
        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains("The secret 'db' is used by b,", error, StringComparison.Ordinal);
        Assert.Empty(SecretUses.Of(node.View.Cib.Configuration, "d"));
    }

    [Fact]
    public async Task Resume_waits_for_a_node_whose_daemon_was_stopped_in_maintenance_mode()
    {
        await using var node = await TestNode.Start();
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        var paused = CibChanges.Apply(node.View.Cib, new CibChange.SetProperty("maintenance-mode", "true", "")).Cib;
        node.Become(CibChanges.Apply(
            paused, new CibChange.StartEpoch(4, [new EpochMember("n1", "i1")], ["n1", "n2"], "n1", [], now)).Cib);

        Assert.Contains(
            "ha is not running on n2. The node will be fenced when maintenance mode ends.",
            (await CommandLine.Run(node, "status")).Out, StringComparison.Ordinal);
        Assert.Contains("fence n2", (await CommandLine.Run(node, "resume", "--dry-run")).Out, StringComparison.Ordinal);
        var (code, _, error) = await CommandLine.Run(node, "resume");
        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains("would get n2 fenced, because ha is not running there", error, StringComparison.Ordinal);
        Assert.Empty(node.Proposed);

        var resume = CommandLine.Run(node, "resume");
        node.Become(paused);
        Assert.Equal(ExitCode.Ok, (await resume).Code);
    }

    [Fact, Requires(Need.Root)]
    public async Task A_backup_replaces_only_an_archive()
    {
        await using var node = await TestNode.Start();
        var (config, archive) = (await WriteSettings(node), $"{node.Folder}/backup.tar");
        Assert.Equal(ExitCode.Refused, (await CommandLine.Run(node, "backup", config, "--config", config)).Code);
        Assert.StartsWith("name = n1", await File.ReadAllTextAsync(config), StringComparison.Ordinal);
        Assert.Equal(ExitCode.Ok, (await CommandLine.Run(node, "backup", archive, "--config", config)).Code);
        Assert.Equal(ExitCode.Ok, (await CommandLine.Run(node, "backup", archive, "--config", config)).Code);
    }

    [Fact, Requires(Need.Root)]
    public async Task A_backup_is_recorded_in_the_audit_log()
    {
        var lines = new List<string>();
        var log = new AccessLog((_, line) => lines.Add(line), TimeProvider.System);
        await using var node = await TestNode.Start(log: log);
        var (config, archive) = (await WriteSettings(node), $"{node.Folder}/backup.tar");
        var (code, _, error) = await CommandLine.Run(node, "backup", archive, "--config", config);
        Assert.Equal((ExitCode.Ok, ""), (code, error));
        Assert.Equal($"root requested: backup {archive}", Assert.Single(lines));
    }

    [Fact]
    public async Task A_node_with_quorum_keeps_its_key_when_its_files_are_restored()
    {
        await using var node = await TestNode.Start();
        var (config, archive) = (await WriteSettings(node), $"{node.Folder}/backup.tar");
        var (directory, current) = (Path.GetDirectoryName(config)!, Convert.ToBase64String(new byte[32]));
        await File.WriteAllTextAsync($"{directory}/cluster.key", Ha.Engine.Transport.ClusterKey.Write(
            Ha.Engine.Transport.ClusterKey.Generate()));
        await File.WriteAllTextAsync($"{directory}/cluster.conf", "old");
        await File.WriteAllBytesAsync(
            archive, BackupFile.Of(node.View.Cib, directory, "/nonexistent", DateTimeOffset.UnixEpoch, "n1"));
        await File.WriteAllTextAsync($"{directory}/cluster.key", current);
        await File.WriteAllTextAsync($"{directory}/cluster.conf", "new");

        var (code, _, error) = await CommandLine.Run(node, "restore", archive, "--host", "--yes", "--config", config);
        Assert.True(code == ExitCode.Ok, error);
        Assert.Equal(current, await File.ReadAllTextAsync($"{directory}/cluster.key"));
        Assert.Equal("old", await File.ReadAllTextAsync($"{directory}/cluster.conf"));
    }

    private static async Task<string> WriteSettings(TestNode node)
    {
        var path = $"{Directory.CreateDirectory($"{node.Folder}/etc").FullName}/node.conf";
        await File.WriteAllTextAsync(
            path, $"name = n1, state-folder = \"{node.Folder}\", nodes-file = \"{node.Folder}/nodes.conf\"");
        return path;
    }
}
