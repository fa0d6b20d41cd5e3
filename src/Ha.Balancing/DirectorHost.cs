using System.Net;
using Ha.Resources.Agents.Vip.Bgp;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Balancing;

/// <summary>Reads the routes, addresses and settings of this host that a balancer depends on. It changes none of
/// them.</summary>
internal static class DirectorHost
{
    private const int LoopbackIndex = 1;
    private const int GetRoute = 26;
    private const int RouteBytes = NetlinkMessage.HeaderBytes + 12;
    private const int DestinationAttribute = 1;
    private const int GatewayAttribute = 5;
    private const int ViaAttribute = 18;
    private const byte LocalType = 2;

    /// <summary>Looks up the route to an address, as <c>ip route get</c> does. Source: rtnetlink(7).</summary>
    /// <returns>Null if the kernel could not be queried.</returns>
    public static ServerRoute? RouteTo(IPAddress address)
    {
        var octets = address.GetAddressBytes();
        byte[] body =
        [
            NetlinkMessage.FamilyOf(octets.Length == 16), (byte)(octets.Length * 8), .. new byte[10],
            .. NetlinkMessage.Attribute(DestinationAttribute, octets),
        ];
        var route = ServerRoute.None;
        using var socket = new NetlinkSocket();

        // The acknowledgment ends the reply.
        _ = socket.Dump(NetlinkMessage.Of(GetRoute, NetlinkMessage.RequestWithAck, body), (message, _) =>
            route = message[NetlinkMessage.HeaderBytes + 7] == LocalType ? ServerRoute.Local
                : NetlinkMessage.Find(message[RouteBytes..], GatewayAttribute).IsEmpty
                    && NetlinkMessage.Find(message[RouteBytes..], ViaAttribute).IsEmpty ? ServerRoute.OnLink
                : ServerRoute.Gateway);
        return socket.OpenError == 0 ? route : null;
    }

    /// <summary>Returns how this host has an address.</summary>
    public static DirectorAddress Inspect(IPAddress address)
    {
        var devices = Netlink.List(out _).Where(one => one.Address.Equals(address)).Select(one => one.Device).ToList();
        return new DirectorAddress(
            devices.Exists(device => device != LoopbackIndex), devices.Contains(LoopbackIndex),
            devices.Count > 0 || RouteTo(address) is null or ServerRoute.Local, File.Exists(RoutingDaemon.FrrSocket));
    }

    /// <summary>Takes out the servers on other hosts if NAT cannot reach them.</summary>
    public static List<ServerStatus> WithoutUnforwarded(Balancer balancer, List<ServerStatus> servers)
    {
        if (balancer.Forward == Forwarding.Direct || Forwards(balancer.IsIpv6))
        {
            return servers;
        }

        var needsFallback = !servers.Exists(one => one is { State: ServerState.In, IsLocal: true });
        return servers.ConvertAll(one => one switch
        {
            { State: ServerState.Standby, IsLocal: true } when needsFallback =>
                one with { State = ServerState.In, Reason = "" },
            { State: ServerState.In, IsLocal: false } => one.Out(
                ServerState.Failing,
                $"IP forwarding is off on the load balancer's host; set the sysctl {(balancer.IsIpv6 ? "net.ipv6.conf.all.forwarding" : "net.ipv4.ip_forward")} to 1"),
            _ => one,
        });
    }

    // IPv4 forwarding can be enabled for single interfaces, so any one counts.
    private static bool Forwards(bool isIpv6)
    {
        static bool IsOn(string directory) => File.ReadAllText($"{directory}/forwarding").Trim() != "0";
        try
        {
            return isIpv6 ? IsOn("/proc/sys/net/ipv6/conf/all") : IsOn("/proc/sys/net/ipv4/conf/all")
                || Directory.EnumerateDirectories("/proc/sys/net/ipv4/conf").Any(IsOn);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // An interface was removed meanwhile, or the settings are hidden. Neither shows that forwarding is off.
            return true;
        }
    }
}
