namespace Ha.Lab.Tests;

/// <summary>The handover from and to a real Pacemaker, run by the scripts in manual/.</summary>
public sealed class SwitchingTests
{
    [Fact, Requires(Need.Lab, Need.SwitchingHosts), Trait("Tier", "full/pacemaker")]
    public void Services_keep_running_and_the_tools_keep_their_effect() => ManualTests.Play("switching");

    [Fact, Requires(Need.Lab, Need.Switching12Hosts), Trait("Tier", "release/pacemaker2")]
    public void The_same_holds_with_Pacemaker_2_on_Debian_12() => ManualTests.Play("switching-12");

    [Fact, Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/databases")]
    public void The_built_in_agents_adopt_the_servers_of_OCF_agents() => ManualTests.Play("adoption");

    [Fact, Requires(Need.Lab, Need.KernelHosts), Trait("Tier", "release/drbd")]
    public void A_file_system_on_DRBD_stays_mounted() => ManualTests.Play("switching-drbd");

    [Fact, Requires(Need.Lab, Need.KernelHosts), Trait("Tier", "release/shared-disk")]
    public void A_pair_with_an_SBD_disk_is_handed_over_without_a_reset() => ManualTests.Play("switching-sbd");

    [Fact, Requires(Need.Lab, Need.KernelHosts), Trait("Tier", "release/scsi")]
    public void Diskless_SBD_and_fence_scsi_are_handed_over_without_a_reset() => ManualTests.Play("switching-diskless");
}
