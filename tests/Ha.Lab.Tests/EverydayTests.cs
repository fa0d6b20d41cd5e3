namespace Ha.Lab.Tests;

/// <summary>Clusters with default settings on Debian hosts with systemd-networkd, through pauses, power cuts, hung
/// hosts, pulled cables and hung disks.</summary>
[Requires(Need.Lab, Need.Debian12Hosts), Trait("Tier", "full/fencing")]
public sealed class EverydayTests
{
    [Theory]
    [InlineData("2")]
    [InlineData("3")]
    public void A_default_cluster_rides_out_pauses_and_recovers_from_failures(string hosts) => Play("--hosts", hosts);

    [Fact, Requires(Need.FenceDevices)]
    public void The_power_status_of_a_BMC_ends_the_wait_for_a_powered_off_host() =>
        Play("--hosts", "3", "--fence", "ipmi", "off-early", "hung");

    private static void Play(params string[] options)
    {
        var (code, output) = Lab.Script("everyday", ["--name", Lab.NewPrefix(), .. options]);
        Assert.True(code == 0 && output.Contains("all checks passed", StringComparison.Ordinal), output);
    }
}
