using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ha.Resources.Agents.Vip;

namespace Ha.Resources.Network;

/// <summary>Looks for a peer on the Ethernet segment, with packet sockets, which no firewall of the two hosts
/// affects.</summary>
/// <remarks>A switch with Dynamic ARP Inspection disables a port that sends over 15 ARP packets in a second. A round
/// takes a second, and sends four, and the peer's round causes three answers.</remarks>
internal sealed class LinkProbes(IPAddress own, IPAddress peer, IPAddress router, PhysicalAddress mac)
{
    private const int Tries = 3;

    private static readonly TimeSpan s_try = TimeSpan.FromSeconds(1.0 / Tries);

    private readonly HashSet<PhysicalAddress> _claiming = [], _answering = [];
    private PhysicalAddress? _routerMac;
    private bool _hasPacket, _hasAcknowledgment;

    /// <summary>Runs one round. See <see cref="IHostNetwork.Probe"/>.</summary>
    public async Task<LinkRound> Run(int device, bool acknowledges)
    {
        using var neighbors = PacketSockets.ForAddressClaims(device, own.AddressFamily == AddressFamily.InterNetworkV6);
        using var packets = PacketSockets.FromHost(peer, device);
        neighbors.Send(NeighborCodec.Solicitation(router, own, mac));
        for (var tried = 0; tried < Tries; tried++)
        {
            neighbors.Send(NeighborCodec.Solicitation(peer, own, mac));
            if (_routerMac is not null)
            {
                neighbors.Send(NeighborCodec.RelayedPing(peer, own, mac, _routerMac, acknowledges || _hasPacket));
            }

            await Task.WhenAll(
                PacketSockets.Receive(neighbors, s_try, frame => OnFrame(frame.Span)),
                PacketSockets.Receive(packets, s_try, packet => OnPacket(packet.Span)));
        }

        // A gateway with proxy ARP answers for the peer too.
        bool HasPeer(HashSet<PhysicalAddress> senders) => senders.Any(one => !one.Equals(_routerMac));
        var isTwoWay = _hasAcknowledgment || HasPeer(_answering);
        return new LinkRound(_routerMac is not null, isTwoWay || _hasPacket || HasPeer(_claiming), isTwoWay);
    }

    private void OnFrame(ReadOnlySpan<byte> frame)
    {
        _routerMac = AnnouncementCodec.ClaimOf(frame, router) ?? _routerMac;
        if (AnnouncementCodec.ClaimOf(frame, peer) is { } sender)
        {
            _claiming.Add(sender);
            _answering.UnionWith(NeighborCodec.IsAnswer(frame, mac) ? [sender] : []);
        }
    }

    private void OnPacket(ReadOnlySpan<byte> packet)
    {
        _hasPacket = true;
        _hasAcknowledgment |= NeighborCodec.IsAcknowledgment(packet);
    }
}
