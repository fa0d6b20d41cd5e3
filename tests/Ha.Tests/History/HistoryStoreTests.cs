using System.Collections.Concurrent;
using Ha.History;
using Microsoft.Data.Sqlite;

namespace Ha.Tests.History;

/// <summary>What happened is there after a restart, whatever becomes of the database meanwhile.</summary>
public sealed class HistoryStoreTests : IDisposable
{
    private static readonly DateTimeOffset s_begin = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);

    private readonly string _folder = Directory.CreateTempSubdirectory("ha-history-").FullName;
    private readonly ConcurrentQueue<PastEvent> _events = new();
    private readonly ConcurrentQueue<string> _news = new();
    private readonly SemaphoreSlim _told = new(0);
    private readonly SemaphoreSlim _kept = new(0);
    private long _newest = long.MaxValue;

    public void Dispose()
    {
        // A keeper that ends waits for a write no longer than a node may.
        lock (_events)
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    private string FilePath => Path.Combine(_folder, "history.db");

    [Fact]
    public async Task Everything_from_before_is_there_after_a_restart_once()
    {
        Happen(1, 2, 3);
        using (var first = Keep())
        {
            first.NotifyNewItems();
            await _kept.WaitAsync();
            await Until(first, "1 2 3");
        }

        // The next run reads the cluster's log again from where its snapshot ends.
        _events.Clear();
        Happen(2, 3, 4);
        using var second = Keep();
        second.NotifyNewItems();
        await _kept.WaitAsync();
        await Until(second, "1 2 3 4");
        Assert.Empty(_news);
        Assert.Equal((UnixFileMode)Convert.ToInt32("600", 8), File.GetUnixFileMode(FilePath));
    }

    [Fact]
    public async Task A_commit_during_a_write_never_puts_a_later_stream_ahead_of_an_earlier_one()
    {
        // Each time the store asks a stream for its items, one more change is committed to both streams.
        IReadOnlyList<HistoryItem> After(long after)
        {
            Happen(_events.Count + 1);
            return [.. _events.Where(item => item.Number > after)];
        }

        using var store = new HistoryStore(
            new HistorySettings(FilePath) { FlushInterval = TimeSpan.FromDays(1), WriteDelay = TimeSpan.Zero },
            [new("events", 1000, After, () => long.MaxValue), new("steps", 1000, After, () => long.MaxValue)],
            (job, _) => new HistoryWriteResult("not written in this test", ""), _ => { });
        store.NotifyNewItems();
        Eventually.True(() => store.IsReady);

        var query = new HistoryQuery { Max = 100 };
        var (steps, events) = (await store.Read("steps", query, default), await store.Read("events", query, default));
        Assert.InRange(steps.Items.Count, 1, events.Items.Count);
    }

    [Fact]
    public async Task What_waits_when_a_node_ends_is_written()
    {
        var never = TimeSpan.FromDays(1);
        using (var first = Keep(keepInterval: never))
        {
            await Until(first, "");
            Happen(1, 2);
        }

        _events.Clear();
        using var second = Keep(keepInterval: never);
        await Until(second, "1 2");
        Assert.False(File.Exists(FilePath));
    }

    [Fact]
    public async Task A_full_disk_is_told_once_and_nothing_is_missing_afterwards()
    {
        using var keeper = Keep();
        Happen(1);
        keeper.NotifyNewItems();
        await _kept.WaitAsync();

        Sql("CREATE TRIGGER full BEFORE INSERT ON journal BEGIN SELECT RAISE(ABORT, 'disk is full'); END");
        Happen(2, 3);
        keeper.NotifyNewItems();
        await _told.WaitAsync();
        Assert.Contains("disk is full", Assert.Single(_news), StringComparison.Ordinal);
        Happen(4);
        keeper.NotifyNewItems();
        await Until(keeper, "1 2 3 4");

        Sql("DROP TRIGGER full");
        await _told.WaitAsync();
        await Until(keeper, "1 2 3 4");
        Assert.Equal(2, _news.Count);
        Assert.EndsWith("is writable again.", _news.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_folder_that_cannot_be_used_is_told_once_and_tried_again()
    {
        var folder = Path.Combine(_folder, "state");
        await File.WriteAllTextAsync(folder, "no folder");
        using var keeper = Keep(path: Path.Combine(folder, "history.db"));
        Happen(1);
        keeper.NotifyNewItems();
        await _told.WaitAsync();
        Assert.Contains($"'{folder}'", Assert.Single(_news), StringComparison.Ordinal);

        File.Delete(folder);
        await _told.WaitAsync();
        await Until(keeper, "1");
    }

    [Fact]
    public async Task Only_the_newest_are_kept()
    {
        using var keeper = Keep(limit: 100);
        for (var number = 1; number <= 500; number++)
        {
            Happen(number);
        }

        keeper.NotifyNewItems();
        await Until(keeper, string.Join(' ', Enumerable.Range(401, 100)));
        Happen(501);
        keeper.NotifyNewItems();
        await Until(keeper, string.Join(' ', Enumerable.Range(402, 100)));

        // One more marks the place of what was deleted.
        Assert.InRange((long)Sql("SELECT count(*) FROM journal")!, 100, 101);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_damaged_file_is_set_aside(bool isWhole)
    {
        await File.WriteAllBytesAsync(FilePath, isWhole ? [.. Enumerable.Repeat((byte)7, 9000)] : "SQLite format 3\0 and no more"u8.ToArray());
        using var keeper = Keep();
        Happen(1);
        keeper.NotifyNewItems();
        await _told.WaitAsync();
        await Until(keeper, "1");
        Assert.Contains($"was moved to {FilePath}.old-1", Assert.Single(_news), StringComparison.Ordinal);
        Assert.True(File.Exists($"{FilePath}.old-1"));
    }

    [Fact]
    public async Task A_cluster_that_is_made_anew_has_a_history_of_its_own()
    {
        Happen(70_000, 80_000);
        using (var before = Keep())
        {
            before.NotifyNewItems();
            await Until(before, "70000 80000");
        }

        _events.Clear();
        Happen(1, 2);
        _newest = 10;
        using var keeper = Keep();
        keeper.NotifyNewItems();
        await _told.WaitAsync();
        await Until(keeper, "1 2");
        Assert.Contains($"The old history was moved to {FilePath}.old-1", Assert.Single(_news), StringComparison.Ordinal);
    }

    [Fact]
    public async Task People_s_text_stays_text()
    {
        const string Text = "it's \"q\"\r\n\t\0\u001b[31m'); DROP TABLE journal; -- {0} ${x} \u202e\ud83d\ude00 ÄÖ <b>&amp;";
        var item = new PastEvent
        {
            Number = 5, At = s_begin.AddMilliseconds(7), Kind = Text, Transition = Text, Node = Text, Resource = Text,
            Text = Text, Who = Text, Why = Text,
        };
        _events.Enqueue(item);
        using (var first = Keep())
        {
            first.NotifyNewItems();
            await Until(first, "5");
        }

        using var second = Keep();
        var answer = await second.Read("events", new HistoryQuery { Max = 9 }, CancellationToken.None);
        Assert.Equal([item], answer.Items);
    }

    [Fact]
    public async Task Half_a_letter_does_no_harm()
    {
        _events.Enqueue(new PastEvent { Number = 1, At = s_begin, Text = "cut \ud83d here", Why = "\ud83d" });
        using var keeper = Keep();
        keeper.NotifyNewItems();
        await _kept.WaitAsync();
        await Until(keeper, "1");
    }

    [Theory]
    [InlineData(9, -1, 0, "2496 2497 2498 2499 2500")]      // the newest ones
    [InlineData(9, 2498, 0, "2499 2500")]                   // above a number
    [InlineData(9, -1, 2499, "2499 2500")]                  // since a time
    [InlineData(3, -1, 0, "1 2")]                           // three pages back
    public async Task Who_asks_gets_the_newest_that_fit(int below, int above, int since, string expected)
    {
        Happen([.. Enumerable.Range(1, 2500).Select(number => (long)number)]);
        using var keeper = Keep(limit: 10_000);
        keeper.NotifyNewItems();
        await Until(keeper, "2500", new HistoryQuery { Max = 1 });
        await Until(keeper, expected, new HistoryQuery
        {
            Max = 5, Below = below == 9 ? long.MaxValue : below, Above = above, Since = s_begin.AddSeconds(since),
        });
    }

    [Fact]
    public async Task What_a_later_version_wrote_hides_nothing()
    {
        Happen(1, 2, 3);
        using var keeper = Keep();
        keeper.NotifyNewItems();
        await _kept.WaitAsync();
        Sql("UPDATE journal SET manifest = 'event/2' WHERE sequence_number = 2");
        Sql("UPDATE journal SET message = x'7b' WHERE sequence_number = 1");
        Sql("INSERT INTO journal SELECT 99, created, 0, persistence_id, 99, 'text', tags, NULL, identifier, writer_uuid FROM journal LIMIT 1");
        await Until(keeper, "3");
    }

    private object? Sql(string text)
    {
        using var connection = new SqliteConnection($"Data Source={FilePath};Pooling=false");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = text;
        return command.ExecuteScalar();
    }

    private void Happen(params long[] numbers)
    {
        foreach (var number in numbers)
        {
            _events.Enqueue(new PastEvent { Number = number, At = s_begin.AddSeconds(number), Text = $"event {number}" });
        }
    }

    private HistoryStore Keep(long limit = 1000, string? path = null, TimeSpan? keepInterval = null) => new(
        new HistorySettings(path ?? FilePath)
        {
            FlushInterval = keepInterval ?? TimeSpan.Zero,
            WriteDelay = TimeSpan.Zero,
            RetryInterval = TimeSpan.FromMilliseconds(50),
            AnswerTimeout = TimeSpan.FromMinutes(1),
        },
        [
            new HistoryStream(
                "events", limit, after => [.. _events.Where(item => item.Number > after)],
                () => Volatile.Read(ref _newest)),
        ],
        (order, _) =>
        {
            lock (_events)
            {
                var result = HistoryWriter.Run(order);
                _kept.Release();
                return result;
            }
        },
        news =>
        {
            _news.Enqueue($"{(news.IsError ? "trouble: " : "")}{news.Text}");
            _told.Release();
        });

    // Asks until the answer is the expected one: a wrong one ends by the test's own time.
    private static Task Until(HistoryStore keeper, string expected, HistoryQuery? query = null) =>
        Eventually.EqualAsync(expected, async () =>
        {
            using var limit = new CancellationTokenSource(Eventually.Limit);
            var answer = await keeper.Read("events", query ?? new HistoryQuery { Max = 100_000 }, limit.Token);
            return string.Join(' ', answer.Items.Select(item => item.Number)) + answer.Error;
        });
}
