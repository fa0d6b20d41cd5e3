using System.Net.Sockets;

namespace Ha.Resources.Network;

/// <summary>Writes the advice for a TCP port that a firewall blocks.</summary>
public static class FirewallAdvice
{
    /// <summary>Returns the clause that says how to open a port in firewalld. It needs no reload, which would discard
    /// the rules that are not permanent.</summary>
    /// <param name="port">The port.</param>
    /// <param name="zone">The zone; null for the default one.</param>
    public static string Command(int port, string? zone = null) =>
        $"run 'firewall-cmd {(zone is null ? "" : $"--zone={zone} ")}--add-port={port}/tcp', and again with --permanent";

    /// <summary>Returns the text of a connection error, and names the port if a firewall may have rejected
    /// it.</summary>
    /// <remarks>firewalld rejects with ICMP "administratively prohibited". Linux reports that as "No route to host" for
    /// IPv4, and as "Permission denied" for IPv6.</remarks>
    public static string Explain(Exception error, int port) => error switch
    {
        SocketException { SocketErrorCode: SocketError.AccessDenied } =>
            $"a firewall rejects TCP port {port}; with firewalld on that host, {Command(port)}",
        SocketException { SocketErrorCode: SocketError.HostUnreachable } =>
            $"that host is down, or its firewall rejects TCP port {port}; with firewalld there, {Command(port)}",
        _ => error.Message,
    };
}
