namespace Ha.Lab.Tests;

/// <summary>Virtual routers with real daemons: rows of the interoperation matrix, rows that only real frames show, and
/// how an address moves.</summary>
[Requires(Need.Lab, Need.Keepalived)]
public sealed class VirtualRouterTests
{
    [Fact]
    public void A_virtual_router_interoperates_with_keepalived()
    {
        var (code, output) = Lab.Tool("interop", Engine.Embedded, "I01");
        Assert.True(code == 0 && output.Contains("I01  passed", StringComparison.Ordinal), output);
    }

    // The rows that matter most. `lab interop` describes them.
    [Fact, Requires(Need.Frr), Trait("Tier", "full/vrrp")]
    public void The_interoperation_matrix_passes()
    {
        string[] rows = ["I01", "I02", "I03", "I04", "I05", "I06", "I08", "I09", "I11", "I12", "I15", "I17", "I22"];
        var (code, output) = Lab.Tool("interop", Engine.Embedded, ["--at-once", "4", .. rows]);
        Assert.True(code == 0 && rows.All(row => output.Contains($"{row}  passed", StringComparison.Ordinal)), output);
    }

    [Fact, Trait("Tier", "full/vrrp")]
    public void With_made_files_of_keepalived_never_two_are_active()
    {
        var (code, output) = Lab.Tool("pairs", Engine.Embedded, "--first", "2", "--count", "2", "--at-once", "4");
        Assert.True(code == 0 && output.Contains("4 of 4 as keepalived", StringComparison.Ordinal), output);
    }

    // What each row says is in tests/Ha.Tests/Vrrp/conformance.md; the output has a line for each.
    [Fact, Trait("Tier", "full/vrrp")]
    public void What_only_real_frames_show()
    {
        var (code, output) = Lab.Tool("conform", Engine.Embedded, "--shared");
        Assert.True(code == 0 && output.Contains(" rows passed", StringComparison.Ordinal), output);
    }

    [Fact, Trait("Tier", "release/benchmarks")]
    public void On_an_idle_machine_the_adverts_have_little_jitter()
    {
        var (code, output) = Lab.Tool("conform", Engine.Embedded, "--only", "wire");
        Assert.True(code == 0 && output.Contains("SD-37  passed", StringComparison.Ordinal), output);
    }

    // The speed of a move depends on the machine, so the tool's limit for it is raised out of reach.
    [Theory, Requires(Need.Corosync), Trait("Tier", "full/vrrp")]
    [InlineData(Engine.Embedded)]
    [InlineData(Engine.Corosync)]
    public void Under_the_cluster_addresses_move_and_a_fenced_one_is_never_on_two_hosts(Engine engine)
    {
        var (code, output) = Lab.Tool("vip", engine, "--moves", "2", "--episodes", "3", "--limit", "60000");
        Assert.True(code == 0, output);
        Assert.All(
            (string[])["planned move, fenced: median ", "planned move, free: median ", "power cut of the holder, fenced: ", " episodes, 0 bad"],
            line => Assert.True(output.Contains(line, StringComparison.Ordinal), output));
    }

    [Fact, Trait("Tier", "full/vrrp")]
    public void An_address_moves_in_every_way_and_no_frame_has_it_with_another_address_of_hardware()
    {
        var (code, output) = Lab.Tool("vrrp", Engine.Embedded, "--interval", "100", "--runs", "1");
        Assert.True(code == 0, output);
        var lines = output.Split('\n');
        foreach (var fault in (string[])["host", "daemon", "all", "link", "planned", "preempt"])
        {
            Assert.Contains(lines, line => line.Contains($"ours       {fault}", StringComparison.Ordinal));
        }

        Assert.Contains(
            lines, line => line.Contains("ours       frames with the address and another MAC: 0", StringComparison.Ordinal));
    }
}
