using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>Detects immediately when one of a service's main processes exits, its cgroup becomes empty, or the OOM
/// killer kills a process in it. Such an event is not treated as a failure; it only makes a monitor run at once. Each
/// watch fires once, and is set up again after a monitor has found the service running.</summary>
/// <param name="happened">Called with the resource's ID. It must not block.</param>
/// <param name="time">The clock for rate-limiting repeated events.</param>
internal sealed unsafe class ServiceWatch(Action<string> happened, TimeProvider time) : IDisposable
{
    /// <summary>The number of events in quick succession that trigger a monitor immediately. Further events are delayed
    /// by <see cref="s_throttleDelay"/>, which throttles a healthy service whose processes exit constantly.</summary>
    private const int MaxBurst = 5;

    private const short PollUrgent = 2;

    private static readonly TimeSpan s_throttleDelay = TimeSpan.FromSeconds(2);

    // The cgroup event files to poll, each with the prefix of the line that matters. Source: the kernel's cgroup v2
    // documentation.
    private static readonly (string File, string Line)[] s_files =
        [("cgroup.events", "populated "), ("memory.events", "oom_kill ")];

    private readonly EventThread _thread = new("services");
    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<int>> _watched = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Queue<long>> _alarms = new(StringComparer.Ordinal);

    /// <summary>True from a call of <see cref="Watch"/> until the watch fires or is removed.</summary>
    public bool IsWatching(string resource)
    {
        lock (_gate)
        {
            return _watched.ContainsKey(resource);
        }
    }

    /// <summary>Starts watching a resource.</summary>
    /// <param name="group">The directory of its cgroup.</param>
    /// <param name="processes">Its main processes.</param>
    public void Watch(string resource, string group, IReadOnlyCollection<ProcessStat> processes)
    {
        var isGone = false;
        lock (_gate)
        {
            Drop(resource);
            var all = new List<int>();
            _watched.Add(resource, all);
            foreach (var process in processes)
            {
                var descriptor = (int)Libc.syscall(NativeProcess.PidfdOpenCall, process.Id, 0);
                isGone |= descriptor < 0;
                if (descriptor >= 0)
                {
                    all.Add(descriptor);
                    _thread.Add(descriptor, NativeProcess.PollIn, () => Alarm(resource));
                }
            }

            foreach (var (file, line) in s_files)
            {
                if (Libc.open(Path.Combine(group, file), NativeProcess.CloseOnExec) is >= 0 and var descriptor)
                {
                    all.Add(descriptor);
                    var before = Read(descriptor, line);
                    _thread.Add(descriptor, PollUrgent, () =>
                    {
                        // The file also changes for other reasons, so compare the relevant line. Reading the file
                        // rearms the poll notification.
                        if (Read(descriptor, line) != before)
                        {
                            Alarm(resource);
                        }
                    });
                }
            }
        }

        if (isGone)
        {
            // A process exited before its pidfd could be opened.
            Alarm(resource);
        }
    }

    /// <summary>Stops watching a resource that is stopping or has stopped.</summary>
    public void Unwatch(string resource)
    {
        lock (_gate)
        {
            _alarms.Remove(resource);
            Drop(resource);
        }
    }

    public void Dispose() => _thread.Dispose();

    private bool Drop(string resource)
    {
        if (!_watched.Remove(resource, out var all))
        {
            return false;
        }

        _thread.Close(all);
        return true;
    }

    private void Alarm(string resource)
    {
        bool isTooMuch;
        lock (_gate)
        {
            if (!Drop(resource))
            {
                return;
            }

            if (!_alarms.TryGetValue(resource, out var before))
            {
                _alarms.Add(resource, before = new Queue<long>());
            }

            isTooMuch = before.Count == MaxBurst && time.GetElapsedTime(before.Dequeue()) < s_throttleDelay * MaxBurst;
            before.Enqueue(time.GetTimestamp());
        }

        if (!isTooMuch)
        {
            happened(resource);
            return;
        }

        ITimer? timer = null;
        timer = time.CreateTimer(
            _ =>
            {
                _thread.RunExclusive(() => happened(resource));
                timer?.Dispose();
            },
            null, s_throttleDelay, Timeout.InfiniteTimeSpan);
    }

    private static string Read(int descriptor, string begin)
    {
        const int room = 512;
        var bytes = stackalloc byte[room];
        var count = Libc.pread(descriptor, bytes, room, 0);
        return System.Text.Encoding.ASCII.GetString(bytes, (int)Math.Max(count, 0)).Split('\n')
            .FirstOrDefault(line => line.StartsWith(begin, StringComparison.Ordinal)) ?? "";
    }
}
