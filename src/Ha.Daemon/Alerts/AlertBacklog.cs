namespace Ha.Daemon.Alerts;

/// <summary>In-memory queue of alert events that may still have to be delivered. Every node keeps one, because any node
/// can become the coordinator.</summary>
/// <param name="past">Rebuilds events that are older than those in the queue; null on a node that keeps no
/// history.</param>
internal sealed class AlertBacklog(AlertReplay? past)
{
    /// <summary>Maximum number of events in memory (about 4 MB): enough for 1,000 resources to move twice.</summary>
    public const int Limit = 4096;

    private readonly Lock _gate = new();
    private readonly Queue<AlertEntry> _entries = new();
    private TaskCompletionSource _grown = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The queue holds every event numbered in the range (_above, _through].
    private long _above;
    private long _through;

    /// <summary>Empties the queue. From then on it holds only the events of log entries after the given
    /// index.</summary>
    public void ResetAfter(long index)
    {
        lock (_gate)
        {
            _entries.Clear();
            _above = _through = AlertEntry.EndOf(index);
        }
    }

    /// <summary>Appends the events of a log entry. The caller may skip log entries, but only those that produced no
    /// events.</summary>
    public void Add(long index, IEnumerable<AlertEntry> entries)
    {
        lock (_gate)
        {
            foreach (var entry in entries)
            {
                _entries.Enqueue(entry);
                _above = _entries.Count > Limit ? _entries.Dequeue().Number : _above;
            }

            _through = AlertEntry.EndOf(index);
            _grown.SetResult();
            _grown = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Returns the event number from which to resume in order to deliver every event at or after the given
    /// time. This is one less than the first such event's number, or the end of the queue if there is no such
    /// event.</summary>
    public long PositionBefore(DateTimeOffset at)
    {
        lock (_gate)
        {
            return _entries.FirstOrDefault(entry => entry.At >= at)?.Number - 1 ?? _through;
        }
    }

    /// <summary>Returns the queued events whose number is greater than <paramref name="number"/>.</summary>
    public IReadOnlyList<AlertEntry> QueuedAfter(long number)
    {
        lock (_gate)
        {
            return [.. _entries.Where(entry => entry.Number > number)];
        }
    }

    /// <summary>Returns the events numbered above <paramref name="number"/>, waiting for new log entries if there are
    /// none yet. Events that are no longer in memory are read from the history.</summary>
    public async Task<AlertBatch> ReadAfter(long number, CancellationToken cancel)
    {
        while (true)
        {
            Task grown;
            long above;
            lock (_gate)
            {
                (grown, above) = (_grown.Task, _above);
                if (above <= number && number < _through)
                {
                    return new AlertBatch(QueuedAfter(number), _through, IsComplete: true);
                }
            }

            if (number < above)
            {
                return past is null
                    ? new AlertBatch([], above, IsComplete: false)
                    : await past.Between(number, above, cancel);
            }

            await grown.WaitAsync(cancel);
        }
    }
}
