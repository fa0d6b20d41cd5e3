using System.Buffers.Binary;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Mariadb.Replication;
using Ha.Postgres.Replication;
using Ha.Redis;

namespace Ha.Tests.Database;

/// <summary>The decisions about maintenance mode, and about data that is incomplete or may be newer, on n2.</summary>
public sealed class DatabaseSafetyTests
{
    private static readonly SyncRecord s_record = new(7, 9, "n1", ["n2", "n3"], 1, new WalPosition(3, 100));

    private static readonly ClusterView s_cluster =
        new("db", "n2", s_record, ["n1", "n2", "n3"], ["n1", "n2", "n3"]) { IsPrimaryUp = true };

    private static readonly ServerView s_replica =
        new(ServerPhase.Up) { Identity = 9, Position = new WalPosition(3, 200) };

    [Theory]
    [InlineData(DatabaseAction.Follow, "")]
    [InlineData(DatabaseAction.Launch, "the database server is not running, and will be started when maintenance mode ends")]
    [InlineData(DatabaseAction.Clone, "the data on n2 will be replaced with a copy of the primary's data when maintenance mode ends")]
    [InlineData(DatabaseAction.Rewind, "the data on n2 has diverged from the primary's, and will be rewound when maintenance mode ends")]
    [InlineData(DatabaseAction.Seal, "run 'ha db adopt db n2'")]
    [InlineData(DatabaseAction.Hold, "run 'ha db reclone db n2'")]
    public void Maintenance_mode_postpones_every_change_and_reports_it(DatabaseAction managed, string message)
    {
        var server = managed switch
        {
            DatabaseAction.Launch => s_replica with { Phase = ServerPhase.Down },
            DatabaseAction.Clone => s_replica with { Divergence = new Divergence("error") },
            DatabaseAction.Rewind => s_replica with { Divergence = new Divergence("error") { CanRewind = true } },
            DatabaseAction.Seal => s_replica with { IsWritable = true },
            DatabaseAction.Hold => s_replica with { Identity = 8 },
            _ => s_replica,
        } with { Drifts = [new SettingDrift("sync", "sync is off", CanRestore: true)] };

        var (normal, paused) = (Step(server, s_cluster), Step(server, s_cluster with { IsPaused = true }));

        Assert.Equal((managed, 1), (normal.Action, normal.Restore.Count));
        Assert.Equal((DatabaseAction.Wait, 0), (paused.Action, paused.Restore.Count));
        Assert.Contains("sync is off", paused.Notes);
        Assert.Contains(message, $"{paused.Problem} {string.Join(' ', paused.Notes)}", StringComparison.Ordinal);
    }

    [Fact]
    public void In_maintenance_mode_the_record_stops_promising_copies_that_commits_do_not_wait_for()
    {
        var (cluster, primary) =
            (s_cluster with { Self = "n1", IsPaused = true }, s_replica with { IsWritable = true });
        var skipping = primary with { SkipsReplicas = true };

        Assert.Equal(DatabaseAction.Wait, Step(primary, cluster, ServerRole.Primary).Action);
        Assert.Equal(DatabaseAction.WeakenRecord, Step(skipping, cluster, ServerRole.Primary).Action);
        Assert.Equal(
            DatabaseAction.Wait,
            Step(skipping, cluster with { Record = s_record with { Needed = 0 } }, ServerRole.Primary).Action);
        Assert.Equal(DatabaseAction.Wait, Step(primary, cluster with { Self = "n2" }, ServerRole.Primary).Action);
        Assert.True(new SyncList(["n2"], 1).Keeps(s_record));
        Assert.False(new SyncList(["n2", "other"], 1).Keeps(s_record));
        Assert.False(SyncList.None.Keeps(s_record));
    }

    [Fact]
    public void A_managed_primary_does_not_count_on_a_replica_in_maintenance_mode()
    {
        var cluster = new MemoryCluster("n1", "n2", "n3");
        cluster.SetOption("postgresql-record-db", s_record.Text);
        cluster.SetAttribute("n2", "master-db", "500");
        cluster.SetAttribute("n3", "master-db", "499");
        string Risk() => ReadinessRules.FailoverRisk(new InstanceFacts(cluster.Of("n1"), "db").View(null));

        cluster.Pause(isOn: true, "n3");
        Assert.StartsWith("a failover is not possible", Risk(), StringComparison.Ordinal);
        cluster.Pause(isOn: true);
        Assert.Equal("", Risk());
    }

    [Fact]
    public void A_server_that_was_restarted_by_hand_fails_and_has_no_score()
    {
        var decision = Step(s_replica with { Failure = "not ours" }, s_cluster);

        Assert.Equal(("not ours", null), (decision.Failure, decision.Score));
    }

