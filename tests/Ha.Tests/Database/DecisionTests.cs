using System.Buffers.Binary;
using System.Globalization;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Postgres.Data;
using Ha.Postgres.Replication;
using Ha.Postgres.Settings;

namespace Ha.Tests.Database;

/// <summary>The pure parts of ha:postgresql, one by one. Positions are written as timeline:lsn.</summary>
public sealed class DecisionTests
{
    [Theory]
    // self, record, others that answered, and the beginning of the answer.
    [InlineData("n1 1:0/100", "7 9 n1 1 1:0/100 n2", "", "yes this node was the last primary")]
    [InlineData("n2 1:0/100", "7 9 n1 1 1:0/100 n2", "", "yes this node is the most up-to-date of the 1")]
    [InlineData("n2 1:0/100", "7 9 n1 1 1:0/100 n2,n3", "", "no an acknowledged transaction may exist only on n1, n3")]
    [InlineData("n2 1:0/100", "7 9 n1 1 1:0/100 n2,n3", "n3 1:0/90", "yes this node is the most up-to-date of the 2")]
    [InlineData("n2 1:0/100", "7 9 n1 1 1:0/100 n2,n3", "n3 1:0/110", "after n3 1:0/110")]
    [InlineData("n2 1:0/100", "7 9 n1 2 1:0/100 n2,n3", "", "yes this node is the most up-to-date of the 1")]
    // The later timeline has more, however short.
    [InlineData("n2 1:0/900", "7 9 n1 1 1:0/100 n2,n3", "n3 2:0/110", "after n3 2:0/110")]
    [InlineData("n4 1:0/900", "7 9 n1 1 1:0/100 n2,n3", "n2 1:0/100;n3 1:0/100", "no n4 is not one of the synchronous standbys")]
    // Another database's data counts for nothing.
    [InlineData("n2 1:0/100 8", "7 9 n1 1 1:0/100 n2", "", "no n2 has the data of another database")]
    [InlineData("n2 1:0/100", "7 9 n1 1 1:0/100 n2,n3", "n3 1:0/110 8", "no an acknowledged transaction")]
    // The old primary is there, at rest.
    [InlineData("n2 1:0/100", "7 9 n1 1 1:0/100 n2,n3", "n1 1:0/100", "yes this node has all the data that the last primary n1 had")]
    [InlineData("n2 1:0/100", "7 9 n1 0 1:0/100 n2", "n1 1:0/120", "after n1 1:0/120")]
    // Under asynchronous replication, max_loss decides.
    [InlineData("n2 1:0/100", "7 9 n1 0 1:0/100 n2", "", "no commits did not wait")]
    [InlineData("n2 1:0/F0", "7 9 n1 0 1:0/100 n2", "", "yes commits did not wait", 16)]
    [InlineData("n2 1:0/EF", "7 9 n1 0 1:0/100 n2", "", "no n2 lacks at least 17 bytes", 16)]
    [InlineData("n2 1:0/F0", "7 9 n1 0 2:0/100 n2", "", "no the data of n2 is on an older timeline", 16)]
    // The first promotion.
    [InlineData("n1 1:0/100", "", "n2 1:0/90;n3 0:0/0 0", "yes this is the first promotion")]
    [InlineData("n1 1:0/100", "", "n2 1:0/90", "no this is the first promotion of this database in the cluster, and n3")]
    [InlineData("n1 1:0/100", "", "n2 1:0/190;n3 0:0/0 0", "after n2")]
    [InlineData("n1 1:0/100", "", "n2 1:0/90 8;n3 0:0/0 0", "no n1 and n2 have different databases")]
    [InlineData("n3 0:0/0 0", "", "n1 1:0/90;n2 1:0/90", "no n3 has no data")]
    // An accepted loss applies only to the record that it names.
    [InlineData("n2 1:0/100", "7 9 n1 1 1:0/100 n2,n3", "", "yes the administrator accepted", -1, 7)]
    [InlineData("n2 1:0/100", "7 9 n1 1 1:0/100 n2,n3", "", "no an acknowledged transaction", -1, 6)]
    public void Only_a_server_with_every_acknowledged_transaction_is_promoted(
        string own, string record, string reports, string expected, long maxLoss = -1, long accepted = 0)
    {
        var self = Report(own);
        var cluster = new ClusterView("db", self.Node, SyncRecord.TryParse(record, out var parsed) ? parsed : null, ["n1", "n2", "n3"], ["n1", "n2", "n3"])
        {
            Reports = reports.Split(';', StringSplitOptions.RemoveEmptyEntries).Select(Report).ToValueList(),
            Accepted = accepted == parsed?.Serial ? new AcceptedLoss(accepted, null) : null,
        };
        var answer = PromotionChecks.Decide(
            new PromotionView(cluster, self,
                new DatabasePolicy { MaxLoss = maxLoss < 0 ? null : (ulong)maxLoss, RecordsOldTimeline = true })
            {
                IsPollOver = true,
            });
        Assert.StartsWith(
            expected,
            answer switch
            {
                PromotionAnswer.Yes yes => "yes " + yes.Reason,
                PromotionAnswer.No no => "no " + no.Reason,
                PromotionAnswer.AfterCatchUp after => $"after {after.Node} {after.Position}",
                _ => "",
            },
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ServerState.Primary, "7 9 n1 1 1:0/100 n2", "", 1000)]
    [InlineData(ServerState.Standby, "7 9 n1 1 1:0/100 n2,n3", "", 500)]
    [InlineData(ServerState.Standby, "7 9 n1 1 1:0/100 n2,n3", "n3=1:0/200", 499)]
    [InlineData(ServerState.Standby, "7 9 n1 1 1:0/100 n2,n3", "n4=1:0/200", 500)]
    [InlineData(ServerState.Standby, "7 9 n2 1 1:0/100 n3", "", 900)]
    [InlineData(ServerState.Standby, "7 9 n1 1 1:0/100 n3", "", null)]
    [InlineData(ServerState.Joining, "7 9 n2 1 1:0/100 n2", "", null)]
    [InlineData(ServerState.Silent, "7 9 n2 1 1:0/100 n2", "", null)]
    [InlineData(ServerState.Standby, "", "n1=1:0/100", 99)]
    public void Scores_order_who_may_be_promoted(ServerState state, string record, string known, int? expected) =>
        Assert.Equal(expected, PromotionScoreRules.Compute(new ScoreView(
            "n2", state, SyncRecord.TryParse(record, out var parsed) ? parsed : null, new WalPosition(1, 0x100),
            ValueMap<string>.Of(known.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(pair =>
                new KeyValuePair<string, string>(pair.Split('=')[0], pair.Split('=')[1]))))));

