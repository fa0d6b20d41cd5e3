using System.Runtime.InteropServices;

namespace Ha.Resources.Linux.Processes;

/// <summary>One thread that sleeps until the kernel has something to say on any of many descriptors.</summary>
/// <param name="name">What the thread is called.</param>
internal sealed unsafe class EventThread(string name) : IDisposable
{
    private readonly Lock _gate = new();

    // Held while something is told, so that nothing is after the end.
    private readonly Lock _turn = new();
    private readonly Dictionary<int, (short Events, Action Happened)> _watched = [];
    private readonly List<int> _toClose = [];
    private int _wakeRead = -1;
    private int _wakeWrite = -1;
    private bool _isOver;

    /// <summary>Watches a descriptor from now on, and closes it at the end.</summary>
    /// <param name="descriptor">What to poll.</param>
    /// <param name="events">For what; see poll(2).</param>
    /// <param name="happened">Called on the thread, each time: it must not wait.</param>
    public void Add(int descriptor, short events, Action happened)
    {
        lock (_gate)
        {
            if (_isOver)
            {
                _ = NativeProcess.Close(descriptor);
                return;
            }

            _watched.Add(descriptor, (events, happened));
            Wake();
        }
    }

    /// <summary>Watches these no more. The thread closes them, since it may be waiting for them: nobody gets their
    /// numbers meanwhile.</summary>
    public void Close(IReadOnlyCollection<int> descriptors)
    {
        lock (_gate)
        {
            _toClose.AddRange(descriptors.Where(descriptor => _watched.Remove(descriptor)));
            Wake();
        }
    }

    /// <summary>Does something in a turn of its own, on whatever thread; nothing at all after the end.</summary>
    public void InTurn(Action action)
    {
        lock (_turn)
        {
            if (!_isOver)
            {
                action();
            }
        }
    }

    /// <summary>Closes all. When it returns, nothing is told any more.</summary>
    public void Dispose()
    {
        lock (_turn)
        lock (_gate)
        {
            _isOver = true;
            _toClose.AddRange(_watched.Keys);
            _watched.Clear();
            Wake();
        }
    }

    private void Wake()
    {
        if (_wakeWrite < 0 && !_isOver)
        {
            var ends = stackalloc int[2];
            if (NativeProcess.Pipe(ends, NativeProcess.CloseOnExec | NativeProcess.NonBlocking) != 0)
            {
                throw new IOException($"no pipe: error {Marshal.GetLastPInvokeError()}");
            }

            (_wakeRead, _wakeWrite) = (ends[0], ends[1]);
            new Thread(Run) { IsBackground = true, Name = name }.Start();
        }

        if (_wakeWrite >= 0)
        {
            byte any = 0;
            _ = NativeProcess.Write(_wakeWrite, &any, 1);
        }
    }

    private void Run()
    {
        const int most = 64;
        var wakes = stackalloc byte[most];
        while (Next() is { } next)
        {
            fixed (NativeProcess.PollEntry* start = next.Entries)
            {
                _ = NativeProcess.Poll(start, (ulong)next.Entries.Length, -1);
            }

            if (next.Entries[0].Happened != 0)
            {
                _ = NativeProcess.Read(next.Entries[0].Descriptor, wakes, most);
            }

            for (var index = 1; index < next.Entries.Length; index++)
            {
                if (next.Entries[index].Happened != 0)
                {
                    InTurn(next.Actions[index - 1]);
                }
            }
        }
    }

    // What to wait for now; null at the end.
    private (NativeProcess.PollEntry[] Entries, Action[] Actions)? Next()
    {
        lock (_gate)
        {
            foreach (var descriptor in _toClose)
            {
                _ = NativeProcess.Close(descriptor);
            }

            _toClose.Clear();
            if (_isOver)
            {
                _ = NativeProcess.Close(_wakeRead);
                _ = NativeProcess.Close(_wakeWrite);
                _wakeRead = _wakeWrite = -1;
                return null;
            }

            return (
                [
                    new NativeProcess.PollEntry { Descriptor = _wakeRead, Events = NativeProcess.PollIn },
                    .. _watched.Select(pair => new NativeProcess.PollEntry
                    {
                        Descriptor = pair.Key, Events = pair.Value.Events,
                    }),
                ],
                [.. _watched.Values.Select(one => one.Happened)]);
        }
    }
}
