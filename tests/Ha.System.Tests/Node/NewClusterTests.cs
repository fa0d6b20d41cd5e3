using Ha.Api;

namespace Ha.Tests.Node;

/// <summary>Real daemons, and mistakes in a later configuration of their new cluster.</summary>
[Trait("Tier", "full/integration")]
public sealed class NewClusterTests : IAsyncLifetime, IDisposable
{
    private readonly DaemonCluster _cluster = new();

    public Task InitializeAsync() => _cluster.Create();

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task A_script_deletes_a_resource_only_with_a_confirmation()
    {
        await File.AppendAllTextAsync($"{_cluster.Root}/cluster.conf", "\ncluster.properties.confirm-removals = true\n");
        await _cluster.Ok("n2", $"apply {_cluster.Root}/cluster.conf --no-agents --wait 2m");
        var path = $"{_cluster.Root}/empty.conf";
        await File.WriteAllTextAsync(path, "cluster { name = t, properties.fencing-enabled = false }");
        Assert.Equal(ExitCode.Refused, (await _cluster.Run("n2", $"apply {path} --no-agents")).Code);
        await _cluster.Ok("n2", $"apply {path} --no-agents --remove app --wait 2m");
        Assert.Equal(["start n1 first", "stop n1"], _cluster.Operations);
    }

    [Fact]
    public async Task A_group_keeps_running_until_its_new_first_member_can_run()
    {
        var (agent, tool) = ($"{_cluster.Root}/ocf/resource.d/test/disk", $"{_cluster.Root}/tool");
        File.Copy($"{_cluster.Root}/ocf/resource.d/test/app", agent);
        await File.WriteAllTextAsync(agent, $"""
            #!/bin/sh
            [ -e {tool} ] || exit 5
            on=$(dirname "$HA_SOCKET")/mounted
            case $1 in start) touch "$on" ;; stop) rm -f "$on" ;; monitor) [ -e "$on" ] || exit 7 ;; esac
            """);
        await File.AppendAllTextAsync(
            $"{_cluster.Root}/cluster.conf", "\nresources.disk.agent = \"ocf:test:disk\"\ngroups.all.members = [disk, app]\n");
        var (code, reply) = await _cluster.Run("n2", $"apply {_cluster.Root}/cluster.conf --no-agents --wait 2m");
        Assert.True(code == ExitCode.NotAchieved, $"{reply}");
        await Eventually.TrueAsync(() => Says("n3", "status", "resource-degraded/app/disk"));

        _cluster.Kill("n2");
        _cluster.Start("n2");
        await _cluster.WaitForVoters("n2", 3);
        await Eventually.TrueAsync(() => Says("n2", "status", "resource-degraded/app/disk"));
        Assert.Equal(["start n1 first"], _cluster.Operations);

        await File.WriteAllTextAsync(tool, "");
        await _cluster.Ok("n1", "cleanup disk --yes --wait 2m");
        Assert.Equal(["start n1 first", "stop n1", "start n1 first"], _cluster.Operations);
        await Eventually.TrueAsync(async () => !await Says("n1", "records list", "new-resources"));
    }

    private async Task<bool> Says(string node, string line, string text) =>
        (await _cluster.Run(node, line)).Reply!.ToJsonString().Contains(text, StringComparison.Ordinal);
}
