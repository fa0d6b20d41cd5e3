using System.Collections.Concurrent;
using Ha.History;

namespace Ha.Tests.History;

/// <summary>What a node missed it gets from the others.</summary>
public sealed class HistoryExchangeTests : IDisposable
{
    private static readonly DateTimeOffset s_begin = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);

    private readonly string _folder = Directory.CreateTempSubdirectory("ha-history-").FullName;
    private readonly ConcurrentDictionary<string, Node> _nodes = new(StringComparer.Ordinal);
    private string[] _others = ["a", "b", "c"];
    private int _letters;
    private TimeSpan _answerTimeout = TimeSpan.FromMilliseconds(300);

    public void Dispose()
    {
        foreach (var node in _nodes.Values)
        {
            node.Dispose();
        }

        // A store does not wait for a slow write when it is disposed, so that write can still create a file.
        Eventually.True(() => Record.Exception(() => Directory.Delete(_folder, recursive: true)) is not IOException);
    }

    [Fact]
    public async Task What_happened_while_a_node_was_away_is_told_by_another()
    {
        Start("a", [.. Enumerable.Range(1, 20)]);
        var b = Start("b", [1, 2, 3, 18, 19, 20]);
        await Until(b, Enumerable.Range(1, 20));
        Eventually.True(() => b.Learned.Count >= 14);
        Assert.Equal(Enumerable.Range(4, 14), b.Learned.Order());

        // It stays, and nobody is asked twice.
        b.Dispose();
        var letters = _letters;
        await Until(Start("b", []), Enumerable.Range(1, 20));
        Assert.Equal(letters, _letters);
    }

    [Fact]
    public async Task A_lost_history_comes_back_page_by_page()
    {
        // A request that timed out would be sent again, and change the count.
        _answerTimeout = Eventually.Limit;
        var a = Start("a", [.. Enumerable.Range(1, 2000)]);
        Eventually.True(() => a.History.IsReady);
        var b = Start("b", [1999, 2000], keepInterval: TimeSpan.Zero);
        await Until(b, Enumerable.Range(1, 2000));
        Assert.InRange(_letters, 10, 40);
    }

    [Fact]
    public async Task Who_missed_a_part_too_is_not_the_last_to_be_asked()
    {
        var a = Start("a", [1, 2, 9, 10], isAlone: true);
        await Until(a, [1, 2, 9, 10]);
        Start("c", [1, 2, 3, 4, 5, 6, 7, 9, 10]);
        await Until(Start("b", [1, 10]), [1, 2, 3, 4, 5, 6, 7, 9, 10]);
    }

    [Fact]
    public async Task Who_comes_later_is_asked_then()
    {
        // A node that starts does not know the others before it is in an epoch.
        _others = [];
        var b = Start("b", [1, 5]);
        await Until(b, [1, 5]);
        b.Dispose();
        b = Start("b", []);
        await Until(b, [1, 5]);
        _others = ["a", "b", "c"];
        Start("a", [1, 2, 3, 4, 5]);
        b.Exchange.Wake();
        await Until(b, [1, 2, 3, 4, 5]);
    }

    [Fact]
    public async Task No_more_is_fetched_than_is_kept()
    {
        Start("a", [.. Enumerable.Range(1, 5000)], limit: 10_000);
        var b = Start("b", [5000], limit: 600, keepInterval: TimeSpan.Zero);
        await Until(b, Enumerable.Range(4400, 601));
    }

    [Fact]
    public async Task Strangers_bytes_do_no_harm()
    {
        var a = Start("a", [1, 2]);
        foreach (var letter in (byte[][])[[], [1, 2, 3], .. Enumerable.Range(0, 200).Select(Noise)])
        {
            a.Exchange.OnMessage("b", letter);
        }

        await Until(Start("b", [2]), [1, 2]);
    }

    private static byte[] Noise(int seed)
    {
        var bytes = HistorySyncCodec.Encode(new HistorySyncMessage.Question(1, "events", 0, 9));
        bytes[seed % bytes.Length] ^= (byte)(seed + 1);
        return bytes;
    }

    private Node Start(
        string name, int[] seen, bool isAlone = false, long limit = 100_000, TimeSpan? keepInterval = null)
    {
        var node = new Node(
            Path.Combine(_folder, name, "history.db"), seen, limit, keepInterval ?? TimeSpan.FromDays(1), _answerTimeout,
            () => isAlone ? new HistoryPeers([], ["x"]) : new HistoryPeers(
                [.. _nodes.Keys.Where(other => other != name).Order(StringComparer.Ordinal)],
                [.. _others.Where(other => other != name)]),
            (to, letter) =>
            {
                Interlocked.Increment(ref _letters);
                _nodes.GetValueOrDefault(to)?.Exchange.OnMessage(name, letter);
            });
        _nodes[name] = node;
        node.History.NotifyNewItems();
        return node;
    }

    // Asks until the answer is the expected one: a wrong one ends by the test's own time.
    private static Task Until(Node node, IEnumerable<int> expected) =>
        Eventually.EqualAsync(string.Join(' ', expected), async () =>
        {
            using var limit = new CancellationTokenSource(Eventually.Limit);
            var answer = await node.History.Read("events", new HistoryQuery { Max = 100_000 }, limit.Token);
            return string.Join(' ', answer.Items.Select(item => item.Number)) + answer.Error;
        });

    private sealed class Node : IDisposable
    {
        public Node(
            string path, int[] seen, long limit, TimeSpan keepInterval, TimeSpan answerTimeout,
            Func<HistoryPeers> peers, Action<string, byte[]> post)
        {
            var items = seen.Select(number => new PastEvent
            {
                Number = number, At = s_begin.AddSeconds(number), Text = $"event {number}",
            }).ToList();
            History = new HistoryStore(
                new HistorySettings(path) { WriteDelay = TimeSpan.Zero, FlushInterval = keepInterval },
                [
                    new HistoryStream(
                        "events", limit, after => [.. items.Where(item => item.Number > after)], () => long.MaxValue)
                    {
                        GapsBefore = GapsOf,
                        OnBackfilled = told => told.ToList().ForEach(item => Learned.Enqueue((int)item.Number)),
                    },
                ],
                (order, _) => HistoryWriter.Run(order), static _ => { });
            var pace = new BackfillTiming
            {
                SettleDelay = TimeSpan.Zero,
                PageDelay = TimeSpan.Zero,
                AnswerTimeout = answerTimeout,
                RetryInterval = TimeSpan.FromMilliseconds(50),
            };
            Exchange = new HistoryExchange(History, pace, peers, post);
        }

        public HistoryStore History { get; }

        public HistoryExchange Exchange { get; }

        public ConcurrentQueue<int> Learned { get; } = [];

        public void Dispose()
        {
            Exchange.Dispose();
            History.Dispose();
        }

        // Here each number is one that everybody had.
        private static IEnumerable<HistoryGap> GapsOf(long last, IReadOnlyList<HistoryItem> items)
        {
            foreach (var item in items)
            {
                yield return new HistoryGap("events", last, item.Number, []);
                last = item.Number;
            }
        }
    }
}
