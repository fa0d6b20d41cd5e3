using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Encodes and decodes <see cref="ClusterMessage"/>. The format is magic, version, length and checksum,
/// followed by a message kind and its fields in declaration order. Any process in the group can send to this node, so
/// all input is validated.</summary>
public static class ClusterMessageCodec
{
    /// <summary>The maximum size of a message in bytes. A larger message would delay corosync's token, and with it
    /// failure detection.</summary>
    public const int MaxBytes = 12 * 1024 * 1024;

    private const uint Magic = 0x48614331; // HaC1
    private const uint Version = 3; // Increase this when the format changes.
    private const int HeaderBytes = 20;
    private const int ChecksumBytes = 8;

    /// <summary>Encodes a message, including its header.</summary>
    public static byte[] Encode(ClusterMessage message)
    {
        var writer = new WireWriter();
        _ = message switch
        {
            ClusterMessage.Status status => writer.Kind(1).Text(status.View).Text(status.Incarnation)
                .Text(status.ClusterId).Number(status.Promised).Position(status.Log).Flag(status.WasActive)
                .Kind((byte)status.Disk).Basis(status.FenceBasis).Flag(status.IsQuestion).Number(status.Seconds),
            ClusterMessage.Propose propose => writer.Kind(2).Text(propose.View).Number(propose.Epoch)
                .Text(propose.ClusterId).Nodes(propose.Participants).Nodes(propose.Learners)
                .Basis(propose.FenceBasis).Number(propose.BasisEpoch),
            ClusterMessage.Promise promise => writer.Kind(3).Text(promise.View).Number(promise.Epoch)
                .Number(promise.Proposer).Text(promise.Incarnation).Position(promise.Log),
            ClusterMessage.Refuse refuse => writer.Kind(4).Text(refuse.View).Number(refuse.Epoch)
                .Number(refuse.Promised),
            ClusterMessage.Close close => writer.Kind(5).Text(close.View).Number(close.Epoch).List(
                close.Promises, static (to, promise) => to.Number(promise.Node).Text(promise.Incarnation)
                    .Position(promise.Log)),
            ClusterMessage.Transfer transfer => writer.Kind(6).Text(transfer.View).Number(transfer.Epoch)
                .Nodes(transfer.ForNodes).Number(transfer.After).Number(transfer.SnapshotBytes)
                .Bytes(transfer.SnapshotPart)
                .Text(transfer.SnapshotHash).List(transfer.Entries, static (to, entry) => to.Entry(entry))
                .Flag(transfer.IsLast),
            ClusterMessage.Adopted adopted => writer.Kind(7).Text(adopted.View).Number(adopted.Epoch)
                .Number(adopted.Index).Text(adopted.Hash),
            ClusterMessage.Append append => writer.Kind(8).Text(append.View).Number(append.Epoch)
                .Number(append.Index).Text(append.Before).Text(append.RequestId).Text(append.Principal)
                .Bytes(append.Change),
            ClusterMessage.Operation operation => writer.Kind(9).Text(operation.View).Number(operation.Epoch)
                .Text(operation.RequestId).Text(operation.Principal).Bytes(operation.Change),
            ClusterMessage.Persisted persisted => writer.Kind(10).Text(persisted.View).Number(persisted.Epoch)
                .Number(persisted.Index).Text(persisted.Hash),
            ClusterMessage.Digest digest => writer.Kind(11).Text(digest.View).Number(digest.Epoch)
                .Number(digest.Index).Text(digest.Value),
            ClusterMessage.Echo echo => writer.Kind(12).Number(echo.Number),
            ClusterMessage.DirectMessage direct => writer.Kind(13).Text(direct.To).Bytes(direct.Content),
            ClusterMessage.Heartbeat heartbeat => writer.Kind(14).Number(heartbeat.Epoch).Number(heartbeat.Number),
            ClusterMessage.HeartbeatAck ack => writer.Kind(15).Number(ack.Epoch).List(
                ack.Heartbeats, static (to, call) => to.Number(call.Node).Number(call.Number)),
        };
        return AddHeader(writer.Written);
    }

