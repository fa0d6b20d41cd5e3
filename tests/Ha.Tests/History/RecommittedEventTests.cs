using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Daemon.Events;
using Ha.Daemon.Settings;
using Ha.Health.Facts;
using Ha.History;
using Ha.InformationBase.Model;

namespace Ha.Tests.History;

/// <summary>After a power loss, a daemon commits the last entry of its log again.</summary>
public sealed class RecommittedEventTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("ha-history-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void The_event_keeps_the_time_that_the_history_has_for_it()
    {
        var (before, after) = (DateTimeOffset.FromUnixTimeSeconds(1000), DateTimeOffset.FromUnixTimeSeconds(90_000));
        RunDaemon(before, 7);
        Assert.Equal([ReplyTime.Of(before), ReplyTime.Of(after)], RunDaemon(after, 7, 8).Select(item => item.At));
    }

    private IReadOnlyList<EventReply> RunDaemon(DateTimeOffset now, params long[] indexes)
    {
        var events = new EventLog();
        var view = new ReplicaView("n1", Cib.Empty, new EpochState.Active(1, ["n1"], "n1"), indexes[^1], ["n1"]);
        using var store = new HistoryStore(
            new HistorySettings($"{_directory}/history.db") { FlushInterval = TimeSpan.FromDays(1) },
            HistoryStreams.Of(events, new RevisionLog(), new ChangeJournal(), new NodeSettings(), () => view),
            (_, _) => new HistoryWriteResult("not written in this test", ""), _ => { });
        var change = new CibChange.SetProperty("maintenance-mode", "true", "");
        events.Add([.. indexes.Select(index => new CommittedChange(1, index, $"a-p{index}", "root", change, ""))], now);
        store.NotifyNewItems();
        Eventually.True(() => store.IsReady);
        return events.After(0);
    }
}
