using System.Buffers.Binary;
using System.Net;
using Ha.Resources.Linux.Rtnetlink;
using static Ha.Resources.Linux.Rtnetlink.SocketDiagnosis;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>A BGP connection with data that the peer has not acknowledged yet.</summary>
/// <param name="BytesAcknowledged">Stays the same while the connection makes no progress.</param>
internal sealed record BgpBacklog(IPAddress Peer, long BytesAcknowledged);

/// <summary>Reads the kernel's state of the host's BGP connections. A routing daemon reports a session as established
/// until its hold time ends, even if no message reaches the peer.</summary>
internal static class BgpSockets
{
    private const ushort Port = 179;

    // INET_DIAG_INFO, and the offset of tcpi_bytes_acked in its struct tcp_info. The retry counters would not do,
    // because they can stay at 0 if the host's own firewall drops the segments.
    private const int TcpInfo = 2;
    private const int AcknowledgedInInfo = 120;

    public static List<BgpBacklog> Backlogs()
    {
        var found = new List<BgpBacklog>();
        using var kernel = new NetlinkSocket(protocol: Protocol);

        // Either end may have opened the connection, so the kernel filters by each port in turn.
        foreach (var (family, portOffset) in new[] { (Ipv4, 0), (Ipv4, 2), (Ipv6, 0), (Ipv6, 2) })
        {
            var request = Request(List, ForAll, family, [], Established);
            BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(IdInRequest + portOffset), Port);
            request[ExtensionsInRequest] = 1 << (TcpInfo - 1);
            _ = kernel.Dump(request, (answer, _) =>
            {
                if (AttributeOf(answer, TcpInfo) is { Length: >= AcknowledgedInInfo + sizeof(long) } info
                    && BinaryPrimitives.ReadUInt32LittleEndian(answer[SendQueueInAnswer..]) > 0)
                {
                    var peer = new IPAddress(answer.Slice(IdInAnswer + 20, family == Ipv4 ? 4 : 16));
                    found.Add(new BgpBacklog(
                        peer.IsIPv4MappedToIPv6 ? peer.MapToIPv4() : peer,
                        BinaryPrimitives.ReadInt64LittleEndian(info[AcknowledgedInInfo..])));
                }
            });
        }

        return found;
    }
}
