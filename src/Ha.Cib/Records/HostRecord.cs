using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>A host that claimed to be a node, and was kept out.</summary>
/// <param name="Node">The node.</param>
/// <param name="Host">The host's <see cref="HostIdentity.Text"/>.</param>
/// <param name="At">When it was kept out, in Unix seconds.</param>
/// <param name="WasMember">True if this very boot had been the node before another one took its place.</param>
public sealed record DuplicateHost(string Node, string Host, long At, bool WasMember);

/// <summary>The machine that a node is. Unlike the node's status, the record outlives a shutdown and fencing.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="NodeId">Its ID in the engine. A replaced node has a new one, for which the record does not
/// count.</param>
/// <param name="Host">The <see cref="HostIdentity.Text"/> of the boot that joined last.</param>
/// <param name="Since">When that boot joined, in Unix seconds.</param>
/// <param name="EarlierBoots">The last few boots before it, oldest first.</param>
/// <param name="Crashes">The last few times at which the host came back from a reboot without having shut down or been
/// fenced, in Unix seconds, oldest first.</param>
/// <param name="Duplicate">The last host that was kept out; null if there was none.</param>
public sealed record HostRecord(
    string Node, uint NodeId, string Host, long Since, IReadOnlyList<string> EarlierBoots, IReadOnlyList<long> Crashes,
    DuplicateHost? Duplicate) : OptionRecord<HostRecord>
{
    /// <summary>Returns the record of a node, or null if it has none.</summary>
    public static HostRecord? Of(Configuration configuration, string node, uint nodeId) =>
        RecordKeys.Hosts.Of(configuration, node) is { } record && record.NodeId == nodeId ? record : null;
}
