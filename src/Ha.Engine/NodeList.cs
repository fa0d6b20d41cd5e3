using System.Net;
using Ha.Actors.Messaging;
using Ha.Engine.Transport;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Engine;

/// <summary>The node list of the embedded engine, with the settings that must be the same on all nodes. The nodes are a
/// copy of the committed <see cref="MemberList"/>. A node with a newer revision sends it to its peers.</summary>
public sealed record NodeList
{
    /// <summary>The default TCP port of the engine.</summary>
    public const int DefaultPort = 5490;

    /// <summary>The maximum number of nodes in a cluster.</summary>
    public const int MaxNodes = 32;

    /// <summary>The maximum number of networks, and so of addresses per node.</summary>
    public const int MaxNetworks = 4;

    /// <summary>The revision of the list. The highest revision wins.</summary>
    public long Revision { get; init; } = 1;

    /// <summary>The TCP port on which the engines listen.</summary>
    public int Port { get; init; } = DefaultPort;

    /// <summary>The interval between heartbeats.</summary>
    public TimeSpan Heartbeat { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a node may send no heartbeat before its peers consider it failed. The initial value is that
    /// of a nodes.conf without this key, which keeps its meaning. A new cluster gets
    /// <see cref="LostAfterOption.Default"/>.</summary>
    public TimeSpan LostAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The highest node ID ever assigned. IDs are never reused.</summary>
    public uint LastId { get; init; }

    /// <summary>The nodes of the cluster.</summary>
    public ValueList<EngineNode> Nodes { get; init; } = [];

    /// <summary>True if each node authenticates with its own key.</summary>
    public bool HasKeys => Nodes.Any(static node => node.Key.Length > 0);

    /// <summary>Returns the node with an ID, or null.</summary>
    public EngineNode? Find(uint id)
    {
        foreach (var node in Nodes)
        {
            if (node.Id == id)
            {
                return node;
            }
        }

        return null;
    }

    /// <summary>Returns true if the node is listed, and is not restricted.</summary>
    public bool IsFullMember(uint id) => Find(id) is { IsRestricted: false };

    /// <summary>Returns this list with its missing keys taken from another. A file from a template or an old backup
    /// then neither locks a node out nor lifts a restriction.</summary>
    public NodeList WithKeysOf(NodeList known) => this with
    {
        Nodes = Nodes.Select(node => node.Key.Length == 0 && known.Find(node.Id) is { Key.Length: > 0 } same
            ? node with { Key = same.Key, IsRestricted = same.IsRestricted } : node).ToValueList(),
    };

    /// <summary>Returns the nodes in the form that the log stores.</summary>
    public MemberList ToMembers() => new(Revision, LastId, Nodes.Select(MemberOf).ToValueList());

    /// <summary>Returns this list's settings with the nodes and the revision of a committed list.</summary>
    public NodeList With(MemberList members) => this with
    {
        Revision = members.Revision,
        LastId = members.LastId,
        Nodes = members.Members.Select(NodeOf).ToValueList(),
    };

    /// <summary>Returns the list with another detection time, and with a shorter heartbeat interval if that time needs
    /// one.</summary>
    public NodeList WithLostAfter(TimeSpan lostAfter) => this with
    {
        LostAfter = lostAfter,
        Heartbeat = lostAfter >= Heartbeat * 3 ? Heartbeat
            : TimeSpan.FromMilliseconds(Math.Max(50, (long)lostAfter.TotalMilliseconds / 5)),
    };

    internal ViewConfig Timeouts => new(EngineTiming.HeartbeatInterval(Heartbeat, LostAfter, Nodes.Count), LostAfter);

    internal ValueList<LinkNode> LinkNodes =>
        Nodes.Select(node => new LinkNode(node.Id, node.Name, node.Votes) { IsRestricted = node.IsRestricted })
            .OrderBy(node => node.NodeId).ToValueList();

    internal ValueList<IPEndPoint> EndpointsOf(EngineNode node) =>
        node.Addresses.Select(address => new IPEndPoint(address, Port)).ToValueList();

    private static ClusterMember MemberOf(EngineNode node) =>
        new(node.Id, node.Name, node.Votes, [.. node.Addresses.Select(address => address.ToString())])
        {
            Key = node.Key,
            IsRestricted = node.IsRestricted,
        };

    private static EngineNode NodeOf(ClusterMember member) =>
        new(member.Id, member.Name, member.Votes, [.. member.Addresses.Select(AddressOf)])
        {
            Key = member.Key,
            IsRestricted = member.IsRestricted,
        };

    private static IPAddress AddressOf(string text) => AddressText.ParseStored(text) ?? IPAddress.Any;
}

/// <summary>A node in the embedded engine's node list.</summary>
/// <param name="Id">The node's ID, which no other node has ever had.</param>
/// <param name="Name">The node's name.</param>
/// <param name="Votes">The node's quorum votes; 0 for a node that only runs resources.</param>
/// <param name="Addresses">The node's address on each network.</param>
public sealed record EngineNode(uint Id, string Name, int Votes, ValueList<IPAddress> Addresses)
{
    /// <inheritdoc cref="ClusterMember.Key"/>
    public string Key { get; init; } = "";

    /// <inheritdoc cref="ClusterMember.IsRestricted"/>
    public bool IsRestricted { get; init; }
}

/// <summary>The engine's storage for the node list and the cluster key.</summary>
public interface IEngineFiles : IInvitations
{
    /// <summary>Reads the node list.</summary>
    /// <returns>Null, with an error message that includes the fix, if there is no valid list.</returns>
    NodeList? ReadNodes(out string error);

    /// <summary>Creates this node's own key, unless it has one.</summary>
    /// <returns>An error message; empty on success.</returns>
    string CreateNodeKey();

    /// <summary>Reads the cluster key, and this node's own key if it has one.</summary>
    /// <returns>Null, with an error message that includes the fix, if there is no valid key.</returns>
    ClusterKey? ReadKey(out string error);

    /// <summary>Saves a newer node list.</summary>
    /// <returns>An error message; empty on success.</returns>
    string WriteNodes(NodeList list);

    /// <summary>A value that changes whenever the stored node list may have changed.</summary>
    long Stamp { get; }
}
