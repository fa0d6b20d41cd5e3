using System.Buffers.Binary;
using System.Globalization;
using System.Net;

namespace Ha.Resources.Agents.Vip;

/// <summary>A client's connection with a server of this host.</summary>
/// <param name="Local">The address that it came to, and the port.</param>
/// <param name="Client">Where it is from.</param>
public sealed record ClientConnection(IPEndPoint Local, IPEndPoint Client)
{
    private const string Established = "01";

    /// <summary>Those in one of the kernel's tables that came to one of these addresses.</summary>
    /// <param name="lines">Lines of /proc/net/tcp or /proc/net/tcp6. Source: proc_net_tcp.txt of the kernel.</param>
    /// <param name="addresses">The addresses.</param>
    public static IEnumerable<ClientConnection> In(IEnumerable<string> lines, IReadOnlyCollection<IPAddress> addresses)
    {
        foreach (var line in lines)
        {
            if (line.Split(' ', 5, StringSplitOptions.RemoveEmptyEntries) is [_, var local, var client, Established, _]
                && PointOf(local) is { } at && addresses.Contains(at.Address) && PointOf(client) is { } from)
            {
                yield return new ClientConnection(at, from);
            }
        }
    }

    // Words of 32 bits as the machine has them, then the port.
    private static IPEndPoint? PointOf(string text)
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

        // A server that listens for both sees IPv4 like this.
        var address = new IPAddress(bytes);
        return new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, port);
    }
}
