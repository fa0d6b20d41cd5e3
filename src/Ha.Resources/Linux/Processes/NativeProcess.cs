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
    public const int ProcessByPid = 1;
    public const int ProcessByDescriptor = 3;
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
