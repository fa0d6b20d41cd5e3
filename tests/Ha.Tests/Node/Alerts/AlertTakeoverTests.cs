using Ha.Actors.Replication;
using Ha.Daemon.Alerts;
using Ha.Health.Alerts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Tests.Node.Alerts;

/// <summary>Two nodes that hear the same log, and receivers that are dead for a while: each event arrives once.
/// </summary>
public sealed partial class AlertTakeoverTests
{
    [Fact]
    public void Alertmanager_gets_a_condition_again_until_it_ends()
    {
        var alert = new Alert { Id = "am", Path = Alert.Alertmanager, Recipients = ["am"], Events = [Alert.Conditions] };
        var ending = new ConditionRecord("disk-full/n1", "disk-full", "n1", "n1", "warning", 1, "", "ending", "");
        int Count(string text) => _receivers.Of("am").Count(one => one == text);
        _cib = _cib with { Configuration = _cib.Configuration with { Alerts = [alert] } };
        Commit(Epoch("n1", "n1", "n2"));
        Commit(ending.Store(_cib.Configuration), (ending with { Key = "other", Text = "lasting" }).Store(_cib.Configuration));
        Until(() => PassMinute() && Count("WARNING: ending") >= 3);

        Commit(ending.Remove(_cib.Configuration));
        Until(() => Count("RESOLVED: ending") >= 1);
        var (ended, lasting) = (Count("WARNING: ending"), Count("WARNING: lasting"));
        Pass(TimeSpan.Zero, () => Count("RESOLVED: ending") >= 2);
        Until(() => PassMinute() && Count("WARNING: lasting") >= lasting + 2);
        Assert.Equal(ended, Count("WARNING: ending"));

        bool PassMinute()
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            return true;
        }
    }

    [Fact]
    public void A_receiver_that_is_dead_for_ten_minutes_gets_each_event_once_and_holds_up_no_other()
    {
        Commit(Epoch("n1", "n1", "n2"));
        Pass(TimeSpan.FromSeconds(1), () => _receivers.Count("http://x") == 2);
        _receivers.Dead.Add("http://x");
        for (var number = 0; number < 20; number++)
        {
            Commit(Failure(number));
            Pass(TimeSpan.FromSeconds(30), () => _receivers.Count("ana@x") == 3 + number);
        }

        Assert.Equal(2, _receivers.Count("http://x"));
        _receivers.Dead.Clear();
        Pass(TimeSpan.FromMinutes(1), () => _receivers.Count("http://x") == 22);
        Assert.Equal(_receivers.Of("ana@x"), _receivers.Of("http://x"));
        Assert.Equal(
            [
                "alert chat: delivery failed (dead). Retrying for up to 20 min.", "alert chat: delivery succeeded after retrying",
            ],
            Log());
    }

    [Fact]
    public void Whoever_takes_over_goes_on_where_the_lost_one_was()
    {
        Commit(Epoch("n1", "n1", "n2"));
        Pass(TimeSpan.FromSeconds(1), () => _receivers.Count("ben@x") == 2);
        _receivers.Dead.Add("ben@x");
        Commit(Failure(1));
        var last = Commit(Failure(2));
        Pass(TimeSpan.FromSeconds(1), () => IsMarked(last));
        Pass(TimeSpan.FromMinutes(5), () => true);

        // The host dies with what it had still to tell; then its receiver comes back.
        PowerOff("n1");
        _receivers.Dead.Clear();
        Commit(Epoch("n2", "n2"));
        Pass(TimeSpan.FromSeconds(1), () => _receivers.Count("ben@x") == 5);
        Pass(TimeSpan.FromMinutes(2), () => true);
        Assert.Equal(
            ["n1 is a member", "n2 is a member", "start of a1 on n2: no", "start of a2 on n2: no", "n1 is lost"],
            _receivers.Of("ben@x"));
        Assert.Equal(_receivers.Of("ben@x"), _receivers.Of("ana@x"));
        Assert.Equal(_receivers.Of("ben@x"), _receivers.Of("http://x"));
    }

    [Fact]
    public void Who_was_started_anew_knows_from_its_log_what_the_others_had_still_to_tell()
    {
        Commit(Epoch("n1", "n1", "n2"));
        Pass(TimeSpan.FromSeconds(1), () => _receivers.Count("http://x") == 2);
        _receivers.Dead.Add("http://x");
        var last = Commit(Failure(1));
        Pass(TimeSpan.FromSeconds(1), () => IsMarked(last));
        PowerOff("n1");
        Commit(Epoch("n2", "n2"));
        Commit(Failure(2));
        PowerOn("n1");
        last = Commit(Epoch("n2", "n1", "n2"));
        Pass(TimeSpan.FromSeconds(2), () => IsMarked(last, "n2"));

        // Whoever was there all the time goes, too.
        PowerOff("n2");
        Commit(Epoch("n1", "n1"));
        _receivers.Dead.Clear();
        Pass(TimeSpan.FromMinutes(2), () => _receivers.Count("http://x") == 7);
        Pass(TimeSpan.FromMinutes(2), () => true);
        Assert.Equal(
            [
                "n1 is a member", "n2 is a member", "start of a1 on n2: no", "n1 is lost", "start of a2 on n2: no",
                "n1 is a member", "n2 is lost",
            ],
            _receivers.Of("http://x"));
        Assert.Equal(_receivers.Of("http://x"), _receivers.Of("ana@x"));
    }

    [Fact]
    public void What_waits_outlives_a_power_cut_of_all_hosts()
    {
        Commit(Epoch("n1", "n1", "n2"));
        Pass(TimeSpan.FromSeconds(1), () => _receivers.Count("http://x") == 2);
        _receivers.Dead.Add("http://x");
        var last = Commit(Failure(1));
        Pass(TimeSpan.FromSeconds(1), () => IsMarked(last));
        PowerOff("n1");
        PowerOff("n2");
        PowerOn("n1");
        PowerOn("n2");
        _receivers.Dead.Clear();
        Commit(Epoch("n2", "n1", "n2"));
        Commit(Failure(2));
        Pass(TimeSpan.FromMinutes(2), () => _receivers.Of("http://x").Contains("start of a2 on n2: no"));
        Pass(TimeSpan.FromMinutes(2), () => true);
        Assert.Single(_receivers.Of("http://x"), "start of a1 on n2: no");
        Assert.Equal(_receivers.Of("ana@x"), _receivers.Of("http://x"));
    }

    [Fact]
    public void What_waits_is_known_beyond_the_log_from_the_history()
    {
        Commit(Epoch("n1", "n1", "n2"));
        Pass(TimeSpan.FromSeconds(1), () => _receivers.Count("http://x") == 2);
        _receivers.Dead.Add("http://x");
        var last = Commit(Failure(1));
        Pass(TimeSpan.FromSeconds(1), () => IsMarked(last));
        for (var round = 0; round < 3; round++)
        {
            Commit([.. Enumerable.Range(0, 200).Select(number => new CibChange.SetAttribute("n1", "load", $"{number}", false, ""))]);
            Commit(Failure(2 + round));
            PowerOff("n1");
            Commit(Epoch("n2", "n2"));
            PowerOn("n1", 3);

            // It has no time to say how far it is.
            Commit(Epoch("n2", "n1", "n2"));
            PowerOff("n2");
            Commit(Epoch("n1", "n1"));
            PowerOn("n2", 3);
            last = Commit(Epoch("n1", "n1", "n2"));
            Pass(TimeSpan.FromSeconds(2), () => IsMarked(last));
        }

        _receivers.Dead.Clear();
        Pass(TimeSpan.FromMinutes(2), () => _receivers.Count("http://x") == 18);
        Pass(TimeSpan.FromMinutes(2), () => true);
        Assert.Equal(
            [
                "n1 is a member", "n2 is a member", "start of a1 on n2: no",
                .. Enumerable.Range(2, 3).SelectMany(number => (string[])
                    [$"start of a{number} on n2: no", "n1 is lost", "n1 is a member", "n2 is lost", "n2 is a member"]),
            ],
            _receivers.Of("http://x"));
    }

    [Fact]
    public void What_waits_goes_by_the_settings_of_now()
    {
        var wrong = new Alert
        {
            Id = "ops", Path = Alert.Mail, Recipients = ["ana@x", "ben@x"],
            Parameters = ValueMap<string>.Of([new("server", "wrong")]),
        };
        Commit(new CibChange.SetConfiguration(Configuration.Empty with { Alerts = [wrong] }, "", null, ""));
        Commit(Epoch("n1", "n1"));
        Eventually.True(() => Log().Count == 2);
        Assert.Equal(0, _receivers.Count("ana@x"));
        var right = wrong with { Recipients = ["ana@x"], Parameters = default };
        Commit(new CibChange.SetConfiguration(Configuration.Empty with { Alerts = [right] }, "", null, ""));
        Pass(TimeSpan.FromSeconds(10), () => _receivers.Count("ana@x") == 1);
        Assert.Equal(0, _receivers.Count("ben@x"));
    }

    [Fact]
    public void Who_left_in_order_has_told_everything_itself()
    {
        Commit(Epoch("n1", "n1", "n2"));
        var last = Commit(Failure(1));
        Pass(TimeSpan.FromSeconds(1), () => DeliveryCursor.Of(_cib.Status.Find("n1")!) is { LaggingPositions.Count: 0 } mark && mark.DefaultPosition == AlertEntry.EndOf(last));
        Pass(TimeSpan.FromSeconds(1), () => !_desks["n1"].IsFlushing);
        Commit(new CibChange.LeaveNode("n1", _time.GetUtcNow().ToUnixTimeSeconds()));
        PowerOff("n1");
        Commit(Epoch("n2", "n2"));
        Pass(TimeSpan.FromSeconds(1), () => _receivers.Count("ana@x") == 4);
        Pass(TimeSpan.FromSeconds(10), () => true);
        Assert.Equal(["n1 is a member", "n2 is a member", "start of a1 on n2: no", "n1 left the cluster cleanly"], _receivers.Of("ana@x"));
    }

    [Fact]
    public void A_coordinator_that_is_cut_off_tells_nothing_that_another_tells()
    {
        Commit(Epoch("n1", "n1", "n2"));
        Pass(TimeSpan.FromSeconds(1), () => _receivers.Count("ben@x") == 2);
        _receivers.Dead.Add("ben@x");
        var last = Commit(Failure(1));
        Pass(TimeSpan.FromSeconds(1), () => IsMarked(last));
        var alone = _desks["n1"];
        var (before, known) = Cut("n1");
        alone.OnCommitted(
            before, new ReplicaView("n1", before, new EpochState.Inactive("cut", false, TimeSpan.Zero), known, []), [],
            _time.GetUtcNow());
        Commit(Epoch("n2", "n2"));
        _receivers.Dead.Clear();
        Pass(TimeSpan.FromMinutes(2), () => _receivers.Count("ben@x") == 4);

        // It comes back, and hears what happened meanwhile.
        lock (_desks)
        {
            alone.OnCommitted(before, ViewOf("n1"), _past.Skip((int)known).ToValueList(), _time.GetUtcNow());
        }

        Pass(TimeSpan.FromMinutes(2), () => true);
        alone.Dispose();
        Assert.Equal(["n1 is a member", "n2 is a member", "start of a1 on n2: no", "n1 is lost"], _receivers.Of("ben@x"));
        Assert.Equal(_receivers.Of("ben@x"), _receivers.Of("ana@x"));
    }

    [Fact]
    public void What_is_too_old_is_lost_and_said_to_be()
    {
        Commit(Epoch("n1", "n1"));
        Pass(TimeSpan.FromSeconds(1), () => _receivers.Count("http://x") == 1);
        _receivers.Dead.Add("http://x");
        Commit(Failure(0), Failure(1), Failure(2));
        Pass(TimeSpan.FromMinutes(21), () => Log().Contains("alert chat: delivery failed (dead). Giving up on the alert for this event: start of a0 on n2: no"));
        Until(() => _desks["n1"].Counts.Single(count => count.Alert == "chat") is { Delivered: 1, Lost: > 0 } counts
            && counts.Lost + counts.Waiting == 3);
    }

    [Fact]
    public void What_is_too_much_for_a_node_without_a_history_is_lost_and_said_to_be()
    {
        PowerOff("n1");
        _hasHistory = false;
        PowerOn("n1");
        Commit(Epoch("n1", "n1"));
        Until(() => _receivers.Count("http://x") == 1);
        _receivers.Dead.Add("http://x");
        Commit(Failure(0));
        Until(() => Log().Count == 1);
        Commit([.. Enumerable.Repeat(Failure(1), AlertBacklog.Limit + 3)]);
        _receivers.Dead.Clear();
        Pass(TimeSpan.FromSeconds(10), () => _receivers.Count("http://x") == 2 + AlertBacklog.Limit);
        Assert.Contains("alert chat: some alerts may not have been sent, because events are missing from this node's history. Run 'ha events' on another node to see the missing events.", Log());
    }

    [Fact]
    public void A_coordinator_that_hands_over_is_waited_for()
    {
        Commit(Epoch("n1", "n1", "n2"), Report("n1"), Report("n2"), Failure(1));
        Until(() => s_recipients.All(recipient => _receivers.Count(recipient) == 3));

        // No time passes: nothing of that is marked yet.
        Commit(Epoch("n2", "n1", "n2"), Failure(2));
        Until(() => s_recipients.All(recipient => _receivers.Of(recipient).Contains("start of a2 on n2: no")));
        Assert.All(s_recipients, recipient => Assert.Equal(4, _receivers.Count(recipient)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Each_event_of_a_night_arrives_once_and_in_order(int seed)
    {
        var random = new Random(seed);
        var coordinator = "n1";
        List<string> expected = ["n1 is a member", "n2 is a member"];
        _receivers.Dead.Add("ben@x");
        Commit(Epoch("n1", "n1", "n2"), Report("n1"), Report("n2"));
        for (var round = 0; round < 25; round++)
        {
            var (goes, stays) = random.Next(2) == 0 ? ("n1", "n2") : ("n2", "n1");
            var last = Commit(Failure(round));
            expected.AddRange([$"start of a{round} on n2: no", $"{goes} is lost", $"{goes} is a member"]);
            Until(() => _receivers.Count("ana@x") >= expected.Count - 2 && _receivers.Count("http://x") >= expected.Count - 2);
            if (random.Next(2) == 0)
            {
                expected[^2] = $"{goes} left the cluster cleanly";
                Commit(new CibChange.LeaveNode(goes, 1));
                await _desks[goes].Leave();
            }
            else
            {
                Pass(TimeSpan.Zero, () => DeliveryCursor.Of(_cib.Status.Find(coordinator)) is { } mark
                    && mark.DefaultPosition == AlertEntry.EndOf(last) && mark.LaggingPositions.Count <= 1);
            }

            PowerOff(goes);
            coordinator = stays;
            last = Commit(Epoch(stays, stays) with { FenceBasis = [goes] });
            Pass(TimeSpan.Zero, () => DeliveryCursor.Of(_cib.Status.Find(stays))?.DefaultPosition >= AlertEntry.EndOf(
                last));
            PowerOn(goes, random.Next(10));
            Commit(Epoch(stays, "n1", "n2"), Report(goes));
        }

        _receivers.Dead.Clear();
        Pass(TimeSpan.FromMinutes(2), () => s_recipients.All(one => _receivers.Count(one) >= expected.Count));
        Assert.All(s_recipients, recipient => Assert.Equal(expected, _receivers.Of(recipient)));
    }

    [Fact]
    public void Of_attributes_only_those_are_told_that_somebody_asked_for()
    {
        var alert = new Alert { Id = "a", Path = "/x", Events = ["attributes"], Attributes = ["pingd"] };
        var told = new[] { "pingd", "other", DeliveryCursor.Attribute }
            .SelectMany(name => AlertChecks.Of(
                new CibChange.SetAttribute("n1", name, "1", false, ""), Status.Empty, Status.Empty))
            .Where(happened => AlertChecks.IsSubscribed(alert, happened)).Select(happened => happened.Details["attribute_name"]);
        Assert.Equal(["pingd"], told);
    }
}
