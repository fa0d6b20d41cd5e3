using System.Globalization;
using System.Runtime.InteropServices;

namespace Ha.Resources.Linux.Processes;

/// <summary>The constants and structs of the <see cref="Libc"/> calls that spawn, poll, signal and reap child
/// processes.</summary>
internal static unsafe class NativeProcess
{
    public const short SpawnSetGroup = 2;
    public const short SpawnSetDefaultSignals = 4;
    public const short SpawnSetSignalMask = 8;

    /// <summary>POSIX_SPAWN_SETSCHEDULER: the child uses the default scheduling policy from the spawn attributes
    /// instead of inheriting a real-time priority.</summary>
    public const short SpawnSetScheduler = 0x20;

    public const int Terminate = 15;
    public const int Kill = 9;
    public const int CloseOnExec = 0x80000;
    public const int NonBlocking = 0x800;
    public const int SetFlags = 4;

    /// <summary>F_DUPFD_CLOEXEC: duplicates a descriptor with close-on-exec set.</summary>
    public const int DuplicateCloseOnExec = 1030;

    /// <summary>P_PID. A child keeps its PID until it is reaped, and older kernels lack P_PIDFD.</summary>
    public const int ProcessByPid = 1;
    public const int WaitExited = 4;
    public const int WaitNoHang = 1;

    /// <summary>PRIO_PROCESS: selects a process, or a single thread by its thread ID.</summary>
    public const int PrioProcess = 0;

    /// <summary>WNOWAIT: reports the child's status without reaping it, so that it stays a zombie.</summary>
    public const int WaitNoReap = 0x01000000;
    public const short PollIn = 1;
    public const long PidfdOpenCall = 434;

    /// <summary>A buffer size large enough for posix_spawnattr_t (336 bytes), posix_spawn_file_actions_t (80) and
    /// sigset_t (128).</summary>
    public const int OpaqueBytes = 512;

    private const int FirstOtherDescriptor = 3;

    // Allows for the descriptors that other threads open while a child is spawned.
    private const int SpareDescriptors = 64;

    // False before glibc 2.34.
    private static readonly bool s_canCloseAll = Has(nameof(Libc.posix_spawn_file_actions_addclosefrom_np));

    /// <summary>False before glibc 2.29. A child then inherits the working directory, which for the daemon is the root
    /// directory anyway.</summary>
    public static bool CanSetDirectory { get; } = Has(nameof(Libc.posix_spawn_file_actions_addchdir_np));

    /// <summary>Keeps a child from inheriting anything but its standard streams. .NET lists the network interfaces with
    /// a socket that lacks close-on-exec. A server that inherits it never closes it, and under SELinux the inheritance
    /// causes a denial.</summary>
    public static void CloseOtherDescriptors(byte* actions)
    {
        if (s_canCloseAll)
        {
            _ = Libc.posix_spawn_file_actions_addclosefrom_np(actions, FirstOtherDescriptor);
            return;
        }

        // The kernel hands out the lowest free number. glibc ignores the numbers that are not open.
        var highest = Directory.GetFileSystemEntries("/proc/self/fd")
            .Max(path => int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture));
        for (var descriptor = FirstOtherDescriptor; descriptor <= highest + SpareDescriptors; descriptor++)
        {
            _ = Libc.posix_spawn_file_actions_addclose(actions, descriptor);
        }
    }

    /// <summary>Throws if the kernel lacks pidfds, without which no process could be watched.</summary>
    public static void RequirePidfds()
    {
        var descriptor = (int)Libc.syscall(PidfdOpenCall, Environment.ProcessId, 0);
        _ = descriptor >= 0 ? Libc.close(descriptor) : throw new IOException(
            "the system call pidfd_open is not available. Update to Linux 5.3 or later, or to the latest kernel of your distribution");
    }

    private static bool Has(string function) =>
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), function, out _);

    [StructLayout(LayoutKind.Sequential)]
    public struct PollEntry
    {
        public int Descriptor;
        public short Events;
        public short ReturnedEvents;
    }

    /// <summary>The siginfo_t that waitid fills in, padded to its full 128 bytes.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 128)]
    public struct SignalInfo
    {
        public int Signal;
        public int Error;
        public int Code;
        public int Padding;
        public int ProcessId;
        public uint UserId;
        public int Status;
    }
}
