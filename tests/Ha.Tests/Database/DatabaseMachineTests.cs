using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Mariadb.Data;
using Ha.Mariadb.Server;
using Ha.Mariadb.Settings;

namespace Ha.Tests.Database;

/// <summary>Single decisions of the database machine, on n2. <see cref="StoreWorldTests"/> covers sequences.</summary>
public sealed class DatabaseMachineTests
{
    private static readonly SyncRecord s_record = new(7, 9, "n1", ["n2", "n3"], 1, new WalPosition(3, 100));
    private static readonly ClusterView s_cluster = new("db", "n2", s_record, ["n1", "n2", "n3"], ["n1", "n2", "n3"]) { IsPrimaryUp = true };
    private static readonly ServerView s_replica = new(
        ServerPhase.Up) { Identity = 9, Position = new WalPosition(3, 200) };
    private static readonly DatabaseState s_standby = DatabaseMachine.Enter(
        new DatabaseState(), ServerRole.Standby, default);

    [Fact]
    public void A_replica_is_degraded_until_it_acknowledges_commits()
    {
        Assert.Contains("does not replicate from n1", Step(s_replica).Problem, StringComparison.Ordinal);
        Assert.Contains("not a synchronous standby yet", Step(s_replica with { IsReplicating = true }).Problem, StringComparison.Ordinal);
        Assert.Equal("", Step(s_replica with { IsReplicating = true, IsAcknowledging = true }).Problem);
        Assert.Equal("no replica is ready to be promoted, so a failover is not possible now", ReadinessRules.FailoverRisk(s_cluster with { Self = "n1" }));
        Assert.Equal("", ReadinessRules.FailoverRisk(s_cluster with { Self = "n1", Scores = [("n2", 500), ("n3", 499)] }));
    }

    [Theory]
    [InlineData(true, 500, "")]
    [InlineData(true, 0, "no replica is ready")]
    [InlineData(false, 500, "commits do not wait")]
    public void Only_configured_asynchronous_replication_is_no_warning(bool isConfigured, int score, string warning)
    {
        var policy = new DatabasePolicy { IsAsynchronous = isConfigured, MaxLoss = 1000 };
        var cluster =
            s_cluster with { Self = "n1", Record = s_cluster.Record! with { Needed = 0 }, Scores = [("n2", score)] };
        Assert.Equal(warning, string.Join(' ', ReadinessRules.UnchosenRisk(policy, cluster).Split(' ').Take(4)));
    }

    [Fact]
    public void A_replica_that_the_promotion_did_not_check_is_not_cleared_by_a_moment_of_streaming()
    {
        var cluster = s_cluster with { UncheckedAfter = new WalPosition(2, 100) };
        var streaming = s_replica with { IsReplicating = true, MayFindMoreLog = true };
        Assert.Equal(DatabaseAction.MarkChecked, Step(streaming, cluster).Action);
        Assert.NotEqual(DatabaseAction.MarkChecked, Step(streaming with { MayStillDiverge = true }, cluster).Action);
    }

    [Fact]
    public void Data_is_replaced_only_with_a_primary_room_and_permission()
    {
        var diverged = s_replica with { Divergence = new Divergence("error 1062") };
        Assert.Equal(DatabaseAction.Clone, Step(diverged).Action);
        Assert.Equal(DatabaseAction.Wait, Step(diverged, s_cluster with { IsPrimaryUp = false }).Action);
        Assert.Equal(DatabaseAction.Hold, Step(diverged with { HasRoomForCopy = false }).Action);
        Assert.Equal(DatabaseAction.Hold, Step(diverged with { Identity = 8 }).Action);
        Assert.Equal(
            DatabaseAction.Hold, Step(diverged, s_cluster with { UncheckedAfter = new WalPosition(2, 100) }).Action);
        Assert.Equal(
            DatabaseAction.Hold, Step(diverged, policy: new DatabasePolicy { Rejoin = RejoinPolicy.None }).Action);
        Assert.True(Step(diverged with { Identity = 8 }, s_cluster with { Request = "reclone" }) is { Action: DatabaseAction.Clone, PinsOldData: true });
    }

