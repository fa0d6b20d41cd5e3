using Ha.Resources.Linux;

namespace Ha.Vrrp.Network;

/// <summary>The clock of the real-time path: CLOCK_BOOTTIME in nanoseconds. It is monotonic and includes time spent in
/// suspend.</summary>
internal static unsafe class LinkClock
{
    public const long Millisecond = 1_000_000;
    public const long Second = 1000 * Millisecond;

    /// <summary>The nanoseconds since boot.</summary>
    public static long Now => Read(LinkNative.BootClock);

    /// <summary>The Unix time in nanoseconds, which the kernel uses for packet timestamps.</summary>
    public static long RealTime => Read(LinkNative.RealTimeClock);

    private static long Read(int clock)
    {
        LinkNative.Time time;
        _ = Libc.clock_gettime(clock, &time);
        return (time.Seconds * Second) + time.Nanoseconds;
    }
}
