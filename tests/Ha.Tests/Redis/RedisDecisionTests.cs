using System.Globalization;
using System.Text;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Redis;

namespace Ha.Tests.Redis;

/// <summary>The pure parts of ha:redis, one by one. Positions are written as promotion:offset.</summary>
public sealed class RedisDecisionTests
{
    [Theory]
    // The candidate, the record, the other reports (? marks a restarted server), the nodes that are off, the answer.
    [InlineData("n2 2:100 7", "5 7 n1 1 2:0/0 n2", "", "", "yes this node is the most up-to-date")]
    [InlineData("n2 2:100 7", "5 7 n1 1 2:0/0 n2,n3", "", "", "no an acknowledged transaction may exist only on n1, n3")]
    [InlineData("n2 2:100 7", "5 7 n1 1 2:0/0 n2,n3", "n3 2:90 7", "", "yes this node is the most up-to-date of the 2")]
    [InlineData("n2 2:100 7", "5 7 n1 1 2:0/0 n2,n3", "n3 2:110 7", "", "after n3")]
    [InlineData("n2 2:900 7", "5 7 n1 1 2:0/0 n2,n3", "n3 3:10 7", "", "after n3")]
    // A restarted server may have lost what it acknowledged. Earlier releases report it with the identifier 0.
    [InlineData("n2 2:100 7", "5 7 n1 1 2:0/0 n2,n3", "n3 0:0 0", "", "no an acknowledged")]
    [InlineData("n2 2:100 7", "5 7 n1 1 2:0/0 n2,n3", "n3 2:90 7?", "", "no an acknowledged")]
    [InlineData("n2 2:100 7", "5 7 n1 1 2:0/0 n2,n3", "n3 0:0 0", "", "yes the administrator accepted", true)]
    // The old primary was demoted, and reports its final position.
    [InlineData("n2 2:100 7", "5 7 n1 1 2:0/0 n2,n3", "n1 2:100 7", "", "yes this node has all the data")]
    [InlineData("n2 2:100 7", "5 7 n1 1 2:0/0 n2,n3", "n1 2:120 7", "", "after n1")]
    [InlineData("n1 2:100 7", "5 7 n1 1 2:0/0 n2,n3", "", "", "yes this node was the last primary")]
    // The old primary still accepts writes.
    [InlineData("n2 2:100 7", "5 7 n1 1 2:0/0 n2,n3", "n1 2:120 7!", "", "no an acknowledged")]
    // A listed replica without a copy has acknowledged nothing, and is not promoted.
    [InlineData("n2 2:100 7", "5 7 n1 1 2:0/0 n2,n3", "n3 0:0 7", "", "yes this node is the most up-to-date")]
    [InlineData("n3 0:0 7", "5 7 n1 1 2:0/0 n2,n3", "n2 2:100 7", "", "after n2")]
    [InlineData("n3 0:0 7", "5 7 n1 1 2:0/0 n3", "", "", "no n3 has no copy")]
    [InlineData("n4 2:100 7", "5 7 n1 1 2:0/0 n2", "", "", "no n4 is not one of the synchronous standbys")]
    // After all servers have restarted, only the last primary continues from its disk, and only with its own data.
    [InlineData("n1 2:100 7?", "5 7 n1 1 2:0/0 n2,n3", "n2 2:100 7", "", "no the server on n1 has restarted, and n2")]
    [InlineData("n1 2:100 7?", "5 7 n1 1 2:0/0 n2,n3", "n2 2:90 7?", "", "no n3 may have newer data")]
    [InlineData("n1 2:100 7?", "5 7 n1 1 2:0/0 n2,n3", "n2 2:90 7?", "n3", "yes all Redis servers of this resource have restarted")]
    [InlineData("n1 0:0 0", "5 7 n1 1 2:0/0 n2,n3", "n2 2:90 7?;n3 2:90 7?", "", "no n1 has no data")]
    [InlineData("n1 2:0 7?", "5 7 n1 1 2:0/0 n2,n3", "n2 2:90 7?;n3 2:90 7?", "", "no n2 has newer data")]
    [InlineData("n1 1:500 7?", "5 7 n1 1 2:0/0 n2,n3", "n2 2:90 7?;n3 2:90 7?", "", "no n2 has newer data")]
    [InlineData("n2 2:90 7?", "5 7 n1 1 2:0/0 n2,n3", "n1 2:100 7?;n3 2:90 7?", "", "no the server on n2 has restarted")]
    [InlineData("n2 2:90 7?", "5 7 n1 1 2:0/0 n2,n3", "n3 2:90 7?", "n1", "yes the administrator accepted", true)]
    // The first promotion.
    [InlineData("n1 0:0 0", "", "n2 0:0 0;n3 0:0 0", "", "yes this is the first")]
    [InlineData("n1 0:1 8", "", "n2 0:0 0;n3 0:0 0", "", "yes this is the first")]
    [InlineData("n1 0:0 0", "", "n2 0:0 0", "n3", "no this is the first promotion of this database in the cluster, and n3")]
    [InlineData("n1 0:0 0", "", "n2 0:1 8;n3 0:0 0", "", "no n1 has no data, but n2 has data")]
    [InlineData("n1 0:1 8", "", "n2 0:1 9;n3 0:0 0", "", "no n1 and n2 have different databases")]
    public void Only_a_server_with_every_confirmed_write_is_promoted(
        string own, string record, string reports, string off, string expected, bool isAccepted = false)
    {
        var self = Report(own);
        ValueList<string> nodes = ["n1", "n2", "n3"];
        var cluster = new ClusterView(
            "db", self.Node, SyncRecord.TryParse(record, out var parsed) ? parsed : null, nodes, nodes.Where(node => node != off).ToValueList())
        {
            Off = off.Length == 0 ? [] : [off],
            Reports = reports.Split(';', StringSplitOptions.RemoveEmptyEntries).Select(Report).ToValueList(),
            Accepted = isAccepted ? new AcceptedLoss(5, null) : null,
        };
        var answer = PromotionChecks.Decide(
            new PromotionView(cluster, self, new DatabasePolicy { IsVolatile = true }) { IsPollOver = true });
        Assert.StartsWith(
            expected,
            answer switch
            {
                PromotionAnswer.Yes yes => "yes " + yes.Reason,
                PromotionAnswer.No no => "no " + no.Reason,
                PromotionAnswer.AfterCatchUp after => "after " + after.Node,
                _ => "",
            },
            StringComparison.Ordinal);
    }

