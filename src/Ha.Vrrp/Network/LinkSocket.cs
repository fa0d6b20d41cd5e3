using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Ha.Resources.Linux;

namespace Ha.Vrrp.Network;

/// <summary>A non-blocking raw packet socket on one interface. It receives frames with their kernel timestamps and
/// sends complete Ethernet frames.</summary>
internal sealed unsafe class LinkSocket : IDisposable
{
    private const int FrameBytes = 2048;
    private const int ControlBytes = 128;
    private const int BufferBytes = 1 << 20;
    private const ushort AllTypes = 3;

    // TC_PRIO_CONTROL: these frames go first if the device has several queues.
    private const int ControlPriority = 7;

    private readonly byte* _buffer;
    private readonly byte* _control;
    private readonly LinkNative.Message* _message;
    private readonly LinkNative.PacketAddress* _address;
    private readonly int _joined4;
    private readonly int _joined6;
    private int _device;

    /// <summary>Opens the socket.</summary>
    /// <param name="device">The interface index.</param>
    /// <param name="addresses">The IPv4 addresses to watch in ARP.</param>
    /// <exception cref="LinkException">The kernel refused, usually for lack of privileges.</exception>
    public LinkSocket(int device, IReadOnlyList<uint> addresses)
    {
        _device = device;
        Descriptor = Check(
            Libc.socket(LinkNative.FamilyPacket, LinkNative.Raw | LinkNative.CloseOnExec | LinkNative.NonBlocking,
                0),
            "open a packet socket");
        Set(LinkNative.LevelSocket, LinkNative.TimestampNanoseconds, 1);
        Set(LinkNative.LevelSocket, LinkNative.ReceiveBufferForce, BufferBytes);
        Set(LinkNative.LevelSocket, LinkNative.Priority, ControlPriority);
        Set(LinkNative.LevelPacket, LinkNative.PacketIgnoreOutgoing, 1);
        Filter(Descriptor, LinkFilter.Of(addresses));
        _buffer = (byte*)NativeMemory.AllocZeroed(FrameBytes);
        _control = (byte*)NativeMemory.AllocZeroed(ControlBytes);
        _message = (LinkNative.Message*)NativeMemory.AllocZeroed((nuint)sizeof(LinkNative.Message));
        _address = (LinkNative.PacketAddress*)NativeMemory.AllocZeroed((nuint)sizeof(LinkNative.PacketAddress));
        var piece = (LinkNative.Piece*)NativeMemory.AllocZeroed((nuint)sizeof(LinkNative.Piece));
        piece->Start = _buffer;
        piece->Length = FrameBytes;
        _message->Pieces = piece;
        _message->PieceCount = 1;
        Bind(device);

        // Join the VRRP multicast groups, so that the NIC accepts them and switches with IGMP or MLD snooping forward
        // them.
        _joined4 = Join4(device);
        _joined6 = Join6(device);
    }

    /// <summary>The descriptor to poll.</summary>
    public int Descriptor { get; }

    /// <summary>The last frame received. The next receive overwrites it.</summary>
    public ReadOnlySpan<byte> Frame => new(_buffer, Length);

    /// <summary>The length of <see cref="Frame"/>.</summary>
    public int Length { get; private set; }

    /// <summary>When the kernel received the frame, on <see cref="LinkClock"/>.</summary>
    public long ArrivedAt { get; private set; }

    /// <summary>Receives one frame into <see cref="Frame"/>.</summary>
    /// <returns>False if none is waiting.</returns>
    public bool TryReceive()
    {
        _message->Control = _control;
        _message->ControlLength = ControlBytes;
        var count = Libc.recvmsg(Descriptor, _message, 0);
        if (count < 0)
        {
            return false;
        }

        Length = (int)count;
        ArrivedAt = ArrivalOf((int)_message->ControlLength);
        return true;
    }

    /// <summary>Sends a frame that includes its Ethernet header.</summary>
    /// <returns>0, or the errno.</returns>
    public int Send(ReadOnlySpan<byte> frame)
    {
        _address->Family = LinkNative.FamilyPacket;
        _address->Device = _device;
        _address->HardwareLength = 6;
        fixed (byte* start = frame)
        {
            return Libc.sendto(
                Descriptor, start, (nuint)frame.Length, 0, _address, (uint)sizeof(LinkNative.PacketAddress)) < 0
                    ? Marshal.GetLastPInvokeError()
                    : 0;
        }
    }

