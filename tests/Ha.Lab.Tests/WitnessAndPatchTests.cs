namespace Ha.Lab.Tests;

/// <summary>PostgreSQL under load on Debian hosts: with a witness and watchdogs, and through reboots.</summary>
[Trait("Tier", "full/witness")]
public sealed class WitnessAndPatchTests
{
    [Theory, Requires(Need.Lab, Need.ManualHosts)]
    [InlineData("kill-primary kill-standby kill-witness")]
    [InlineData("isolate-primary isolate-standby isolate-witness")]
    [InlineData("primary-x-standby primary-to-standby standby-to-primary")]
    [InlineData("primary-x-witness primary-to-witness witness-to-primary")]
    [InlineData("standby-x-witness standby-to-witness witness-to-standby")]
    public void Two_hosts_and_a_witness_survive_each_fault(string faults) =>
        Play("tiebreak", [.. faults.Split(' ').Select(fault => $"--fault={fault}")]);

    [Theory, Requires(Need.Lab, Need.ManualHosts, Need.Minio)]
    [InlineData("kill-primary kill-standby store")]
    [InlineData("split isolate proxy proxy")]
    public void Two_hosts_and_a_bucket_survive_each_fault(string faults) =>
        Play("bucket", [.. faults.Split(' ').Select(fault => $"--fault={fault}")]);

    [Fact, Requires(Need.Lab, Need.ManualHosts)]
    public void Three_hosts_that_are_patched_together_reboot_in_turn() => Play("patchday", []);

    [Theory, FromRelease(ReleasedBuild.Commit), Requires(Need.Lab, Need.ManualHosts)]
    public void The_last_release_upgrades_with_apt_under_load_and_fails_over_while_mixed(string commit) =>
        Restart("--old", $"{ReleasedBuild.Prepare(commit)}/ha.deb");

    [Fact, Requires(Need.Lab, Need.ManualHosts)]
    public void Twenty_restarts_on_a_quarter_of_a_core_reset_no_host() => Restart("--starved", "20");

    private static void Restart(params string[] options)
    {
        var (code, output) = Lab.Script("restarts", ["--name", Lab.NewPrefix(), .. options]);
        Assert.True(code == 0, output);
    }

    private static void Play(string script, string[] options)
    {
        var (code, output) = Lab.Script(script, ["--name", Lab.NewPrefix(), "--lost-after", "8s", .. options]);
        Assert.True(code == 0 && output.Contains("all checks passed", StringComparison.Ordinal), output);
    }
}
