using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Processes;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Config;
using Ha.Vrrp.Keepalived;

namespace Ha.Vrrp.Network;

/// <summary>Sets up real-time scheduling and memory locking for the VRRP threads.</summary>
/// <remarks>
/// <para>In measurements on .NET 10, a SCHED_FIFO thread that does not allocate wakes as promptly as a C program. Pages
/// are locked only when touched, because locking everything would quadruple memory use.</para>
/// <para>A thread must leave real-time scheduling before it exits or reaps a child. The kernel then flushes the task's
/// /proc entries and spins until other tasks doing the same have finished. If real-time threads occupy all CPUs, those
/// tasks never run.</para>
/// </remarks>
public static unsafe class RealTime
{
    /// <summary>The SCHED_FIFO priority of the advertisement thread.</summary>
    public const int LoopPriority = 50;

    /// <summary>The SCHED_FIFO priority of the address thread.</summary>
    public const int AddressThreadPriority = 49;

    /// <summary>The SCHED_FIFO priority of the guard.</summary>
    public const int GuardPriority = 48;

    // The highest priority available without real-time scheduling.
    private const int HighestNice = -20;

    /// <summary>Switches the calling thread to SCHED_FIFO. New threads and child processes do not inherit the
    /// policy.</summary>
    /// <returns>False if this is not permitted.</returns>
    public static bool TryEnter(int priority) =>
        Libc.sched_setscheduler(0, LinkNative.SchedulingFifo | LinkNative.ResetOnFork, &priority) == 0;

    /// <summary>Does the same as <see cref="TryEnter"/>, but explains a failure.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public static string Enter(int priority) => TryEnter(priority)
        ? ""
        : $"Cannot set real-time priority: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}. "
            + "This requires root or CAP_SYS_NICE, and a real-time CPU budget in the process's cgroup. "
            + "VRRP keeps running, but high CPU load can delay advertisements and cause an unnecessary failover.";

    /// <summary>Returns the calling thread to normal scheduling.</summary>
    public static void Leave()
    {
        var none = 0;
        _ = Libc.sched_setscheduler(0, LinkNative.SchedulingOther, &none);
    }

    /// <summary>Gives all current and future threads of this process the nice value -20. The advertisement thread
    /// sometimes waits for the other threads, during a garbage collection or on a runtime lock. They are not made
    /// real-time, because the runtime would assign its own priorities, and a thread that spins on a lock could then
    /// starve the lock's holder.</summary>
    /// <returns>False if this is not permitted.</returns>
    public static bool ReniceAllThreads()
    {
        var isDone = true;
        foreach (var path in Directory.EnumerateDirectories("/proc/self/task"))
        {
            var thread = uint.Parse(Path.GetFileName(path), NumberStyles.None, CultureInfo.InvariantCulture);
            isDone &= Libc.setpriority(NativeProcess.PrioProcess, thread, HighestNice) == 0;
        }

        return isDone;
    }

    /// <summary>Locks each page in memory once it is touched.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public static string LockMemory() => Libc.mlockall(LinkNative.LockOnFault) == 0
        ? ""
        : $"Cannot lock memory: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}. This requires CAP_IPC_LOCK. "
            + "VRRP keeps running, but swapping can delay advertisements and cause an unnecessary failover.";

    /// <summary>The types whose code the VRRP process may run between two advertisements, and which are therefore
    /// compiled in advance. They are the types of this assembly, except the configuration readers, plus the netlink and
    /// gratuitous ARP code in Ha.Resources.</summary>
    internal static IEnumerable<Type> PreparedTypes => typeof(RealTime).Assembly.GetTypes()
        .Where(type => type.Namespace?.StartsWith("Ha.", StringComparison.Ordinal) == true
            && !IsInNamespaceOf(type, typeof(VrrpReader))
            && !IsInNamespaceOf(type, typeof(KeepalivedImport)))
        .Concat(typeof(Libc).Assembly.GetTypes().Where(type =>
            type == typeof(Libc) || IsInNamespaceOf(type, typeof(NetlinkSocket)) || IsInNamespaceOf(
                type, typeof(AnnouncementCodec))));

    /// <summary>Compiles the methods of <see cref="PreparedTypes"/> now, so that the real-time path does not wait for
    /// the JIT compiler later.</summary>
    public static void Prepare()
    {
        Marshal.PrelinkAll(typeof(Libc));
        foreach (var type in PreparedTypes)
        {
            if (type.ContainsGenericParameters)
            {
                continue;
            }

            foreach (var method in type.GetMethods(
                BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static
                | BindingFlags.Instance))
            {
                if (!method.IsAbstract && !method.ContainsGenericParameters
                    && method.GetMethodBody() is not null)
                {
                    RuntimeHelpers.PrepareMethod(method.MethodHandle);
                }
            }
        }
    }

    // Returns true if the type is in the example type's namespace or below it. Naming a type instead of a namespace
    // string means that moving the code cannot silently leave nothing to match.
    private static bool IsInNamespaceOf(Type type, Type example) =>
        type.Namespace?.StartsWith(example.Namespace!, StringComparison.Ordinal) == true;
}
