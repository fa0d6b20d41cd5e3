using System.Buffers.Binary;
using System.Net;
using Ha.Resources.Agents.Vip;

namespace Ha.Daemon.Hosting;

/// <summary>The wire format in which <see cref="ConnectionTracker"/> sends the TCP connections on a node's virtual IPs.
/// After a magic prefix, each virtual IP has its length, its bytes and its number of connections. Each connection then
/// has the server port, client port and client address. A node that does not recognize the prefix ignores the
/// message.</summary>
internal static class ConnectionListCodec
{
    private static ReadOnlySpan<byte> Magic => "\0clients"u8;

    /// <summary>Encodes a connection list. Addresses without connections are included, so that receivers clear their
    /// old entries.</summary>
    public static byte[] Encode(IReadOnlyCollection<IPAddress> addresses, IReadOnlyCollection<ClientConnection> all)
    {
        using var bytes = new MemoryStream();
        bytes.Write(Magic);
        Span<byte> number = stackalloc byte[2];
        foreach (var address in addresses)
        {
            var clients = all.Where(one => one.Local.Address.Equals(address)).ToList();
            Write(bytes, number, address.GetAddressBytes().Length);
            bytes.Write(address.GetAddressBytes());
            Write(bytes, number, clients.Count);
            foreach (var client in clients)
            {
                Write(bytes, number, client.Local.Port);
                Write(bytes, number, client.Client.Port);
                bytes.Write(client.Client.Address.GetAddressBytes());
            }
        }

        return bytes.ToArray();
    }

    /// <summary>Decodes a connection list.</summary>
    /// <returns>The connections by address; null if the message is malformed or of another type.</returns>
    public static IReadOnlyDictionary<IPAddress, IReadOnlyList<ClientConnection>>? Decode(ReadOnlySpan<byte> message)
    {
        if (!message.StartsWith(Magic))
        {
            return null;
        }

        var found = new Dictionary<IPAddress, IReadOnlyList<ClientConnection>>();
        for (var rest = message[Magic.Length..]; rest.Length >= 2;)
        {
            int size = BinaryPrimitives.ReadUInt16BigEndian(rest);
            if (size is not (4 or 16) || rest.Length < size + 4)
            {
                return null;
            }

            var address = new IPAddress(rest.Slice(2, size));
            int count = BinaryPrimitives.ReadUInt16BigEndian(rest[(size + 2)..]);
            rest = rest[(size + 4)..];
            if (rest.Length < count * (size + 4))
            {
                return null;
            }

            var clients = new List<ClientConnection>(count);
            for (; clients.Count < count; rest = rest[(size + 4)..])
            {
                var client = new IPAddress(rest.Slice(4, size));
                clients.Add(new ClientConnection(
                    new IPEndPoint(address, BinaryPrimitives.ReadUInt16BigEndian(rest)),
                    new IPEndPoint(client, BinaryPrimitives.ReadUInt16BigEndian(rest[2..]))));
            }

            found[address] = clients;
        }

        return found;
    }

    private static void Write(MemoryStream bytes, Span<byte> number, int value)
    {
        BinaryPrimitives.WriteUInt16BigEndian(number, (ushort)value);
        bytes.Write(number);
    }
}