    [Fact]
    public void A_replica_that_lacks_files_is_degraded_and_is_promoted_only_after_an_accepted_loss()
    {
        var server = s_replica with { IsReplicating = true, IsAcknowledging = true, MissingData = "arch is missing" };
        var view = new PromotionView(s_cluster, DatabaseMachine.ReportOf(s_cluster, server), new DatabasePolicy())
        {
            MissingData = server.MissingData,
        };

        var decision = Step(server, s_cluster);

        Assert.Equal((null, false), (decision.Score, decision.IsReadable));
        Assert.Matches("arch is missing.*ha db reclone db n2", decision.Problem);
        Assert.Equal("arch is missing on n2", Assert.IsType<PromotionAnswer.No>(PromotionChecks.Decide(view)).Reason);
        Assert.Equal(
            PromotionScoreRules.Damaged, Step(server, s_cluster with { Accepted = new AcceptedLoss(7, null) }).Score);
    }

    [Theory]
    [InlineData(0, 2, false)]
    [InlineData(2, 2, true)]
    [InlineData(2, 1, true)]
    [InlineData(2, 3, false)]
    [InlineData(3, 3, false)]
    public void Data_from_before_a_promotion_that_may_have_lost_writes_is_pinned(int lossyEra, int era, bool isPinned)
    {
        var server = s_replica with
        {
            Position = new WalPosition(era, 50),
            Divergence = new Divergence("a full resync") { IsRoutine = true },
        };

        var decision = Step(server, s_cluster with { LossyEra = lossyEra });

        Assert.Equal((DatabaseAction.Clone, isPinned), (decision.Action, decision.PinsOldData));
    }

    [Fact]
    public void A_log_that_went_backwards_stays_marked_when_it_passes_its_old_position()
    {
        Assert.Equal(12UL, LogRules.Highest(10, 12));
        Assert.Equal(LogRules.WentBack, LogRules.Highest(LogRules.Highest(10, 3), 12));
    }

    [Fact]
    public void A_standby_streams_only_if_its_history_can_be_compared_and_no_data_was_adopted()
    {
        Assert.True(LogRules.MayStream(new AcceptedLoss(7, null), new WalPosition(2, 50), hasOwnLog: false));
        Assert.False(LogRules.MayStream(new AcceptedLoss(7, "n3"), null, hasOwnLog: false));
        Assert.False(LogRules.MayStream(null, UncheckedNodes.Incomparable, hasOwnLog: false));
        Assert.False(LogRules.MayStream(null, null, hasOwnLog: true));
    }

    [Fact]
    public void Silence_counts_only_with_quorum_and_is_reported_with_the_last_error()
    {
        var (second, minute) = (TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));
        var silent = new ServerView(ServerPhase.Silent);

        Assert.Equal(second, MonitorRules.ObservedSilence(minute, withQuorum: second));
        Assert.Equal(minute, MonitorRules.ObservedSilence(minute, withQuorum: null));
        Assert.True(MonitorRules.KeepsLastResult(new DatabaseState { WasUp = true }, silent));
        Assert.False(MonitorRules.KeepsLastResult(new DatabaseState(), silent));
        Assert.EndsWith(
            " s (too many clients)",
            MonitorRules.OfRunning(
                new DatabasePolicy(), ServerRole.Standby, new DatabaseDecision(DatabaseAction.Wait), minute,
                isBusy: false, isDiskFull: false, "too many clients").Reason,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(RedisFile.Unknown, true, false, true, false, false)]
    [InlineData(RedisFile.Unknown, true, true, true, true, false)]
    [InlineData(RedisFile.Unknown, false, true, true, false, false)]
    [InlineData(RedisFile.Aof, false, true, true, true, false)]
    [InlineData(RedisFile.Aof, true, false, true, false, true)]
    [InlineData(RedisFile.Rdb, true, true, true, false, false)]
    [InlineData(RedisFile.Rdb, true, true, false, true, true)]
    public void Redis_loads_the_file_that_has_the_latest_data(
        RedisFile latest, bool isAppendOnly, bool hasAof, bool hasSnapshot, bool loadsAof, bool isOutdated) =>
        Assert.Equal((loadsAof, isOutdated), RedisFileRules.AtStart(latest, isAppendOnly, hasAof, hasSnapshot));

    [Theory]
    [InlineData("0-1-4", 4L)]
    [InlineData("0-1-5", 4L + 40 + 60)]
    [InlineData("0-1-6", null)]
    [InlineData("0-1-2", null)]
    public void A_relay_log_is_applied_from_the_next_transaction_and_never_across_a_gap(string applied, long? offset)
    {
        static byte[] Event(byte type, int length, ulong number)
        {
            var bytes = new byte[length];
            bytes[4] = type;
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(9), length);
            BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(19), number);
            return bytes;
        }

        // The zeros at the end are what a power failure leaves.
        using var log = new MemoryStream(
            [.. new byte[4], .. Event(162, 40, 5), .. Event(2, 60, 7), .. Event(162, 40, 6), .. new byte[100]]);

        Assert.Equal(offset, RelayLogRecovery.OffsetOfNext(log, applied));
    }

    private static DatabaseDecision Step(
        ServerView server, ClusterView cluster, ServerRole role = ServerRole.Standby) => DatabaseMachine.Step(
            new DatabasePolicy(), DatabaseMachine.Enter(new DatabaseState(), role, default), cluster, server, default)
            .Decision;
}
