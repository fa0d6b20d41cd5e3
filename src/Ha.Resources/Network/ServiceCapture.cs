using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ha.InformationBase.Model;

namespace Ha.Resources.Network;

/// <summary>Captures the headers of a service's traffic, and looks for another machine with its address.</summary>
internal static class ServiceCapture
{
    private const int Looks = 4;

    // A client that fails is evidence at once. Silence needs longer, because the service may have few clients.
    private const int MinRounds = 2, MaxRounds = 4;

    private static readonly TimeSpan s_round = TimeSpan.FromSeconds(1);

    /// <summary>Returns what was seen. That is nothing without the right to capture.</summary>
    /// <param name="service">The virtual IP and the port.</param>
    /// <param name="nodes">The addresses that are no clients.</param>
    /// <param name="nic">The interface of the virtual IP's subnet; null if there is none.</param>
    public static async Task<ClientActivity> Run(IPEndPoint service, ValueList<string> nodes, NetworkInterface? nic)
    {
        try
        {
            var claim = AddressClaims.Of(service.Address, nic, isUrgent: false, defends: true);
            var activity = await WatchClients(service, nodes);
            return activity with { OtherMac = await claim is [var first, ..] ? first : "" };
        }
        catch (SocketException)
        {
            return new ClientActivity();
        }
    }

    /// <summary>See <see cref="IHostNetwork.Glance"/>.</summary>
    public static async Task<ClientActivity> Glance(IPEndPoint service, ValueList<string> nodes, TimeSpan limit)
    {
        var flows = new ClientFlows(service, nodes);
        try
        {
            using var socket = Open(service);
            for (var look = 0; look < Looks && !flows.Activity.IsServed; look++)
            {
                await PacketSockets.Receive(socket, limit / Looks, packet => flows.Add(packet.Span));
            }
        }
        catch (SocketException)
        {
            // The daemon may not capture packets.
        }

        return flows.Activity;
    }

    private static async Task<ClientActivity> WatchClients(IPEndPoint service, ValueList<string> nodes)
    {
        using var socket = Open(service);
        var flows = new ClientFlows(service, nodes);
        for (var round = 1; round <= MaxRounds && !flows.Activity.IsServedInFull; round++)
        {
            await PacketSockets.Receive(socket, s_round, packet => flows.Add(packet.Span));
            if (round >= MinRounds && flows.Activity is { IsServed: true } or { IsRefused: true })
            {
                break;
            }
        }

        return flows.Activity;
    }

    private static Socket Open(IPEndPoint service) =>
        service.Port == 0 ? PacketSockets.ForHost(service.Address) : PacketSockets.ForPort(service);
}
