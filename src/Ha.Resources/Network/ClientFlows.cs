using System.Buffers.Binary;
using System.Net;
using Ha.InformationBase.Model;

namespace Ha.Resources.Network;

/// <summary>Follows the TCP connections of one service through captured headers. Sources: RFC 791, RFC 8200 and RFC
/// 9293.</summary>
/// <remarks>A capture also has the packets that a firewall then drops. Only an acknowledgment number that advances
/// proves that data has arrived.</remarks>
/// <param name="service">The service's address and port.</param>
/// <param name="nodes">The addresses that are no clients.</param>
internal sealed class ClientFlows(IPEndPoint service, ValueList<string> nodes)
{
    private const int MaxFlows = 4096;

    // A switch port with a small MTU drops such a payload.
    private const int FullSizeBytes = 1400;
    private const byte Tcp = 6, Syn = 0x02, Reset = 0x04, Ack = 0x10;

    private readonly Dictionary<IPEndPoint, Flow> _flows = [];

    public ClientActivity Activity => new()
    {
        IsServed = _flows.Values.Any(flow => flow.IsServed),
        IsServedInFull = _flows.Values.Any(flow => flow is { IsServed: true, HasFullSizeArrived: true }),
        IsRefused = _flows.Values.Any(flow => flow is { HasSyn: true, ClientAck: null }),
    };

    /// <summary>Adds a packet that begins with its IP header. It ignores all others, and never throws.</summary>
    public void Add(ReadOnlySpan<byte> packet)
    {
        if (Decode(packet) is not { } segment || (segment.Flags & Reset) != 0)
        {
            return;
        }

        var isFromClient = segment.To.Equals(service);
        var client = isFromClient ? segment.From : segment.To;
        if ((!isFromClient && !segment.From.Equals(service)) || client.Address.Equals(service.Address)
            || nodes.Contains(client.Address.ToString()) || (_flows.Count >= MaxFlows && !_flows.ContainsKey(client)))
        {
            return;
        }

        var flow = _flows.GetValueOrDefault(client) ?? new Flow();
        _flows[client] = isFromClient ? AfterClient(flow, segment) : AfterServer(flow, segment);
    }

    private static Flow AfterClient(Flow flow, Segment segment) => (segment.Flags & Ack) == 0
        ? flow with { HasSyn = flow.HasSyn || (segment.Flags & Syn) != 0 }
        : flow with
        {
            ClientAck = flow.ClientAck ?? segment.Ack,
            HasAnswerArrived = flow.HasAnswerArrived || IsData(flow.ClientAck, segment.Ack),
            HasFullSizeArrived = flow.HasFullSizeArrived
                || (flow.FullSizeEnd is { } end && unchecked((int)(segment.Ack - end)) >= 0),
        };

    private static Flow AfterServer(Flow flow, Segment segment) => flow with
    {
        ServerAck = flow.ServerAck ?? segment.Ack,
        HasRequestArrived = flow.HasRequestArrived || IsData(flow.ServerAck, segment.Ack),
        FullSizeEnd = flow.FullSizeEnd
            ?? (segment.PayloadBytes >= FullSizeBytes ? unchecked(segment.Sequence + FullSizeBytes) : null),
    };

    // A FIN alone advances the number by one.
    private static bool IsData(uint? first, uint current) =>
        first is { } start && unchecked((int)(current - start)) > 1;

    private static Segment? Decode(ReadOnlySpan<byte> packet)
    {
        const int tcpBytes = 14;
        var (header, address, addressBytes) = packet switch
        {
            [>= 0x45 and <= 0x4f, _, _, _, _, _, var flags, 0, _, Tcp, ..] when (flags & 0x1f) == 0 =>
                ((packet[0] & 15) * 4, 12, 4),
            [>= 0x60 and <= 0x6f, _, _, _, _, _, Tcp, ..] => (40, 8, 16),
            _ => (0, 0, 0),
        };
        if (header == 0 || packet.Length < header + tcpBytes)
        {
            return null;
        }

        var tcp = packet[header..];
        var segmentBytes = addressBytes == 4
            ? BinaryPrimitives.ReadUInt16BigEndian(packet[2..]) - header
            : BinaryPrimitives.ReadUInt16BigEndian(packet[4..]);
        return new Segment(
            new(new IPAddress(packet.Slice(address, addressBytes)), BinaryPrimitives.ReadUInt16BigEndian(tcp)),
            new(
                new IPAddress(packet.Slice(address + addressBytes, addressBytes)),
                BinaryPrimitives.ReadUInt16BigEndian(tcp[2..])),
            BinaryPrimitives.ReadUInt32BigEndian(tcp[4..]), BinaryPrimitives.ReadUInt32BigEndian(tcp[8..]), tcp[13],
            segmentBytes - ((tcp[12] >> 4) * 4));
    }

    private sealed record Segment(
        IPEndPoint From, IPEndPoint To, uint Sequence, uint Ack, byte Flags, int PayloadBytes);

    // ClientAck and ServerAck are the first acknowledgment numbers that each side has sent.
    private sealed record Flow(
        bool HasSyn = false, uint? ClientAck = null, uint? ServerAck = null, uint? FullSizeEnd = null,
        bool HasRequestArrived = false, bool HasAnswerArrived = false, bool HasFullSizeArrived = false)
    {
        public bool IsServed => HasRequestArrived && HasAnswerArrived;
    }
}
