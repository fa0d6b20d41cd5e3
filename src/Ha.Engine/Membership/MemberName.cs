using System.Globalization;
using Akka.Actor;
using Ha.Actors.Messaging;

namespace Ha.Engine.Membership;

/// <summary>A daemon's identity in Akka.Cluster. It changes each time the daemon restarts or rejoins, because Akka
/// rejects a join from the address of an existing member.</summary>
/// <param name="Daemon">The daemon.</param>
/// <param name="Start">The number of times that the daemon has started its membership, from 1.</param>
public readonly record struct MemberName(LinkMember Daemon, uint Start)
{
    private const string Host = "n";

    /// <summary>Returns the member's Akka address. It is not a network address, because messages travel over the
    /// engine's connections.</summary>
    /// <param name="protocol">The protocol name in Akka addresses.</param>
    internal Address AddressBy(string protocol) => new(
        protocol, ClusterMembership.SystemName,
        string.Create(CultureInfo.InvariantCulture, $"{Host}{Daemon.NodeId}-{Daemon.ProcessId}"), (int)Start);

    /// <summary>Parses an Akka address.</summary>
    /// <returns>Null if the address is not a member address.</returns>
    internal static MemberName? Of(Address address) =>
        address.Host is { } host && host.StartsWith(Host, StringComparison.Ordinal)
        && host[Host.Length..].Split('-') is [var node, var process]
        && uint.TryParse(node, CultureInfo.InvariantCulture, out var nodeId)
        && uint.TryParse(process, CultureInfo.InvariantCulture, out var processId) && address.Port is > 0 and var start
            ? new MemberName(new LinkMember(nodeId, processId), (uint)start)
            : null;
}
