using System.Net.Security;

namespace Ha.Engine.Transport;

/// <summary>What a peer has proved in a TLS handshake.</summary>
/// <param name="ClusterKey">The public cluster key that the peer presented, or that signed its node key.</param>
/// <param name="NodeKey">The peer's public node key; empty if it presented the cluster key itself.</param>
internal sealed record PeerIdentity(byte[] ClusterKey, string NodeKey);

/// <summary>Decides which certificate this node presents, and which node a peer may claim to be.</summary>
/// <remarks>While the node list has no keys, the cluster key alone proves any node ID, as in older releases. Once it
/// has keys, a peer must also present the key that is listed for its ID. A node that missed that change is refused, but
/// receives the list with the refusal.</remarks>
/// <param name="key">This node's keys.</param>
/// <param name="nodes">Returns the current node list.</param>
internal sealed class PeerTrust(ClusterKey key, Func<NodeList> nodes)
{
    private static readonly TimeSpan s_reconnectStep = TimeSpan.FromSeconds(3);

    public ClusterKey Key => key;

    public NodeList Nodes => nodes();

    public SslStreamCertificateContext Certificate => (nodes().HasKeys ? key.NodeContext : null) ?? key.Context;

    /// <summary>Returns true if the peer may open a connection as that node.</summary>
    public bool Accepts(uint node, PeerIdentity peer) => nodes() is var list && list.Find(node) is { } listed
        && (!list.HasKeys || (listed.Key.Length > 0 && listed.Key == peer.NodeKey));

    /// <summary>Returns a test of whether a connection may stay open. It fails once the node has been removed,
    /// or once its key or the cluster key has been replaced.</summary>
    /// <param name="isFromLowerId">True if the node with the lower ID opened the connection.</param>
    public Func<bool> Watch(uint node, PeerIdentity peer, bool isFromLowerId)
    {
        // The two directions reconnect in turn. A peer that saw all connections close would count this daemon as ended.
        var delay = s_reconnectStep * (isFromLowerId ? 1 : 2);
        var firstKey = peer.NodeKey;
        return () =>
        {
            if (nodes().Find(node) is not { Key: var listed })
            {
                return false;
            }

            firstKey = firstKey.Length == 0 ? listed : firstKey;
            return (listed.Length == 0 || listed == firstKey) && (key.IsOurs(peer.ClusterKey) || key.Age < delay);
        };
    }
}
