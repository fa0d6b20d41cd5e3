namespace Ha.Lab.Tests;

/// <summary>A balancer over nginx on Debian hosts, under load from wrk.</summary>
public sealed class BalancerTests
{
    // Other tests share this machine's cores, so a slow server must not count as failed.
    [Theory, Requires(Need.Lab, Need.ManualHosts, Need.Wrk), Trait("Tier", "full/balancers")]
    [InlineData("direct")]
    [InlineData("full-nat")]
    public void Clients_are_served_while_nodes_are_drained_and_servers_die(string forward) =>
        Play("--forward", forward, "--lost-after", "8s", "--check-timeout", "10s");

    [Fact, Requires(Need.Lab, Need.Wrk, Need.Iperf3), Trait("Tier", "release/benchmarks")]
    public void The_throughput_comparison_runs() => Play("--throughput", "--runs", "1");

    private static void Play(params string[] options)
    {
        var (code, output) = Lab.Script("balance", ["--name", Lab.NewPrefix(), .. options]);
        Assert.True(code == 0 && output.Contains("all checks passed", StringComparison.Ordinal), output);
    }
}
