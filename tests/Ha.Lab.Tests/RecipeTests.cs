namespace Ha.Lab.Tests;

/// <summary>The recipes of <c>ha init</c>, run by the scripts in manual/ on Debian hosts.</summary>
public sealed class RecipeTests
{
    [Fact, Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/manual")]
    public void Each_recipe_runs_and_survives_the_fencing_of_its_node() => ManualTests.Play("recipes");

    [Theory, FromRelease(ReleasedBuild.Commit), Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/databases")]
    public void Services_and_databases_upgrade_and_survive_with_the_shortest_file(string commit) =>
        PlayUpgrade("upgraded", commit);

    [Theory, FromRelease(ReleasedBuild.Commit), Requires(Need.Lab, Need.GuestHosts), Trait("Tier", "release/guests")]
    public void Guests_upgrade_and_survive_with_the_shortest_file(string commit) =>
        PlayUpgrade("upgraded-guests", commit);

    [Theory, FromRelease(ReleasedBuild.Commit), Requires(Need.Lab, Need.KernelHosts), Trait("Tier", "release/drbd")]
    public void Storage_upgrades_and_survives_with_the_shortest_file(string commit) =>
        PlayUpgrade("upgraded-storage", commit);

    [Fact, Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/manual")]
    public void An_application_is_checked_moved_and_deployed() => ManualTests.Play("application");

    [Fact, Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/databases")]
    public void Each_database_is_adopted_and_fails_over_in_the_layout_of_RHEL() => ManualTests.Play("rhel");

    [Fact, Requires(Need.Lab, Need.ProductionHosts), Trait("Tier", "full/databases")]
    public void PostgreSQL_keeps_its_backups_consumers_and_second_site() => ManualTests.Play("production");

    [Fact, Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/fencing")]
    public void The_cluster_test_passes_on_sound_clusters_and_names_each_planted_fault() =>
        ManualTests.Play("cluster-test");

    [Fact, Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/fencing")]
    public void The_agents_for_Proxmox_vCenter_and_AWS_work_with_what_init_writes() => ManualTests.Play("hypervisors");

    [Fact, Requires(Need.Lab, Need.GuestHosts), Trait("Tier", "release/guests")]
    public void A_container_fails_over_and_a_virtual_machine_migrates() => ManualTests.Play("guests");

    [Fact, Requires(Need.Lab, Need.LibvirtHosts), Trait("Tier", "release/guests")]
    public void Guests_of_libvirt_are_fenced_by_both_agents_and_by_their_watchdog() => ManualTests.Play("libvirt");

    [Fact, Requires(Need.Lab, Need.KernelHosts), Trait("Tier", "release/drbd")]
    public void An_NFS_client_on_DRBD_keeps_writing_through_every_fault() => ManualTests.Play("drbd");

    [Fact, Requires(Need.Lab, Need.KernelHosts, Need.Minio), Trait("Tier", "release/drbd")]
    public void Two_servers_and_a_bucket_keep_every_upload() => ManualTests.Play("two-servers");

    [Fact, Requires(Need.Lab, Need.SelinuxHosts), Trait("Tier", "release/selinux")]
    public void With_SELinux_enforcing_a_failover_causes_no_denial() => ManualTests.Play("selinux");

    [Fact, Requires(Need.Lab, Need.KernelHosts), Trait("Tier", "release/shared-disk")]
    public void With_SBD_only_one_node_writes_to_a_shared_disk() => ManualTests.Play("shared-disk");

    [Fact, Requires(Need.Lab, Need.KernelHosts), Trait("Tier", "release/scsi")]
    public void With_fence_scsi_only_one_node_writes_to_an_iSCSI_disk() => ManualTests.Play("scsi");

    private static void PlayUpgrade(string part, string commit)
    {
        var old = $"{ReleasedBuild.Prepare(commit)}/ha.deb";
        var (code, output) = Lab.Manual("--prefix", Lab.NewPrefix(), "--old", old, part);
        Assert.True(code == 0, output);
    }
}