    [Theory]
    [InlineData("n1=-1,n2=500,n3=500", "n2")]
    [InlineData("n1=-1,n2=499,n3=500", "n3")]
    [InlineData("n1=1000,n2=500,n3=500", "n1")]
    [InlineData("n2=,n3=", "n2")]
    public void One_member_alone_is_next(string scores, string expected)
    {
        var scoreOf = scores.Split(',').Select(pair => pair.Split('=')).ToDictionary(
            pair => pair[0],
            pair => pair[1].Length > 0 ? int.Parse(pair[1], CultureInfo.InvariantCulture) : (int?)null);
        Assert.Equal([expected], scoreOf.Keys.Where(node =>
            PromotionScoreRules.IsNext(node, scoreOf.Keys.ToValueList(), one => scoreOf[one])));
    }

    [Theory]
    [InlineData(DataState.Standby, null, true, "start")]
    [InlineData(DataState.Standby, 0x90UL, false, "start")]
    [InlineData(DataState.PrimaryCrashed, null, true, "waiting for a primary")]
    [InlineData(DataState.PrimaryAtRest, null, true, "waiting for a primary")]
    [InlineData(DataState.PrimaryCrashed, 0x200UL, true, "rewind")]
    [InlineData(DataState.PrimaryCrashed, 0x200UL, false, "waiting for the primary's first checkpoint after its promotion, which pg_rewind needs")]
    [InlineData(DataState.PrimaryAtRest, 0x178UL, false, "start")]
    [InlineData(DataState.PrimaryAtRest, 0x100UL, true, "rewind")]
    [InlineData(DataState.PrimaryAtRest, 0x90UL, true, "rewind")]
    public void A_former_primary_is_rewound_unless_the_new_one_has_its_shutdown_checkpoint(
        DataState data, ulong? fork, bool isReady, string expected)
    {
        var (wait, divergence) = RejoinRules.Of(data, 0x100, fork is { } at ? (at, isReady) : null);
        Assert.Equal(expected, divergence is { CanRewind: true } ? "rewind" : wait.Length > 0 ? wait : "start");
    }

