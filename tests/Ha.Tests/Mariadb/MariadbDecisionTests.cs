using Ha.Databases.Promotion;
using Ha.InformationBase.Model;
using Ha.Mariadb.Data;
using Ha.Mariadb.Replication;
using Ha.Mariadb.Server;
using Ha.Mariadb.Settings;

namespace Ha.Tests.Mariadb;

/// <summary>The pure parts of ha:mariadb, one by one.</summary>
public sealed class MariadbDecisionTests
{
    [Theory]
    // voters; latest point; others as name/follows or apart/silent since/covered/wanted; the step.
    [InlineData("n2,n3", 0, "n2/follows/-/0/0 n3/follows/-/0/0", "rest")]
    [InlineData("n2,n3", 4, "n2/follows/-/4/0 n3/apart/-/0/0", "rest")]
    [InlineData("n2,n3", 4, "n2/follows/-/4/0 n3/apart/4/0/0", "point 5")]
    [InlineData("n2,n3", 5, "n2/follows/-/4/0 n3/apart/4/0/0", "rest")]
    [InlineData("n2,n3", 5, "n2/follows/-/5/0 n3/apart/4/0/0", "voters n2")]
    [InlineData("n2,n3", 5, "n2/apart/-/5/0 n3/apart/4/0/0", "rest commits are blocked")]
    [InlineData("n2", 5, "n2/apart/5/0/0 n3/apart/4/0/0", "rest commits are blocked")]
    [InlineData("n2", 5, "n2/follows/-/5/0 n3/follows/1/0/7", "point 7")]
    [InlineData("n2", 7, "n2/follows/-/5/0 n3/follows/1/6/7", "rest")]
    [InlineData("n2", 7, "n2/follows/-/5/0 n3/follows/1/7/7", "voters n2,n3")]
    [InlineData("n2,n3", 7, "n2/follows/-/5/0 n3/follows/5/7/7", "voters n2,n3")]
    // After its promotion the primary is among its own voters until another has all.
    [InlineData("n1,n2", 0, "n2/follows/-/0/0 n3/apart/-/0/0", "point 1")]
    [InlineData("n1,n2", 1, "n2/follows/-/1/0 n3/apart/-/0/0", "voters n2")]
    [InlineData("n1", 1, "n2/apart/-/0/0", "rest commits are blocked")]
    [InlineData("", 0, "n2/follows/0/0/2", "point 2")]
    public void Voters_follow_the_replicas_and_never_promise_too_much(
        string voters, long point, string others, string expected)
    {
        var record = new SyncRecord(7, 9, "n1", SyncRecord.Sorted(voters.Split(',', StringSplitOptions.RemoveEmptyEntries)), 1, new(3, 100));
        var seen = others.Split(' ').Select(text => text.Split('/')).Select(one => new MariadbReplicaView(
            one[0], one[1] == "follows", one[2] == "-" ? null : long.Parse(one[2]), long.Parse(one[3]), long.Parse(one[4])));
        var step = SyncStandbyMachine.Next(new SyncStandbyView("n1", record, point, seen.ToValueList()));
        Assert.StartsWith(
            expected,
            step switch
            {
                SyncStandbyStep.NewPoint mark => $"point {mark.Number}",
                SyncStandbyStep.Commit commit => $"voters {string.Join(',', commit.Record.SyncStandbys)}",
                SyncStandbyStep.Idle rest => $"rest {rest.Note}",
                _ => "",
            },
            StringComparison.Ordinal);
        Assert.True(step is not SyncStandbyStep.Commit { Record.Serial: not 8 });
    }

    [Theory]
    [InlineData(3, 100, true)]
    [InlineData(3, 900, true)]
    [InlineData(2, 100, true)]
    [InlineData(2, 101, false)]
    [InlineData(1, 5, false)]
    public void Data_is_the_beginning_of_the_primarys_or_that_is_not_known(int era, ulong number, bool expected) =>
        Assert.Equal(expected, SyncStandbyMachine.IsPrefix(new SyncRecord(7, 9, "n1", [], 1, new(3, 100)), new(era, number)));

    [Theory]
    [InlineData("0-1-105", 105UL, "0-1-105")]
    [InlineData("1-1-7,0-22-105", 105UL, "0-22-105")]
    [InlineData("1-1-7", 0UL, "")]
    [InlineData("", 0UL, "")]
    [InlineData("0-1-x'; drop", 0UL, "")]
    public void Positions_are_read(string text, ulong number, string own) =>
        Assert.Equal((number, own), (GtidText.NumberOf(text), GtidText.Normalize(text)));

