using Ha.Vrrp.Protocol;
using Kind = Ha.Vrrp.Protocol.VirtualRouterEventKind;
using static Ha.Tests.Vrrp.RouterScript;

namespace Ha.Tests.Vrrp;

/// <summary>The states of a virtual router, one rule of the documents at a time. The names of the rules are those of
/// conformance.md beside this file.</summary>
public sealed class RouterMachineTests
{
    private const string TakeOver = "send(100) install announce Backup->Active";

    // Where the one before still answers, the addresses are there before anybody hears of it.
    private const string HandOver = "install send(100) announce Backup->Active";

    [Theory] // S03, S04: version, priority, the active router's interval in ms; skew and down interval in ms
    [InlineData(3, 254, 1000, 7.8125, 3007.8125)]
    [InlineData(3, 100, 1000, 609.375, 3609.375)]
    [InlineData(3, 50, 1000, 804.6875, 3804.6875)]
    [InlineData(3, 100, 100, 60.9375, 360.9375)]
    [InlineData(3, 1, 10, 9.9609375, 39.9609375)]
    [InlineData(3, 254, 40950, 319.921875, 123169.921875)]
    [InlineData(2, 254, 1000, 7.8125, 3007.8125)]
    [InlineData(2, 100, 10000, 609.375, 30609.375)]
    public void Skew_and_down_interval_are_those_of_the_formulas(
        int version, byte priority, int intervalMs, double skewMs, double downMs)
    {
        Assert.Equal(Ns(skewMs), VirtualRouterTimes.SkewNs(version, priority, Ns(intervalMs)));
        Assert.Equal(Ns(downMs), VirtualRouterTimes.DownNs(Router(priority, version), priority, Ns(intervalMs)));
    }

    [Fact]
    public void S01_an_owner_is_active_at_once()
    {
        var router = new RouterScript(Router(255));
        Assert.Equal("send(255) install announce Initialize->Active(Started)", router.Start());
        Assert.Equal("20: announce | 100: announce | 500: announce | 1000: send(255) | 2000: send(255) announce", router.RunTo(2000));
    }

    [Fact]
    public void S02_and_S08_a_backup_waits_for_its_down_interval_then_advertises_first()
    {
        var router = new RouterScript(Router());
        Assert.Equal("Initialize->Backup(Started)", router.Start());
        Assert.Equal($"3609.38: {TakeOver}(Silence)", router.RunTo(3610));
    }

    [Fact] // F7: after a cut, a keepalived that is active is silent as long as it hears only the other checksum
    public void Every_tenth_advert_has_the_older_checksum_even_with_a_peer_that_uses_the_new_one()
    {
        var router = new RouterScript(Router(255));
        router.Start();
        Assert.DoesNotContain("pseudo", router.RunTo(9_999), StringComparison.Ordinal);
        Assert.StartsWith("10000: send(255,pseudo)", router.RunTo(10_000), StringComparison.Ordinal);
        router.Hear(10_001, 100, Lower);
        Assert.Equal(5, router.RunTo(60_001).Split("pseudo").Length - 1);
    }

    [Fact] // F7: one advert is enough, whenever it comes
    public void The_checksum_of_an_advert_is_learnt_before_the_start_too()
    {
        var router = new RouterScript(Router());
        router.Hear(0, 100, checksum: VrrpChecksumForms.PseudoHeader);
        router.Start(100);
        Assert.Contains("send(100,pseudo)", router.RunTo(4_000), StringComparison.Ordinal);
    }

