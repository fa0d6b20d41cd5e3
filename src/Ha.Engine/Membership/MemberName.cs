using System.Globalization;
using Akka.Actor;
using Ha.Actors.Messaging;

namespace Ha.Engine.Membership;

/// <summary>What Akka.Cluster knows a program by. A program that has to join anew has another name, as one that started
/// anew has: Akka lets nobody in under the name of a member that it still believes in.</summary>
/// <param name="Program">The program.</param>
/// <param name="Start">Counts the starts of its membership, from 1 on.</param>
public readonly record struct MemberName(LinkMember Program, uint Start)
{
    private const string Host = "n";

    /// <summary>Where Akka finds it: no address of a network, since messages go by the engine's own connections.
    /// </summary>
    /// <param name="protocol">As Akka calls the way there.</param>
    internal Address AddressBy(string protocol) => new(
        protocol, ClusterMembership.SystemName,
        string.Create(CultureInfo.InvariantCulture, $"{Host}{Program.NodeId}-{Program.ProcessId}"), (int)Start);

    /// <summary>Whose address it is.</summary>
    /// <returns>Null for an address that is none of ours.</returns>
    internal static MemberName? Of(Address address) =>
        address.Host is { } host && host.StartsWith(Host, StringComparison.Ordinal)
        && host[Host.Length..].Split('-') is [var node, var process]
        && uint.TryParse(node, CultureInfo.InvariantCulture, out var nodeId)
        && uint.TryParse(process, CultureInfo.InvariantCulture, out var processId) && address.Port is > 0 and var start
            ? new MemberName(new LinkMember(nodeId, processId), (uint)start)
            : null;
}
