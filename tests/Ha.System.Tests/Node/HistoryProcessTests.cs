using Ha.Daemon.Events;
using Ha.History;

namespace Ha.Tests.Node;

/// <summary>The program itself, called as a node calls it.</summary>
public sealed class HistoryProcessTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ha-history-").FullName;

    public HistoryProcessTests()
    {
        // Beside the tests, the program's native library is where theirs is.
        var library = Path.Combine(AppContext.BaseDirectory, "libe_sqlite3.so");
        if (!File.Exists(library))
        {
            File.CreateSymbolicLink(library, Path.Combine("runtimes", "linux-x64", "native", "libe_sqlite3.so"));
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task It_puts_into_the_database_what_the_node_put_aside()
    {
        var path = Path.Combine(_folder, "history.db");
        var kept = new TaskCompletionSource<HistoryWriteResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        var item = new PastEvent { Number = 1, At = DateTimeOffset.UnixEpoch, Text = "it's 'quoted'\n; rm -rf $HOME" };
        using var keeper = new HistoryStore(
            new HistorySettings(path) { WriteDelay = TimeSpan.Zero, FlushInterval = TimeSpan.Zero },
            [new HistoryStream("events", 10, after => after < 1 ? [item] : [], () => long.MaxValue)],
            (order, cancel) =>
            {
                var result = HistoryProcess.Run(order, cancel);
                kept.TrySetResult(result);
                return result;
            },
            news => kept.TrySetResult(new HistoryWriteResult(news.Text, "")));
        keeper.NotifyNewItems();
        Assert.Equal(new HistoryWriteResult("", ""), await kept.Task);
        Assert.True(File.Exists(path));
        var answer = await keeper.Read("events", new HistoryQuery { Max = 2 }, CancellationToken.None);
        Assert.Equal([item], answer.Items);
    }

    [Fact]
    public void What_goes_wrong_there_is_told_in_one_line()
    {
        File.WriteAllText(Path.Combine(_folder, "file"), "");
        var order = new HistoryWriteJob(
            Path.Combine(_folder, "file", "history.db"), Path.Combine(_folder, "none"), new Dictionary<string, long> { ["events"] = 1 });
        var result = HistoryProcess.Run(order, CancellationToken.None);
        Assert.Contains(Path.Combine(_folder, "file"), result.Trouble, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', result.Trouble);
    }
}