    [Theory] // S05: the learnt interval counts in version 3; the candidate's place counts among members
    [InlineData(1000, 0, false, 1100 + 609.375)]
    [InlineData(1500, 0, false, 1100 + 914.0625)]
    [InlineData(1000, 1, true, 1100)]
    [InlineData(1000, 2, true, 1100)] // the one before it is the one that goes
    [InlineData(1000, 3, true, 1110)]
    [InlineData(1000, 1, false, 1100 + 609.375)]
    public void S05_a_resignation_shortens_the_wait_to_the_skew(
        int intervalMs, int rank, bool isMember, double expected)
    {
        var router = new RouterScript(Router());
        router.Start();
        router.Do(0, new VirtualRouterEvent { Kind = Kind.RankChanged, Number = rank });
        router.Hear(1000, 200, intervalMs: intervalMs);
        Assert.Equal("", router.Hear(1100, 0, isMember: isMember));
        Assert.Equal(expected, router.NextMs());

        // Further copies of the resignation do not begin the wait anew.
        router.Hear(1101, 0, isMember: isMember);
        Assert.Equal(expected, router.NextMs());
        Assert.EndsWith($"{HandOver}(Resign)", router.RunTo(expected), StringComparison.Ordinal);
    }

    [Theory] // S04: rank, is the active one a member, foreign peers; how long its silence is borne
    [InlineData(2, true, false, 3000)] // next after the active one: three intervals
    [InlineData(3, true, false, 3010)]
    [InlineData(2, false, false, 3609.375)]
    [InlineData(2, true, true, 3609.375)]
    [InlineData(0, true, false, 3609.375)]
    public void S04_the_silence_of_a_member_is_borne_by_places(
        int rank, bool isMember, bool hasForeign, double expected)
    {
        var router = new RouterScript(Router() with { HasForeignPeers = hasForeign });
        router.Start();
        router.Do(0, new VirtualRouterEvent { Kind = Kind.RankChanged, Number = rank });
        router.Hear(1000, 200, isMember: isMember);
        Assert.Equal(1000 + expected, router.NextMs());
    }

    [Theory] // S06, S07, S16, SD-38, SD-39: priority heard, preempt; is the timer begun anew?
    [InlineData(200, true, true)]
    [InlineData(100, true, true)] // equal: never by address
    [InlineData(99, true, false)]
    [InlineData(99, false, true)]
    public void S06_and_S07_only_a_lower_advert_leaves_the_timer_alone(byte heard, bool preempt, bool isReset)
    {
        var router = new RouterScript(Router() with { Preempt = preempt });
        router.Start();
        Assert.Equal("", router.Hear(1000, heard, Lower));
        Assert.Equal(isReset ? 1000 + 3609.375 : 3609.375, router.NextMs());
    }

    [Fact]
    public void S06_the_active_ones_interval_is_learnt_and_S18_dropped_when_becoming_active()
    {
        var router = new RouterScript(Router(intervalMs: 400));
        router.Start();
        Assert.Equal("note:IntervalDiffers", router.Hear(100, 200, intervalMs: 1500));
        Assert.Equal("", router.Hear(1600, 200, intervalMs: 1500));
        Assert.Equal(1600 + 4500 + (156 * 1500 / 256.0), router.NextMs());
        router.RunTo(7100);
        Assert.Equal(VirtualRouterRole.Active, router.State.Role);
        Assert.Equal(Ns(400), router.State.ActiveIntervalNs);
    }

    [Fact]
    public void Version_2_learns_no_interval()
    {
        var router = new RouterScript(Router(version: 2));
        router.Start();
        router.Hear(1000, 200, intervalMs: 5000);
        Assert.Equal(1000 + 3609.375, router.NextMs());
    }

    [Fact]
    public void S09_a_backup_stops_without_a_word()
    {
        var router = new RouterScript(Router());
        router.Start();
        Assert.Equal("Backup->Initialize(Stopped)", router.Do(10, VirtualRouterEvent.Stop(resigns: true)));
        Assert.Null(router.NextMs());
    }

    [Theory] // X13: it may keep its addresses, and need not resign
    [InlineData(true, false, "remove send(0x3) Active->Initialize(Stopped)")]
    [InlineData(false, false, "remove Active->Initialize(Stopped)")]
    [InlineData(false, true, "Active->Initialize(Stopped)")]
    public void S10_an_active_one_lets_go_and_then_resigns(bool resigns, bool keeps, string expected)
    {
        var router = Active();
        Assert.Equal(expected, router.Do(4000, VirtualRouterEvent.Stop(resigns, keeps)));
        Assert.Null(router.NextMs());
        Assert.Equal("", router.Hear(4100, 1, Lower));
    }

