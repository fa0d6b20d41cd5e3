using System.Net;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Transport;

/// <summary>The settings of a <see cref="TlsMesh"/>.</summary>
/// <param name="Self">This daemon.</param>
/// <param name="Trust">This node's keys, and those that it accepts.</param>
/// <param name="Listen">This node's listening endpoints, one per network.</param>
/// <param name="Peers">The other nodes and their endpoints.</param>
/// <param name="LostAfter">The failure detection time, from which the TCP timeouts are derived.</param>
/// <param name="Invitations">The join tokens that let a host connect without the cluster key in order to fetch
/// it.</param>
internal sealed record MeshSettings(
    LinkMember Self, PeerTrust Trust, ValueList<IPEndPoint> Listen, ValueList<MeshPeer> Peers, TimeSpan LostAfter,
    IInvitations Invitations)
{
    /// <summary>Answers <see cref="PeerRequests"/>; null if this daemon accepts none.</summary>
    public Func<EngineNode, byte[], CancellationToken, Task<byte[]>>? OnRequest { get; init; }
}

/// <summary>Another node of the mesh.</summary>
/// <param name="Node">The node's ID.</param>
/// <param name="Addresses">The node's endpoints, one per network.</param>
internal sealed record MeshPeer(uint Node, ValueList<IPEndPoint> Addresses);

/// <summary>The callbacks through which the mesh reports messages and connection events.</summary>
internal interface IMeshEvents
{
    /// <summary>Reports a message from a daemon. Messages arrive in the order sent.</summary>
    void OnMessage(LinkMember from, ReadOnlyMemory<byte> message);

    /// <summary>Reports that the kernel of a node's host responded. If <paramref name="isEmpty"/> is true, no daemon is
    /// running there.</summary>
    void OnHostAnswered(uint node, bool isEmpty);

    /// <summary>Reports that a daemon has exited: its host closed its last connection.</summary>
    void OnPeerExited(LinkMember daemon);

    /// <summary>Reports that the last connection with a daemon has ended, for any reason. It precedes the messages of a
    /// later connection.</summary>
    void OnPeerDisconnected(LinkMember daemon);

    /// <summary>Reports that a node has proved that this node's cluster key is retired.</summary>
    void OnKeyRetired(uint node);

    /// <summary>Reports a warning for the administrator.</summary>
    void OnWarning(string text);
}
