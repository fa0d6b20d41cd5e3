using Ha.Actors.Fencing;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;
using Ha.Tests.Health;

namespace Ha.Tests.Fencing;

/// <summary>What follows from a fence device that has reported a running node as off.</summary>
public sealed class WrongDeviceTests
{
    private const string Bmc = "fencing.bmc { agent = fence_ipmilan, targets = [n2] }\n";
    private const string Hypervisors = "fencing { a.agent = fence_virsh, b.agent = fence_xvm }\n";
    private const string Levels = "fencing-levels.n2 = ";
    private const string TimedOut = "timed out";

    // The columns are the file, the devices that are wrong about n2, those that now report it as off, the calls, and
    // the devices that have fenced it.
    [Theory]
    [InlineData(Bmc + Levels + "[[bmc], [power]]", "", "", "bmc reboot", "bmc")]
    [InlineData(Bmc + Levels + "[[bmc], [power]]", "bmc", "bmc", "power reboot", "power")]
    [InlineData(Bmc, "bmc", "bmc", "power reboot", "power")]
    [InlineData(Bmc + Levels + "[[bmc]]", "bmc", "bmc", "bmc status", "")]
    [InlineData(Bmc + Levels + "[[bmc]]", "bmc", "", "bmc status, bmc reboot", "bmc")]
    [InlineData(Bmc + Levels + "[[power, bmc]]", "bmc", "bmc", "bmc status", "")]
    [InlineData(Hypervisors + Levels + "[[a], [b]]", "a", "a", "a status, b status, b reboot", "b")]
    [InlineData(Hypervisors + Levels + "[[a], [b]]", "b", "a", "a status, b status, b reboot", "b")]
    [InlineData(Hypervisors + Levels + "[[a], [b]]", "a", "b", "a status, a reboot", "a")]
    [InlineData(Hypervisors + Levels + "[[a], [b]]", "a", "a b", "a status, b status, b reboot", "b")]
    [InlineData(Hypervisors + Levels + "[[a], [b]]", "a b", "a b", "a status, b status", "")]
    [InlineData(Hypervisors + Levels + "[[power], [a], [b]]", "a", "a", "power reboot", "power")]
    [InlineData(Hypervisors + Levels + "[[a, b]]", "a", "a", "a off, b off, a on, b on", "a+b")]
    [InlineData(Hypervisors + Levels + "[[a]]", "a", "a", "a status", "")]
    public void Its_answer_does_not_count_as_fencing(string file, string wrong, string off, string calls, string by)
    {
        var outcome = Fence(WorldWith(file, wrong), step => new FenceResult(
            true, step.Action == "status" && off.Split(' ').Contains(step.Device.Id) ? FenceResult.Off : "", "", default));
        Assert.Equal((calls, by), outcome);
    }

    [Fact]
    public void No_other_hypervisor_is_tried_if_the_one_that_runs_the_guest_fails()
    {
        var outcome = Fence(WorldWith(Hypervisors + Levels + "[[a], [b], [power]]", ""), step =>
            new FenceResult(step is not { Device.Id: "a", Action: "reboot" }, "", "", default));
        Assert.Equal(("a status, a reboot, a reboot, power reboot", "power"), outcome);
    }

    [Theory]
    [InlineData("[[a]]", "a status")]
    [InlineData("[[a], [b]]", "a status, b status")]
    public void A_test_never_starts_a_guest_that_has_just_migrated(string levels, string calls) => Assert.Equal(
        (calls, ""),
        Fence(WorldWith(Hypervisors + Levels + levels, ""), _ => new(true, FenceResult.Off, "", default), true));

    // The columns are the levels, the devices that are wrong about n2, whether it is a test, the calls, and the devices
    // that have fenced it. The query of "slow" takes 8 s, that of "dead" never ends, and "other" lacks the guest.
    [Theory]
    [InlineData("[[slow]]", "", true, "slow status, slow status, slow reboot", "slow")]
    [InlineData("[[slow], [other]]", "slow", false, "slow status, other status, slow status, slow reboot", "slow")]
    [InlineData("[[slow], [other]]", "", true, "slow status, other status, slow status, slow reboot", "slow")]
    [InlineData("[[slow], [other]]", "other", false, "slow status, other status, slow reboot", "slow")]
    [InlineData("[[dead], [power]]", "", true, "dead status, dead status, power reboot", "power")]
    [InlineData("[[dead], [other], [power]]", "other", false, "dead status, other status, dead reboot, power reboot", "power")]
    [InlineData("[[dead], [slow]]", "", true, "dead status, slow status, slow status, slow reboot", "slow")]
    [InlineData("[[dead]]", "", true, "dead status, dead status", "")]
    [InlineData("[[limited]]", "", true, "limited status", "")]
    public void A_slow_hypervisor_is_asked_again_after_the_other_queries(
        string levels, string wrong, bool isRunning, string calls, string by)
    {
        const string Devices = """
            fencing { slow.agent = fence_virsh, dead.agent = fence_virsh, other.agent = fence_virsh }
            fencing.limited { agent = fence_virsh, params.pcmk_status_timeout = 3s }

            """;
        var world = WorldWith(Devices + Levels + levels, wrong);
        Assert.Equal((calls, by), Fence(world, Answer, isRunning));

        FenceResult Answer(FencingStep step)
        {
            var parameters = FencingDevices.ParametersOf(step.Device);
            var timeout = FencingDevices.TimeoutOf(step.Action, parameters, world.Cib.Configuration);
            return step.Device.Id switch
            {
                "other" when step.Action == "status" => new(true, FenceResult.Off, "", default),
                "power" or "other" => new(true, "", "", default),
                "slow" or "limited" when timeout > TimeSpan.FromSeconds(8) => new(true, "", "", default),
                _ => new(false, TimedOut, "", timeout),
            };
        }
    }