    [Fact]
    public void S11_and_T19_adverts_keep_their_interval_also_after_an_extra_one()
    {
        var router = Active(Router() with { Announcements = 1 });
        Assert.Equal("4609.38: send(100) | 5609.38: send(100)", router.RunTo(5610));
        Assert.Equal("send(100) announce", router.Hear(6000, 0)); // S12
        Assert.Equal("7000: send(100)", router.RunTo(7001));
    }

    [Theory] // S13, S14, S15, S20: priority, sender; what an active router of priority 100 at 192.0.2.11 does
    [InlineData(101, "192.0.2.10", true, "remove send(100) Active->Backup(Outranked)")]
    [InlineData(100, "192.0.2.12", true, "remove send(100) Active->Backup(Outranked)")]
    [InlineData(100, "192.0.2.12", false, "remove send(100) Active->Backup(Outranked)")] // S15: whatever preempt says
    [InlineData(100, "192.0.2.10", true, "note:LowerActive send(100) announce")]
    [InlineData(99, "192.0.2.12", true, "note:LowerActive send(100) announce")]
    [InlineData(100, "192.0.2.11", true, "note:DuplicateAddress")] // S20
    [InlineData(255, "192.0.2.10", true, "remove send(100) Active->Backup(Outranked)")]
    public void S13_and_S14_between_two_active_ones(byte priority, string source, bool preempt, string expected)
    {
        var router = Active(Router() with { Preempt = preempt });
        Assert.Equal(expected, router.Hear(5000, priority, CraftedReceiver.AddressOf(source)));
    }

    [Fact]
    public void S13_the_last_advertisement_makes_the_winner_announce_after_a_partition()
    {
        var (winner, loser) = (Active(Router(150)), Active());
        Assert.Contains("send(100)", loser.Hear(5000, 150), StringComparison.Ordinal);
        Assert.EndsWith("announce", winner.Hear(5001, 100), StringComparison.Ordinal);
    }

    [Fact]
    public void S13_a_router_with_a_virtual_mac_steps_down_silently() => Assert.Equal(
        "remove Active->Backup(Outranked)", Active(Router() with { UsesVirtualMac = true }).Hear(5000, 150));

    [Fact]
    public void S13_the_one_that_yields_waits_for_the_winners_interval()
    {
        var router = Active();
        router.Hear(5000, 200, intervalMs: 100);
        Assert.Equal(5000 + 300 + (156 * 100 / 256.0), router.NextMs());
    }

    [Fact]
    public void S14_can_be_switched_off_and_announcements_are_not_repeated_for_every_stranger()
    {
        var router = Active(Router() with { AnswersLower = false });
        Assert.Equal("note:LowerActive announce", router.Hear(5000, 1));
        Assert.Equal("", router.Hear(5010, 1));
        Assert.Equal("note:LowerActive announce", router.Hear(6001, 1));
    }

    [Fact]
    public void S15_an_owner_preempts_whatever_is_configured()
    {
        var router = new RouterScript(Router(255) with { Preempt = false });
        router.Do(0, VirtualRouterEvent.Start(Own, isLinkUp: false));
        router.Do(10, VirtualRouterEvent.LinkChanged(isUp: true));
        Assert.Equal(VirtualRouterRole.Active, router.State.Role);
        Assert.Equal("note:SecondOwner remove send(255) Active->Backup(Outranked)", router.Hear(2000, 255));
        Assert.Equal("note:SecondOwner", router.Hear(3000, 255)); // R16, R17
        Assert.Equal("", router.Hear(4000, 254));
        Assert.EndsWith("install send(255) announce Backup->Active(Preempt)", router.RunTo(7000, "announce"), StringComparison.Ordinal);
    }

    [Fact]
    public void S19_a_fault_resigns_where_the_link_still_carries_it()
    {
        Assert.Equal("remove send(0x3) Active->Fault(TrackerFailed)", Active().Do(5000, VirtualRouterEvent.TrackerChanged(1, 0)));
        Assert.Equal("remove Active->Fault(LinkDown)", Active().Do(5000, VirtualRouterEvent.LinkChanged(isUp: false)));
        Assert.Equal("remove Active->Fault(NoAddress)", Active().Do(5000, Kind.OwnAddressChanged));
    }

