using Ha.Api;

namespace Ha.Tests.Node;

/// <summary>Commands that accept a file although the host or the file lacks something optional.</summary>
public sealed class FileCheckTests
{
    [Fact]
    public async Task A_file_without_nodes_is_applied_to_a_cluster_without_a_member_list()
    {
        await using var node = await TestNode.Start();
        var path = Path.Combine(node.Folder, "cluster.conf");
        await File.WriteAllLinesAsync(
            path, TestNode.Configuration.Split('\n').Where(line => !line.StartsWith("nodes", StringComparison.Ordinal)));
        var (code, _, error) = await CommandLine.Run(node, ["apply", path, "--no-agents", "--yes"]);
        Assert.True(code == ExitCode.Ok, error);
        Assert.Equal(["n1", "n2"], node.View.Cib.Configuration.Nodes.Select(one => one.Name));
    }

    [Fact]
    public async Task The_check_before_a_reload_accepts_a_missing_interface()
    {
        await using var node = await TestNode.Start();
        var path = Path.Combine(node.Folder, "vrrp.conf");
        await File.WriteAllTextAsync(
            path, "vrrp.routers.r { vrid = 5, interface = none0, addresses = [192.0.2.1], members.lb { } }");
        Assert.Equal(ExitCode.BadConfiguration, (await CommandLine.Run(null, ["vrrp", "check", path, "--name", "lb"])).Item1);

        var (code, output, error) = await CommandLine.Run(null, ["vrrp", "check", path, "--name", "lb", "--allow-waiting"]);
        Assert.Equal(ExitCode.Ok, code);
        Assert.Contains("router 'r' would wait", output + error, StringComparison.Ordinal);
    }

    [Theory, Requires(Need.Nftables)]
    [InlineData("192.0.2.1", false)]
    [InlineData("192.0.2.10", true)]
    public async Task The_check_warns_about_a_balancer_whose_address_no_router_has(string listen, bool isWarned)
    {
        await using var node = await TestNode.Start();
        var path = Path.Combine(node.Folder, "vrrp.conf");
        await File.WriteAllTextAsync(path, $$"""
            vrrp.routers.r { vrid = 5, interface = none0, addresses = ["192.0.2.1/24"], members.lb { } }
            balancers.web { listen = "{{listen}}:80", servers.a.address = 192.0.2.21 }
            """);
        var (code, output, error) = await CommandLine.Run(null, ["vrrp", "check", path, "--name", "lb", "--allow-waiting"]);
        Assert.Equal(ExitCode.Ok, code);
        Assert.Equal(isWarned, (output + error).Contains("no virtual router on this host has", StringComparison.Ordinal));
    }
}