    [Fact]
    public void The_query_is_short_and_leaves_nothing_to_switch_on()
    {
        var world = WorldWith(Bmc + "fencing.bmc.delay-base = 9s\n" + Levels + "[[bmc]]", "bmc");
        var progress = FencingMachine.Plan(world.Cib.Configuration, "n2", "reboot");
        var parameters = FencingDevices.ParametersOf(progress.Steps[0].Device);
        Assert.Equal(TimeSpan.FromSeconds(5), FencingDevices.TimeoutOf("status", parameters, world.Cib.Configuration));
        Assert.Equal(TimeSpan.Zero, FencingDevices.DelayOf(parameters, "n2", 1));
        Assert.Empty(FencingMachine.LeftOff(progress, isFinished: false));
    }

    [Theory]
    [InlineData(Bmc, "bmc", "DEGRADED", "n1 n3")]
    [InlineData("", "power", "DEGRADED", "")]
    [InlineData(Hypervisors + Levels + "[[a], [b]]", "a", "HEALTHY", "n1 n3")]
    [InlineData(Hypervisors + Levels + "[[a], [b]]", "a b", "DEGRADED", "")]
    [InlineData(Hypervisors + Levels + "[[a], [power]]", "a", "DEGRADED", "n1 n3")]
    public void The_status_shows_what_would_happen(string file, string wrong, string state, string targets)
    {
        var status = WorldWith(file, wrong).Status;
        var service = status.Resources.Single(one => one.Id == "www");
        Assert.Equal((state, targets), (status.State, string.Join(' ', service.CanFailOverTo!)));
    }

    [Fact]
    public void The_device_still_fences_its_other_targets() => Assert.Equal(
        "power reboot",
        FencingMachine.Plan(WorldWith("", "power").Cib.Configuration, "n3", "reboot").Steps
            .Select(step => $"{step.Device.Id} {step.Action}").Single());

    [Fact]
    public void The_delay_of_a_skipped_device_does_not_decide_a_fence_race()
    {
        const string File = Bmc + "fencing.bmc.delay-base = 9s";
        Assert.True(FencingDevices.DelaysBreakTie(WorldWith(File, "").Cib.Configuration, "n1", "n2"));
        Assert.False(FencingDevices.DelaysBreakTie(WorldWith(File, "bmc").Cib.Configuration, "n1", "n2"));
    }

    [Fact]
    public void The_record_keeps_its_text_and_ends_with_its_device()
    {
        var world = WorldWith(Bmc, "bmc");
        Assert.Equal(
            """{"device":"bmc","target":"n2","outlet":""}""", WrongDevice.AllOf(world.Cib.Configuration)[0].Store().Value);
        Assert.Empty(PowerStatusRules.Removals(world.Cib.Configuration));
        world.Configure("");
        world.Apply(PowerStatusRules.Removals(world.Cib.Configuration).Single());
        Assert.Empty(WrongDevice.AllOf(world.Cib.Configuration));
    }

    private static HealthWorld WorldWith(string file, string wrong)
    {
        var world = new HealthWorld(file);
        foreach (var device in wrong.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            world.Apply(new WrongDevice(device, "n2").Store());
        }

        return world;
    }

    private static (string Calls, string By) Fence(
        HealthWorld world, Func<FencingStep, FenceResult> answer, bool isRunning = false)
    {
        var calls = new List<string>();
        var next = FencingMachine.Begin(
            FencingMachine.Plan(world.Cib.Configuration, "n2", "reboot", isRunning: isRunning));
        while (next is FencingNext.Do(var step, var progress))
        {
            calls.Add($"{step.Device.Id} {step.Action}");
            var result = answer(step);
            next = FencingMachine.After(progress, result.Succeeded, result.Text, isTimeOver: result.Text == TimedOut);
        }

        return (string.Join(", ", calls), (next as FencingNext.Succeeded)?.Devices ?? "");
    }
}
