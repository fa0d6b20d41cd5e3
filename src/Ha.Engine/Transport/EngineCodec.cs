using System.Net;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Engine.Membership;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Engine.Transport;

/// <summary>Encodes and decodes <see cref="EngineMessage"/>.</summary>
public static class EngineCodec
{
    /// <summary>The maximum size of a message in bytes.</summary>
    public const int MaxBytes = 64 * 1024;

    private const byte HeartbeatKind = 1;
    private const byte OrderRequestKind = 2;
    private const byte OrderKind = 3;
    private const byte NodesKind = 4;
    private const byte JoinAnnouncementKind = 5;
    private const byte AkkaFrameKind = 6;
    private const byte PoweredOffKind = 7;
    private const byte NodesWithKeysKind = 8;

    /// <summary>Encodes a message.</summary>
    public static byte[] Encode(EngineMessage message)
    {
        var writer = new WireWriter();
        switch (message)
        {
            case EngineMessage.Heartbeat heartbeat:
                Write(writer.Kind(HeartbeatKind), heartbeat.Sender);
                writer.Number(heartbeat.Number).List(heartbeat.Receives, Write).List(heartbeat.Mutual, Write)
                    .List(heartbeat.Alive, (to, node) => to.Number(node));
                Write(writer, heartbeat.Ring);
                Write(writer.Number(heartbeat.Last), heartbeat.Broken);
                writer.Flag(heartbeat.LedView is not null);
                if (heartbeat.LedView is { } led)
                {
                    Write(writer, led.Ring);
                    writer.List(led.Members, Write).List(led.Hosts, (to, node) => to.Number(node));
                }

                writer.Flag(heartbeat.IsLeaving);
                break;
            case EngineMessage.OrderRequest request:
                Write(writer.Kind(OrderRequestKind), request.Ring);
                writer.Number(request.Number).Bytes(request.Bytes);
                break;
            case EngineMessage.Nodes { List: var list }:
                writer.Kind(list.HasKeys ? NodesWithKeysKind : NodesKind).Number(list.Revision).Number(list.Port)
                    .Number(list.Heartbeat.Ticks).Number(list.LostAfter.Ticks).Number(list.LastId)
                    .List<EngineNode>(list.Nodes, list.HasKeys ? WriteWithKey : Write);
                break;
            case EngineMessage.JoinAnnouncement { Status: var status }:
                Write(writer.Kind(JoinAnnouncementKind), status.Name);
                writer.Flag(status.Founder is not null);
                if (status.Founder is { } founder)
                {
                    Write(writer, founder);
                }

                break;
            case EngineMessage.AkkaFrame frame:
                Write(writer.Kind(AkkaFrameKind), frame.Call.Caller);
                Write(writer, frame.Call.Called);
                writer.Number(frame.Call.Count).Number(frame.Number).Bytes(frame.Bytes);
                break;
            case EngineMessage.PoweredOff off:
                writer.Kind(PoweredOffKind).Number(off.Node).Text(off.Devices);
                break;
            case EngineMessage.Order order:
                Write(writer.Kind(OrderKind), order.Ring);
                Write(writer.Number(order.Number), order.Sender);
                writer.Bytes(order.Bytes);
                break;
        }

        return writer.Written.ToArray();
    }

