using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Ha.Resources.Agents.Vip;

/// <summary>Makes a client find out at once that the server it talked to is gone: a segment that belongs to no place in
/// its connection makes the client say where it is, and this host's kernel, which knows no such connection, ends it.
/// Else the client would wait until it tries again by itself, seconds later.</summary>
public static class ClientNudge
{
    private const int HeaderBytes = 20;
    private const byte Acknowledgement = 0x10;

    /// <summary>Sends one. Errors are no reason to fail: the client finds out by itself.</summary>
    public static void Send(ClientConnection connection)
    {
        try
        {
            using var socket = new Socket(connection.Local.AddressFamily, SocketType.Raw, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(connection.Local.Address, 0));
            socket.SendTo(Encode(connection), new IPEndPoint(connection.Client.Address, 0));
        }
        catch (SocketException)
        {
            // The address is gone again, or there is no way to the client.
        }
    }

    /// <summary>The segment: an acknowledgement of nothing. Source: RFC 9293, 3.1 and 3.10.7.4.</summary>
    public static byte[] Encode(ClientConnection connection)
    {
        var segment = new byte[HeaderBytes];
        BinaryPrimitives.WriteUInt16BigEndian(segment, (ushort)connection.Local.Port);
        BinaryPrimitives.WriteUInt16BigEndian(segment.AsSpan(2), (ushort)connection.Client.Port);
        segment[12] = HeaderBytes / 4 << 4;
        segment[13] = Acknowledgement;
        BinaryPrimitives.WriteUInt16BigEndian(segment.AsSpan(14), 1024);
        var sum = (uint)(HeaderBytes + (int)ProtocolType.Tcp);
        foreach (var part in (byte[][])
            [connection.Local.Address.GetAddressBytes(), connection.Client.Address.GetAddressBytes(), segment])
        {
            for (var at = 0; at < part.Length; at += 2)
            {
                sum += BinaryPrimitives.ReadUInt16BigEndian(part.AsSpan(at));
            }
        }

        sum = (sum & 0xffff) + (sum >> 16);
        BinaryPrimitives.WriteUInt16BigEndian(segment.AsSpan(16), (ushort)~(sum + (sum >> 16)));
        return segment;
    }
}