    [Theory]
    [InlineData("7301234567890123456 5 4711.12 -")]
    [InlineData("1 0 rest 0-1-105")]
    [InlineData("1 0 - -")]
    public void A_mark_is_read_as_it_is_written(string text) => Assert.Equal(text, MariadbMarker.Parse(text + "\n")?.Text);

    [Theory]
    [InlineData("- follows 5:0/2 5:0/2", true)]
    [InlineData("12 apart 0:0/0 5:0/2", false)]
    public void A_replicas_word_is_read_as_it_is_written(string text, bool isComplete)
    {
        var word = ReplicaAttribute.Parse(text);
        Assert.Equal((text, isComplete), (word?.Text, word?.IsComplete));
        Assert.Null(ReplicaAttribute.Parse(text + " more"));
    }

    [Theory]
    [InlineData("mariadbd  Ver 10.11.18-MariaDB-0+deb12u1 for debian-linux-gnu on x86_64 (Debian 12)", "")]
    [InlineData("mysqld  Ver 10.5.15-MariaDB", "")]
    [InlineData("mariadbd  Ver 12.0.2-MariaDB", "")]
    [InlineData("mariadbd  Ver 10.11.8-MariaDB", "MariaDB 10.11.8 can lose acknowledged rows after a crash (MDEV-33465): upgrade to 10.11.9")]
    [InlineData("mariadbd  Ver 10.9.8-MariaDB", "MariaDB 10.9.8 can lose")]
    [InlineData("mysqld  Ver 10.3.39-MariaDB", "MariaDB 10.3.39 is too old")]
    public void Versions_that_lose_rows_are_refused(string said, string expected) =>
        Assert.StartsWith(
            expected, MariadbVersions.CheckVersion(MariadbVersions.Parse(said)!), StringComparison.Ordinal);

    [Theory]
    [InlineData("", "")]
    [InlineData("datadir=d", "datadir is 'd', which is not valid; write an absolute path")]
    [InlineData("port=0", "port is '0', which is not valid; write a number from 1 to 65535")]
    [InlineData("rejoin=rewind", "rejoin is 'rewind', which is not valid; write clone or none")]
    [InlineData("silence_timeout=0s", "silence_timeout is '0s': this duration is too short; write a duration from 1s to 10m")]
    public void Parameters_are_read_or_refused(string parameters, string error)
    {
        var (settings, said) = MariadbSettings.Read(ValueMap<string>.Of(parameters
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => new KeyValuePair<string, string>(pair.Split('=')[0], pair.Split('=')[1]))));
        Assert.Equal(error, string.Concat(said));
        Assert.Equal(error.Length == 0, settings is not null);
    }

    [Fact]
    public void The_promise_does_not_rest_on_the_configuration()
    {
        var settings = MariadbSettings.Read(ValueMap<string>.Of([new("config", "/etc/my.cnf")])).Settings!;
        var plain = MariadbPrograms.Arguments(ServerDialect.Mariadb, settings, 1, keepsBinlog: true, ["--slave_parallel_threads=2", "--log_bin=/logs/bin"]);
        Assert.Equal("--defaults-file=/etc/my.cnf", plain[0]);
        Assert.Contains("--slave-parallel-threads=4", plain);
        Assert.Contains("--init-rpl-role=MASTER", plain);
        Assert.DoesNotContain(plain, word => word.StartsWith("--log-bin", StringComparison.Ordinal));
        var follower = MariadbPrograms.Arguments(ServerDialect.Mariadb, settings, 2, keepsBinlog: false, ["--slave-parallel-threads=16"]);
        Assert.Contains("--slave-parallel-threads=16", follower);
        Assert.Contains("--init-rpl-role=SLAVE", follower);
        Assert.Contains("--log-bin=ha-bin", follower);
        Assert.Contains("--loose-slave-connections-needed-for-purge=0", follower);

        // An old primary is somebody else when it follows: a server skips what it wrote itself.
        Assert.Equal(4, new[]
        {
            MariadbPrograms.PrimaryIdOf("n1"), MariadbPrograms.PrimaryIdOf("n2"), MariadbPrograms.ReplicaIdOf("n1", 1),
            MariadbPrograms.ReplicaIdOf("n1", 2),
        }.Distinct().Count());
    }

    [Fact]
    public void A_text_stays_a_text() => Assert.Equal(@"'it''s a \\ word'", MariadbSession.Quoted(@"it's a \ word"));
}
