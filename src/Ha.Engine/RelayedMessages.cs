using System.Buffers.Binary;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Engine.Transport;

namespace Ha.Engine;

/// <summary>Signs and verifies the multicasts of a view that a restricted member leads. The leader names the sender of
/// each message that it orders, so it could otherwise send messages in any member's name. It must be able to lead,
/// because it may be the only node that reaches all others.</summary>
/// <remarks>A signed message is a marker byte, a counter, the signature and the payload. No payload starts with that
/// byte, so a node that does not know the leader's role yet can still read it.</remarks>
internal sealed class RelayedMessages(IMemberKeys keys)
{
    private const byte Marker = 0xFE;
    private const int SignatureAt = 1 + sizeof(long);
    private const int HeaderBytes = SignatureAt + 64;

    private readonly Dictionary<LinkMember, long> _received = [];
    private RingId _ring;
    private long _sent;

    /// <summary>Returns the bytes to submit for a payload.</summary>
    public ReadOnlyMemory<byte> Outgoing(NodeList list, LinkMember self, ReadOnlyMemory<byte> payload)
    {
        if (!NeedsSignature(list, self))
        {
            return payload;
        }

        var bytes = new byte[HeaderBytes + payload.Length];
        bytes[0] = Marker;
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1), ++_sent);
        keys.Sign(SignedData(self, _sent, payload)).CopyTo(bytes, SignatureAt);
        payload.CopyTo(bytes.AsMemory(HeaderBytes));
        return bytes;
    }

    /// <summary>Returns the event to pass to the replica, or null for a forged or repeated message.</summary>
    public LinkEvent? Incoming(NodeList list, LinkEvent happened)
    {
        if (happened is LinkEvent.RingChanged changed)
        {
            _ring = changed.Ring;
            _received.Clear();
        }

        if (happened is not LinkEvent.Delivered(var sender, var bytes))
        {
            return happened;
        }

        if (!list.HasKeys || bytes.Length < HeaderBytes || bytes.Span[0] != Marker)
        {
            return NeedsSignature(list, sender) ? null : happened;
        }

        var number = BinaryPrimitives.ReadInt64BigEndian(bytes.Span[1..]);
        var (signature, payload) = (bytes[SignatureAt..HeaderBytes], bytes[HeaderBytes..]);
        if (number <= _received.GetValueOrDefault(sender) || list.Find(sender.NodeId) is not { } node
            || !NodeKey.HasSigned(node.Key, SignedData(sender, number, payload), signature.Span))
        {
            return null;
        }

        _received[sender] = number;
        return new LinkEvent.Delivered(sender, payload);
    }

    private bool NeedsSignature(NodeList list, LinkMember sender) =>
        sender.NodeId != _ring.Representative && list.HasKeys && !list.IsFullMember(_ring.Representative);

    private ReadOnlySpan<byte> SignedData(LinkMember sender, long number, ReadOnlyMemory<byte> payload) =>
        new WireWriter().Text("ha multicast").Number(_ring.Representative).Number(unchecked((long)_ring.Sequence))
            .Number(sender.NodeId).Number(sender.ProcessId).Number(number).Bytes(payload).Written;
}
