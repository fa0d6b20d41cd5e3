namespace Ha.History;

/// <summary>Persists a node's history without blocking the daemon. A background thread fetches new items and appends
/// them to a spool file, which is periodically flushed to the database. A storage failure is reported once and then
/// retried.</summary>
public sealed class HistoryStore : IDisposable
{
    // Shutdown waits at most this long for the thread, in case the disk hangs.
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(2);

    // Far more than the events of the log entries whose commit a node may not have written down.
    private const int ResumedItems = 1000;

    private readonly HistorySettings _settings;
    private readonly IReadOnlyList<HistoryStream> _streams;
    private readonly Func<HistoryWriteJob, CancellationToken, HistoryWriteResult> _runWriter;
    private readonly Action<HistoryStatusMessage> _report;
    private readonly HistorySpool _spool;
    private readonly HistoryGaps _gaps;
    private readonly LastNumberCache _marks;
    private readonly Dictionary<string, long> _last = new(StringComparer.Ordinal);
    private readonly AutoResetEvent _wake = new(false);
    private readonly Thread _thread;
    private readonly CancellationTokenSource _stopping = new();
    private long _triedAt = TimeProvider.System.GetTimestamp();
    private string _error = "";

    /// <summary>Starts the background thread.</summary>
    /// <param name="settings">The storage location and the intervals.</param>
    /// <param name="streams">The history streams to persist.</param>
    /// <param name="runWriter">Runs <see cref="HistoryWriter"/> in a separate process and waits for its result. Its
    /// token cancels the wait when the daemon shuts down.</param>
    /// <param name="report">Receives storage failure and recovery messages. Called on the background thread.</param>
    public HistoryStore(
        HistorySettings settings, IReadOnlyList<HistoryStream> streams,
        Func<HistoryWriteJob, CancellationToken, HistoryWriteResult> runWriter, Action<HistoryStatusMessage> report)
    {
        (_settings, _streams, _runWriter, _report) = (settings, streams, runWriter, report);
        (_spool, _gaps) = (new HistorySpool(settings.Path), new HistoryGaps(settings.Path));
        _marks = new LastNumberCache(settings.Server is null ? null : settings.Path);
        _thread = new Thread(Work) { Name = "history", IsBackground = true };
        _thread.Start();
    }

    /// <summary>The ranges of history that this node is missing.</summary>
    internal HistoryGaps Gaps => _gaps;

    /// <summary>True once the background thread has compared the stored history with the new items and recorded any
    /// gaps. Until then, other nodes' requests for history items are not answered.</summary>
    internal bool IsReady { get; private set; }

    /// <summary>Called on the background thread when a new gap is found.</summary>
    internal Action GapFound { get; set; } = static () => { };

    /// <summary>Signals that new items are available. Does not block.</summary>
    public void NotifyNewItems() => _wake.Set();

    /// <summary>Queries one history stream. If the database fails or times out, the result has the error and only the
    /// matching items that are still in the spool file.</summary>
    public async Task<HistoryAnswer> Read(string stream, HistoryQuery query, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(_settings.AnswerTimeout);
        var error = "";
        IReadOnlyList<HistoryItem> spooled = [], backfilled = [];
        try
        {
            (spooled, backfilled) = (_spool.Read(stream), _spool.Read(HistorySpool.BackfillStreamOf(stream)));
            var found = await Task.Factory.StartNew(
                () => HistoryReader.Read(Database(), spooled, backfilled, stream, query, limit.Token), limit.Token,
                TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(limit.Token);
            return new HistoryAnswer(found, "");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            error = $"reading {Location} timed out after {_settings.AnswerTimeout.TotalSeconds:0} s";
        }
        catch (Exception e) when (HistoryErrors.IsRetryable(e))
        {
            error = $"{Location}: {e.Message}";
        }

        return new HistoryAnswer(HistoryReader.Read(null, spooled, backfilled, stream, query, cancel), error);
    }

    /// <summary>Returns the number of items that are retained for a stream.</summary>
    internal long LimitOf(string stream) => _streams.FirstOrDefault(one => one.Name == stream)?.Limit ?? 0;

    /// <summary>Spools items that were backfilled from another node.</summary>
    /// <exception cref="IOException">The spool cannot be written right now.</exception>
    internal void AddBackfilled(string stream, IReadOnlyList<HistoryItem> items)
    {
        if (items.Count > 0 && _streams.FirstOrDefault(one => one.Name == stream) is { } known)
        {
            _spool.Append(HistorySpool.BackfillStreamOf(stream), items);
            known.OnBackfilled(items);
            NotifyNewItems();
        }
    }

    /// <summary>Stops the background thread, giving it a short time to spool the remaining items.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _thread.Join(s_stopTimeout);
    }

    private void Work()
    {
        while (!_stopping.IsCancellationRequested)
        {
            WaitHandle.WaitAny([_stopping.Token.WaitHandle, _wake], TimeToWait());
            // Wait briefly, so that a burst of related items is written in one batch.
            _stopping.Token.WaitHandle.WaitOne(_settings.WriteDelay);
            var error = Try(SpoolNewItems);
            if (error.Length > 0)
            {
                _triedAt = TimeProvider.System.GetTimestamp();
            }
            else if (!_spool.IsEmpty && !_stopping.IsCancellationRequested)
            {
                error = TimeUntilFlush() <= TimeSpan.Zero || (_error.Length == 0 && _spool.IsLarge) ? Try(
                    FlushToDatabase) : _error;
            }

            if (!_stopping.IsCancellationRequested)
            {
                ReportStatus(error);
            }
        }
    }

