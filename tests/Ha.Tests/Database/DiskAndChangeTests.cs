using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.Records;
using Ha.Postgres.Replication;

namespace Ha.Tests.Database;

/// <summary>Single decisions about full disks, failed promotions and changes of the shared settings.</summary>
public sealed class DiskAndChangeTests
{
    private const long Gibibyte = 1L << 30;

    private static readonly SyncRecord s_record = new(7, 9, "n1", ["n2"], 1, new WalPosition(3, 100));
    private static readonly DatabasePolicy s_goesOn = new() { MayWriteAlone = true };
    private static readonly ClusterView s_primary =
        new("db", "n1", s_record, ["n1", "n2"], ["n1", "n2"]) { IsPrimaryUp = true, Scores = [("n2", 500)] };

    private static readonly ServerView s_replica = new(ServerPhase.Up)
    {
        Identity = 9, Position = new WalPosition(3, 200), IsReplicating = true, IsAcknowledging = true,
    };

    private static readonly ServerView s_full = s_replica with
    {
        IsWritable = true, Disk = new DiskUse("/data", 0), WriteError = "a write to /data fails",
    };

    [Theory, InlineData(true, DatabaseAction.Wait), InlineData(false, DatabaseAction.Rewind)]
    public void A_rewind_waits_for_room(bool isFull, DatabaseAction expected) => Assert.Equal(
        expected,
        RepairRules.Repair(
            new() { Rejoin = RejoinPolicy.Clone }, new DatabaseState(), s_primary with { Self = "n2" },
            isFull ? s_full : s_replica, new Divergence("it has diverged") { CanRewind = true }, TimeSpan.Zero).Action);

    [Theory, InlineData(true, true, false), InlineData(true, false, true), InlineData(false, true, true)]
    public void A_primary_that_may_have_gone_on_alone_is_replaced_only_with_accept_loss(
        bool isUnfenced, bool goesOn, bool isPromoted)
    {
        var cluster = new ClusterView("db", "n2", s_record, ["n1", "n2"], ["n2"]) { IsUnfenced = isUnfenced };
        var view = new PromotionView(
            cluster, DatabaseMachine.ReportOf(cluster, s_replica), new() { MayWriteAlone = goesOn });
        Assert.Equal(isPromoted, PromotionChecks.Decide(view) is PromotionAnswer.Yes);
        Assert.IsType<PromotionAnswer.Yes>(
            PromotionChecks.Decide(view with { Cluster = cluster with { Final = s_replica.Position } }));
    }

