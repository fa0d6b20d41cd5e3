using System.Runtime.InteropServices;

namespace Ha.Vrrp.Network;

/// <summary>Constants and structs for the system calls of the real-time path. Sources: packet(7), raw(7), sched(7) and
/// the kernel headers for the target architecture.</summary>
internal static unsafe class LinkNative
{
    public const int FamilyIpv4 = 2;
    public const int FamilyIpv6 = 10;
    public const int FamilyPacket = 17;
    public const int Datagram = 2;
    public const int Raw = 3;
    public const int CloseOnExec = 0x80000;
    public const int NonBlocking = 0x800;
    public const int LevelIp = 0;
    public const int LevelSocket = 1;
    public const int LevelIpv6 = 41;
    public const int LevelPacket = 263;
    public const int Priority = 12;
    public const int AttachFilter = 26;
    public const int TimestampNanoseconds = 35;
    public const int ReceiveBufferForce = 33;
    public const int PacketIgnoreOutgoing = 23;
    public const int IpTypeOfService = 1;
    public const int IpTimeToLive = 2;
    public const int IpAddMembership = 35;
    public const int Ipv6UnicastHops = 16;
    public const int Ipv6AddMembership = 20;
    public const int Ipv6TrafficClass = 67;
    public const int RealTimeClock = 0;
    public const int BootClock = 7;
    public const short PollIn = 1;
    public const int SchedulingOther = 0;
    public const int SchedulingFifo = 1;
    public const int ResetOnFork = 0x40000000;

    /// <summary>MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT: locks each page when it is first touched.</summary>
    public const int LockOnFault = 7;

    /// <summary>struct pollfd.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct PollEntry
    {
        public int Descriptor;
        public short Events;
        public short Happened;
    }

    /// <summary>struct timespec.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct Time
    {
        public long Seconds;
        public long Nanoseconds;
    }

    /// <summary>struct sockaddr_ll.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct PacketAddress
    {
        public ushort Family;
        public ushort ProtocolInNetworkOrder;
        public int Device;
        public ushort HardwareType;
        public byte PacketType;
        public byte HardwareLength;
        public fixed byte Hardware[8];
    }

    /// <summary>struct iovec.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct Piece
    {
        public byte* Start;
        public nuint Length;
    }

    /// <summary>struct msghdr.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct Message
    {
        public void* Name;
        public uint NameLength;
        public Piece* Pieces;
        public nuint PieceCount;
        public byte* Control;
        public nuint ControlLength;
        public int Flags;
    }

    /// <summary>struct sock_filter: one BPF instruction.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct FilterStep
    {
        public ushort Code;
        public byte IfTrue;
        public byte IfFalse;
        public uint Value;
    }

    /// <summary>struct sock_fprog.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct FilterProgram
    {
        public ushort Length;
        public FilterStep* Steps;
    }
}