    [Theory, InlineData(59, 1), InlineData(60, 4), InlineData(3600, 6)]
    public void The_same_error_gets_another_copy_if_the_last_one_has_helped(int healthySeconds, int copies)
    {
        var (state, now, policy, count) = (s_standby, TimeSpan.Zero, new DatabasePolicy(), 0);
        var (broken, healthy) = (s_replica with { Divergence = new("error 1062") }, s_replica with { IsReplicating = true });
        for (; count < 6; count++)
        {
            (state, var decision) = DatabaseMachine.Step(policy, state, s_cluster, broken, now);
            if (decision.Action != DatabaseAction.Clone)
            {
                break;
            }

            state = DatabaseMachine.Finish(state, decision, RepairResult.Done, now);
            (state, _) = DatabaseMachine.Step(policy, state, s_cluster, healthy, now);
            now += TimeSpan.FromSeconds(healthySeconds);
            (state, _) = DatabaseMachine.Step(policy, state, s_cluster, healthy, now);
        }

        Assert.Equal(copies, count);
    }

    [Fact]
    public void A_copy_that_fails_twice_in_the_same_way_is_not_tried_again()
    {
        var (state, empty) = (s_standby, new ServerView(ServerPhase.Down) { NeedsFirstCopy = true });
        var actions = new List<DatabaseAction>();
        foreach (var second in (int[])[0, 1, 6, 12, 600])
        {
            var now = TimeSpan.FromSeconds(second);
            (state, var decision) = DatabaseMachine.Step(new DatabasePolicy(), state, s_cluster, empty, now);
            actions.Add(decision.Action);
            state = decision.Action == DatabaseAction.Clone
                ? DatabaseMachine.Finish(state, decision, new RepairResult($"bad page {second}"), now) : state;
        }

        Assert.Equal([DatabaseAction.Clone, DatabaseAction.Wait, DatabaseAction.Clone, DatabaseAction.Hold,
            DatabaseAction.Hold], actions);
    }

    [Fact]
    public void A_server_that_exits_at_every_start_fails_with_its_last_error()
    {
        var decision = Step(new ServerView(ServerPhase.Down) { Identity = 9, Problem = "bad key" }, state: s_standby with { Launches = 3 });
        Assert.Equal((OcfExit.Failed, "the server exited during startup: bad key"), MonitorRules.OfStopped(s_standby, decision, isDiskFull: false));
    }

    [Fact]
    public void A_lagging_replica_ranks_lower_and_serves_no_reads()
    {
        var policy = new DatabasePolicy { MaxLag = TimeSpan.FromSeconds(5) };
        var blocked = s_replica with { IsReplicating = true, IsAcknowledging = true, Progress = (200, 150) };
        var (state, first) = DatabaseMachine.Step(policy, s_standby, s_cluster, blocked, TimeSpan.FromSeconds(1));
        var (_, later) = DatabaseMachine.Step(policy, state, s_cluster, blocked, TimeSpan.FromSeconds(8));
        Assert.Equal((500, true, TimeSpan.Zero), (first.Score, first.IsReadable, first.Lag));
        Assert.Equal((400, false, TimeSpan.FromSeconds(7)), (later.Score, later.IsReadable, later.Lag));
        Assert.False(Step(blocked, s_cluster with { ServesNoReads = true }).IsReadable);
        Assert.Equal(PromotionScoreRules.Excluded, Step(blocked, s_cluster with { NeverPromotes = true }).Score);
    }

    [Fact]
    public void Only_unpinned_copies_expire()
    {
        Assert.Equal(["1", "3"], RepairRules.Expired(["4", "1", "2-pinned", "3"], needsRoom: false));
        Assert.Equal(["1", "3", "4"], RepairRules.Expired(["4", "1", "2-pinned", "3"], needsRoom: true));
    }

    [Fact]
    public void A_stop_gets_most_of_its_timeout_and_a_kill_is_reported()
    {
        Assert.Equal(TimeSpan.FromSeconds(50), MonitorRules.GraceOf(TimeSpan.FromSeconds(60)));
        Assert.Equal(OcfExit.Failed, MonitorRules.OfDemotion(StopOutcome.TimedOut).Code);
        Assert.Contains("was killed", MonitorRules.OfStop(StopOutcome.TimedOut).Warning, StringComparison.Ordinal);
    }

    [Fact]
    public void A_replica_does_not_count_as_in_the_new_era_before_it_reaches_the_promotion()
    {
        Assert.Equal(new WalPosition(2, 50), s_record.Comparable(new WalPosition(3, 50)));
        Assert.Equal(new WalPosition(3, 100), s_record.Comparable(new WalPosition(3, 100)));
    }