    [Theory]
    [InlineData(500, true, 1, PromotionScoreRules.HandingOver, "A replica that has room takes over")]
    [InlineData(50, true, 1, PromotionScoreRules.Primary, "no replica both has room")]
    [InlineData(500, true, 0, PromotionScoreRules.Primary, "is sure to have every commit")]
    [InlineData(500, false, 1, PromotionScoreRules.Primary, "the commits of its successor would wait")]
    public void A_primary_that_cannot_write_is_down_and_hands_over_only_if_that_helps(
        int replicaScore, bool goesOn, int needed, int score, string text)
    {
        var cluster = s_primary with { Scores = [("n2", replicaScore)], Record = s_record with { Needed = needed } };
        var steps = Run(new DatabasePolicy { MayWriteAlone = goesOn }, ServerRole.Primary, cluster, s_full, 0, 4, 5);
        Assert.All(steps[..2], one => Assert.Equal((PromotionScoreRules.Primary, null), (one.Score, one.Finding)));
        Assert.Equal((score, Finding.WritesBlocked), (steps[2].Score, steps[2].Finding?.Code));
        Assert.Contains(text, steps[2].Finding!.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", PromotionScoreRules.HandingOver), InlineData("unready", PromotionScoreRules.Primary)]
    [InlineData("firewalled", PromotionScoreRules.Primary)]
    public void A_primary_that_no_client_reaches_is_down_and_hands_over_to_a_ready_replica(string replica, int score)
    {
        var cluster = s_primary with { Unready = replica == "unready" ? [("n2", "it does not listen")] : [] };
        var server = s_replica with
        {
            IsWritable = true, WhyUnreachable = "it does not listen", RejectedBy = replica == "firewalled" ? ["n2"] : [],
        };
        var steps = Run(new DatabasePolicy(), ServerRole.Primary, cluster, server, 0, 14, 15);
        Assert.Equal((PromotionScoreRules.Primary, null), (steps[1].Score, steps[1].Finding));
        Assert.Equal((score, Finding.WritesBlocked), (steps[2].Score, steps[2].Finding?.Code));
    }

    [Theory, InlineData(true, DatabaseAction.Launch), InlineData(false, DatabaseAction.FallBack)]
    public void Starts_that_failed_on_a_full_disk_do_not_count_against_new_settings(bool wasFull, DatabaseAction next)
    {
        var (cluster, down) = (s_primary with { Self = "n2" }, new ServerView(ServerPhase.Down) { Identity = 9 });
        var state = new DatabaseState { Role = ServerRole.Standby, Launches = 3 };
        var first = wasFull ? down with { Disk = s_full.Disk } : down;
        (state, _) = DatabaseMachine.Step(s_goesOn, state, cluster, first, At(0));
        var later = down with { HasUntriedSettings = true };
        Assert.Equal(next, DatabaseMachine.Step(s_goesOn, state, cluster, later, At(9)).Decision.Action);
    }

    [Theory, InlineData("n1", false), InlineData("n2", true)]
    public void No_loss_is_suggested_while_the_last_primary_only_lacks_room(string full, bool suggestsLoss)
    {
        var cluster = s_primary with
        {
            Self = "n2", IsPrimaryUp = false, Scores = [], Record = s_record with { Needed = 0, SyncStandbys = [] },
            Unready = [(full, s_full.DiskWarning)],
        };
        var note = Assert.Single(Run(s_goesOn, ServerRole.Standby, cluster, s_replica, 0)[0].Notes);
        Assert.Equal(
            (suggestsLoss, !suggestsLoss),
            (note.Contains("accept-loss", StringComparison.Ordinal), note.Contains("Free some space", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(ServerPhase.Up, false, true), InlineData(ServerPhase.Silent, false, false)]
    [InlineData(ServerPhase.Silent, true, true)]
    public void A_replica_is_stuck_unless_it_is_still_starting(ServerPhase phase, bool refusesLogin, bool isStuck)
    {
        var server = s_replica with { Phase = phase, IsReplicating = false, RefusesLogin = refusesLogin };
        var steps = Run(s_goesOn, ServerRole.Standby, s_primary with { Self = "n2" }, server, 0, 4, 5);
        Assert.Equal([null, null, isStuck ? Finding.NotReplicating : null], steps.Select(step => step.Finding?.Code));
    }

    [Fact]
    public void A_primary_that_can_still_write_hands_over_without_being_down()
    {
        var last = Run(s_goesOn, ServerRole.Primary, s_primary, s_full with { WriteError = "" }, 0, 5)[^1];
        Assert.Equal((PromotionScoreRules.HandingOver, null), (last.Score, last.Finding));
    }

    [Theory]
    [InlineData(20, PromotionScoreRules.Primary)]
    [InlineData(700, PromotionScoreRules.HandingOver)]
    public void A_primary_that_got_its_role_back_pauses_before_it_hands_over_again(int seconds, int score)
    {
        var state = new DatabaseState
        {
            Role = ServerRole.Primary, HandedOverAt = At(5), RoleSince = At(8), UnwritableSince = At(8),
        };
        Assert.Equal(score, DatabaseMachine.Step(s_goesOn, state, s_primary, s_full, At(seconds)).Decision.Score);
    }

    [Fact]
    public void A_replica_that_is_short_of_space_is_the_last_choice_and_no_target()
    {
        var low = s_replica with { Disk = new DiskUse("/data", DiskUse.LowBytes - 1) };
        var decision = Run(s_goesOn, ServerRole.Standby, s_primary with { Self = "n2" }, low, 0)[0];
        Assert.Equal(50, decision.Score);
        Assert.StartsWith("the disk of /data is full (less than 64 MiB", decision.WhyUnready, StringComparison.Ordinal);
    }

    [Fact]
    public void Any_problem_that_lasts_makes_a_replica_no_target()
    {
        var broken = s_replica with { IsReplicating = false, Problem = "access denied" };
        var steps = Run(s_goesOn, ServerRole.Standby, s_primary with { Self = "n2" }, broken, 0, 4, 5);
        Assert.Equal(["", "", "access denied"], steps.Select(step => step.WhyUnready));
    }

    [Theory]
    [InlineData(7, 20, 1.0, 1, "within 30 minutes")]
    [InlineData(7, 10, 1.0, 1, "within 10 minutes")]
    [InlineData(7, 100, 1.0, 1, "")]
    [InlineData(61, 300, 1.0, 1, "within 6 hours")]
    [InlineData(61, 3000, 1.0, 1, "")]
    [InlineData(7, 100, 90.0, 6, "")]
    public void A_steady_trend_is_reported_with_the_time_that_is_left(
        int minutes, int freeGibibytes, double gibibytes, int everyMinutes, string expected)
    {
        var (state, server) = (new DatabaseState(), s_replica);
        for (var minute = 0; minute < minutes; minute++)
        {
            var free = freeGibibytes - (minute / everyMinutes * gibibytes);
            server = s_replica with { Disk = new DiskUse("/data", (long)(free * Gibibyte)) };
            state = DiskRules.Track(state, server, TimeSpan.FromMinutes(minute));
        }

        Assert.Equal(expected, DiskRules.Forecast(state, server).Split("full ")[^1].Split('.')[0]);
    }

    [Theory]
    [InlineData(29, 5)]
    [InlineData(30, 500)]
    public void A_candidate_that_has_failed_lets_the_others_go_first_for_a_while(int seconds, int score)
    {
        var state = DatabaseMachine.Enter(new DatabaseState { PromotionFailedAt = At(0) }, ServerRole.Standby, At(1));
        var cluster = s_primary with { Self = "n2", Scores = [] };
        Assert.Equal(score, DatabaseMachine.Step(s_goesOn, state, cluster, s_replica, At(seconds)).Decision.Score);
    }

    [Fact]
    public void A_record_is_restored_with_a_new_serial_unless_data_was_given_up()
    {
        var (before, yes) = (s_primary with { Self = "n2" }, new PromotionAnswer.Yes(""));
        var failed = s_record with { Serial = 8, Primary = "n2" };
        Assert.Equal(s_record with { Serial = 9 }, DatabaseMachine.RestoredRecord(before, failed, yes));
        Assert.Null(DatabaseMachine.RestoredRecord(before, failed, yes with { IsLossAccepted = true }));
        Assert.Null(DatabaseMachine.RestoredRecord(before with { MayBeOutdated = true }, failed, yes));
    }

    [Theory]
    [InlineData("n2", null, 0, true)]
    [InlineData("n3", null, 0, false)]
    [InlineData("n1", null, 19, false)]
    [InlineData("n1", "old", 0, false)]
    [InlineData("n1", "new", 0, true)]
    [InlineData("n1", null, 20, true)]
    public void One_replica_takes_a_change_first(string self, string? result, int waited, bool isDue)
    {
        var cluster = s_primary with
        {
            Self = self, Replicas = ["n3", "n2"], Changes = result is null ? [] : [("n2", ChangeResult.Parse(result))],
        };
        Assert.Equal(isDue, ChangeRules.IsDue(cluster, "new", At(waited)));
    }

    [Fact]
    public void A_rejection_stops_only_its_own_version()
    {
        var cluster = s_primary with { Changes = [("n2", ChangeResult.Parse("new no such file"))] };
        Assert.Equal("it failed on n2: no such file", ChangeRules.WhyStopped(cluster, "new"));
        Assert.Equal("", ChangeRules.WhyStopped(cluster, "newer"));
    }

    [Theory]
    [InlineData(0, 0, "n2,n3")]
    [InlineData(10, 0, null)]
    [InlineData(10, 5, "n2,n3")]
    public void A_standby_with_a_lower_priority_is_listed_only_if_commits_need_it(
        int priority, int stallSeconds, string? listed)
    {
        var view = new SyncView(
            "n1", new SyncRule(1, false), s_record, new SyncList(["n2"], 1), AppliedFrom: 100, At: 300,
            [new StandbyView("n2", true, 200, priority), new StandbyView("n3", true, 300)]) { Stall = At(stallSeconds) };
        var next = (SyncListMachine.Next(view) as SyncStep.Commit)?.Record;
        Assert.Equal(listed, next is null ? null : string.Join(',', next.SyncStandbys));
    }

    private static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);

    private static List<DatabaseDecision> Run(
        DatabasePolicy policy, ServerRole role, ClusterView cluster, ServerView server, params int[] seconds)
    {
        var (state, decisions) = (new DatabaseState { Role = role }, new List<DatabaseDecision>());
        foreach (var second in seconds)
        {
            (state, var decision) = DatabaseMachine.Step(policy, state, cluster, server, At(second));
            decisions.Add(decision);
        }

        return decisions;
    }
}