    [Theory]
    // Voters; others: node, w(aiting) o(nline) g(one), offset, where it was shut out.
    [InlineData("n1", "n2 w 0;n3 w 0", "commit n1,n2,n3")]                 // both want to be let in
    [InlineData("n1,n2,n3", "n2 o 90;n3 o 90", "rest")]                    // nobody has what n1 had when it was promoted
    [InlineData("n1,n2,n3", "n2 o 100;n3 o 90", "commit n2,n3")]           // n2 has it
    [InlineData("n2,n3", "n2 o 100;n3 o 90", "rest")]
    [InlineData("n2,n3", "n2 o 200;n3 g 0", "shut n3")]                    // it acknowledges nothing more
    [InlineData("n2,n3", "n2 o 200;n3 g 0 210", "rest")]                   // it may have had more alone
    [InlineData("n2,n3", "n2 o 210;n3 g 0 210", "commit n2")]
    [InlineData("n2,n3", "n2 g 0;n3 g 0", "alone")]                        // the last ones stay
    [InlineData("n2,n3", "n2 g 0;n3 g 0 210", "open n3")]                  // better than nobody
    [InlineData("n2", "n2 o 300;n3 w 0", "commit n2,n3")]
    public void Counts_only_who_is_let_in(string voters, string others, string expected)
    {
        var seen = others.Split(';').Select(text => text.Split(' ')).Select(words => new RedisReplicaView(
            words[0], words[1] == "w", words[1] == "o", words[1] == "g", ulong.Parse(words[2], CultureInfo.InvariantCulture),
            words.Length > 3 ? ulong.Parse(words[3], CultureInfo.InvariantCulture) : null)).ToValueList();
        Assert.True(SyncRecord.TryParse($"5 7 n1 1 2:0/64 {voters}", out var record));
        Assert.Equal(expected, RedisSyncStandbyMachine.Next("n1", record!, seen) switch
        {
            RedisSyncStandbyStep.Commit commit => $"commit {string.Join(',', commit.Record.SyncStandbys)}",
            RedisSyncStandbyStep.Deny shut => $"shut {string.Join(',', shut.Nodes)}",
            RedisSyncStandbyStep.Allow open => $"open {string.Join(',', open.Nodes)}",
            RedisSyncStandbyStep.Idle { HasCopy: true } => "rest",
            _ => "alone",
        });
    }

