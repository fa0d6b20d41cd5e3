using System.Collections.Concurrent;

namespace Ha.History;

/// <summary>The nodes from which this node can fetch missing history items.</summary>
/// <param name="Present">The other nodes that are currently reachable.</param>
/// <param name="All">All other configured nodes; empty if they are not known yet.</param>
public sealed record HistoryPeers(IReadOnlyList<string> Present, IReadOnlyList<string> All);

/// <summary>Fills gaps in this node's history by fetching the missing items from other nodes (backfill), and serves the
/// same requests from those nodes. Transfers are throttled and use one peer at a time, because no cluster operation
/// depends on them.</summary>
public sealed class HistoryExchange : IDisposable
{
    // The maximum number of history items in one response. That many items are about 20 KB when compressed.
    private const int MaxItems = 300;
    private const int MaxTextLength = 64 * 1024;

    private readonly HistoryStore _history;
    private readonly BackfillTiming _pace;
    private readonly Func<HistoryPeers> _peers;
    private readonly Action<string, byte[]> _post;

    // The backfill requests waiting to be served, by node. Only a node's latest request is kept, because the node no
    // longer waits for a response to an earlier one.
    private readonly ConcurrentDictionary<string, HistorySyncMessage.Question> _questions = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _asked = new(0);

    private readonly HashSet<string> _unresponsivePeers = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _wake = new(1);
    private readonly CancellationTokenSource _stopping = new();

    private readonly long _asker = TimeProvider.System.GetUtcNow().Ticks;
    private Expected? _expected;

    /// <summary>Starts the background tasks that request and serve history.</summary>
    /// <param name="history">This node's history.</param>
    /// <param name="pace">The delays and timeouts.</param>
    /// <param name="peers">Returns the nodes that can be asked.</param>
    /// <param name="post">Sends a direct message to a node, with no delivery guarantee.</param>
    public HistoryExchange(
        HistoryStore history, BackfillTiming pace, Func<HistoryPeers> peers, Action<string, byte[]> post)
    {
        (_history, _pace, _peers, _post) = (history, pace, peers, post);
        history.GapFound = Wake;
        _ = Task.Run(() => RunUntilStopped(BackfillLoop));
        _ = Task.Run(() => RunUntilStopped(ServeRequests));
    }

    /// <summary>Schedules a backfill attempt, for example after a node joined or a new gap was found. Does not
    /// block.</summary>
    public void Wake()
    {
        if (_wake.CurrentCount == 0)
        {
            _wake.Release();
        }
    }

