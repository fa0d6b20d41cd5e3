using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Ha.Resources.Agents.Vip;

/// <summary>Sends "tickle ACKs" so that clients notice a failover immediately. A client answers such an out-of-window
/// ACK with an ACK of its own. This host's kernel has no such connection, so it replies with a reset. Otherwise the
/// client would wait seconds for its next retransmission.</summary>
public static class TickleAck
{
    private const int HeaderBytes = 20;
    private const byte Acknowledgement = 0x10;

    /// <summary>Sends one tickle ACK. Errors are ignored, because the client eventually detects the broken connection
    /// by itself.</summary>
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
            // The address has been removed again, or there is no route to the client.
        }
    }

    /// <summary>Builds the TCP segment: an ACK whose sequence and acknowledgment numbers are 0. Source: RFC 9293,
    /// sections 3.1 and 3.10.7.4.</summary>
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
