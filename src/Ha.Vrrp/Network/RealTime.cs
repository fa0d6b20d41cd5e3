using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Ha.Resources.Linux.Processes;

namespace Ha.Vrrp.Network;

/// <summary>What makes a thread real-time. Source: own measurements on .NET 10: without allocation a thread under
/// SCHED_FIFO wakes as a C program does; memory is locked when it is touched, since locking all would quadruple it.
/// A thread ends, and a child is reaped, only without real time: the kernel then clears what /proc shows of it, and
/// spins until others who do so are through, which real-time threads on all processors keep from running for ever.
/// </summary>
public static unsafe class RealTime
{
    /// <summary>Of the thread that sends and hears adverts.</summary>
    public const int LoopPriority = 50;

    /// <summary>Of the thread that sets addresses.</summary>
    public const int HandPriority = 49;

    /// <summary>Of the thread that stands behind them both.</summary>
    public const int GuardPriority = 48;

    // The most that a thread without real time can have.
    private const int HighestNice = -20;

    /// <summary>Puts the calling thread under SCHED_FIFO, and nothing that it starts.</summary>
    /// <returns>False when that may not be.</returns>
    public static bool EnterAlone(int priority) =>
        LinkNative.SetScheduler(0, LinkNative.SchedulingFifo | LinkNative.ResetOnFork, &priority) == 0;

    /// <summary>The same, and says what is in the way.</summary>
    /// <returns>Empty, or why not.</returns>
    public static string Enter(int priority) => EnterAlone(priority)
        ? ""
        : $"no real-time priority: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}; "
            + "it needs root or CAP_SYS_NICE, and in a control group its share of real time";

    /// <summary>Makes the calling thread an ordinary one again.</summary>
    public static void Leave()
    {
        var none = 0;
        _ = LinkNative.SetScheduler(0, LinkNative.SchedulingOther, &none);
    }

    /// <summary>Prefers the threads that this process has, and those that they will start, to other programs. The
    /// loop waits for them now and then, at a collection or a lock of the runtime's. They are not real-time: such
    /// threads get priorities of the runtime's own, and who waits for a lock spins and keeps its holder from running.
    /// </summary>
    /// <returns>False when that may not be.</returns>
    public static bool PreferAll()
    {
        var isDone = true;
        foreach (var path in Directory.EnumerateDirectories("/proc/self/task"))
        {
            var thread = uint.Parse(Path.GetFileName(path), NumberStyles.None, CultureInfo.InvariantCulture);
            isDone &= NativeProcess.SetNice(NativeProcess.OneProcess, thread, HighestNice) == 0;
        }

        return isDone;
    }

    /// <summary>Keeps what is touched in memory.</summary>
    /// <returns>Empty, or why not.</returns>
    public static string LockMemory() => LinkNative.LockMemory(LinkNative.LockOnFault) == 0
        ? ""
        : $"memory is not locked: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}; it needs CAP_IPC_LOCK";

    /// <summary>Translates the code of the real-time path now, so that no call waits for the compiler later.</summary>
    public static void Prepare()
    {
        Marshal.PrelinkAll(typeof(LinkNative));
        foreach (var type in typeof(RealTime).Assembly.GetTypes()
            .Where(type => type.Namespace?.StartsWith("Ha.Vrrp", StringComparison.Ordinal) == true
                || type.Namespace == "Ha.Resources.Vip"))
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
}
