using Ha.Resources.Linux;

namespace Ha.Daemon.Hosting;

/// <summary>Returns freed memory to the operating system. The JIT compiler, TLS and database libraries allocate mostly
/// during startup, and glibc would otherwise retain about 10 MB after they free it. The managed heap would keep the
/// garbage of the startup too, because an idle daemon seldom needs a full collection.</summary>
internal static class MemoryTrim
{
    private const long MaxCollectedBytes = 48 << 20;

    private static readonly TimeSpan s_afterStart = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan s_interval = TimeSpan.FromMinutes(10);

    /// <summary>Starts trimming periodically, until the returned timer is disposed.</summary>
    public static ITimer Start(TimeProvider time)
    {
        var runs = 0;
        return time.CreateTimer(_ => Trim(isFirst: runs++ == 0), null, s_afterStart, s_interval);
    }

    private static void Trim(bool isFirst)
    {
        // The collection suspends the heartbeats, and its duration grows with the heap.
        if (isFirst && GC.GetTotalMemory(forceFullCollection: false) < MaxCollectedBytes)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }

        try
        {
            _ = Libc.malloc_trim(0);
        }
        catch (EntryPointNotFoundException)
        {
            // malloc_trim exists only in glibc.
        }
    }
}