    /// <summary>Prepends the header to an encoded body.</summary>
    internal static byte[] AddHeader(ReadOnlySpan<byte> body)
    {
        var bytes = new byte[HeaderBytes + body.Length];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Magic);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(4), Version);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(8), (uint)body.Length);
        Checksum(body, bytes.AsSpan(12));
        body.CopyTo(bytes.AsSpan(HeaderBytes));
        return bytes;
    }

    /// <summary>Decodes a message. Never throws.</summary>
    /// <returns>False, with the reason in <paramref name="error"/>, if the bytes are not a valid message.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, out ClusterMessage? message, out string error)
    {
        message = null;
        error = bytes.Length < HeaderBytes ? "too short"
            : bytes.Length > MaxBytes ? "too long"
            : BinaryPrimitives.ReadUInt32BigEndian(bytes) != Magic ? "not an HaCluster message"
            : BinaryPrimitives.ReadUInt32BigEndian(bytes[4..]) != Version ? "unsupported protocol version"
            : BinaryPrimitives.ReadUInt32BigEndian(bytes[8..]) != bytes.Length - HeaderBytes ? "wrong length"
            : !HasValidChecksum(bytes[HeaderBytes..], bytes[12..HeaderBytes]) ? "wrong checksum"
            : "";
        if (error.Length > 0)
        {
            return false;
        }

        var reader = new WireReader(bytes[HeaderBytes..]);
        var read = Read(ref reader);
        reader.End();
        error = reader.Error;
        message = error.Length == 0 ? read : null;
        return message is not null;
    }

    /// <summary>Decodes a delivered message. If it arrived in a single part, simulated replicas that receive the same
    /// buffer share the decoded result.</summary>
    /// <param name="part">The last part, as the engine delivered it.</param>
    /// <param name="whole">The reassembled message.</param>
    /// <param name="message">The decoded message, or null.</param>
    /// <param name="error">The reason why decoding failed.</param>
    internal static bool TryDecode(
        ReadOnlyMemory<byte> part, ReadOnlyMemory<byte> whole, out ClusterMessage? message, out string error)
    {
        if (!MemoryMarshal.TryGetArray(part, out var bytes) || bytes.Count != bytes.Array!.Length
            || whole.Length != bytes.Count - MessageParts.HeaderBytes)
        {
            return TryDecode(whole.Span, out message, out error);
        }

        (message, error) = SharedWork.Of(bytes.Array, (object?)null, static (array, _) =>
            TryDecode(array.AsSpan(MessageParts.HeaderBytes), out var read, out var why)
                ? new Decoded(read, "") : new Decoded(null, why));
        return message is not null;
    }

    private sealed record Decoded(ClusterMessage? Message, string Error);

    private static ClusterMessage? Read(ref WireReader from)
    {
        switch (from.Kind())
        {
            case 1:
                return new ClusterMessage.Status(
                    from.Text(), from.Text(), from.Text(), from.Number(), ReadPosition(ref from), from.Flag(),
                    ReadDisk(ref from), ReadBasis(ref from), from.Flag(), from.Number());
            case 2:
                return new ClusterMessage.Propose(
                    from.Text(), from.Number(), from.Text(), ReadNodes(ref from), ReadNodes(ref from),
                    ReadBasis(ref from), from.Number());
            case 3:
                return new ClusterMessage.Promise(
                    from.Text(), from.Number(), from.Node(), from.Text(), ReadPosition(ref from));
            case 4:
                return new ClusterMessage.Refuse(from.Text(), from.Number(), from.Number());
            case 5:
                return new ClusterMessage.Close(from.Text(), from.Number(), from.List(
                    static (ref WireReader item) =>
                        new ClosedPromise(item.Node(), item.Text(), ReadPosition(ref item))));
            case 6:
                return new ClusterMessage.Transfer(
                    from.Text(), from.Number(), ReadNodes(ref from), from.Number(), from.Number(), from.Bytes(),
                    from.Text(), from.List(static (ref WireReader item) => new WireEntry(
                        item.Number(), item.Number(), item.Text(), item.Text(), item.Bytes(), item.Text())),
                    from.Flag());
            case 7:
                return new ClusterMessage.Adopted(from.Text(), from.Number(), from.Number(), from.Text());
            case 8:
                return new ClusterMessage.Append(
                    from.Text(), from.Number(), from.Number(), from.Text(), from.Text(), from.Text(), from.Bytes());
            case 9:
                return new ClusterMessage.Operation(
                    from.Text(), from.Number(), from.Text(), from.Text(), from.Bytes());
            case 10:
                return new ClusterMessage.Persisted(from.Text(), from.Number(), from.Number(), from.Text());
            case 11:
                return new ClusterMessage.Digest(from.Text(), from.Number(), from.Number(), from.Text());
            case 12:
                return new ClusterMessage.Echo(from.Number());
            case 13:
                return new ClusterMessage.DirectMessage(from.Text(), from.Bytes());
            case 14:
                return new ClusterMessage.Heartbeat(from.Number(), from.Number());
            case 15:
                return new ClusterMessage.HeartbeatAck(from.Number(), from.List(
                    static (ref WireReader item) => new AckedHeartbeat(item.Node(), item.Number())));
            default:
                from.Fail("unknown message type");
                return null;
        }
    }

    private static WireWriter Position(this WireWriter to, LogPosition position) =>
        to.Number(position.Epoch).Number(position.Index).Text(position.Hash).Number(position.Commit);

    private static LogPosition ReadPosition(ref WireReader from) =>
        new(from.Number(), from.Number(), from.Text(), from.Number());

    private static WireWriter Entry(this WireWriter to, WireEntry entry) =>
        to.Number(entry.Index).Number(entry.Epoch).Text(entry.RequestId).Text(entry.Principal).Bytes(entry.Change)
            .Text(entry.Hash);

    private static WireWriter Basis(this WireWriter to, Ha.InformationBase.Model.ValueList<BasisEntry> basis) =>
        to.List(basis, static (each, entry) => each.Text(entry.Encode()));

    private static Ha.InformationBase.Model.ValueList<BasisEntry> ReadBasis(ref WireReader from) =>
        from.List(static (ref WireReader item) => BasisEntry.Decode(item.Text()));

    private static WireWriter Nodes(this WireWriter to, Ha.InformationBase.Model.ValueList<uint> nodes) =>
        to.List(nodes, static (each, node) => each.Number(node));

    private static Ha.InformationBase.Model.ValueList<uint> ReadNodes(ref WireReader from) =>
        from.List(static (ref WireReader item) => item.Node());

    private static DiskState ReadDisk(ref WireReader from)
    {
        var disk = from.Kind();
        if (disk > (byte)DiskState.Failed)
        {
            from.Fail("the field that reports the health of the sender's disk has an unknown value");
        }

        return (DiskState)disk;
    }

    private static void Checksum(ReadOnlySpan<byte> body, Span<byte> checksum)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(body, hash);
        hash[..ChecksumBytes].CopyTo(checksum);
    }

    private static bool HasValidChecksum(ReadOnlySpan<byte> body, ReadOnlySpan<byte> checksum)
    {
        Span<byte> expected = stackalloc byte[ChecksumBytes];
        Checksum(body, expected);
        return expected.SequenceEqual(checksum);
    }
}
