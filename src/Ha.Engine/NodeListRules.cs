namespace Ha.Engine;

/// <summary>What a node does after its nodes.conf was edited.</summary>
/// <param name="List">The list to use from now on.</param>
/// <param name="RewritesFile">True if that list must replace the file.</param>
/// <param name="Warning">Why the edit has no effect, or null.</param>
public sealed record EditOutcome(NodeList List, bool RewritesFile, string? Warning = null);

/// <summary>Decides which node list a node uses after an edit or a peer's message. Pure functions.</summary>
public static class NodeListRules
{
    /// <summary>Judges an edited file. An edit never changes the keys.</summary>
    public static EditOutcome AfterEdit(NodeList current, NodeList edited, uint self, bool hasPeers)
    {
        var list = edited.WithKeysOf(current);
        if (list.Revision < current.Revision)
        {
            return new EditOutcome(
                current, RewritesFile: true,
                $"nodes.conf was changed to an older revision of the node list (revision {list.Revision}). "
                + $"The ha daemon is overwriting the file with the list in use (revision {current.Revision}).");
        }

        if (list.Revision == current.Revision && list != current)
        {
            return new EditOutcome(
                current, RewritesFile: false,
                "The change to nodes.conf is ignored, because the 'revision' number in the file was not increased. "
                + "Increase it to apply the change.");
        }

        var followsPeers = !current.IsFullMember(self) && hasPeers && list.Port == current.Port;
        if (list.Revision > current.Revision && followsPeers)
        {
            return new EditOutcome(
                current, RewritesFile: true,
                "The change to nodes.conf is undone, because this node is a witness. Edit the file on another node.");
        }

        return new EditOutcome(list, RewritesFile: list != edited);
    }

    /// <summary>Returns the list to store after a full member has sent its own, or null to keep the current
    /// one.</summary>
    public static NodeList? AfterListOfPeer(NodeList current, NodeList received, uint self, string name)
    {
        if (received.Revision <= current.Revision)
        {
            return !current.HasKeys && current.WithKeysOf(received) is { HasKeys: true } converted ? converted : null;
        }

        // This node was removed, and another was added under its name. It must not take over that node's ID.
        return received.Nodes.Any(node => node.Name == name && node.Id != self)
            ? current with { Nodes = [.. current.Nodes.Where(node => node.Name != name)] }
            : received.WithKeysOf(current);
    }

    /// <summary>Returns true if this node halts when the sender reports its removal or the retirement of its key. A
    /// witness could forge either report, so it cannot halt a node that it has listed since that node
    /// started.</summary>
    public static bool MayReportRemoval(NodeList current, uint sender, IReadOnlySet<uint> listedBy) =>
        current.Find(sender) is { } node && !(node.IsRestricted && listedBy.Contains(sender));

    /// <summary>Returns true if a node's list is newer, and has lost every other member of the current one, as after
    /// <c>ha cluster recover</c> on that node.</summary>
    public static bool IsRecovered(NodeList current, NodeList received, uint sender) =>
        received.Revision > current.Revision
        && current.Nodes.All(node => node.Id == sender || received.Find(node.Id) is null);
}
