using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>This node's private key, and the public keys of the members.</summary>
public interface IMemberKeys
{
    /// <summary>Returns this node's signature of the data; empty while its key is not loaded.</summary>
    byte[] Sign(ReadOnlySpan<byte> data);

    /// <summary>Returns true if a member that is not restricted has signed the data.</summary>
    bool IsSignedByFullMember(byte[] data, byte[] signature);
}

/// <summary>A state to which the log can be compacted once the leader has signed its digest.</summary>
/// <param name="Digest">The SHA-256 of the index, the CIB and the recent request IDs.</param>
public sealed record SnapshotCandidate(long Index, Cib Cib, string Digest);

/// <summary>Lets a node verify a log that it receives from a witness, which may hold the only surviving copy of the
/// latest commits.</summary>
/// <remarks>
/// <para>In a cluster with a restricted member, the leader signs each entry together with the previous hash. The last
/// entry's signature therefore covers the whole chain.</para>
/// <para>The chain does not cover the contents of a snapshot. Each entry therefore also has the leader's latest CIB
/// digest, and the log is compacted only to an index whose digest is in a committed entry that remains.</para>
/// <para>Both follow the principal, as "AUTHOR US DIGEST US SIGNATURE", where US is ASCII's unit separator. The
/// messages and the tables of the log are thus the same with and without them.</para>
/// </remarks>
internal static class LogSignatures
{
    private const char Separator = '\u001F';

    /// <summary>Returns the user or node in an entry's principal.</summary>
    public static string AuthorOf(string principal) =>
        principal.IndexOf(Separator) is >= 0 and var end ? principal[..end] : principal;

    /// <summary>Returns the principal for the leader's next entry.</summary>
    public static string PrincipalOfNext(
        StepContext step, ReplicaState state, string requestId, string author, ReadOnlyMemory<byte> change)
    {
        if (step.Config.Keys is not { } keys || !RoleChecks.HasRestricted(state))
        {
            return AuthorOf(author);
        }

        var working = (ReplicaPhase.Working)state.Phase;
        var text = $"{AuthorOf(author)}{Separator}{state.Compared?.Snapshot?.Digest}";
        var entry = new LogEntry(working.AssignedIndex + 1, working.Epoch, requestId, text, change, default);
        return $"{text}{Separator}{Base64Url.EncodeToString(keys.Sign(SignedData(working.AssignedHash, entry)))}";
    }

    /// <summary>Returns what a snapshot at the log's commit index would contain.</summary>
    public static SnapshotCandidate SnapshotOf(ReplicaLog log, string cibDigest)
    {
        var writer = new WireWriter().Number(log.CommitIndex).Text(cibDigest);
        var recent = log.Requests.Where(one => log.CommitIndex - one.Value is >= 0 and < ReplicaLog.RequestWindow);
        foreach (var (id, index) in recent.OrderBy(one => one.Value))
        {
            writer.Number(index).Text(id);
        }

        return new(log.CommitIndex, log.Cib, Base64Url.EncodeToString(SHA256.HashData(writer.Written)));
    }

    /// <summary>Returns the log compacted as far as a signed digest allows, or null if none allows it.</summary>
    public static ReplicaLog? Compact(ReplicaLog log, SnapshotCandidate? point)
    {
        if (point is null || point.Index <= log.SnapshotIndex || point.Index >= log.CommitIndex
            || !HasDigest(log.Entries[(int)(log.CommitIndex - log.SnapshotIndex - 1)], point.Digest))
        {
            return null;
        }

        var compacted = (log with { CommitIndex = point.Index, Cib = point.Cib }).Compact();
        return compacted with { CommitIndex = log.CommitIndex, Cib = log.Cib };
    }

    /// <summary>Returns true if an intact chain of entries, and the snapshot before it, come from a full
    /// member.</summary>
    /// <param name="before">The hash that precedes the first entry.</param>
    public static bool IsAuthentic(IMemberKeys keys, LogHash before, LogSnapshot? snapshot, ValueList<LogEntry> entries)
    {
        if (entries.IsEmpty)
        {
            return snapshot is null;
        }

        if (!IsSigned(keys, entries.Count > 1 ? entries[^2].Hash : before, entries[^1]))
        {
            return false;
        }

        return snapshot is null || IsSignedIn(entries, snapshot);
    }

    private static bool IsSignedIn(ValueList<LogEntry> entries, LogSnapshot snapshot)
    {
        if (!SnapshotCodec.TryDecode(snapshot, out var log, out _)
            || log!.Requests.Values.Any(index => snapshot.Index - index is < 0 or >= ReplicaLog.RequestWindow))
        {
            return false;
        }

        var digest = SnapshotOf(log, CibCodec.Digest(log.Cib)).Digest;
        return entries.Any(entry => HasDigest(entry, digest));
    }

    private static bool IsSigned(IMemberKeys keys, LogHash before, LogEntry entry) =>
        entry.Principal.Split(Separator) is [var author, var digest, var signature] && Base64Url.IsValid(signature)
        && keys.IsSignedByFullMember(
            SignedData(before, entry with { Principal = $"{author}{Separator}{digest}" }),
            Base64Url.DecodeFromChars(signature));

    private static bool HasDigest(LogEntry entry, string digest) =>
        entry.Principal.Split(Separator) is [_, var text, _] && text == digest;

    private static byte[] SignedData(LogHash before, LogEntry entry) => Encoding.ASCII.GetBytes("ha log entry "
        + ReplicaLog.HashOf(before, entry.Index, entry.Epoch, entry.RequestId, entry.Principal, entry.Change.Span).Hex);
}
