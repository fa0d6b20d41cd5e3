using System.Net;
using System.Net.Sockets;
using Ha.Engine.Transport;
using Ha.InformationBase.Model;

namespace Ha.Engine;

/// <summary>Validates the embedded engine's node list.</summary>
public static class NodeListChecks
{
    private static readonly TimeSpan s_shortestHeartbeat = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns the first error in a node list, or an empty string if it is valid.</summary>
    public static string FirstError(NodeList list)
    {
        var nodes = list.Nodes;
        var addresses = nodes.SelectMany(node => node.Addresses).ToList();
        return list switch
        {
            _ when nodes.IsEmpty => "the node list is empty",
            _ when nodes.Count > NodeList.MaxNodes => $"a list of {nodes.Count} nodes is not accepted, because a cluster can have at most {NodeList.MaxNodes} nodes",
            { Port: < 1 or > ushort.MaxValue } => $"port {list.Port} is invalid; use a port from 1 to {ushort.MaxValue}",
            _ when list.Heartbeat < s_shortestHeartbeat => "the heartbeat setting (the interval between heartbeats) must be at least 50ms, because otherwise a busy host would be considered failed",
            _ when list.LostAfter < list.Heartbeat * 3 || list.LostAfter > LostAfterOption.Longest =>
                "lost-after (the time without heartbeats after which a node counts as failed) must be at least three times the heartbeat setting and at most two minutes",
            _ when FirstDuplicate(nodes.Select(node => node.Name)) is { } name => $"the node '{name}' is listed twice",
            _ when FirstDuplicate(nodes.Select(node => $"{node.Id}")) is { } id => $"two nodes have the id {id}",
            _ when nodes.Any(node => node.Id == 0) => "a node has the id 0, but ids start at 1",
            _ when nodes.Any(node => node.Id > list.LastId) =>
                $"last-id is {list.LastId}, but a node has the id {nodes.Max(node => node.Id)}; last-id keeps ids from being reused, so set it to at least that id, or higher if a removed node had a higher id",
            _ when nodes.All(node => node.Votes == 0) => "no node has a quorum vote; set 'votes = 1' for at least one node",
            _ when nodes.FirstOrDefault(node => node.Votes is < 0 or > 255) is { } node => $"'{node.Name}' has {node.Votes} votes; the valid range is 0 to 255",
            _ when nodes.FirstOrDefault(node => node.Addresses.Count is 0 or > NodeList.MaxNetworks) is { } node =>
                $"'{node.Name}' has {node.Addresses.Count} addresses; give one for each network, up to {NodeList.MaxNetworks}",
            _ when FirstDuplicate(addresses.Select(address => address.ToString())) is { } address => $"the address {address} is listed twice",
            _ when nodes.FirstOrDefault(node => node.Key.Length > 0 && !NodeKey.IsText(node.Key)) is { } node =>
                $"the key of '{node.Name}' is not a public key; copy it from nodes.conf on another node",
            _ when nodes.All(node => node.IsRestricted) => "every node is restricted, so none could change the cluster; copy nodes.conf from another node",
            _ when addresses.FirstOrDefault(IsNotUnicast) is { } address => $"{address} is not a unicast address; use the host's own IP address",
            _ => "",
        };
    }

    /// <summary>Like <see cref="FirstError"/>, but also rejects addresses that cannot reach each other. Existing lists
    /// are not held to this, so that an upgrade never stops an engine.</summary>
    public static string FirstErrorOfNew(NodeList list)
    {
        if (FirstError(list) is { Length: > 0 } error)
        {
            return error;
        }

        string WithNode(IPAddress address) =>
            $"{address} (node {list.Nodes.First(node => node.Addresses.Contains(address)).Name})";
        for (var network = 0; network < NodeList.MaxNetworks; network++)
        {
            var addresses = list.Nodes.SelectMany(node => node.Addresses.Skip(network).Take(1)).ToList();
            if (addresses.Find(other => other.AddressFamily != addresses[0].AddressFamily) is { } family)
            {
                return $"{WithNode(addresses[0])} cannot reach {WithNode(family)}, because their IP versions differ. "
                    + "Use the same IP version on all nodes; if the nodes have several addresses, list them in the same order of networks";
            }

            if (addresses.Find(other => IPAddress.IsLoopback(other) != IPAddress.IsLoopback(addresses[0])) is { } other)
            {
                return $"{WithNode(addresses[0])} cannot reach {WithNode(other)}, because one of them is a loopback address. Use each host's network address";
            }
        }

        return "";
    }

    private static string? FirstDuplicate(IEnumerable<string> texts) =>
        texts.GroupBy(text => text, StringComparer.Ordinal)
        .FirstOrDefault(group => group.Skip(1).Any())?.Key;

    private static bool IsNotUnicast(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any) || address.Equals(IPAddress.Broadcast)
        || address.IsIPv6Multicast
        || (address.AddressFamily == AddressFamily.InterNetwork && address.GetAddressBytes()[0] is >= 224 and < 240);
}