    [Fact]
    public void S19_a_router_in_fault_hears_nothing_and_comes_back_as_a_backup()
    {
        var router = Active();
        router.Do(5000, VirtualRouterEvent.TrackerChanged(2, 0));
        Assert.Equal("", router.Hear(5500, 0));
        Assert.Null(router.NextMs());
        Assert.Equal("", router.Do(6000, VirtualRouterEvent.TrackerChanged(1, 0)));
        Assert.Equal("Fault->Backup(Recovered)", router.Do(7000, VirtualRouterEvent.TrackerChanged(0, 0)));
        Assert.Equal(7000 + 3609.375, router.NextMs());
    }

    [Theory] // S21: woken so late after the advert was due, in ms, with an interval of 100 ms
    [InlineData(199, "send(100)")]
    [InlineData(201, "remove Active->Backup(LateWakeUp)")]
    public void S21_after_a_long_sleep_it_does_not_believe_to_be_active(double lateMs, string expected)
    {
        var router = Active(Router(intervalMs: 100) with { Announcements = 1 });
        var due = router.NextMs()!.Value;
        Assert.Equal(expected, router.Do(due + lateMs, VirtualRouterEvent.TimerExpired));
        if (lateMs > 200)
        {
            Assert.Equal(due + lateMs + (156 * 100 / 256.0), router.NextMs()!.Value, 3);
        }
    }

    [Fact]
    public void An_advert_counts_from_when_the_kernel_received_it()
    {
        var router = new RouterScript(Router());
        router.Start();
        router.Do(2500, Advert(200, atMs: 1000));
        Assert.Equal(1000 + 3609.375, router.NextMs());
    }

    [Fact]
    public void SD34_adverts_before_the_start_have_no_effect()
    {
        var router = new RouterScript(Router() with { StartupDelayNs = Ns(500) });
        Assert.Equal("", router.Hear(0, 200));
        Assert.Equal("", router.Start(10)); // X11
        Assert.Equal("", router.Hear(100, 0));
        Assert.Equal(510, router.NextMs());
        Assert.Equal($"510: Initialize->Backup(Started) | 4119.38: {TakeOver}(Silence)", router.RunTo(4200, "announce"));
    }

    [Fact]
    public void X04_a_preempt_delay_waits_first_and_ends_when_the_lower_one_vanishes()
    {
        var router = new RouterScript(Router() with { PreemptDelayNs = Ns(4000) });
        router.Start();
        router.Hear(1000, 50);
        router.Hear(4900, 50);
        Assert.Equal(4900 + 3609.375, router.NextMs());
        router.Hear(5900, 50); // the delay is over: not heard any more
        Assert.Equal(4900 + 3609.375, router.NextMs());
        Assert.Equal($"8509.38: {HandOver}(Preempt)", router.RunTo(8510));

        // A higher one between two lower ones begins the delay anew.
        var other = new RouterScript(Router() with { PreemptDelayNs = Ns(4000) });
        other.Start();
        other.Hear(1000, 50);
        other.Hear(2000, 150);
        other.Hear(3000, 50);
        other.Hear(6000, 50);
        Assert.Equal(6000 + 3609.375, other.NextMs());
    }

    [Fact]
    public void X05_another_number_of_missed_adverts_can_be_waited_for()
    {
        var router = new RouterScript(Router() with { DownTimerAdverts = 5 });
        router.Start();
        Assert.Equal(5609.375, router.NextMs());
    }

    [Theory] // X07: base priority, sum of weights; what is advertised
    [InlineData(100, -30, 70)]
    [InlineData(100, 200, 254)]
    [InlineData(100, -253, 1)]
    [InlineData(255, -100, 255)]
    public void X07_weights_stay_between_1_and_254_and_leave_an_owner_alone(byte priority, int weight, byte expected) =>
        Assert.Equal(expected, VirtualRouterTimes.Priority(Router(priority), weight));

