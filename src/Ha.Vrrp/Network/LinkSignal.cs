using Ha.Resources.Linux;

namespace Ha.Vrrp.Network;

/// <summary>An eventfd that wakes a thread from poll. Source: eventfd(2).</summary>
internal sealed unsafe class LinkSignal : IDisposable
{
    /// <summary>The descriptor that the waiting thread polls.</summary>
    public int Descriptor { get; } = Libc.eventfd(0, LinkNative.CloseOnExec | LinkNative.NonBlocking);

    /// <summary>Wakes the waiting thread.</summary>
    public void Raise()
    {
        var one = 1UL;
        _ = Libc.write(Descriptor, &one, sizeof(ulong));
    }

    /// <summary>Resets the signal.</summary>
    public void Clear()
    {
        ulong count;
        _ = Libc.read(Descriptor, &count, sizeof(ulong));
    }

    /// <summary>Waits until the signal is raised, and resets it.</summary>
    /// <param name="nanoseconds">The timeout.</param>
    /// <returns>False on timeout.</returns>
    public bool Wait(long nanoseconds)
    {
        var entry = new LinkNative.PollEntry { Descriptor = Descriptor, Events = LinkNative.PollIn };
        var rest = Math.Max(0, nanoseconds);
        var time = new LinkNative.Time { Seconds = rest / LinkClock.Second, Nanoseconds = rest % LinkClock.Second };
        if (Libc.ppoll(&entry, 1, &time, null) <= 0)
        {
            return false;
        }

        Clear();
        return true;
    }

    /// <summary>Waits until the given file descriptor is readable.</summary>
    /// <returns>False on timeout.</returns>
    public static bool WaitFor(int descriptor, TimeSpan limit)
    {
        var entry = new LinkNative.PollEntry { Descriptor = descriptor, Events = LinkNative.PollIn };
        var rest = limit.Ticks * 100;
        var time = new LinkNative.Time { Seconds = rest / LinkClock.Second, Nanoseconds = rest % LinkClock.Second };
        return Libc.ppoll(&entry, 1, &time, null) > 0;
    }

    public void Dispose() => _ = Libc.close(Descriptor);
}