    [Theory]
    [InlineData(DataTrust.Complete, "9 3:0/64 rest")]
    [InlineData(DataTrust.Restarted, "9 3:0/64 restarted")]
    [InlineData(DataTrust.Partial, "0 3:0/64 partial-9")]
    public void A_report_has_a_text_that_the_previous_release_does_not_overrate(DataTrust trust, string text)
    {
        var report = new DataReport("n2", 9, new WalPosition(3, 100), IsAtRest: true) { Trust = trust };
        Assert.Equal((text, report), (report.Text, DataReport.Parse("n2", text)));
    }

    [Fact]
    public void An_accepted_loss_applies_to_one_resource_and_one_record()
    {
        var cluster = new MemoryCluster("n1");
        foreach (var name in (string[])["redis-record-a", "redis-record-b"])
        {
            cluster.SetOption(name, s_record.Text);
        }

        AcceptedLoss? Of(string resource) => new InstanceFacts(cluster.Of("n1"), resource, "redis").AcceptedLoss;
        cluster.SetOption("redis-accept-loss-a", "7");
        Assert.Equal((new AcceptedLoss(7, null), null), (Of("a"), Of("b")));
        cluster.SetOption("redis-record-a", (s_record with { Serial = 8 }).Text);
        Assert.Null(Of("a"));
    }

    [Theory]
    [InlineData("Error 'Operation failed' on query. Default database: ''. Query: 'create user a identified by 'secret''", "Error 'Operation failed' on query. Default database: ''")]
    [InlineData("Could not execute Write_rows_v1 event on table d.t; Duplicate entry 'ann@example.org' for key 'mail'", "Could not execute Write_rows_v1 event on table d.t; Duplicate entry for key 'mail'")]
    [InlineData("Syntax error near 'identified by 'secret'' at line 1", "Syntax error near at line 1")]
    [InlineData("Syntax error near 'identified by 'a secret that the server has trunc", "Syntax error near")]
    public void A_replication_error_is_shown_without_data(string error, string expected)
    {
        Assert.Equal(expected, ServerDialect.WithoutData(error));
        Assert.Equal([expected], MariadbDataDirectory.ErrorsOfLastRun([$"10:00:00 5 [ERROR] {error}"]));
    }

    [Theory]
    [InlineData("--binlog_do_db=blog", "binlog_do_db excludes")]
    [InlineData("--replicate-ignore-table=a.b", "replicate_ignore_table makes")]
    [InlineData("--innodb_log_group_home_dir=/srv/redo", "the server's configuration sets innodb-log-group-home-dir")]
    [InlineData("--innodb_log_group_home_dir=./", "")]
    public void Options_that_lose_data_are_found(string option, string expected)
    {
        var settings = MariadbSettings.Read([]).Settings!;
        var found = string.Concat(MariadbInspection.Options(settings, [option]).Select(finding => finding.Text))
            + ServerDialect.Mysql.CheckCopySupport(settings, [option]);
        Assert.StartsWith(expected, found, StringComparison.Ordinal);
        Assert.Equal(expected.Length == 0, found.Length == 0);
    }

    [Fact]
    public void Another_data_directory_in_the_configuration_is_found()
    {
        var other = Directory.CreateTempSubdirectory("ha-other");
        other.CreateSubdirectory("mysql");
        string Of(string data) => MariadbInspection.OtherDataDirectory(
            MariadbSettings.Read(ValueMap<string>.Of([new("datadir", data)])).Settings!, [$"--datadir={other.FullName}/"]);
        var (different, same) = (Of("/nowhere"), Of(other.FullName));
        other.Delete(recursive: true);
        Assert.Contains(other.FullName, different, StringComparison.Ordinal);
        Assert.Equal("", same);
    }

    [Fact]
    public void A_password_that_MariaDB_cannot_use_and_the_account_root_are_refused()
    {
        var settings = MariadbSettings.Read(ValueMap<string>.Of([new("replication_password", new string('x', 97))])).Settings!;
        Assert.Contains("96 bytes", ServerDialect.Mariadb.CheckVersion(new Version(10, 11, 18), settings), StringComparison.Ordinal);
        Assert.StartsWith("a database server must not run as root", ServerAccount.Find("root").Error, StringComparison.Ordinal);
    }

    private static DatabaseDecision Step(
        ServerView server, ClusterView? cluster = null, DatabasePolicy? policy = null, DatabaseState? state = null) =>
        DatabaseMachine.Step(policy ?? new DatabasePolicy(), state ?? s_standby, cluster ?? s_cluster, server, default)
            .Decision;
}
