namespace Ha.Actors.Runtime;

/// <summary>Runs callbacks on one thread, in the order of their due times, and never early. A callback must not
/// block.</summary>
/// <remarks>.NET's timers use a coarse clock and pass each callback through the thread pool. On an idle node, one of
/// them caused about 20 wakeups.</remarks>
/// <param name="clock">Returns the monotonic time.</param>
internal sealed class TimerThread(Func<TimeSpan> clock) : IDisposable
{
    // A wait is limited to 24 days, and a time rule can be years away.
    private static readonly TimeSpan s_longestWait = TimeSpan.FromDays(1);

    private readonly object _gate = new();
    private readonly SortedDictionary<Ticket, Action> _waiting = new(
        Comparer<Ticket>.Create((one, other) => (one.DueAt, one.Number).CompareTo((other.DueAt, other.Number))));

    private long _numbers;
    private bool _isStarted;
    private bool _isOver;

    // When the thread wakes by itself. Null while it is awake.
    private TimeSpan? _wakesAt;

    /// <summary>Adds a callback, and returns the ticket with which it can be removed.</summary>
    public Ticket Add(TimeSpan dueAt, Action callback)
    {
        lock (_gate)
        {
            var ticket = new Ticket(dueAt, ++_numbers);
            if (_isOver)
            {
                return ticket;
            }

            _waiting.Add(ticket, callback);
            if (!_isStarted)
            {
                _isStarted = true;
                new Thread(Run) { IsBackground = true, Name = "timers" }.UnsafeStart();
            }

            if (dueAt < _wakesAt)
            {
                Monitor.Pulse(_gate);
            }

            return ticket;
        }
    }

    /// <summary>Removes a callback, unless it has started.</summary>
    public void Remove(Ticket ticket)
    {
        lock (_gate)
        {
            _waiting.Remove(ticket);
        }
    }

    /// <summary>Drops the waiting callbacks and ends the thread.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isOver = true;
            _waiting.Clear();
            Monitor.Pulse(_gate);
        }
    }

    private void Run()
    {
        while (WaitForNext() is { } callback)
        {
            callback();
        }
    }

    private Action? WaitForNext()
    {
        lock (_gate)
        {
            while (!_isOver)
            {
                var now = clock();
                var (first, callback) = _waiting.FirstOrDefault();
                if (first is not null && first.DueAt <= now)
                {
                    _waiting.Remove(first);
                    return callback;
                }

                var wait = first?.DueAt - now is { } left && left < s_longestWait ? left : s_longestWait;
                _wakesAt = now + wait;
                Monitor.Wait(_gate, (int)Math.Ceiling(wait.TotalMilliseconds));
                _wakesAt = null;
            }

            return null;
        }
    }

    /// <summary>Identifies a waiting callback. The number orders callbacks that are due at the same time.</summary>
    internal sealed record Ticket(TimeSpan DueAt, long Number);
}
