namespace Ha.Node.Alerts;

/// <summary>The events that somebody may still have to be told of. Every node keeps it, since any may be the next to
/// tell.</summary>
/// <param name="past">Has what was before the first one here; null on a node that keeps no history.</param>
internal sealed class AlertBook(AlertPast? past)
{
    /// <summary>How many events are kept in memory, some 4 MB: a thousand resources that move twice.</summary>
    public const int Limit = 4096;

    private readonly Lock _gate = new();
    private readonly Queue<AlertEntry> _entries = new();
    private TaskCompletionSource _grown = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Every event with a number above the one, and up to the other, is here.
    private long _above;
    private long _through;

    /// <summary>Of what happened up to a change nothing is known here.</summary>
    public void BeginAfter(long index)
    {
        lock (_gate)
        {
            _entries.Clear();
            _above = _through = AlertEntry.EndOf(index);
        }
    }

    /// <summary>Adds the events of a change; there were none since the last call.</summary>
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

    /// <summary>The number before the first event that is no older than a time.</summary>
    public long Before(DateTimeOffset at)
    {
        lock (_gate)
        {
            return _entries.FirstOrDefault(entry => entry.At >= at)?.Number - 1 ?? _through;
        }
    }

    /// <summary>The events in memory with a higher number.</summary>
    public IReadOnlyList<AlertEntry> Above(long number)
    {
        lock (_gate)
        {
            return [.. _entries.Where(entry => entry.Number > number)];
        }
    }

    /// <summary>What comes after a number, as soon as there is something.</summary>
    public async Task<AlertPage> After(long number, CancellationToken cancel)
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
                    return new AlertPage(Above(number), _through, IsWhole: true);
                }
            }

            if (number < above)
            {
                return past is null
                    ? new AlertPage([], above, IsWhole: false)
                    : await past.Between(number, above, cancel).ConfigureAwait(false);
            }

            await grown.WaitAsync(cancel).ConfigureAwait(false);
        }
    }
}
