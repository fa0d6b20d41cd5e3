using System.Runtime.InteropServices;
using Ha.InformationBase.Model;

namespace Ha.Actors.Messaging;

/// <summary>Corosync's running configuration. Corosync reloads its file on <c>corosync-cfgtool -R</c>, so the daemon
/// reads the configuration again at each membership change and periodically.</summary>
/// <param name="Nodes">The node list, sorted by ID.</param>
/// <param name="IsTwoNode">True if <c>two_node</c> is set, so one of two nodes keeps quorum.</param>
/// <param name="IsEncrypted">True if ring traffic is encrypted.</param>
/// <param name="RingAddresses">The ring addresses or host names of all nodes.</param>
public sealed unsafe record CorosyncConfiguration(
    ValueList<LinkNode> Nodes, bool IsTwoNode, bool IsEncrypted, ValueList<string> RingAddresses)
{
    private const int MaxNodes = 384;
    private const int MaxRings = 8;

    // The number of consecutive missing indexes that ends the node list. Entries can be missing briefly during a
    // reload.
    private const int MaxGap = 8;

    /// <summary>The effective token plus consensus timeouts, which include corosync's allowance per node.</summary>
    public TimeSpan DetectionTime { get; init; }

    /// <summary>This host's name in the node list; empty if it has none.</summary>
    public string LocalName { get; init; } = "";

    /// <summary>Reads the configuration from cmap.</summary>
    /// <returns>Null, with the library's error code, if corosync does not respond.</returns>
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
        var isEncrypted = CorosyncChecks.IsEncrypted(
            Text(cmap, "totem.crypto_cipher"), Text(cmap, "totem.crypto_hash"), Text(cmap, "totem.secauth"));
        var detectionTime = Milliseconds(cmap, "runtime.config.totem.token")
            + Milliseconds(cmap, "runtime.config.totem.consensus");
        uint position;
        var localName = Corosync.CmapNumber(cmap, "nodelist.local_node_pos", &position) == Corosync.Ok
            ? Text(cmap, $"nodelist.node.{position}.name") : null;
        _ = Corosync.CmapFinalize(cmap);
        return new CorosyncConfiguration(
            nodes.OrderBy(node => node.NodeId).ToValueList(), isTwoNode, isEncrypted, addresses.ToValueList())
        {
            DetectionTime = detectionTime,
            LocalName = localName ?? "",
        };
    }

    private static TimeSpan Milliseconds(ulong cmap, string key)
    {
        uint value;
        return Corosync.CmapNumber(cmap, key, &value) == Corosync.Ok ? TimeSpan.FromMilliseconds(value) : TimeSpan.Zero;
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
