using Ha.Actors.Fencing;
using Ha.Resources.Watchdog;

namespace Ha.Tests.Resources;

/// <summary>A host that has lost the others and cannot stop what runs there restarts.</summary>
public sealed class WatchdogTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly WatchdogDriver s_softdog = WatchdogDriver.Softdog;
    private static readonly FoundWatchdog s_found = new("/dev/watchdog", s_softdog);

    [Theory]
    [InlineData(true, true, null, 0, true)]
    [InlineData(false, false, null, 100, true)]       // nothing runs: harmless
    [InlineData(false, true, null, 9, true)]          // it still tries to stop
    [InlineData(false, true, null, 10, false)]
    [InlineData(false, true, "stop", 11, false)]
    [InlineData(false, true, "freeze", 100, true)]    // it shall go on alone
    [InlineData(false, true, "ignore", 100, true)]
    [InlineData(false, true, "suicide", 0, false)]
    [InlineData(true, true, "suicide", 0, true)]
    public void A_host_lives_while_it_does_no_harm(
        bool isActive, bool runs, string? policy, int seconds, bool expected) => Assert.Equal(
            expected,
            WatchdogChecks.ShouldFeed(
                new WatchdogView(isActive, runs, policy, TimeSpan.FromSeconds(seconds)), s_timeout, s_timeout * 2));

    [Theory]
    [InlineData(true, false, 9, true)]                // patted now, it is off 30 s after it was heard at the latest
    [InlineData(true, false, 10, false)]
    [InlineData(false, false, 100, true)]             // nothing runs: harmless
    [InlineData(true, true, 0, false)]                // the others want it dead
    [InlineData(false, true, 0, false)]
    public void Where_others_count_on_it_a_host_is_off_before_they_do(
        bool runs, bool isBeingFenced, int sinceHeard, bool expected)
    {
        foreach (var isActive in (bool[])[true, false])
        {
            Assert.Equal(expected, WatchdogChecks.ShouldFeed(
                new WatchdogView(isActive, runs, "freeze", TimeSpan.Zero)
                {
                    Promise = s_timeout * 3,
                    SinceContact = TimeSpan.FromSeconds(sinceHeard),
                    IsBeingFenced = isBeingFenced,
                },
                s_timeout, s_timeout * 2));
        }
    }

    [Fact]
    public void What_was_given_up_once_is_not_patted_again()
    {
        var device = new Counted();
        var view = new WatchdogView(true, true, null, TimeSpan.Zero);
        using var keeper = new WatchdogFeeder(device, s_softdog, s_timeout);
        Assert.True(keeper.TryFeed(view));
        Assert.False(keeper.TryFeed(view with { IsActive = false, SinceActive = s_timeout }));
        Assert.False(keeper.TryFeed(view));
        keeper.DisarmOnExit();
        Assert.Equal((1, 0), (device.Pats, device.Disarms));
    }

    [Fact]
    public void Who_is_heard_again_in_time_lives_on()
    {
        var device = new Counted();
        var view = new WatchdogView(true, true, null, TimeSpan.Zero) { Promise = s_timeout * 3 };
        using var keeper = new WatchdogFeeder(device, s_softdog, s_timeout);
        Assert.False(keeper.TryFeed(view with { SinceContact = s_timeout }));
        Assert.True(keeper.TryFeed(view));
        keeper.DisarmOnExit();
        Assert.False(device.Pats != 1 || device.Disarms != 1);
        keeper.TryFeed(view);
        Assert.Equal(1, device.Pats);
    }

    [Fact]
    public void The_next_program_of_the_same_boot_keeps_what_was_promised()
    {
        var path = Path.GetTempFileName();
        var record = new WatchdogRecordFile(path, "boot");
        Assert.True(record.Write(new SavedWatchdogState(s_timeout * 3, TimeSpan.FromSeconds(12))));
        Assert.InRange(record.Read()!.SinceContact, TimeSpan.FromSeconds(12), TimeSpan.FromSeconds(60));
        Assert.Null(new WatchdogRecordFile(path, "next boot").Read());

        // It was heard too long ago: opening the device would begin its time anew.
        var opened = 0;
        var watchdog = NodeWatchdog.Open(Open, s_found, s_timeout, record, _ => true);
        Assert.Equal(0, opened);
        watchdog.Feeder.TryFeed(new WatchdogView(true, true, null, TimeSpan.Zero));
        Assert.Equal(1, opened);
        Assert.True(record.Write(null));
        NodeWatchdog.Open(Open, s_found, s_timeout, record, _ => true);
        Assert.Equal(2, opened);

        // The driver's own choice of a timeout counts from the late opening on.
        Assert.Equal(s_timeout * 4, watchdog.Feeder.WorstCase);

        IWatchdog Open()
        {
            opened++;
            return new Counted { Timeout = s_timeout * 2 };
        }
    }

    [Theory]
    [InlineData("softdog", 10, 10, 20)]
    [InlineData("iTCO_wdt", 8.8, 20.6, 42)]
    [InlineData("wdat_wdt", 8, 21, 42)]
    [InlineData("hpwdt", 9.744, 10.128, 21)]
    [InlineData("i6300esb", 10, 10.1, 21)]
    [InlineData("ipmi_watchdog", 9.8, 10.1, 21)]
    [InlineData("sp5100_tco", 8, 11, 22)]
    [InlineData("sbsa_gwdt", 10, 10, 20)]
    [InlineData("other_wdt", 10, 20, 40)]
    public void Each_driver_has_an_earliest_and_a_latest_reset(string name, double earliest, double latest, int worst)
    {
        var driver = WatchdogDriver.Of("", name);
        Assert.Equal(earliest, driver.Earliest(s_timeout).TotalSeconds, precision: 3);
        Assert.Equal(latest, driver.Latest(s_timeout).TotalSeconds, precision: 3);

        var view = new WatchdogView(true, true, null, TimeSpan.Zero) { Promise = TimeSpan.FromSeconds(60) };
        using var feeder = new WatchdogFeeder(new Counted(), driver, s_timeout);
        Assert.Equal(driver.Earliest(s_timeout) / 4, feeder.Interval);
        Assert.True(feeder.TryFeed(view with { SinceContact = TimeSpan.FromSeconds(59 - worst) }));
        Assert.False(feeder.TryFeed(view with { SinceContact = TimeSpan.FromSeconds(60 - worst) }));
    }

    [Theory]
    [InlineData(14, null, true)]
    [InlineData(15, null, false)]
    [InlineData(4, 30, true)]
    [InlineData(5, 30, false)]
    public void A_new_daemon_opens_the_device_only_if_any_outcome_keeps_the_promise(int since, int? armed, bool may) =>
        Assert.Equal(may, WatchdogChecks.MayOpen(
            new SavedWatchdogState(TimeSpan.FromSeconds(35), TimeSpan.FromSeconds(since)),
            s_found with { ArmedTimeout = armed * TimeSpan.FromSeconds(1) }, s_timeout));

    [Fact]
    public void Only_a_promise_of_release_1_1_counts_as_longer_and_that_release_can_read_a_new_one()
    {
        var path = Path.GetTempFileName();
        var record = new WatchdogRecordFile(path, "boot", overrun: s_timeout);
        File.WriteAllText(path, "boot\n25000\n0\n");
        Assert.Equal(35, record.Read()!.Promise.TotalSeconds);
        Assert.True(record.Write(record.Read()));
        Assert.Equal(35, record.Read()!.Promise.TotalSeconds);
        Assert.Matches(@"^boot\n0*35000\n\d+\n$", File.ReadAllText(path));
        File.Delete(path);
    }

    // The fake has hpwdt's pretimeout of 9 s. An error of 95 (EOPNOTSUPP) leaves it as it is.
    [Theory]
    [InlineData(0, 9, true)]
    [InlineData(95, 0, true)]
    [InlineData(95, 9, false)]
    public void The_pretimeout_is_cleared_or_the_device_is_refused(int error, int pretimeout, bool isAccepted)
    {
        var path = Path.GetTempFileName();
        var fault = Record.Exception(() => WatchdogDevice.Open(path, s_timeout, mayDisarm: true, Answer).Dispose());
        Assert.Equal((isAccepted ? 0 : 9, isAccepted ? "" : "V"), (pretimeout, File.ReadAllText(path)));
        Assert.Matches(isAccepted ? "^$" : "keeps a pretimeout of 9 s", fault?.Message ?? "");
        File.Delete(path);

        (int, int) Answer(object file, uint request, int seconds) => request switch
        {
            WatchdogDevice.SetPretimeout => error == 0 ? (0, pretimeout = seconds) : (error, seconds),
            WatchdogDevice.GetPretimeout => (0, pretimeout),
            _ => (0, seconds),
        };
    }

    [Fact]
    public void A_doubtful_device_is_fed_and_disarmed_with_its_substitute()
    {
        var (reliable, doubtful) = (new Counted(), new Counted());
        using var pair = WatchdogPair.Open(() => reliable, () => doubtful, mayDisarm: true);
        pair.Feed();
        pair.Disarm();
        Assert.Equal((1, 1, 1, 1), (reliable.Pats, reliable.Disarms, doubtful.Pats, doubtful.Disarms));
        foreach (var mayDisarm in (bool[])[false, true])
        {
            Assert.Throws<IOException>(
                () => WatchdogPair.Open(() => reliable, () => throw new IOException(), mayDisarm));
            Assert.Equal(mayDisarm ? 2 : 1, reliable.Disarms);
        }
    }

    [Fact]
    public void A_clean_end_disarms_it()
    {
        var device = new Counted();
        using var keeper = new WatchdogFeeder(device, s_softdog, s_timeout);
        Assert.True(keeper.TryFeed(new WatchdogView(false, false, null, s_timeout)));
        keeper.DisarmOnExit();
        Assert.Equal((1, 1), (device.Pats, device.Disarms));
    }

    [Fact]
    public void What_is_no_watchdog_is_refused()
    {
        var path = Path.GetTempFileName();
        var error = Assert.Throws<IOException>(() => WatchdogDevice.Open(path, s_timeout));
        Assert.Contains("is not a watchdog device", error.Message, StringComparison.Ordinal);
        File.Delete(path);
        Assert.Throws<FileNotFoundException>(() => WatchdogDevice.Open(path, s_timeout));
    }

    [Theory]
    [InlineData(true, "V")]
    [InlineData(false, "")]
    public void A_rejected_timeout_disarms_the_device_unless_other_nodes_rely_on_it(bool mayDisarm, string written)
    {
        const int InvalidArgument = 22;
        var path = Path.GetTempFileName();
        var error = Assert.Throws<IOException>(
            () => WatchdogDevice.Open(path, TimeSpan.FromHours(1), mayDisarm, (_, _, _) => (InvalidArgument, 0)));
        Assert.Contains("does not accept a watchdog-timeout of 3600 s", error.Message, StringComparison.Ordinal);
        Assert.Equal(written, File.ReadAllText(path));
        File.Delete(path);
    }

    [Theory]
    [InlineData(0, 30, true, "10 30")]
    [InlineData(0, 16, true, "10 30")]
    [InlineData(0, 32, false, "10 30 10")]
    [InlineData(22, 0, false, "10 30")]
    public void A_longer_timeout_is_kept_only_if_the_driver_does_not_round_it_up(
        int error, int chosen, bool isSet, string requests)
    {
        var path = Path.GetTempFileName();
        var asked = new List<int>();
        using var device = WatchdogDevice.Open(path, s_timeout, mayDisarm: true, (_, request, seconds) =>
        {
            if (request != WatchdogDevice.SetTimeout)
            {
                return (22, 0);
            }

            asked.Add(seconds);
            return seconds == 10 ? (0, 10) : (error, chosen);
        });
        Assert.Equal(isSet, device.TrySetTimeout(TimeSpan.FromSeconds(30)));
        Assert.Equal(requests, string.Join(' ', asked));
        File.Delete(path);
    }

    [Fact]
    public void An_extended_watchdog_stops_being_fed_early_enough_for_its_longer_timeout()
    {
        var view = new WatchdogView(true, true, null, TimeSpan.Zero) { Promise = TimeSpan.FromSeconds(95) };
        using var feeder = new WatchdogFeeder(new Counted(), s_softdog, s_timeout);
        Assert.False(WatchdogChecks.MayExtend(view with { Promise = TimeSpan.FromSeconds(80) }, s_softdog, s_timeout));
        Assert.False(WatchdogChecks.MayExtend(view, WatchdogDriver.Tco, s_timeout));
        Assert.True(WatchdogChecks.MayExtend(view, s_softdog, s_timeout));
        feeder.ExtendForRestart();
        Assert.Equal(s_timeout, feeder.Timeout);
        Assert.True(feeder.TryFeed(view with { SinceContact = TimeSpan.FromSeconds(34) }));
        Assert.False(feeder.TryFeed(view with { SinceContact = TimeSpan.FromSeconds(35) }));
    }

    [Fact]
    public void A_missing_device_is_named_by_the_check_and_by_the_daemon()
    {
        var settings = new Ha.Daemon.Settings.NodeSettings { Watchdog = "/nonexistent/watchdog" };
        var found = Ha.Daemon.Hosting.HostWatchdog.CheckDevice(settings, "node.conf", WatchdogDrivers.OfHost);
        Assert.Equal("HA3104", Assert.Single(found).Code);
        var error = Assert.Throws<IOException>(
            () => Ha.Daemon.Hosting.HostWatchdog.Of(settings, "boot", _ => false, _ => { }));
        Assert.Contains("correct the 'watchdog' setting in node.conf", error.Message, StringComparison.Ordinal);
    }

    private sealed class Counted : IWatchdog
    {
        public TimeSpan Timeout { get; set; } = s_timeout;

        public int Pats { get; private set; }

        public int Disarms { get; private set; }

        public void Feed() => Pats++;

        public bool TrySetTimeout(TimeSpan timeout)
        {
            Timeout = timeout;
            return true;
        }

        public void Disarm() => Disarms++;

        public void Dispose()
        {
        }
    }
}
