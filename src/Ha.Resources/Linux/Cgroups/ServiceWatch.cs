using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>Waits for the kernel to say that something happened to a service: one of its main processes ended, its last
/// one did, or one was killed since memory ran out. That is a reason to look, and no more: it tells once, and is asked
/// anew when somebody has looked and found the service running.</summary>
/// <param name="happened">Told the resource, on a thread that must not wait.</param>
/// <param name="time">For services that give the alarm again and again.</param>
internal sealed unsafe class ServiceWatch(Action<string> happened, TimeProvider time) : IDisposable
{
    /// <summary>So often in a row a look follows at once. A service whose processes come and go all the time, though it
    /// is well, is looked at every <see cref="s_calm"/> then.</summary>
    private const int MostAtOnce = 5;

    private const short PollUrgent = 2;

    private static readonly TimeSpan s_calm = TimeSpan.FromSeconds(2);

    // Files that the kernel changes, and the line of each that tells something. Source: its documentation of control
    // groups, version 2.
    private static readonly (string File, string Line)[] s_files =
        [("cgroup.events", "populated "), ("memory.events", "oom_kill ")];

    private readonly EventThread _thread = new("services");
    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<int>> _watched = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Queue<long>> _alarms = new(StringComparer.Ordinal);

    /// <summary>True from <see cref="Watch"/> until it tells.</summary>
    public bool IsWatching(string resource)
    {
        lock (_gate)
        {
            return _watched.ContainsKey(resource);
        }
    }

    /// <summary>Watches a resource from now on.</summary>
    /// <param name="resource">Its name.</param>
    /// <param name="group">The folder of its group.</param>
    /// <param name="processes">Its main processes.</param>
    public void Watch(string resource, string group, IReadOnlyCollection<GroupProcess> processes)
    {
        var isGone = false;
        lock (_gate)
        {
            Drop(resource);
            var all = new List<int>();
            _watched.Add(resource, all);
            foreach (var process in processes)
            {
                var descriptor = (int)NativeProcess.SystemCall(NativeProcess.PidfdOpenCall, process.Id, 0);
                isGone |= descriptor < 0;
                if (descriptor >= 0)
                {
                    all.Add(descriptor);
                    _thread.Add(descriptor, NativeProcess.PollIn, () => Alarm(resource));
                }
            }

            foreach (var (file, line) in s_files)
            {
                if (NativeProcess.Open(Path.Combine(group, file), NativeProcess.CloseOnExec) is >= 0 and var descriptor)
                {
                    all.Add(descriptor);
                    var before = Read(descriptor, line);
                    _thread.Add(descriptor, PollUrgent, () =>
                    {
                        // It changes for other reasons, too; reading it asks the kernel for the next change.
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
            // It ended while we came to look.
            Alarm(resource);
        }
    }

    /// <summary>It is to end, or has ended: nothing that happens to it is news.</summary>
    public void Forget(string resource)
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

            isTooMuch = before.Count == MostAtOnce && time.GetElapsedTime(before.Dequeue()) < s_calm * MostAtOnce;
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
                _thread.InTurn(() => happened(resource));
                timer?.Dispose();
            },
            null, s_calm, Timeout.InfiniteTimeSpan);
    }

    private static string Read(int descriptor, string begin)
    {
        const int room = 512;
        var bytes = stackalloc byte[room];
        var count = NativeProcess.ReadAt(descriptor, bytes, room, 0);
        return System.Text.Encoding.ASCII.GetString(bytes, (int)Math.Max(count, 0)).Split('\n')
            .FirstOrDefault(line => line.StartsWith(begin, StringComparison.Ordinal)) ?? "";
    }
}
