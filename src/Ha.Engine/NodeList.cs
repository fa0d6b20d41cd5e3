using System.Net;
using Ha.Actors.Messaging;
using Ha.Engine.Transport;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Engine;

/// <summary>The nodes of a cluster on the embedded engine, and what all of them must do alike. Whoever has a newer list
/// hands it on.</summary>
public sealed record NodeList
{
    /// <summary>The port where nothing is said.</summary>
    public const int DefaultPort = 5490;

    /// <summary>Most nodes of a cluster.</summary>
    public const int MostNodes = 32;

    /// <summary>Most networks that nodes are on together.</summary>
    public const int MostNetworks = 4;

    /// <summary>Counts the changes: the higher one holds.</summary>
    public long Revision { get; init; } = 1;

    /// <summary>Where engines call each other.</summary>
    public int Port { get; init; } = DefaultPort;

    /// <summary>How often engines greet each other.</summary>
    public TimeSpan Heartbeat { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long an engine may be silent before it counts as lost.</summary>
    public TimeSpan LostAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The highest number that a node ever had: none is given twice.</summary>
    public uint LastId { get; init; }

    /// <summary>The nodes.</summary>
    public ValueList<EngineNode> Nodes { get; init; } = [];

    internal ViewConfig Patience => new(Heartbeat, LostAfter);

    internal ValueList<LinkNode> LinkNodes =>
        Nodes.Select(node => new LinkNode(node.Id, node.Name, node.Votes)).OrderBy(node => node.NodeId).ToValueList();

    internal ValueList<IPEndPoint> DoorsOf(EngineNode node) =>
        node.Addresses.Select(address => new IPEndPoint(address, Port)).ToValueList();
}

/// <summary>A node of a cluster on the embedded engine.</summary>
/// <param name="Id">Its number, which no other node ever had.</param>
/// <param name="Name">Its name.</param>
/// <param name="Votes">Its votes; 0 for a node that only carries resources.</param>
/// <param name="Addresses">Its address on each network.</param>
public sealed record EngineNode(uint Id, string Name, int Votes, ValueList<IPAddress> Addresses);

/// <summary>Where an engine finds what it must know, and keeps what it learns.</summary>
public interface IEngineFiles : IInvitations
{
    /// <summary>The nodes.</summary>
    /// <returns>Null, with a sentence that says what to do, when there are none.</returns>
    NodeList? ReadNodes(out string error);

    /// <summary>The cluster's key.</summary>
    /// <returns>Null, with a sentence that says what to do, when there is none.</returns>
    ClusterKey? ReadKey(out string error);

    /// <summary>Keeps a newer list.</summary>
    /// <returns>Empty, or why it could not be kept.</returns>
    string WriteNodes(NodeList list);

    /// <summary>Changes whenever the list may be another one.</summary>
    long Stamp { get; }
}
