namespace Ha.Lab.Tests;

/// <summary>What the product assumes of a watchdog's hardware and of an SELinux policy.</summary>
public sealed class KernelTests
{
    [Fact, Requires(Need.Lab, Need.KernelHosts), Trait("Tier", "release/shared-disk")]
    public void A_q35_guest_is_reset_within_the_time_that_its_daemon_claims() => AssertPasses("chipset", checks: 4);

    [Fact, Requires(Need.Lab), Trait("Tier", "release/selinux")]
    public void The_SELinux_module_lets_confined_clients_reach_the_socket() => AssertPasses("selinux-rules", checks: 2);

    private static void AssertPasses(string script, int checks)
    {
        var (code, output) = Lab.Script(script);
        Assert.True(code == 0, output);
        Assert.Equal(checks, output.Split("✔ ").Length - 1);
    }
}