    /// <summary>Handles a direct message from another node. Does not block.</summary>
    public void OnMessage(string from, ReadOnlyMemory<byte> message)
    {
        switch (HistorySyncCodec.Decode(message))
        {
            case HistorySyncMessage.Question asked:
                _questions[from] = asked;
                _asked.Release();
                break;
            case HistorySyncMessage.Answer answer when Volatile.Read(ref _expected) is { } expected
                && expected.From == from && expected.Asked == answer.Asked:
                expected.Response.TrySetResult(answer);
                break;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stopping.Cancel();
    }

    private async Task RunUntilStopped(Func<CancellationToken, Task> work)
    {
        try
        {
            await work(_stopping.Token);
        }
        catch (OperationCanceledException)
        {
            // The daemon is shutting down.
        }
    }

    private async Task BackfillLoop(CancellationToken cancel)
    {
        while (true)
        {
            // Retry while gaps remain: a node with the missing items may be busy, offline, or not yet known to support
            // this protocol version.
            var isOpen = true;
            try
            {
                while (Next() is var (gap, node))
                {
                    await BackfillGap(gap, node, cancel);
                }

                isOpen = _history.Gaps.All.Count > 0;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // HistoryStore reports disk failures.
            }

            await _wake.WaitAsync(isOpen ? _pace.RetryInterval : Timeout.InfiniteTimeSpan, cancel);
            // Wait first, so that the backfill does not compete with a failover.
            await Task.Delay(_pace.SettleDelay, TimeProvider.System, cancel);
            _unresponsivePeers.Clear();
        }
    }

    // Picks the next gap and a node to ask. The newest gap comes first, because users query recent history first.
    private (HistoryGap Gap, string Node)? Next()
    {
        var peers = _peers();
        foreach (var gap in _history.Gaps.All.Reverse())
        {
            if (peers.All.Count > 0 && peers.All.All(gap.Told.Contains))
            {
                _history.Gaps.Close(gap);
            }
            else if (peers.Present.Except(gap.Told).FirstOrDefault(
                node => !_unresponsivePeers.Contains(node)) is { } node)
            {
                return (gap, node);
            }
        }

        return null;
    }

    private async Task BackfillGap(HistoryGap gap, string node, CancellationToken cancel)
    {
        var (below, left) = (gap.Below, _history.LimitOf(gap.Stream));
        while (true)
        {
            if (await RequestPage(gap, below, node, cancel) is not { } answer || answer.From >= below)
            {
                _unresponsivePeers.Add(node);
                return;
            }

            _history.AddBackfilled(
                gap.Stream, [.. answer.Items.Where(item => item.Number > gap.Above && item.Number < below)]);
            (below, left) = (answer.From, left - answer.Items.Count);
            if (below <= gap.Above || left <= 0)
            {
                if (answer.IsWhole)
                {
                    _history.Gaps.Close(gap);
                }
                else
                {
                    _history.Gaps.MarkAnswered(gap, node);
                }

                return;
            }

            await Task.Delay(_pace.PageDelay, TimeProvider.System, cancel);
        }
    }

    private async Task<HistorySyncMessage.Answer?> RequestPage(
        HistoryGap gap, long below, string node, CancellationToken cancel)
    {
        var expected = new Expected(node, new HistorySyncMessage.Question(_asker, gap.Stream, gap.Above, below));
        Volatile.Write(ref _expected, expected);
        var question = HistorySyncCodec.Encode(expected.Asked);
        for (var time = 0; time < _pace.MaxAttempts; time++)
        {
            _post(node, question);
            try
            {
                return await expected.Response.Task.WaitAsync(_pace.AnswerTimeout, TimeProvider.System, cancel);
            }
            catch (TimeoutException)
            {
                // The message was lost or the peer is busy. Retry.
            }
        }

        return null;
    }

    private async Task ServeRequests(CancellationToken cancel)
    {
        while (true)
        {
            await _asked.WaitAsync(cancel);
            foreach (var from in _questions.Keys)
            {
                if (_questions.TryRemove(from, out var asked)
                    && await AnswerTo(asked, cancel) is { } answer)
                {
                    _post(from, HistorySyncCodec.Encode(answer));
                }
            }
        }
    }

    // If the history cannot be read right now, send no answer. The requester times out and asks another node.
    private async Task<HistorySyncMessage.Answer?> AnswerTo(HistorySyncMessage.Question asked, CancellationToken cancel)
    {
        var query = new HistoryQuery
        {
            Above = asked.Above, Below = asked.Below, Max = MaxItems, IsWanted = IsShared,
        };
        return _history.IsReady && await _history.Read(asked.Stream, query, cancel)
            is { Error: "" } found ? AnswerTo(asked, found.Items) : null;
    }

    private HistorySyncMessage.Answer? AnswerTo(HistorySyncMessage.Question asked, IReadOnlyList<HistoryItem> items)
    {
        try
        {
            var isWhole = !_history.Gaps.All.Any(gap =>
                gap.Stream == asked.Stream && gap.Above < asked.Below && gap.Below > asked.Above);
            var (length, count) = (0, 0);
            while (count < items.Count && (count == 0 || length < MaxTextLength))
            {
                count++;
                length += ItemCodec.Encode(items[^count]).Length;
            }

            var isAll = count == items.Count && items.Count < MaxItems;
            return new HistorySyncMessage.Answer(
                asked, isAll ? asked.Above : items[^count].Number, isWhole, [.. items.TakeLast(count)]);
        }
        catch (IOException)
        {
            return null;
        }
    }

    // Events about this node's own history storage are local and are not shared.
    private static bool IsShared(HistoryItem item) => item is not PastEvent { Kind: PastEvent.HistoryKind };

    private sealed record Expected(string From, HistorySyncMessage.Question Asked)
    {
        public TaskCompletionSource<HistorySyncMessage.Answer> Response { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>The delays and timeouts of the history backfill between nodes.</summary>
public sealed record BackfillTiming
{
    /// <summary>The delay between a trigger, such as a membership change or a new gap, and the first backfill request.
    /// It keeps the backfill from competing with a failover.</summary>
    public TimeSpan SettleDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The pause between receiving one page of history items and requesting the next. With the default,
    /// transferring a full 40 MB history takes a few minutes.</summary>
    public TimeSpan PageDelay { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How long to wait for a peer's response before the backfill request is sent again.</summary>
    public TimeSpan AnswerTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The number of times that a backfill request is sent before the peer is skipped. Retries are needed
    /// because the engine may drop these messages while it is busy replicating the log.</summary>
    public int MaxAttempts { get; init; } = 5;

    /// <summary>The interval between backfill attempts while the history still has gaps.</summary>
    public TimeSpan RetryInterval { get; init; } = TimeSpan.FromSeconds(15);
}