    [Theory]
    [InlineData("+OK\r\n", "OK")]
    [InlineData("-READONLY no\r\n", "!READONLY no")]
    [InlineData(":12\r\n", "12")]
    [InlineData("$5\r\na\r\nbc\r\n", "a\r\nbc")]
    [InlineData("$-1\r\n", "none")]
    [InlineData("*2\r\n:1\r\n$1\r\nx\r\n", "[1 x]")]
    [InlineData("*2\r\n:1\r\n$1\r\n", "more")]
    [InlineData("$5\r\nabc", "more")]
    [InlineData("", "more")]
    [InlineData("HTTP/1.1 400 Bad Request\r\n", "wrong")]
    [InlineData("$9999999999\r\n", "wrong")]
    [InlineData("$2\r\nabcd", "wrong")]
    [InlineData("*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n:1\r\n", "wrong")]
    [InlineData("\r\n", "wrong")]
    public void Reads_answers_and_nothing_else(string bytes, string expected)
    {
        var isRight = RespCodec.TryDecode(Encoding.UTF8.GetBytes(bytes), out var reply, out var used);
        Assert.Equal(expected, !isRight ? "wrong" : reply is null ? "more" : Show(reply));
        Assert.True(reply is null || !isRight || used == bytes.Length);
    }

    [Fact]
    public void Damaged_answers_never_throw()
    {
        var good = Encoding.ASCII.GetBytes("*3\r\n$4\r\nabcd\r\n:1234\r\n*1\r\n+OK\r\n");
        for (var seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            var bytes = good[..random.Next(1, good.Length + 1)];
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            RespCodec.TryDecode(bytes, out _, out var used);
            Assert.InRange(used, 0, bytes.Length);
        }
    }

    [Fact]
    public void Reads_what_a_server_says_of_itself()
    {
        var look = RedisStatus.Parse(
            "# Server\r\nrun_id:ef1b\r\nloading:0\r\naof_enabled:1\r\naof_last_write_status:ok\r\nrole:master\r\n"
            + "slave0:ip=10.0.0.2,port=6379,state=online,offset=358,lag=1\r\nslave1:ip=10.0.0.3,port=6379,state=wait_bgsave,offset=0,lag=0\r\n"
            + "master_repl_offset:360\r\ndb0:keys=7,expires=0,avg_ttl=0\r\n")!;
        Assert.Equal(
            ("ef1b", true, false, 360UL, true, true, false),
            (look.RunId, look.IsPrimary, look.IsLinked, look.Offset, look.HasKeys, look.IsAofEnabled,
                look.HasDiskError));
        Assert.Equal([new RedisReplica("10.0.0.2", true, 358) { LagSeconds = 1 }, new RedisReplica("10.0.0.3", false, 0)], look.Replicas);
        Assert.Null(RedisStatus.Parse("role:sentinel\r\n"));
        Assert.Equal("7 3 - ef1b", RedisMarker.Parse("7 3 - ef1b\n")!.Text);
        Assert.Equal(new WalPosition(3, 12), RedisMarker.Parse("7 3 12 rest")!.PositionAt(99));
    }

    [Theory]
    [InlineData("10", "10", false)]
    [InlineData("14", "10", true)]
    [InlineData("14", "30", false)]
    [InlineData("-1", "10", false)]
    public void A_replica_is_cut_off_when_the_ping_is_overdue(string silence, string period, bool isCutOff)
    {
        var status = RedisStatus.Parse($"run_id:a\nrole:slave\nmaster_repl_offset:1\nmaster_last_io_seconds_ago:{silence}\n");
        Assert.Equal(isCutOff, status!.HasMissedPing(period));
    }