    /// <summary>Decodes a message from a peer. Never throws.</summary>
    /// <returns>False, with the reason in <paramref name="error"/>, if the bytes are not a valid message.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, out EngineMessage? message, out string error)
    {
        var reader = new WireReader(bytes);
        message = reader.Kind() switch
        {
            HeartbeatKind => ReadHeartbeat(ref reader),
            OrderRequestKind => new EngineMessage.OrderRequest(
                ReadRing(ref reader) ?? default, reader.Number(), reader.Bytes()),
            OrderKind => new EngineMessage.Order(
                ReadRing(ref reader) ?? default, reader.Number(), ReadMember(ref reader), reader.Bytes()),
            NodesKind => new EngineMessage.Nodes(ReadNodes(ref reader, ReadEngineNode)),
            NodesWithKeysKind => new EngineMessage.Nodes(ReadNodes(ref reader, ReadNodeWithKey)),
            PoweredOffKind => new EngineMessage.PoweredOff(reader.Node(), reader.Text()),
            JoinAnnouncementKind => new EngineMessage.JoinAnnouncement(
                new JoinStatus(ReadName(ref reader), reader.Flag() ? ReadName(ref reader) : null)),
            AkkaFrameKind => new EngineMessage.AkkaFrame(
                new AssociationId(ReadName(ref reader), ReadName(ref reader), reader.Number()), reader.Number(),
                reader.Bytes()),
            _ => null,
        };
        reader.End();
        error = message is null ? "this version of ha does not know the type of the received message" : reader.Error;
        message = error.Length == 0 ? message : null;
        return message is not null;
    }

    private static EngineMessage.Heartbeat ReadHeartbeat(ref WireReader reader)
    {
        var sender = ReadMember(ref reader);
        var number = reader.Number();
        var heard = reader.List(ReadMember);
        var mutual = reader.List(ReadMember);
        var alive = reader.List(ReadNode);
        var ring = ReadRing(ref reader);
        var last = reader.Number();
        var broken = ReadRing(ref reader);
        var led = reader.Flag()
            ? new View(ReadRing(ref reader) ?? default, reader.List(ReadMember), reader.List(ReadNode))
            : null;
        return new EngineMessage.Heartbeat(
            sender, number, heard, mutual, alive, ring, last, broken, led, IsLeaving: reader.Flag());
    }

    private static NodeList ReadNodes(ref WireReader reader, WireReader.Item<EngineNode> readNode)
    {
        var list = new NodeList
        {
            Revision = reader.Number(),
            Port = (int)reader.Number(),
            Heartbeat = new TimeSpan(reader.Number()),
            LostAfter = new TimeSpan(reader.Number()),
            LastId = reader.Node(),
            Nodes = reader.List(readNode),
        };
        if (NodeListChecks.FirstError(list) is { Length: > 0 } error)
        {
            reader.Fail(error);
        }

        return list;
    }

    private static EngineNode ReadEngineNode(ref WireReader reader) =>
        new(reader.Node(), reader.Text(), (int)reader.Node(), reader.List(ReadAddress));

    private static EngineNode ReadNodeWithKey(ref WireReader reader) =>
        ReadEngineNode(ref reader) with { Key = reader.Text(), IsRestricted = reader.Flag() };

    private static void WriteWithKey(WireWriter writer, EngineNode node)
    {
        Write(writer, node);
        writer.Text(node.Key).Flag(node.IsRestricted);
    }

    private static IPAddress ReadAddress(ref WireReader reader)
    {
        var address = AddressText.ParseWithZone(reader.Text());
        if (address is null)
        {
            reader.Fail("it contains an invalid IP address");
        }

        return address ?? IPAddress.None;
    }

    private static void Write(WireWriter writer, EngineNode node) =>
        writer.Number(node.Id).Text(node.Name).Number(node.Votes)
            .List(node.Addresses, (to, address) => to.Text(address.ToString()));

    private static void Write(WireWriter writer, LinkMember member) =>
        writer.Number(member.NodeId).Number(member.ProcessId);

    private static void Write(WireWriter writer, RingId? ring)
    {
        writer.Flag(ring is not null);
        if (ring is { } given)
        {
            writer.Number(given.Representative).Number(unchecked((long)given.Sequence));
        }
    }

    private static void Write(WireWriter writer, MemberName name)
    {
        Write(writer, name.Daemon);
        writer.Number(name.Start);
    }

    private static MemberName ReadName(ref WireReader reader) => new(ReadMember(ref reader), reader.Node());

    private static uint ReadNode(ref WireReader reader) => reader.Node();

    private static LinkMember ReadMember(ref WireReader reader) => new(reader.Node(), reader.Node());

    private static RingId? ReadRing(ref WireReader reader) =>
        reader.Flag() ? new RingId(reader.Node(), unchecked((ulong)reader.Number())) : null;
}
