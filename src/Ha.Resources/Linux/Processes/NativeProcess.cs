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

    /// <summary>False before glibc 2.29. A child then inherits the working directory, which for the daemon is the root
    /// directory anyway.</summary>
    public static bool CanSetDirectory { get; } = NativeLibrary.TryGetExport(
        NativeLibrary.GetMainProgramHandle(), nameof(Libc.posix_spawn_file_actions_addchdir_np), out _);

    /// <summary>Throws if the kernel lacks pidfds, without which no process could be watched.</summary>
    public static void RequirePidfds()
    {
        var descriptor = (int)Libc.syscall(PidfdOpenCall, Environment.ProcessId, 0);
        _ = descriptor >= 0 ? Libc.close(descriptor) : throw new IOException(
            "the system call pidfd_open is not available. Update to Linux 5.3 or later, or to the latest kernel of your distribution");
    }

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
