namespace Ha.Lab.Tests;

/// <summary>The handover from and to a real Pacemaker, run by the scripts in manual/.</summary>
public sealed class SwitchingTests
{
    [Theory, Requires(Need.Lab, Need.SwitchingHosts), Trait("Tier", "full/pacemaker")]
    [InlineData("switching")]
    [InlineData("switching-12")]
    public void Services_keep_running_and_the_tools_keep_their_effect(string part) => ManualTests.Play(part);

    [Fact, Requires(Need.Lab, Need.KernelHosts), Trait("Tier", "release/drbd")]
    public void A_file_system_on_DRBD_stays_mounted() => ManualTests.Play("switching-drbd");
}
