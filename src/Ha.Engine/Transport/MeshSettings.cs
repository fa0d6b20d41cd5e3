using System.Net;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Transport;

/// <summary>What a mesh needs to know.</summary>
/// <param name="Self">This program.</param>
/// <param name="Key">The cluster's key.</param>
/// <param name="Listen">Where others reach this node: an address for each network.</param>
/// <param name="Peers">Where the other nodes are reached.</param>
/// <param name="LostAfter">How long a connection may be without an answer.</param>
/// <param name="Invitations">Who may come without the key, to get it.</param>
internal sealed record MeshSettings(
    LinkMember Self, ClusterKey Key, ValueList<IPEndPoint> Listen, ValueList<MeshPeer> Peers, TimeSpan LostAfter,
    IInvitations Invitations);

/// <summary>Another node.</summary>
/// <param name="Node">Its number.</param>
/// <param name="Addresses">An address for each network.</param>
internal sealed record MeshPeer(uint Node, ValueList<IPEndPoint> Addresses);

/// <summary>What a mesh sees.</summary>
internal interface IMeshEvents
{
    /// <summary>A message of a program, in its order.</summary>
    void OnMessage(LinkMember from, ReadOnlyMemory<byte> message);

    /// <summary>The kernel of a node's host answered; where it is empty, the program that was there is not any more.
    /// </summary>
    void OnAnswer(uint node, bool isEmpty);

    /// <summary>The kernel of a program's host ended its last connection.</summary>
    void OnEnded(LinkMember program);

    /// <summary>Something that a person should know.</summary>
    void OnTrouble(string text);
}
