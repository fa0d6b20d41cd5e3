using System.Buffers.Binary;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ha.Resources.Agents.Vip;

namespace Ha.Resources.Network;

/// <summary>A link-layer socket address (sockaddr_ll). Source: packet(7).</summary>
/// <param name="type">The EtherType.</param>
/// <param name="device">The interface's index; 0 for all.</param>
/// <param name="mac">The destination; empty for a socket's own address.</param>
internal sealed class PacketAddress(ushort type, int device, byte[] mac) : EndPoint
{
    private const int Bytes = 20;

    public override AddressFamily AddressFamily => AddressFamily.Packet;

    public override SocketAddress Serialize()
    {
        var address = new SocketAddress(AddressFamily.Packet, Bytes);
        var span = address.Buffer.Span;
        BinaryPrimitives.WriteUInt16BigEndian(span[2..], type);
        BinaryPrimitives.WriteInt32LittleEndian(span[4..], device);
        span[11] = (byte)mac.Length;
        mac.CopyTo(span[12..]);
        return address;
    }
}

/// <summary>Opens packet sockets with filters in classic BPF. Source: the kernel's filter.rst.</summary>
internal static class PacketSockets
{
    // Bounds the work on a busy host.
    private const int MaxPacketsPerWait = 20_000;
    private const ushort AllTypes = 3, Ipv4Type = 0x0800;
    private const ushort LoadByte = 0x30, LoadHalf = 0x28, LoadHalfAfterHeader = 0x48, LoadHeaderLength = 0xb1;
    private const ushort LoadWord = 0x20, ShiftRight = 0x74, IfEqual = 0x15, Return = 0x06;

    /// <summary>Opens a socket for the IP and TCP headers of one port, in both directions and on all
    /// interfaces.</summary>
    public static Socket ForPort(IPEndPoint service)
    {
        const uint tcp = 6, keptBytes = 80;
        var (port, isV6) = ((uint)service.Port, service.AddressFamily == AddressFamily.InterNetworkV6);
        var (load, ports) = isV6 ? (LoadHalf, 40u) : (LoadHalfAfterHeader, 0u);
        return Open(SocketType.Dgram, AllTypes, device: 0,
        [
            new(LoadByte, 0, 0, 0), new(ShiftRight, 0, 0, 4), new(IfEqual, 0, 8, isV6 ? 6u : 4u),
            new(LoadByte, 0, 0, isV6 ? 6u : 9u), new(IfEqual, 0, 6, tcp), new(LoadHeaderLength, 0, 0, 0),
            new(load, 0, 0, ports), new(IfEqual, 2, 0, port), new(load, 0, 0, ports + 2), new(IfEqual, 0, 1, port),
            new(Return, 0, 0, keptBytes), new(Return, 0, 0, 0),
        ]);
    }

    /// <summary>Opens a socket for the headers of all packets from or to an address. Of an IPv6 address, the filter
    /// compares only the last four bytes.</summary>
    public static Socket ForHost(IPAddress address)
    {
        const uint keptBytes = 80;
        var isV6 = address.AddressFamily == AddressFamily.InterNetworkV6;
        var last = BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes().AsSpan(^4));
        return Open(SocketType.Dgram, AllTypes, device: 0,
        [
            new(LoadWord, 0, 0, isV6 ? 20u : 12u), new(IfEqual, 2, 0, last),
            new(LoadWord, 0, 0, isV6 ? 36u : 16u), new(IfEqual, 0, 1, last),
            new(Return, 0, 0, keptBytes), new(Return, 0, 0, 0),
        ]);
    }

    /// <summary>Opens a socket for the headers of the packets that an interface receives from an address.</summary>
    public static Socket FromHost(IPAddress address, int device)
    {
        const uint keptBytes = 64;
        var bytes = address.GetAddressBytes();
        var (type, source) = bytes.Length == 4 ? (Ipv4Type, 12) : (AnnouncementCodec.Ipv6Type, 8);
        var words = bytes.Length / 4;
        IEnumerable<Instruction> Compare(int word) =>
        [
            new(LoadWord, 0, 0, (uint)(source + (4 * word))),
            new(IfEqual, 0, (byte)((2 * (words - word)) - 1),
                BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(4 * word))),
        ];
        return Open(SocketType.Dgram, type, device,
            [.. Enumerable.Range(0, words).SelectMany(Compare), new(Return, 0, 0, keptBytes), new(Return, 0, 0, 0)]);
    }

    /// <summary>Returns the index and the MAC address of an interface, or null if it is no Ethernet.</summary>
    public static (int Device, PhysicalAddress Mac)? EthernetOf(NetworkInterface? nic, IPAddress address) =>
        nic?.GetPhysicalAddress() is not { } mac || mac.GetAddressBytes().Length != 6 ? null
        : address.AddressFamily == AddressFamily.InterNetworkV6 ? (nic.GetIPProperties().GetIPv6Properties().Index, mac)
        : (nic.GetIPProperties().GetIPv4Properties().Index, mac);

    /// <summary>Passes on the packets that arrive within a time.</summary>
    public static async Task Receive(Socket socket, TimeSpan time, Action<ReadOnlyMemory<byte>> onPacket)
    {
        using var end = new CancellationTokenSource(time);
        var buffer = new byte[128];
        try
        {
            for (var count = 0; count < MaxPacketsPerWait; count++)
            {
                onPacket(buffer.AsMemory(0, await socket.ReceiveAsync(buffer, end.Token)));
            }
        }
        catch (OperationCanceledException)
        {
            // The time is over.
        }
    }

    /// <summary>Opens a socket for the frames with ARP, or with neighbor advertisements, that an interface
    /// receives.</summary>
    public static Socket ForAddressClaims(int device, bool isV6)
    {
        const uint icmpv6 = 58, advertisement = 136, keptBytes = 128;
        var type = isV6 ? AnnouncementCodec.Ipv6Type : AnnouncementCodec.ArpType;
        return Open(SocketType.Raw, type, device, !isV6 ? [new(Return, 0, 0, keptBytes)] :
        [
            new(LoadByte, 0, 0, 20), new(IfEqual, 0, 3, icmpv6), new(LoadByte, 0, 0, 54),
            new(IfEqual, 0, 1, advertisement),
            new(Return, 0, 0, keptBytes), new(Return, 0, 0, 0),
        ]);
    }

    // The socket receives nothing until it is bound, so no packet gets past the filter.
    private static unsafe Socket Open(SocketType kind, ushort type, int device, Instruction[] filter)
    {
        const int socketLevel = 1, attachFilter = 26;
        var socket = new Socket(AddressFamily.Packet, kind, 0);
        try
        {
            fixed (Instruction* first = filter)
            {
                Span<byte> program = stackalloc byte[2 * sizeof(long)];
                BitConverter.TryWriteBytes(program, (ushort)filter.Length);
                BitConverter.TryWriteBytes(program[sizeof(long)..], (long)first);
                socket.SetRawSocketOption(socketLevel, attachFilter, program);
            }

            socket.Bind(new PacketAddress(type, device, []));
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }

    // struct sock_filter. A jump skips as many instructions as it says.
    private readonly record struct Instruction(ushort Code, byte IfTrue, byte IfFalse, uint Value);
}