    [Theory]
    [InlineData("7 7301234567890123456 n1 1 3:0/5000148 n2,n3")]
    [InlineData("0 1 n1 0 1:FF/0 -")]
    public void A_record_is_read_as_it_is_written(string text)
    {
        Assert.True(SyncRecord.TryParse(text, out var record));
        Assert.Equal(text, record!.Text);
    }

    [Theory]
    [InlineData("")]
    [InlineData(null)]
    [InlineData("7 9 n1 1 3:0/5000148")]
    [InlineData("x 9 n1 1 3:0/5000148 n2")]
    [InlineData("7 9 n1 -1 3:0/5000148 n2")]
    [InlineData("7 9 n1 1 3-0/5000148 n2")]
    [InlineData("7 9  1 3:0/5000148 n2")]
    public void What_is_no_record_is_refused(string? text) => Assert.False(SyncRecord.TryParse(text, out _));

    [Theory]
    [InlineData("# note\nport = 1\n", "# note\nport = 1\nprimary_conninfo = 'host=''a'' password=''x\\\\y'''\n")]
    [InlineData("primary_conninfo = 'old'\nPrimary_ConnInfo='older'\n", "primary_conninfo = 'host=''a'' password=''x\\\\y'''\n")]
    public void Settings_of_the_cluster_replace_older_ones(string before, string expected) =>
        Assert.Equal(expected, ServerConfiguration.WithSettings(
            before, [("primary_conninfo", "host='a' password='x\\y'"), ("synchronous_standby_names", null)]));

    [Theory]
    [InlineData("n2", "n3")]
    [InlineData("o'neill", "a\"b", "c,d")]
    public void A_list_of_standbys_is_read_as_it_is_written(params string[] names)
    {
        var list = new SyncList(SyncRecord.Sorted(names), 2);
        Assert.Equal(list, SyncList.Parse(list.Text));
        Assert.Equal(SyncList.None, SyncList.Parse("FIRST 1 (n2)"));
    }

    [Theory]
    [InlineData("", "passfile=/d/ha.pgpass", "")]
    [InlineData(
        "primary_conninfo = 'host=''old'' password=''x'' connect_timeout=2 sslmode=verify-full sslrootcert=''/a b'''\n",
        "sslmode=verify-full sslrootcert='/a b'", "sslmode=verify-full sslrootcert='/a b'")]
    [InlineData("primary_conninfo = ''\nha.connection = 'sslmode=require'\n", "sslmode=require", "sslmode=require")]
    [InlineData("primary_conninfo = 'connect_timeout=9 dbname=app'\n", "connect_timeout=9 dbname=app", "connect_timeout=9 dbname=app")]
    public void What_a_person_adds_to_the_connection_stays(string before, string expected, string kept)
    {
        var (settings, _) = PostgresSettings.Read(ValueMap<string>.Of([new("pgdata", "/d"), new("replication_password", "p:w")]));
        var values = ServerConfiguration.StandbySettings(before, settings!, "o'neill", "n1");
        Assert.Contains(expected, values[0].Value, StringComparison.Ordinal);
        Assert.Contains("application_name='o\\'neill' host=n1 ", values[0].Value, StringComparison.Ordinal);
        Assert.Contains("dbname=", values[0].Value, StringComparison.Ordinal);
        Assert.DoesNotContain("password", values[0].Value, StringComparison.Ordinal);
        Assert.Equal(kept, values[1].Value ?? "");

        // A primary follows nobody, and a standby again what it was told.
        var alone = ServerConfiguration.WithSettings(before, ServerConfiguration.StandbySettings(before, settings!, "o'neill", null));
        Assert.Equal(values, ServerConfiguration.StandbySettings(alone, settings!, "o'neill", "n1"));
        Assert.Equal("*:*:*:replicator:p\\:w\n", ServerConfiguration.PasswordLine(settings!));
    }

