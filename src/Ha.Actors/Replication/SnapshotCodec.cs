using System.Buffers.Binary;
using System.Text.Json;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>A recent request stored in a snapshot, so that a retry after compaction is not applied again.</summary>
/// <param name="Index">The request's log index.</param>
/// <param name="RequestId">The client's unique ID for the request.</param>
/// <param name="Refusal">The reason why the change was rejected; empty if it took effect.</param>
public sealed record RecentRequest(long Index, string RequestId, string Refusal);

/// <summary>Encodes and decodes snapshots. The format is a 4-byte length, the recent requests as JSON of that length,
/// and the encoded CIB.</summary>
public static class SnapshotCodec
{
    private const int HeaderBytes = 4;

    /// <summary>Encodes the CIB and the recent requests at the log's snapshot index.</summary>
    public static byte[] Encode(ReplicaLog log)
    {
        var requests = log.Requests
            .Where(request => request.Value <= log.SnapshotIndex
                && request.Value > log.SnapshotIndex - ReplicaLog.RequestWindow)
            .Select(request => new RecentRequest(
                request.Value, request.Key, log.Refusals.GetValueOrDefault(request.Value, "")))
            .OrderBy(mark => mark.Index)
            .ToArray();
        var head = JsonSerializer.SerializeToUtf8Bytes(requests);
        var state = CibCodec.Encode(log.SnapshotCib);
        var bytes = new byte[HeaderBytes + head.Length + state.Length];
        BinaryPrimitives.WriteInt32BigEndian(bytes, head.Length);
        head.CopyTo(bytes, HeaderBytes);
        state.CopyTo(bytes, HeaderBytes + head.Length);
        return bytes;
    }

    /// <summary>Decodes a snapshot into a log that ends at the snapshot's index. Never throws.</summary>
    /// <returns>False, with the reason in <paramref name="error"/>, if the snapshot is invalid.</returns>
    public static bool TryDecode(LogSnapshot snapshot, out ReplicaLog? log, out string error)
    {
        log = null;
        var bytes = snapshot.State.Span;
        var length = bytes.Length < HeaderBytes ? -1 : BinaryPrimitives.ReadInt32BigEndian(bytes);
        if (length < 0 || length > bytes.Length - HeaderBytes)
        {
            error = "the data is too short";
            return false;
        }

        RecentRequest[]? requests;
        try
        {
            requests = JsonSerializer.Deserialize<RecentRequest[]>(bytes.Slice(HeaderBytes, length));
        }
        catch (JsonException e)
        {
            error = e.Message;
            return false;
        }

        if (requests is null || requests.Any(static mark => mark?.RequestId is null))
        {
            error = "the snapshot's list of recent changes is incomplete";
            return false;
        }

        if (!CibCodec.TryDecode(bytes[(HeaderBytes + length)..], out Cib? cib, out error))
        {
            return false;
        }

        var empty = new ReplicaLog();
        log = empty with
        {
            SnapshotIndex = snapshot.Index,
            SnapshotHash = snapshot.Hash,
            SnapshotCib = cib!,
            DurableIndex = snapshot.Index,
            IssuedIndex = snapshot.Index,
            CommitIndex = snapshot.Index,
            Cib = cib!,
            Requests = empty.Requests.SetItems(
                requests.Select(mark => KeyValuePair.Create(mark.RequestId, mark.Index))),
            Refusals = empty.Refusals.SetItems(requests.Where(mark => !string.IsNullOrEmpty(mark.Refusal))
                .Select(mark => KeyValuePair.Create(mark.Index, mark.Refusal))),
        };
        return true;
    }
}
