using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Ha.Resources.Linux.Rtnetlink;

/// <summary>A reusable netlink socket, by default for rtnetlink. It is not thread-safe. Source: netlink(7).</summary>
internal sealed unsafe class NetlinkSocket : IDisposable
{
    /// <summary>EINTR, which means that the request should be retried.</summary>
    public const int Interrupted = 4;

    private const int Family = 16;
    private const int SocketRaw = 3;
    private const int CloseOnExec = 0x80000;
    private const int NonBlocking = 0x800;
    private const int ProtocolError = 71;
    private const int AnswerBytes = 16384;
    private const int MaxAnswers = 8;
    private const int MaxParts = 4096;
    private const ushort ListError = 2;
    private const ushort ListEnd = 3;
    private const ushort ListChanged = 0x10;
    private const int ForceReceiveBuffer = 33;
    private const int EventBufferBytes = 1 << 20;

    private readonly byte* _answer = (byte*)NativeMemory.Alloc(AnswerBytes);
    private uint _sequence;

    /// <summary>Opens a socket for requests or, if multicast groups are given, for notifications.</summary>
    /// <param name="groups">0, or a mask of RTMGRP values: 1 for links, 0x10 for IPv4 addresses, 0x100 for IPv6
    /// addresses.</param>
    /// <param name="protocol">The NETLINK_* protocol number; 0 is NETLINK_ROUTE.</param>
    public NetlinkSocket(uint groups = 0, int protocol = 0)
    {
        Descriptor = Libc.socket(Family, SocketRaw | CloseOnExec | (groups == 0 ? 0 : NonBlocking), protocol);
        OpenError = Descriptor < 0 ? Marshal.GetLastPInvokeError() : 0;
        if (groups != 0 && Descriptor >= 0)
        {
            // sockaddr_nl: the family, the port ID (0 lets the kernel assign one), and the multicast groups.
            var address = stackalloc uint[3] { Family, 0, groups };
            OpenError = Libc.bind(Descriptor, address, 12) < 0 ? Marshal.GetLastPInvokeError() : 0;
            var size = EventBufferBytes;
            _ = Libc.setsockopt(Descriptor, 1, ForceReceiveBuffer, &size, sizeof(int));
        }
    }

    /// <summary>The socket's file descriptor, for polling.</summary>
    public int Descriptor { get; }

    /// <summary>0 if the socket was opened successfully, otherwise an errno value.</summary>
    public int OpenError { get; }

    /// <summary>Sends a request and waits for the kernel's acknowledgment. The sequence number is written into the
    /// message.</summary>
    /// <returns>0 on success, otherwise an errno value.</returns>
    public int Request(Span<byte> message)
    {
        if (OpenError != 0)
        {
            return OpenError;
        }

        var sequence = ++_sequence;
        BinaryPrimitives.WriteUInt32LittleEndian(message[8..], sequence);
        fixed (byte* start = message)
        {
            if (Libc.send(Descriptor, start, (nuint)message.Length, 0) < 0)
            {
                return Marshal.GetLastPInvokeError();
            }
        }

        // Skip any leftover replies to earlier requests.
        for (var count = 0; count < MaxAnswers; count++)
        {
            var length = (int)Libc.recv(Descriptor, _answer, AnswerBytes, 0);
            if (length < 0)
            {
                return Marshal.GetLastPInvokeError();
            }

            var answer = new ReadOnlySpan<byte>(_answer, length);
            if (length >= 16 && BinaryPrimitives.ReadUInt32LittleEndian(answer[8..]) == sequence)
            {
                return AddressMessageCodec.TryDecodeAnswer(answer, out var code) ? code : ProtocolError;
            }
        }

        return ProtocolError;
    }

    /// <summary>Sends a dump request and passes each message of the reply to the callback.</summary>
    /// <returns>0 on success, otherwise an errno value; <see cref="Interrupted"/> if the data changed during the
    /// dump.</returns>
    public int Dump(Span<byte> message, ReadOnlySpanAction<byte, int> take)
    {
        if (OpenError != 0)
        {
            return OpenError;
        }

        var sequence = ++_sequence;
        BinaryPrimitives.WriteUInt32LittleEndian(message[8..], sequence);
        fixed (byte* start = message)
        {
            if (Libc.send(Descriptor, start, (nuint)message.Length, 0) < 0)
            {
                return Marshal.GetLastPInvokeError();
            }
        }

        var isChanged = false;
        for (var count = 0; count < MaxParts; count++)
        {
            var length = (int)Libc.recv(Descriptor, _answer, AnswerBytes, 0);
            if (length < 0)
            {
                return Marshal.GetLastPInvokeError();
            }

            for (var rest = new ReadOnlySpan<byte>(_answer, length); rest.Length >= 16;)
            {
                var size = BinaryPrimitives.ReadInt32LittleEndian(rest);
                if (size < 16 || size > rest.Length)
                {
                    return ProtocolError;
                }

                isChanged |= (BinaryPrimitives.ReadUInt16LittleEndian(rest[6..]) & ListChanged) != 0;
                switch (BinaryPrimitives.ReadUInt16LittleEndian(rest[4..]))
                {
                    case ListEnd:
                        return isChanged ? Interrupted : 0;
                    case ListError:
                        return AddressMessageCodec.TryDecodeAnswer(rest[..size], out var code) && code != 0
                            ? code : ProtocolError;
                    default:
                        take(rest[..size], count);
                        break;
                }

                rest = rest[Math.Min(rest.Length, (size + 3) & ~3)..];
            }
        }

        return ProtocolError;
    }

    /// <summary>Reads pending notifications without blocking.</summary>
    /// <returns>The raw messages, or empty if there are none. <paramref name="isOverrun"/> is true if notifications
    /// were lost.</returns>
    public ReadOnlySpan<byte> TakeEvents(out bool isOverrun)
    {
        var length = (int)Libc.recv(Descriptor, _answer, AnswerBytes, 0);
        isOverrun = length < 0 && Marshal.GetLastPInvokeError() == 105;
        return length <= 0 ? [] : new ReadOnlySpan<byte>(_answer, length);
    }

    public void Dispose()
    {
        if (Descriptor >= 0)
        {
            _ = Libc.close(Descriptor);
        }

        NativeMemory.Free(_answer);
    }
}