    [Theory]
    [InlineData("", "connect_timeout=15")]
    [InlineData("primary_conninfo = 'connect_timeout=2 tcp_user_timeout=3000'\n", "connect_timeout=15")]
    [InlineData("primary_conninfo = 'connect_timeout=9'\n", "connect_timeout=9")]
    public void A_copy_outlasts_a_pause_that_a_standby_would_reconnect_after(string current, string timeout)
    {
        var (settings, _) = PostgresSettings.Read(ValueMap<string>.Of([new("pgdata", "/d")]));
        var words = ServerConfiguration.CopyConnection(current, settings!, "copy", "n1").Split(' ');
        Assert.Equal(
            [timeout, "keepalives_count=3", "keepalives_idle=1", "keepalives_interval=5", "tcp_user_timeout=15000"],
            words.Where(word => word.Contains("timeout", StringComparison.Ordinal) || word.StartsWith("keep", StringComparison.Ordinal)).Order());
    }

    [Theory]
    [InlineData("pgdata=/d", "")]
    [InlineData("", "pgdata is missing")]
    [InlineData("pgdata=d", "pgdata is 'd'")]
    [InlineData("pgdata=/d port=0", "port is '0', which is not valid; write a number from 1 to 65535")]
    [InlineData("pgdata=/d synchronous=maybe", "synchronous is 'maybe', which is not valid; write quorum or off")]
    [InlineData("pgdata=/d copies=9", "copies is '9', which is not valid; write a number from 1 to 8")]
    [InlineData("pgdata=/d when_alone=stop", "when_alone is 'stop', which is not valid; write wait or go-on")]
    [InlineData("pgdata=/d max_loss=-1", "max_loss is '-1'")]
    [InlineData("pgdata=/d rejoin=perhaps", "rejoin is 'perhaps'")]
    [InlineData("pgdata=/d silence_timeout=0s", "silence_timeout is '0s'")]
    public void Parameters_are_read_or_refused(string parameters, string error)
    {
        var (settings, said) = PostgresSettings.Read(ValueMap<string>.Of(parameters
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => new KeyValuePair<string, string>(pair.Split('=')[0], pair.Split('=')[1]))));
        Assert.StartsWith(error, string.Concat(said), StringComparison.Ordinal);
        Assert.Equal(error.Length == 0, settings is not null);
    }

    [Fact]
    public void A_control_file_is_read_and_garbage_is_refused()
    {
        var bytes = new byte[ControlFile.NeededBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, 77);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), 1300);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(16), 6);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(32), 0x5000148);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(48), 3);
        Assert.True(ControlFile.TryDecode(bytes, out var control, out _));
        Assert.Equal(new ControlFile(77, DataState.PrimaryCrashed, 0x5000148, 3), control);
        bytes[16] = 99;
        Assert.False(ControlFile.TryDecode(bytes, out _, out _));
        Assert.False(ControlFile.TryDecode(bytes.AsSpan(0, 20), out _, out _));
        bytes[9] = 99;
        Assert.False(ControlFile.TryDecode(bytes, out _, out var error));
        Assert.Contains("version", error, StringComparison.Ordinal);
    }

    private static DataReport Report(string text)
    {
        var parts = text.Split(' ');
        Assert.True(WalPosition.TryParse(parts[1], out var position));
        return new DataReport(parts[0], parts.Length > 2 ? ulong.Parse(parts[2]) : 9, position, IsAtRest: true);
    }
}
