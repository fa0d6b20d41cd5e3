using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Ha.Resources.Linux;

namespace Ha.Vrrp.Network;

/// <summary>A raw IP socket for unicast advertisements, which lets the kernel resolve the peers' MAC addresses. Having
/// it open also stops the kernel from answering their advertisements with ICMP "protocol unreachable".</summary>
internal sealed unsafe class PeerSocket : IDisposable
{
    private const int AddressRoom = 28;
    private const int NetworkControl = 0xc0;
    private const int TimeToLive = 255;

    private readonly int _descriptor;
    private readonly byte[][] _peers;

    /// <summary>Opens the socket.</summary>
    /// <param name="source">The local address to bind.</param>
    /// <param name="peers">The peers' addresses.</param>
    /// <param name="device">The interface index.</param>
    /// <exception cref="LinkException">The socket cannot be opened or bound.</exception>
    public PeerSocket(IPAddress source, IReadOnlyList<IPAddress> peers, int device)
    {
        var isV6 = source.AddressFamily == AddressFamily.InterNetworkV6;
        _descriptor = LinkSocket.Check(
            Libc.socket(
                isV6 ? LinkNative.FamilyIpv6 : LinkNative.FamilyIpv4,
                LinkNative.Raw | LinkNative.CloseOnExec | LinkNative.NonBlocking, 112),
            "open a raw socket");
        LinkSocket.Filter(_descriptor, LinkFilter.Nothing());
        if (isV6)
        {
            Set(LinkNative.LevelIpv6, LinkNative.Ipv6UnicastHops, TimeToLive);
            Set(LinkNative.LevelIpv6, LinkNative.Ipv6TrafficClass, NetworkControl);
        }
        else
        {
            Set(LinkNative.LevelIp, LinkNative.IpTimeToLive, TimeToLive);
            Set(LinkNative.LevelIp, LinkNative.IpTypeOfService, NetworkControl);
        }

        var own = Encode(source, device);
        fixed (byte* start = own)
        {
            _ = LinkSocket.Check(
                Libc.bind(_descriptor, start, LengthOf(source)), $"bind to the source address {source}, which must be an address of this host");
        }

        _peers = [.. peers.Select(peer => Encode(peer, device))];
        PeerLength = LengthOf(source);
    }

    private uint PeerLength { get; }

    /// <summary>Sends an advertisement to the peer with the given index.</summary>
    /// <returns>0, or the errno.</returns>
    public int Send(int peer, ReadOnlySpan<byte> advert)
    {
        fixed (byte* start = advert)
        fixed (byte* to = _peers[peer])
        {
            return Libc.sendto(_descriptor, start, (nuint)advert.Length, 0, to, PeerLength) < 0
                ? Marshal.GetLastPInvokeError()
                : 0;
        }
    }

    public void Dispose() => _ = Libc.close(_descriptor);

    private static uint LengthOf(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetworkV6 ? 28u : 16u;

    // Encodes a sockaddr_in or sockaddr_in6. A link-local address needs the interface index as its scope ID.
    private static byte[] Encode(IPAddress address, int device)
    {
        var room = new byte[AddressRoom];
        var bytes = address.GetAddressBytes();
        room[0] = (byte)(bytes.Length == 16 ? LinkNative.FamilyIpv6 : LinkNative.FamilyIpv4);
        bytes.CopyTo(room, bytes.Length == 16 ? 8 : 4);
        if (address.IsIPv6LinkLocal)
        {
            BitConverter.TryWriteBytes(room.AsSpan(24), device);
        }

        return room;
    }

    private void Set(int level, int name, int value) =>
        _ = Libc.setsockopt(_descriptor, level, name, &value, sizeof(int));
}