    [Fact]
    public void X07_and_X14_another_priority_is_told_and_shifts_the_skew()
    {
        var router = new RouterScript(Router());
        router.Start();
        Assert.Equal("note:PriorityChanged", router.Do(1000, VirtualRouterEvent.TrackerChanged(0, 100)));
        Assert.Equal(3000 + (56 * 1000 / 256.0), router.NextMs());
    }

    [Fact]
    public void X10_a_short_loss_of_carrier_does_not_count()
    {
        var router = Active(Router() with { LinkDownDelayNs = Ns(100), Announcements = 1 });
        Assert.Equal("", router.Do(4000, VirtualRouterEvent.LinkChanged(isUp: false)));
        Assert.Equal("announce", router.Do(4650, VirtualRouterEvent.LinkChanged(isUp: true)));
        router.Do(5000, VirtualRouterEvent.LinkChanged(isUp: false));
        Assert.Equal("5100: remove Active->Fault(LinkDown)", router.RunTo(5300, "send(100)"));
    }

    [Fact]
    public void F4_a_planned_move_is_a_resignation_and_the_winner_keeps_it()
    {
        // It says that it goes, and answers until somebody else is heard, of whatever priority.
        var router = Active(Router(200));
        Assert.Equal("send(0x3)", router.Do(5000, Kind.Yield));
        Assert.Equal("", router.Do(5001, Kind.Yield));
        Assert.Equal("", router.Hear(5002, 0));
        Assert.Equal("", router.Do(5003, Kind.ConflictSeen));
        Assert.Equal("remove Active->Backup(YieldOrdered)", router.Hear(5010, 100));
        router.Hear(6010, 100);
        Assert.Equal(6010 + 3000 + (56 * 1000 / 256.0), router.NextMs()!.Value, 3);

        // And the one that takes over does so without waiting.
        var other = new RouterScript(Router());
        other.Start();
        other.Hear(1000, 200);
        Assert.Equal($"{HandOver}(TakeoverOrdered)", other.Do(1001, Kind.TakeOver));
    }

    [Theory] // F4: version and interval; how long nobody is waited for, which is longer than anybody's skew
    [InlineData(3, 1000, 1100)]
    [InlineData(3, 10, 110)]
    [InlineData(3, 40950, 2100)]
    [InlineData(2, 5000, 1100)]
    public void F4_a_planned_move_to_nobody_ends_and_can_be_called_back(int version, int intervalMs, double waitMs)
    {
        var router = Active(Router(200, version, intervalMs) with { Announcements = 1 });
        var at = router.NextMs()!.Value;
        router.Do(at - 1, Kind.Yield);
        Assert.Equal(at - 1 + waitMs, router.NextMs()!.Value, 3);
        Assert.EndsWith(
            ": remove Active->Backup(YieldOrdered)", router.RunTo(at - 1 + waitMs), StringComparison.Ordinal);

        var other = Active(Router(200, version, intervalMs) with { Announcements = 1 });
        other.Do(at - 1, Kind.Yield);
        Assert.Equal("send(200)", other.Do(at, Kind.TakeOver));
        Assert.Equal("note:LowerActive send(200) announce", other.Hear(at + 100_000, 100));
        Assert.Equal(VirtualRouterRole.Active, other.State.Role);
    }

    [Fact]
    public void F5_whoever_was_killed_goes_on_where_its_addresses_were_held_meanwhile()
    {
        var router = new RouterScript(Router() with { StartupDelayNs = Ns(500) });
        Assert.Equal(
            "send(100) install announce Initialize->Active(Resumed)",
            router.Do(0, VirtualRouterEvent.Start(Own, isLinkUp: true, isKept: true)));

        // Whoever cannot be active lets go of what was held.
        var cut = new RouterScript(Router());
        Assert.Equal(
            "remove Initialize->Fault(LinkDown)", cut.Do(0, VirtualRouterEvent.Start(Own, isLinkUp: false, isKept: true)));
        var bound = new RouterScript(Router() with { Class = VipClass.Bound, BoundTo = "web" });
        Assert.Equal(
            "remove Initialize->Backup(Resumed)", bound.Do(0, VirtualRouterEvent.Start(Own, isLinkUp: true, isKept: true)));
        var group = new RouterScript(Router(group: "g"), Router(group: "g"));
        group.Do(0, VirtualRouterEvent.Start(Own, isLinkUp: true, isKept: true), 0);
        group.Do(0, VirtualRouterEvent.Start(Own, isLinkUp: true, isKept: true), 1);
        Assert.Equal((VirtualRouterRole.Active, VirtualRouterRole.Active), (group.RoleOf(0), group.RoleOf(1)));
    }

