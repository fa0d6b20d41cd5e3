using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Postgres.Replication;
using Ha.Postgres.Server;

namespace Ha.Tests.Database;

/// <summary>The detection of PostgreSQL servers that run but make no progress.</summary>
public sealed class StallTests
{
    private const string BadLink = "record with incorrect prev-link 2CC0000/0 at 0/8000060";

    [Fact]
    public void A_WAL_error_that_repeats_between_other_errors_means_that_the_startup_is_stuck()
    {
        var errors = new ReplayErrors();
        string At(int second, string line) => errors.Add([$"12:00 [7] LOG:  {line}"], TimeSpan.FromSeconds(second));
        Assert.Equal("", At(0, BadLink) + At(1, BadLink) + At(2, BadLink) + At(9, "invalid record length at 0/1"));
        Assert.Equal("", At(10, "the database system is starting up") + At(11, "invalid record length at 0/2"));
        Assert.Equal("", At(30, "invalid record length at 0/3"));
        Assert.Equal(BadLink, At(31, BadLink));
    }

    [Fact]
    public void A_primary_that_may_continue_alone_drops_a_standby_that_acknowledges_nothing()
    {
        var record = new SyncRecord(1, 7, "n1", ["n2"], 1, new WalPosition(1, 100));
        var view = new SyncView(
            "n1", new SyncRule(1, ContinuesWithoutStandbys: true), record, new SyncList(["n2"], 1), 50, 200,
            [new StandbyView("n2", IsStreaming: true, 100)]);
        Assert.Equal(new SyncStep.Idle(""), SyncListMachine.Next(view with { Stall = SyncListMachine.StallLimit / 2 }));

        view = view with { Stall = SyncListMachine.StallLimit };
        Assert.IsType<SyncStep.Idle>(SyncListMachine.Next(view with { Rule = new SyncRule(1, false) }));
        view = view with { Record = Assert.IsType<SyncStep.Commit>(SyncListMachine.Next(view)).Record };
        Assert.Equal(0, view.Record.Needed);
        Assert.Equal(new SyncStep.Apply(SyncList.None), SyncListMachine.Next(view));

        // The commits complete, and the standby stays out of the list until it has caught up.
        view = view with { Stall = TimeSpan.Zero, Applied = SyncList.None, AppliedFrom = 200 };
        Assert.Empty(Assert.IsType<SyncStep.Commit>(SyncListMachine.Next(view)).Record.SyncStandbys);
    }

    [Fact]
    public void A_WAL_write_that_does_not_complete_is_reported_and_later_fails_the_primary()
    {
        var (time, timeout) = (new Clock(), TimeSpan.FromSeconds(5));
        var stalls = new CommitStalls(time);
        (bool, bool) After(int seconds, ulong lsn)
        {
            time.Now += TimeSpan.FromSeconds(seconds);
            var (warning, hasFailed) = stalls.Add(new PostgresStatus(true, lsn, 1, "", false, [], "on") { WaitsForDisk = true }, timeout);
            return (warning.Length > 0, hasFailed);
        }

        Assert.Equal(
            [(false, false), (false, false), (true, false), (true, true), (false, false)],
            [After(0, 1), After(90, 2), After(6, 2), After(60, 2), After(1, 3)]);
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
