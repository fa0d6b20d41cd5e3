using System.Net.Sockets;
using Ha.InformationBase.Model;

namespace Ha.Engine.Transport;

/// <summary>The counters of one TCP connection, or their growth between two readings.</summary>
/// <param name="Sent">The segments with data, including retransmitted ones.</param>
internal readonly record struct TcpCounters(uint Sent, uint Retransmitted, ulong AcknowledgedBytes)
{
    public static TcpCounters Of(Socket socket)
    {
        // The offsets in struct tcp_info (linux/tcp.h) are the same on all architectures.
        const int tcp = 6, info = 11, totalRetrans = 100, bytesAcked = 120, dataSegsOut = 156;
        Span<byte> bytes = stackalloc byte[dataSegsOut + sizeof(uint)];
        socket.GetRawSocketOption(tcp, info, bytes);
        return new TcpCounters(
            BitConverter.ToUInt32(bytes[dataSegsOut..]), BitConverter.ToUInt32(bytes[totalRetrans..]),
            BitConverter.ToUInt64(bytes[bytesAcked..]));
    }

    public TcpCounters Since(TcpCounters before) => unchecked(
        new(Sent - before.Sent, Retransmitted - before.Retransmitted, AcknowledgedBytes - before.AcknowledgedBytes));
}

/// <summary>The recent traffic to a peer, second by second. A network that loses packets causes retransmissions while
/// other data still arrives. A dead host, a cut cable or a firewall lets nothing through.</summary>
internal sealed record PacketLoss(ValueList<(TimeSpan At, TcpCounters Traffic)> Recent)
{
    // A pause of the peer looks like loss in its first and its last second.
    private const int MinLossySeconds = 3;
    private const double MinRetransmittedShare = 0.08;
    private const int LastingSeconds = 8;
    private const double LastingShare = 0.2;
    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(30);

    public static PacketLoss None { get; } = new([]);

    /// <summary>True if the loss explains a broken connection.</summary>
    public bool IsSevere => Exceeds(MinLossySeconds, MinRetransmittedShare);

    /// <summary>True if clients would see failed requests, whether or not a connection of the cluster breaks.</summary>
    public bool IsLasting => Exceeds(LastingSeconds, LastingShare);

    public PacketLoss After(IEnumerable<TcpCounters> traffic, TimeSpan now) => new(
    [
        .. Recent.Where(one => now - one.At < s_window),
        .. traffic.Where(one => one.AcknowledgedBytes > 0).Select(one => (now, one)),
    ]);

    private bool Exceeds(int seconds, double share)
    {
        var sinceFirst = Recent.SkipWhile(one => one.Traffic.Retransmitted == 0).ToList();
        var lossy = sinceFirst.FindAll(one => one.Traffic.Retransmitted > 0);
        var sent = sinceFirst.Sum(one => one.Traffic.Sent);
        return lossy.DistinctBy(one => one.At).Count() >= seconds
            && lossy.Sum(one => one.Traffic.Retransmitted) >= sent * share;
    }
}
