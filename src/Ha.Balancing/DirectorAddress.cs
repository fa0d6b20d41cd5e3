using System.Net;

namespace Ha.Balancing;

/// <summary>How a host has a balancer's address.</summary>
/// <param name="IsActive">True if it is on an interface other than lo, which makes the host the director.</param>
/// <param name="IsOnLoopback">True if it is on lo.</param>
/// <param name="IsLocal">True if the host accepts packets for it, or if that is unknown.</param>
/// <param name="HasFrr">True if FRR's bgpd has a socket on the host.</param>
internal sealed record DirectorAddress(bool IsActive, bool IsOnLoopback, bool IsLocal, bool HasFrr)
{
    /// <summary>Explains failed checks that have the virtual IP as their source; empty if there are none. With direct
    /// routing, the servers have that address too, so their replies never leave them.</summary>
    public static string SourceProblem(
        Balancer balancer, IEnumerable<ServerStatus> servers, Func<IPEndPoint, IPAddress?> sourceFor) =>
        balancer.Forward == Forwarding.Direct && servers.Any(status =>
            status is { State: ServerState.Failing or ServerState.Unreachable, Server.Target: { } target }
            && balancer.Listen.Address.Equals(sourceFor(target)))
            ? $"health checks get no reply, because this host sends them from {balancer.Listen.Address}, which the backend servers have too; "
                + (balancer.IsIpv6 ? "deprecate that address (preferred_lft 0); for a virtual router, remove 'preferred_lft forever'"
                    : "give this host a primary address of its own in the servers' network")
            : "";

    /// <summary>Returns what keeps the host from serving; empty if nothing does.</summary>
    public string Problem(Balancer balancer, IReadOnlyList<ServerStatus> servers, bool isRouted)
    {
        var address = balancer.Listen.Address;
        var isServer = balancer.Forward == Forwarding.Direct && servers.Any(status =>
            status is { State: ServerState.In, IsLocal: true } && !IPAddress.IsLoopback(status.Server.Target!.Address));
        var addRoute = $"run 'ip route add local {address} dev lo metric 1' at every boot";

        // FRR keeps one connected route for a prefix, and confuses the one on lo with the one on ha0.
        return isRouted && IsOnLoopback && HasFrr
            ? $"{address} is on the loopback interface (lo), so FRR may not advertise it while it runs here, and may advertise it after it has stopped; "
                + $"remove it from lo, restart FRR, and for direct routing {addRoute} instead"
            : isServer && !IsLocal
            ? "this host is also one of the balancer's backend servers, and with direct routing a backend server needs the virtual IP even while another host holds it; "
                + (isRouted ? addRoute : $"add {address} to this host's loopback interface (lo)")
            : "";
    }
}