    private TimeSpan TimeToWait() =>
        _error.Length == 0 && _spool.IsEmpty ? Timeout.InfiniteTimeSpan
        : TimeUntilFlush() is { Ticks: > 0 } left ? left
        : TimeSpan.Zero;

    private TimeSpan TimeUntilFlush() => (_error.Length > 0 ? _settings.RetryInterval : _settings.FlushInterval)
        - TimeProvider.System.GetElapsedTime(_triedAt);

    private static string Try(Func<string> work)
    {
        try
        {
            return work();
        }
        catch (Exception e) when (HistoryErrors.IsRetryable(e))
        {
            return e.Message;
        }
    }

    private string SpoolNewItems()
    {
        foreach (var stream in _streams.Where(stream => !_last.ContainsKey(stream.Name)))
        {
            var waiting = _spool.Read(stream.Name);
            _last[stream.Name] = waiting.Count == 0 && _marks.Find(stream.Name) is { } cachedLast
                ? cachedLast : HistoryReader.LastNumber(Database(), waiting, stream.Name);
        }

        if (_streams.Any(stream => _last[stream.Name] > stream.Newest()))
        {
            StartNewHistory();
        }

        if (!IsReady)
        {
            Resume();
        }

        // A later stream must never be stored further than an earlier one, because gaps in the events are detected from
        // the changes. Commits continue meanwhile, so collect in reverse order and write in forward order. Otherwise a
        // power loss could leave a gap in the events that is never backfilled.
        var batches = _streams.Reverse()
            .Select(stream => (Stream: stream, Items: stream.After(_last.GetValueOrDefault(stream.Name)))).ToList();
        batches.Reverse();
        foreach (var (stream, items) in batches)
        {
            var last = _last.GetValueOrDefault(stream.Name);
            if (items.Count > 0)
            {
                AddGaps(stream.GapsBefore(last, items));
                _spool.Append(stream.Name, items);
                last = items[^1].Number;
            }

            _last[stream.Name] = last;
        }

        IsReady = true;
        return "";
    }

    // A database server is left alone, because its driver would then be loaded at every start.
    private void Resume()
    {
        foreach (var stream in _streams.Where(stream => _last.GetValueOrDefault(stream.Name) > 0))
        {
            string ReadFrom(HistoryDatabase? database)
            {
                stream.OnResumed?.Invoke(HistoryReader.Read(
                    database, _spool.Read(stream.Name), [], stream.Name, new HistoryQuery { Max = ResumedItems },
                    CancellationToken.None));
                return "";
            }

            // A damaged database must not stop the spooling. The next flush reports and replaces it.
            if (_settings.Server is not null || Try(() => ReadFrom(Database())).Length > 0)
            {
                ReadFrom(null);
            }
        }
    }

    private string FlushToDatabase()
    {
        _spool.BeginFlush();
        var limits = _streams.ToDictionary(stream => stream.Name, stream => stream.Limit);
        var job = new HistoryWriteJob(_settings.Path, _spool.FlushPath, limits)
        {
            Server = _settings.Server,
            Password = _settings.Server is null ? "" : Password(),
        };
        var result = _runWriter(job, _stopping.Token);
        _triedAt = TimeProvider.System.GetTimestamp();
        if (result.Note.Length > 0)
        {
            // The writer found a corrupt database and started a new one, so record all earlier items as a gap.
            AddGaps(_streams.Select(stream => new HistoryGap(
                stream.Name, 0, HistorySpool.Read(_spool.FlushPath, stream.Name).FirstOrDefault()?.Number
                    ?? _last.GetValueOrDefault(stream.Name) + 1, [])));
        }

        if (result.Trouble.Length == 0)
        {
            _marks.Set(_last);
            _spool.CompleteFlush();
        }

        if (result.Note.Length > 0)
        {
            _report(new HistoryStatusMessage(IsError: false, result.Note));
        }

        return result.Trouble;
    }

    private string Location => _settings.Server?.Address.ToString() ?? _settings.Path;

    private HistoryDatabase Database() =>
        HistoryDatabase.Of(_settings.Path, _settings.Server, _settings.Server is null ? "" : Password());

    private string Password() => _settings.Password() switch
    {
        ({ Length: > 0 } error, _) => throw new IOException(error),
        (_, var secret) => secret,
    };

    private void AddGaps(IEnumerable<HistoryGap> gaps)
    {
        if (gaps.ToList() is { Count: > 0 } found)
        {
            _gaps.Add(found);
            GapFound();
        }
    }

    // Moves the stored history aside and starts an empty one. Called when a stored item has a higher number than the
    // current cluster can have produced, which means that the history belongs to an earlier cluster.
    private void StartNewHistory()
    {
        FlushToDatabase();
        _spool.Clear();
        _gaps.Clear();
        _last.Clear();
        _marks.Set(_last);
        var place = Database().SetAside([.. _streams.Select(stream => stream.Name)]);
        _report(new HistoryStatusMessage(
            IsError: false, $"This node's event history is ahead of the cluster's, as happens when a cluster is created again. The old history was moved to {place}. Starting a new event history."));
    }

    private void ReportStatus(string error)
    {
        var before = _error;
        _error = error;
        if (error.Length > 0 && before.Length == 0)
        {
            _report(new HistoryStatusMessage(IsError: true, $"Cannot write the event history ({error}). Retrying until the write succeeds. Resources are not affected."));
        }
        else if (error.Length == 0 && before.Length > 0)
        {
            _report(new HistoryStatusMessage(IsError: false, "The event history is writable again."));
        }
    }
}
