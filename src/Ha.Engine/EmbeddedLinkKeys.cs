using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Engine.Transport;

namespace Ha.Engine;

// The part of the link that holds this node's keys, and signs with them.
public sealed partial class EmbeddedLink : IMemberKeys
{
    // A rotation reloads the keys at each step, and a step normally takes under a second.
    private static readonly TimeSpan s_rotationStepLimit = TimeSpan.FromSeconds(30);

    private ClusterKey? _key;

    // The ID of a node that has just proved that the cluster key is retired, or 0.
    private uint _keyRetiredBy;

    // The engine stays off while the key file has this public key.
    private (byte[] Key, string Reporter)? _retiredKey;

    /// <inheritdoc/>
    public string PublicKey => _key?.PublicNodeKey ?? "";

    /// <summary>True if this node accepts two cluster keys, and no rotation has just changed them.</summary>
    public bool IsRotationUnfinished => _key is { HasSecondKey: true } key && key.Age > s_rotationStepLimit;

    private RelayedMessages Relayed => field ??= new RelayedMessages(this);

    /// <summary>Reads the key files again, and uses them for new connections.</summary>
    /// <returns>An error message; empty on success.</returns>
    public string ReloadKey()
    {
        var next = files.ReadKey(out var error);
        lock (_gate)
        {
            if (next is not null && _key?.PublicNodeKey == next.PublicNodeKey)
            {
                _key.ReplaceWith(next);
                return "";
            }
        }

        next?.Dispose();
        return next is null || _key is null ? error
            : $"The node key file of {self} has changed since ha started there. Restore the file, or restart ha.";
    }

    /// <inheritdoc/>
    public byte[] Sign(ReadOnlySpan<byte> data)
    {
        lock (_gate)
        {
            return _key?.SignAsNode(data) ?? [];
        }
    }

    /// <inheritdoc/>
    public bool IsSignedByFullMember(byte[] data, byte[] signature) =>
        _list.Nodes.Any(node => !node.IsRestricted && NodeKey.HasSigned(node.Key, data, signature));

    private void NoteRetirement(ClusterKey key)
    {
        if (_list.Find(Interlocked.Exchange(ref _keyRetiredBy, 0)) is { } node
            && NodeListRules.MayReportRemoval(_list, node.Id, _listedBy))
        {
            _retiredKey = (key.PublicKey, node.Name);
        }
    }

    private string? WhyRetired(ClusterKey key) =>
        _retiredKey is var (retired, node) && retired.AsSpan().SequenceEqual(key.PublicKey)
            ? $"{node} reports that the cluster key was rotated without this node ({self}). If this node was removed, as 'ha cluster recover' does, run 'ha cluster leave' here. "
                + $"If 'ha status' on {node} still lists it, copy /etc/ha/cluster.key from there"
            : null;

    private IEnumerable<PeerProblem> OwnKeyProblems(uint id) => _list.HasKeys && _list.Find(id)?.Key != PublicKey
        ? [new PeerProblem(self, PeerProblemKind.KeyMismatch, LinkProblems.UnlistedKey(self))] : [];
}
