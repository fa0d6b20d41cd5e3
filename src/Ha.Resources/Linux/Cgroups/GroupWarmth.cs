using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>Keeps the kernel ready to put processes into control groups, for the moment in which operations follow each
/// other. After a pause it waits for every processor first, some 15 ms for each step of a takeover; right after another
/// move it does not. So this program is moved again and again to where it is already.</summary>
/// <remarks>The mount option favordynmods does the same for good; that is for the host's owner to choose.</remarks>
/// <param name="time">The host's.</param>
internal sealed class GroupWarmth(TimeProvider time)
{
    // Less than the kernel needs to fall back: a grace period of RCU.
    private const int IntervalMs = 3;

    // Beside an agent that takes longer, the wait does not count.
    private static readonly TimeSpan s_length = TimeSpan.FromMilliseconds(500);

    private long _askedAt;
    private bool _isOn;

    /// <summary>Operations are about to begin. Returns at once.</summary>
    public void Keep()
    {
        Volatile.Write(ref _askedAt, time.GetTimestamp());
        if (!Interlocked.Exchange(ref _isOn, true))
        {
            _ = Task.Factory.StartNew(Move, CancellationToken.None, TaskCreationOptions.None, KeptThreads.OfAgents);
        }
    }

    private void Move()
    {
        // 0 is whoever writes.
        var own = ControlGroup.Of("self");
        while (own.Length > 0 && time.GetElapsedTime(Volatile.Read(ref _askedAt)) < s_length
            && KernelFile.TryWrite(Path.Combine(own, "cgroup.procs"), "0"))
        {
            ControlGroup.Rest(IntervalMs);
        }

        Volatile.Write(ref _isOn, false);
    }
}