    [Theory]
    [InlineData("bind * -::*|requirepass x|appendonly yes", "x", "")]
    [InlineData("bind 127.0.0.1 -::1|requirepass x|appendonly yes", "x", "HA2174 bind")]
    [InlineData("protected-mode no|appendonly yes", "", "")]
    [InlineData("appendonly yes", "", "HA2174 without")]
    [InlineData("requirepass y|appendonly yes", "x", "HA2174 requirepass")]
    [InlineData("requirepass x|appendonly no|cluster-enabled yes", "x", "HA2174 cluster-enabled")]
    [InlineData("include /more|appendonly yes", "a b", "")]
    [InlineData("aclfile /users|appendonly yes", "x", "")]
    [InlineData("requirepass x|appendonly yes|rename-command config \"\"|rename-command KEYS x", "x", "HA2174 rename-command")]
    [InlineData("requirepass x|appendonly yes|user ha-n2 on +psync", "x", "HA2174 CONFIG")]
    public void A_configuration_that_cannot_work_is_reported(string lines, string password, string expected)
    {
        var (settings, _) = RedisSettings.Read(ValueMap<string>.Of([new("password", password), new("config", "/c")]));
        var found = RedisHostInspection.Settings(settings!, RedisConfig.Read("/c", path => path == "/c" ? lines.Split('|') : ["requirepass 'a b'"]));
        Assert.Equal(expected, string.Join(' ', found.Select(one => $"{one.Code} {one.Text.Split(' ')[1]}")));
    }

    private static string Show(RespReply reply) => reply switch
    {
        RespReply.Text text => text.Value,
        RespReply.Number number => number.Value.ToString(CultureInfo.InvariantCulture),
        RespReply.Error refusal => "!" + refusal.Reason,
        RespReply.Items items => $"[{string.Join(' ', items.Values.Select(Show))}]",
        _ => "none",
    };

    // "n2 2:100 7": node, position, identity; with a ! that of a primary.
    private static DataReport Report(string text)
    {
        var words = text.TrimEnd('!', '?').Split(' ', ':');
        var numbers = words.Skip(1).Select(word => ulong.Parse(word, CultureInfo.InvariantCulture)).ToList();
        return new DataReport(words[0], numbers[2], new WalPosition((int)numbers[0], numbers[1]), !text.EndsWith('!'))
        {
            Trust = text.EndsWith('?') ? DataTrust.Partial : DataTrust.Complete,
        };
    }

    [Theory]
    [InlineData("a", "x", 0, false)]
    [InlineData("a", "y", 0, true)]
    [InlineData("a", "x", 9, true)]
    [InlineData("b", "x", 0, true)]
    public void A_replica_may_have_acknowledged_writes_before_the_agent_saw_its_link(
        string run, string replicationId, int offset, bool expected)
    {
        static RedisStatus Status(string run, string id, int offset) =>
            RedisStatus.Parse($"run_id:{run}\nrole:slave\nmaster_replid:{id}\nmaster_repl_offset:{offset}\n")!;

        var (before, now) = (Status("a", "x", 0), Status(run, replicationId, offset));
        var connecting = RedisAcknowledgments.None.BeforeConnecting(before);
        Assert.Equal(expected, connecting.ArePossible(now));
        Assert.Equal(expected, connecting.BeforeConnecting(now).ArePossible(now));
        Assert.False(RedisAcknowledgments.None.ArePossible(now));
        Assert.True(RedisAcknowledgments.Possible.BeforeConnecting(now).ArePossible(now));
    }

    [Theory]
    [InlineData("a y 300 10.0.0.1 6379", true)]
    [InlineData("a y 256 127.0.0.1 1", true)]
    [InlineData("a y 255 10.0.0.1 6379", false)]
    [InlineData("a x 300 10.0.0.1 6379", false)]
    [InlineData("a y 400 10.0.0.1 6379", false)]
    [InlineData("a y 300 10.0.0.9 6379", false)]
    [InlineData("b y 300 10.0.0.1 6379", false)]
    [InlineData("b y 300 127.0.0.1 1", false)]
    public void A_replica_has_synchronized_if_it_has_taken_the_ID_and_the_offset_of_the_primary(
        string now, bool expected)
    {
        static RedisStatus Status(string[] words) => RedisStatus.Parse(
            $"run_id:{words[0]}\nrole:slave\nmaster_replid:{words[1]}\nmaster_repl_offset:{words[2]}\n"
            + $"master_host:{words[3]}\nmaster_port:{words[4]}\nmaster_link_status:down\n")!;

        Assert.True(SyncRecord.TryParse("5 7 n1 1 2:0/100 n2,n3", out var record));
        var attempt = new RedisLinkAttempt(record!, "10.0.0.1", Status("a x 400 127.0.0.1 1".Split(' ')));

        Assert.Equal(expected, attempt.HasSynchronized(Status(now.Split(' '))));
        Assert.False(attempt.HasSynchronized(Status(now.Split(' ')) with { IsLoading = true }));
    }
}
