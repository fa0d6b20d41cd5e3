using System.Buffers.Binary;
using System.Globalization;
using System.Net;

namespace Ha.Resources.Agents.Vip;

/// <summary>An established TCP connection from a client to a server on this host.</summary>
/// <param name="Local">The local address and port.</param>
/// <param name="Client">The client's address and port.</param>
public sealed record ClientConnection(IPEndPoint Local, IPEndPoint Client)
{
    private const string Established = "01";

    /// <summary>Returns the established connections in a kernel TCP table whose local address is one of the given
    /// addresses.</summary>
    /// <param name="lines">The lines of /proc/net/tcp or /proc/net/tcp6. Source: the kernel's proc_net_tcp.txt.</param>
    public static IEnumerable<ClientConnection> ParseTable(
        IEnumerable<string> lines, IReadOnlyCollection<IPAddress> addresses)
    {
        foreach (var line in lines)
        {
            if (line.Split(' ', 5, StringSplitOptions.RemoveEmptyEntries) is [_, var local, var client, Established, _]
                && ParseEndpoint(local) is { } at && addresses.Contains(at.Address) && ParseEndpoint(
                    client) is { } from)
            {
                yield return new ClientConnection(at, from);
            }
        }
    }

    // Parses ADDRESS:PORT in hexadecimal, where the address consists of 32-bit words in host byte order.
    private static IPEndPoint? ParseEndpoint(string text)
    {
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon is not (8 or 32)
            || !ushort.TryParse(
                text[(colon + 1)..], NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var port))
        {
            return null;
        }

        var bytes = new byte[colon / 2];
        for (var at = 0; at < colon; at += 8)
        {
            if (!uint.TryParse(text.AsSpan(at, 8), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var word))
            {
                return null;
            }

            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(at / 2), word);
        }

        // A dual-stack socket shows IPv4 connections with IPv4-mapped IPv6 addresses.
        var address = new IPAddress(bytes);
        return new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, port);
    }
}
