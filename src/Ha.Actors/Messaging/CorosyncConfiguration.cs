using System.Runtime.InteropServices;
using Ha.InformationBase.Model;

namespace Ha.Actors.Messaging;

/// <summary>What corosync runs with now. It reads its file again when it is told to (corosync-cfgtool -R), so this is
/// read again whenever the members change, and now and then.</summary>
/// <param name="Nodes">Its node list, by number.</param>
/// <param name="IsTwoNode">It keeps quorum with one of two nodes.</param>
/// <param name="IsEncrypted">What goes over the ring is encrypted.</param>
/// <param name="RingAddresses">Addresses, or names, that the nodes speak from.</param>
internal sealed unsafe record CorosyncConfiguration(
    ValueList<LinkNode> Nodes, bool IsTwoNode, bool IsEncrypted, ValueList<string> RingAddresses)
{
    private const int MaxNodes = 384;
    private const int MaxRings = 8;

    // Places in the list may be empty for a moment while it is read again.
    private const int MaxGap = 8;

    /// <summary>Reads it.</summary>
    /// <returns>Null, with the library's error number, when corosync does not answer.</returns>
    public static CorosyncConfiguration? Read(out int error)
    {
        ulong cmap;
        error = Corosync.CmapInitialize(&cmap);
        if (error != Corosync.Ok)
        {
            return null;
        }

        var nodes = new List<LinkNode>();
        var addresses = new List<string>();
        for (int index = 0, gap = 0; index < MaxNodes && gap < MaxGap; index++)
        {
            uint id;
            if (Corosync.CmapNumber(cmap, $"nodelist.node.{index}.nodeid", &id) != Corosync.Ok)
            {
                gap++;
                continue;
            }

            gap = 0;
            uint votes;
            var hasVotes = Corosync.CmapNumber(cmap, $"nodelist.node.{index}.quorum_votes", &votes) == Corosync.Ok;
            var name = Text(cmap, $"nodelist.node.{index}.name") ?? "";
            nodes.Add(new LinkNode(id, name, hasVotes ? (int)Math.Min(votes, 255) : 1));
            for (var ring = 0; ring < MaxRings; ring++)
            {
                if (Text(cmap, $"nodelist.node.{index}.ring{ring}_addr") is { } address)
                {
                    addresses.Add(address);
                }
            }
        }

        byte flag;
        var isTwoNode = Corosync.CmapByte(cmap, "quorum.two_node", &flag) == Corosync.Ok && flag == 1;
        var isEncrypted = NodeListChecks.IsEncrypted(
            Text(cmap, "totem.crypto_cipher"), Text(cmap, "totem.crypto_hash"), Text(cmap, "totem.secauth"));
        _ = Corosync.CmapFinalize(cmap);
        return new CorosyncConfiguration(
            nodes.OrderBy(node => node.NodeId).ToValueList(), isTwoNode, isEncrypted, addresses.ToValueList());
    }

    private static string? Text(ulong cmap, string key)
    {
        byte* text = null;
        if (Corosync.CmapString(cmap, key, &text) != Corosync.Ok || text is null)
        {
            return null;
        }

        var value = Marshal.PtrToStringUTF8((nint)text);
        Corosync.Free(text);
        return value;
    }
}
