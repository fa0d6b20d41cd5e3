using System.Buffers.Binary;
using System.Net;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Balancing;

/// <summary>Deletes connection tracking entries. The kernel applies NAT rules only to a flow's first packet, so a flow
/// stays with its server until its entry is gone. Source: linux/netfilter/nfnetlink_conntrack.h.</summary>
internal static class NatConnections
{
    private const int Get = 0x101;
    private const int Remove = 0x102;
    private const int OriginalTuple = 1;
    private const int ReplyTuple = 2;
    private const int Status = 3;
    private const int SeenReply = 2;
    private const int Zone = 18;
    private const int Addresses = 1;
    private const int Ports = 2;
    private const int ProtocolNumber = 1;

    /// <summary>Deletes the entries of the flows.</summary>
    /// <returns>0, or an errno value if some entries may remain.</returns>
    public static int Delete(Flows flows)
    {
        var balancer = flows.Service;
        var keys = NetlinkMessage.List(Get, balancer.IsIpv6, [], entry => KeyOf(entry, flows), out var error);
        using var socket = new NetlinkSocket(protocol: NetlinkMessage.Netfilter);
        foreach (var key in keys)
        {
            var code = socket.Request(NetlinkMessage.Of(
                Remove, NetlinkMessage.RequestWithAck, [NetlinkMessage.FamilyOf(balancer.IsIpv6), 0, 0, 0, .. key]));
            error = code is 0 or NetlinkMessage.Absent ? error : code;
        }

        return error;
    }

    // Returns the attributes that identify a matching entry. A request without a tuple would delete all entries.
    private static byte[]? KeyOf(ReadOnlySpan<byte> entry, Flows flows)
    {
        var balancer = flows.Service;
        var isUnanswered = NetlinkMessage.Find(entry, Status) is [_, _, _, var flags] && (flags & SeenReply) == 0;
        var original = NetlinkMessage.Find(entry, OriginalTuple);
        if (NetlinkMessage.Find(NetlinkMessage.Find(original, Ports), ProtocolNumber) is not [var protocol]
            || protocol != (balancer.IsUdp ? 17 : 6)
            || ServerOf(original, NetlinkMessage.Find(entry, ReplyTuple), balancer) is not { } server
            || !flows.Matches(server) || (flows.IsUnanswered && !isUnanswered))
        {
            return null;
        }

        var zone = NetlinkMessage.Find(entry, Zone);
        var tuple = NetlinkMessage.Attribute(OriginalTuple | NetlinkMessage.Nested, original);
        return zone.IsEmpty ? tuple : [.. tuple, .. NetlinkMessage.Attribute(Zone, zone)];
    }

    // The server of an untranslated flow is the listen address. If a local service sent the first tracked packet, the
    // entry has the opposite direction.
    private static IPEndPoint? ServerOf(ReadOnlySpan<byte> original, ReadOnlySpan<byte> reply, Balancer balancer) =>
        balancer.Listen.Equals(EndpointOf(original, balancer.IsIpv6, isSource: false))
            ? EndpointOf(reply, balancer.IsIpv6, isSource: true)
            : balancer.Listen.Equals(EndpointOf(original, balancer.IsIpv6, isSource: true)) ? balancer.Listen : null;

    private static IPEndPoint? EndpointOf(ReadOnlySpan<byte> tuple, bool isIpv6, bool isSource)
    {
        // The attribute of each destination follows that of the source: CTA_IP_V4_SRC is 1, CTA_IP_V6_SRC is 3, and
        // CTA_PROTO_SRC_PORT is 2.
        var offset = isSource ? 0 : 1;
        var address = NetlinkMessage.Find(NetlinkMessage.Find(tuple, Addresses), (isIpv6 ? 3 : 1) + offset);
        var port = NetlinkMessage.Find(NetlinkMessage.Find(tuple, Ports), 2 + offset);
        return address.Length is 4 or 16 && port.Length == 2
            ? new IPEndPoint(new IPAddress(address), BinaryPrimitives.ReadUInt16BigEndian(port)) : null;
    }
}