    [Fact]
    public void F7_the_form_of_the_checksum_follows_the_peer_where_it_may()
    {
        var router = Active(Router() with { Announcements = 1 });
        Assert.Equal("4609.38: send(100)", router.RunTo(4610));
        router.Hear(4700, 50, checksum: VrrpChecksumForms.PseudoHeader);
        Assert.Equal("5700: send(100,pseudo)", router.RunTo(5701));
        router.Hear(5800, 50, checksum: VrrpChecksumForms.MessageOnly);
        Assert.Equal("6800: send(100)", router.RunTo(6801));

        var settled = Active(Router() with { Announcements = 1, Checksum = VrrpChecksumChoice.Rfc9568 });
        settled.Hear(4000, 50, checksum: VrrpChecksumForms.PseudoHeader);
        Assert.Equal("5000: send(100)", settled.RunTo(5001));
    }

    [Fact]
    public void F9_a_host_that_cannot_keep_the_interval_says_a_longer_one()
    {
        var settings = Router(intervalMs: 10);
        Assert.Equal(Ns(40), VirtualRouterTimes.IntervalNs(settings, Ns(33.5)));
        Assert.Equal(Ns(10), VirtualRouterTimes.IntervalNs(settings, Ns(3)));
        Assert.Equal(Ns(40950), VirtualRouterTimes.IntervalNs(settings, Ns(99_999)));
        var router = new RouterScript(settings with { Announcements = 1 });
        router.Start();
        router.Do(0, new VirtualRouterEvent { Kind = Kind.FloorChanged, At = Ns(33.5) });
        Assert.Equal("36.09: send(100) install announce Backup->Active(Silence) | 76.09: send(100)", router.RunTo(77));
    }

    // Other version 2 routers would discard advertisements with a longer interval (R12), and become active too.
    [Fact]
    public void F9_version_2_keeps_the_configured_interval_on_a_host_with_late_timers()
    {
        var settings = Router(version: 2) with { Announcements = 1 };
        Assert.Equal(Ns(1000), VirtualRouterTimes.IntervalNs(settings, Ns(1200)));
        var (late, punctual) = (new RouterScript(settings), new RouterScript(settings));
        late.Start();
        punctual.Start();
        late.Do(0, new VirtualRouterEvent { Kind = Kind.FloorChanged, At = Ns(1200) });
        var expected = punctual.RunTo(9000);
        Assert.Contains("Backup->Active", expected, StringComparison.Ordinal);
        Assert.Equal(expected, late.RunTo(9000));
    }

    [Fact]
    public void SD52_announcements_come_in_a_burst_once_more_and_then_now_and_then()
    {
        var router = new RouterScript(Router(255, intervalMs: 40950) with
        {
            AnnounceRepeatNs = Ns(10_000), AnnounceRefreshNs = Ns(15_000), Announcements = 3,
        });
        router.Start();
        Assert.Equal("20: announce | 100: announce | 10000: announce | 25000: announce | 40000: announce", router.RunTo(40_900));
    }

    [Fact]
    public void An_announcement_is_made_again_when_somebody_else_claims_the_address()
    {
        var router = Active();
        Assert.Equal("", router.Do(3700, Kind.ConflictSeen));
        Assert.Equal("announce", router.Do(9000, Kind.ConflictSeen));
    }

    private static RouterScript Active(VirtualRouterSettings? settings = null)
    {
        var router = new RouterScript(settings ?? Router());
        router.Start();
        router.RunTo(router.NextMs()!.Value);
        Assert.Equal(VirtualRouterRole.Active, router.State.Role);
        return router;
    }
}