    /// <summary>Binds the socket to an interface for both sending and receiving.</summary>
    public void Bind(int device)
    {
        _device = device;
        var address = new LinkNative.PacketAddress
        {
            Family = LinkNative.FamilyPacket,
            ProtocolInNetworkOrder = BinaryPrimitives.ReverseEndianness(AllTypes),
            Device = device,
        };
        _ = Check(
            Libc.bind(Descriptor, &address, (uint)sizeof(LinkNative.PacketAddress)),
            $"bind the VRRP socket to the network interface with index {device}");
    }

    public void Dispose()
    {
        _ = Libc.close(Descriptor);
        _ = Libc.close(_joined4);
        _ = Libc.close(_joined6);
        NativeMemory.Free(_message->Pieces);
        NativeMemory.Free(_buffer);
        NativeMemory.Free(_control);
        NativeMemory.Free(_message);
        NativeMemory.Free(_address);
    }

    /// <summary>Attaches a BPF filter to a socket.</summary>
    internal static void Filter(int descriptor, LinkNative.FilterStep[] steps)
    {
        fixed (LinkNative.FilterStep* first = steps)
        {
            var program = new LinkNative.FilterProgram { Length = (ushort)steps.Length, Steps = first };
            _ = Check(
                Libc.setsockopt(
                    descriptor, LinkNative.LevelSocket, LinkNative.AttachFilter, &program,
                    (uint)sizeof(LinkNative.FilterProgram)),
                "attach a packet filter to the VRRP socket");
        }
    }

    /// <summary>Returns a system call's result, or throws a <see cref="LinkException"/> with the errno text if it is
    /// negative.</summary>
    internal static int Check(int result, string what)
    {
        const int NotPermitted = 1, AccessDenied = 13;
        if (result >= 0)
        {
            return result;
        }

        var error = Marshal.GetLastPInvokeError();
        var advice = error is NotPermitted or AccessDenied ? " VRRP requires root, or CAP_NET_RAW and CAP_NET_ADMIN." : "";
        throw new LinkException($"Cannot {what}: {Marshal.GetPInvokeErrorMessage(error)}.{advice}");
    }

    private static int Join4(int device)
    {
        // struct ip_mreqn: group address, local address, interface index.
        var socket = Libc.socket(LinkNative.FamilyIpv4, LinkNative.Datagram | LinkNative.CloseOnExec, 0);
        Span<byte> request = stackalloc byte[12];
        request.Clear();
        ((ReadOnlySpan<byte>)[224, 0, 0, 18]).CopyTo(request);
        BinaryPrimitives.WriteInt32LittleEndian(request[8..], device);
        fixed (byte* start = request)
        {
            _ = Libc.setsockopt(socket, LinkNative.LevelIp, LinkNative.IpAddMembership, start, 12);
        }

        return socket;
    }

    private static int Join6(int device)
    {
        var socket = Libc.socket(LinkNative.FamilyIpv6, LinkNative.Datagram | LinkNative.CloseOnExec, 0);
        if (socket < 0)
        {
            return socket;
        }

        Span<byte> request = stackalloc byte[20];
        request.Clear();
        request[0] = 0xff;
        request[1] = 2;
        request[15] = 0x12;
        BinaryPrimitives.WriteInt32LittleEndian(request[16..], device);
        fixed (byte* start = request)
        {
            _ = Libc.setsockopt(socket, LinkNative.LevelIpv6, LinkNative.Ipv6AddMembership, start, 20);
        }

        return socket;
    }

    // Returns the frame's arrival time on LinkClock. The kernel's timestamp is wall-clock time, so the frame's age is
    // computed from it and subtracted from the current monotonic time. An implausible age, as after a clock step, is
    // ignored.
    private long ArrivalOf(int controlBytes)
    {
        var now = LinkClock.Now;
        for (var at = 0; at + 16 <= controlBytes;)
        {
            var length = (int)*(nuint*)(_control + at);
            var level = *(int*)(_control + at + 8);
            var type = *(int*)(_control + at + 12);
            if (length < 16 || length > controlBytes - at)
            {
                break;
            }

            if (level == LinkNative.LevelSocket && type == LinkNative.TimestampNanoseconds && length >= 32)
            {
                var stamp = (*(long*)(_control + at + 16) * LinkClock.Second) + *(long*)(_control + at + 24);
                var age = LinkClock.RealTime - stamp;
                return age is > 0 and < LinkClock.Second * 10 ? now - age : now;
            }

            at += (length + 7) & ~7;
        }

        return now;
    }

    private void Set(int level, int name, int value) =>
        _ = Libc.setsockopt(Descriptor, level, name, &value, sizeof(int));
}
