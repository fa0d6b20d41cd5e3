using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>Keeps it fast to move processes between cgroups during a transition. After an idle period, the kernel waits
/// for an RCU grace period before it moves a process, which adds about 15 ms to each failover step. Right after another
/// move it does not wait. This class therefore repeatedly moves the daemon into the cgroup that it is already
/// in.</summary>
/// <remarks>The favordynmods mount option has the same effect permanently, but setting it is up to the host's
/// administrator.</remarks>
internal sealed class CgroupAttachWarmer(TimeProvider time)
{
    // Shorter than an RCU grace period, after which the kernel returns to the slow path.
    private const int IntervalMs = 3;

    // How long the repeated moves continue after a call of KeepWarm. If an agent takes longer than this, the extra 15
    // ms for an RCU grace period is insignificant.
    private static readonly TimeSpan s_length = TimeSpan.FromMilliseconds(500);

    private long _queriedAt;
    private bool _isOn;

    /// <summary>Starts or prolongs the repeated moves that keep cgroup migration fast. Called when operations are about
    /// to run. Returns immediately.</summary>
    public void KeepWarm()
    {
        Volatile.Write(ref _queriedAt, time.GetTimestamp());
        if (!Interlocked.Exchange(ref _isOn, true))
        {
            _ = Task.Factory.StartNew(
                Move, CancellationToken.None, TaskCreationOptions.None, BlockingThreadPool.OfAgents);
        }
    }

    private void Move()
    {
        // Writing 0 to cgroup.procs moves the writing process itself.
        var own = Cgroup.DirectoryOf("self");
        while (own.Length > 0 && time.GetElapsedTime(Volatile.Read(ref _queriedAt)) < s_length
            && KernelFile.TryWrite(Path.Combine(own, "cgroup.procs"), "0"))
        {
            Cgroup.Sleep(IntervalMs);
        }

        Volatile.Write(ref _isOn, false);
    }
}
