using Ha.Vrrp.Config;
using Ha.Vrrp.Guard;
using Ha.Vrrp.Network;
using Ha.Vrrp.Protocol;
using static Ha.Tests.Vrrp.RouterScript;

namespace Ha.Tests.Vrrp;

/// <summary>What the guard does with the addresses of a process that was killed.</summary>
public sealed class GuardChecksTests
{
    // Class, interval, how old the last advert is, is a new process started; when the others are told (- for never) and
    // when the addresses go at the latest, in milliseconds after the death.
    [Theory]
    [InlineData(VipClass.Free, 1000, 0, true, "1500 2500")]
    [InlineData(VipClass.Free, 1000, 900, true, "1100 2500")]
    [InlineData(VipClass.Free, 400, 300, true, "500 2500")]
    [InlineData(VipClass.Free, 290, 0, true, "0 2500")] // it could not be back in time
    [InlineData(VipClass.Free, 10, 0, true, "0 2500")]
    [InlineData(VipClass.Free, 40950, 0, true, "1500 2500")]
    [InlineData(VipClass.Free, 1000, 0, false, "0 2500")]
    [InlineData(VipClass.Free, 1000, 3100, true, "- 0")] // frozen before: others may have them
    [InlineData(VipClass.Bound, 1000, 0, true, "0 2500")]
    [InlineData(VipClass.Fenced, 1000, 0, true, "- 0")]
    public void Addresses_stay_for_a_new_process_or_for_somebody_else_and_never_for_long(
        VipClass vipClass, int intervalMs, int ageMs, bool restarts, string expected)
    {
        var settings = Router(intervalMs: intervalMs) with { Class = vipClass };
        var held = new HeldRouter(AddressHolder.Process, intervalMs / 10, Ns(10_000 - ageMs), Own, false);
        var plan = GuardChecks.ScheduleOf(settings, held, Ns(10_000), restarts);
        var resigns = plan.ResignAt == VirtualRouterTimes.Never ? "-" : $"{(plan.ResignAt / 1_000_000) - 10_000}";
        Assert.Equal(expected, $"{resigns} {(plan.DropAt / 1_000_000) - 10_000}");
    }

    [Theory] // seconds at which processes died, the last one too
    [InlineData("100", true)]
    [InlineData("90 92 95 100", true)]
    [InlineData("90 92 95 99 100", false)]
    [InlineData("30 92 95 99 100", true)]
    public void A_process_that_dies_again_and_again_is_not_started_any_more(string deaths, bool expected) =>
        Assert.Equal(
            expected, GuardChecks.MayRestart(deaths.Split(' ').Select(at => Ns(double.Parse(at) * 1000)), Ns(100_000)));

    [Fact]
    public void Guard_and_process_share_what_is_held_and_one_of_them_has_it()
    {
        var plan = PlanOf(Router(), Router() with { Vrid = 52 });
        using var guard = GuardSharedMemory.Create(plan, [1, 2, 3]);
        using var process = GuardSharedMemory.Open(guard.Name, source => source is [1, 2, 3] ? plan : null).Memory;
        process.SetHeld(1, isHeld: true);
        process.RecordAdvert(1, 30, true, Own, 77);
        Assert.Equal(new HeldRouter(AddressHolder.Process, 30, 77, Own, true), guard.ReadSlot(1));
        Assert.Equal(AddressHolder.Nobody, guard.ReadSlot(0).Holder);
        Assert.True(guard.TryTransfer(1, AddressHolder.Process, AddressHolder.Guard));
        Assert.True(process.TryTransfer(1, AddressHolder.Guard, AddressHolder.Process));
        Assert.False(guard.TryTransfer(1, AddressHolder.Guard, AddressHolder.Nobody));
    }

    [Fact]
    public void A_process_with_another_plan_is_refused()
    {
        using var guard = GuardSharedMemory.Create(PlanOf(Router()), []);
        foreach (var other in (ResolvedVrrpConfig[])[PlanOf(Router() with { Vrid = 52 }), PlanOf(Router(), Router())])
        {
            var error = Assert.Throws<LinkException>(() => GuardSharedMemory.Open(guard.Name, _ => other));
            Assert.Contains("have different configurations", error.Message, StringComparison.Ordinal);
        }

        foreach (var name in (string[])["", "1", "x:y", "0:0", $"{Environment.ProcessId}:99999"])
        {
            Assert.Throws<LinkException>(() => GuardSharedMemory.Open(name, _ => PlanOf(Router())));
        }
    }

    private static ResolvedVrrpConfig PlanOf(params VirtualRouterSettings[] routers) => new(
        [.. routers.Select(settings => new ResolvedRouter(
            settings, new VrrpRouter { Id = settings.Id }, [], 0, []))],
        [], [.. routers.Select((_, index) => new RouterGroup("", index, 1))], new VrrpAlerts());
}
