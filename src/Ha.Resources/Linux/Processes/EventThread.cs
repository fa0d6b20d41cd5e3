using System.Runtime.InteropServices;

namespace Ha.Resources.Linux.Processes;

/// <summary>A thread that polls many file descriptors and runs a callback for each one that becomes ready.</summary>
/// <param name="name">The thread's name.</param>
internal sealed unsafe class EventThread(string name) : IDisposable
{
    private readonly Lock _gate = new();

    // Held while a callback runs, so that no callback runs after Dispose has returned.
    private readonly Lock _callbackLock = new();
    private readonly Dictionary<int, Watched> _watched = [];
    private readonly List<int> _toClose = [];
    private int _wakeRead = -1;
    private int _wakeWrite = -1;
    private bool _isDisposed;

    /// <summary>Starts watching a file descriptor and takes ownership of it.</summary>
    /// <param name="events">The events to wait for; see poll(2).</param>
    /// <param name="happened">Called on the polling thread each time the descriptor is ready. It must not
    /// block.</param>
    public void Add(int descriptor, short events, Action happened)
    {
        lock (_gate)
        {
            if (_isDisposed)
            {
                _ = Libc.close(descriptor);
                return;
            }

            _watched.Add(descriptor, new Watched(events, happened));
            Wake();
        }
    }

    /// <summary>Stops watching the descriptors. The polling thread closes them, so that their numbers cannot be reused
    /// while it is still polling them.</summary>
    public void Close(IReadOnlyCollection<int> descriptors)
    {
        lock (_gate)
        {
            _toClose.AddRange(descriptors.Where(descriptor => _watched.Remove(descriptor)));
            Wake();
        }
    }

    /// <summary>Runs an action on the calling thread, mutually exclusive with the callbacks. Does nothing after
    /// disposal.</summary>
    public void RunExclusive(Action action)
    {
        lock (_callbackLock)
        {
            if (!_isDisposed)
            {
                action();
            }
        }
    }

    /// <summary>Stops the thread, which closes all descriptors. No callback runs after this returns.</summary>
    public void Dispose()
    {
        lock (_callbackLock)
        lock (_gate)
        {
            _isDisposed = true;
            _toClose.AddRange(_watched.Keys);
            _watched.Clear();
            Wake();
        }
    }

    private void Wake()
    {
        if (_wakeWrite < 0 && !_isDisposed)
        {
            var ends = stackalloc int[2];
            if (Libc.pipe2(ends, NativeProcess.CloseOnExec | NativeProcess.NonBlocking) != 0)
            {
                throw new IOException($"cannot create a pipe: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
            }

            (_wakeRead, _wakeWrite) = (ends[0], ends[1]);
            new Thread(Run) { IsBackground = true, Name = name }.Start();
        }

        if (_wakeWrite >= 0)
        {
            byte any = 0;
            _ = Libc.write(_wakeWrite, &any, 1);
        }
    }

    private void Run()
    {
        const int bufferBytes = 64;
        var wakes = stackalloc byte[bufferBytes];
        while (Next() is { } next)
        {
            fixed (NativeProcess.PollEntry* start = next.Entries)
            {
                _ = Libc.poll(start, (ulong)next.Entries.Length, -1);
            }

            if (next.Entries[0].ReturnedEvents != 0)
            {
                _ = Libc.read(next.Entries[0].Descriptor, wakes, bufferBytes);
            }

            for (var index = 1; index < next.Entries.Length; index++)
            {
                if (next.Entries[index].ReturnedEvents != 0)
                {
                    RunExclusive(next.Actions[index - 1]);
                }
            }
        }
    }

    // Closes removed descriptors and returns the current poll set, or null after disposal.
    private (NativeProcess.PollEntry[] Entries, Action[] Actions)? Next()
    {
        lock (_gate)
        {
            foreach (var descriptor in _toClose)
            {
                _ = Libc.close(descriptor);
            }

            _toClose.Clear();
            if (_isDisposed)
            {
                _ = Libc.close(_wakeRead);
                _ = Libc.close(_wakeWrite);
                _wakeRead = _wakeWrite = -1;
                return null;
            }

            // No LINQ, which would be compiled for these structs during the first failover.
            var (entries, actions) = (new NativeProcess.PollEntry[_watched.Count + 1], new List<Action>());
            entries[0] = new() { Descriptor = _wakeRead, Events = NativeProcess.PollIn };
            foreach (var (descriptor, watched) in _watched)
            {
                actions.Add(watched.Happened);
                entries[actions.Count] = new() { Descriptor = descriptor, Events = watched.Events };
            }

            return (entries, [.. actions]);
        }
    }

    private sealed record Watched(short Events, Action Happened);
}
