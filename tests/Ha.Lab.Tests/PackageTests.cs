namespace Ha.Lab.Tests;

/// <summary>The package on Debian hosts with a systemd of their own: installed, joined, fenced, rebooted, upgraded
/// while a client looks on, removed and purged.</summary>
[Requires(Need.Lab), Trait("Tier", "full/packages")]
public sealed class PackageTests
{
    [Fact, Requires(Need.Debian12Hosts)]
    public void Two_empty_hosts_with_Debian_12_become_a_cluster_and_empty_again() => Judge("bookworm");

    [Fact, Requires(Need.Debian13Hosts)]
    public void Two_empty_hosts_with_Debian_13_become_a_cluster_and_empty_again() => Judge("trixie");

    [Fact, Requires(Need.Ansible)]
    public void The_Ansible_role_builds_a_cluster_from_the_apt_repository()
    {
        var (code, output) = Lab.Script("fleet", "--name", Lab.NewPrefix());
        Assert.True(code == 0 && output.Contains("all checks passed", StringComparison.Ordinal), output);
    }

    [Fact, Requires(Need.RpmHosts)]
    public void Dnf_and_zypper_install_upgrade_and_remove_the_RPM()
    {
        var (code, output) = Lab.Script("rpms", "--name", Lab.NewPrefix());
        Assert.True(code == 0 && output.Contains("all checks passed", StringComparison.Ordinal), output);
    }

    [Fact, Requires(Need.ManualHosts, Need.OldLibraries)]
    public void A_database_fails_over_on_the_libraries_of_RHEL_8()
    {
        var (code, output) = Lab.Script("portable", "--name", Lab.NewPrefix());
        Assert.True(code == 0 && output.Contains("all checks passed", StringComparison.Ordinal), output);
    }

    [Fact]
    public void Upgrades_and_downgrades_keep_only_the_files_of_running_processes()
    {
        var (code, output) = Lab.Script("upgrades");
        Assert.True(code == 0 && output.Contains("all checks passed", StringComparison.Ordinal), output);
    }

    private static void Judge(string release)
    {
        var (code, output) = Lab.Packages(release);
        Assert.True(code == 0 && output.Contains("purged: nothing of it is left", StringComparison.Ordinal), output);
    }
}
