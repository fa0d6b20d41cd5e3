using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Ha.Engine.Transport;

/// <summary>The outcome of a request to another node.</summary>
public enum PeerRequestOutcome
{
    /// <summary>The node answered.</summary>
    Answered,

    /// <summary>No daemon with the cluster key answered in time. The request may have been carried out.</summary>
    Unreachable,

    /// <summary>The node's list does not contain the sender.</summary>
    UnknownSender,

    /// <summary>The node's list has another key for the sender.</summary>
    WrongKey,
}

/// <summary>Sends one request to another daemon and reads its answer, outside the log and the ordered messages. It
/// carries data that must not be replicated, such as secrets.</summary>
/// <remarks>A request has its own connection to the engine's port, with the same authentication. The protocol is
/// selected with ALPN (RFC 7301).</remarks>
public static class PeerRequests
{
    /// <summary>The maximum size of a request or an answer.</summary>
    public const int MaxBytes = 48 * 1024 * 1024;

    /// <summary>The longest time for which a daemon works on a request.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(3);

    internal static readonly SslApplicationProtocol Protocol = new("ha-request/1");

    private const byte Accepted = 1;
    private const byte UnknownSender = 2;
    private const byte WrongNode = 3;
    private const byte WrongKey = 4;

    // Longer than the engine's own limits, because nothing fails over if a request is slow.
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(4);

    /// <summary>How long sent data may stay unacknowledged.</summary>
    internal static TimeSpan StallTimeout { get; } = TimeSpan.FromSeconds(20);

    /// <summary>Sends a request to the first address of the node that accepts a connection.</summary>
    public static async Task<(PeerRequestOutcome Outcome, byte[] Answer)> Send(
        NodeList list, uint from, EngineNode to, ClusterKey key, byte[] request, CancellationToken cancel)
    {
        var trust = new PeerTrust(key, () => list);
        foreach (var endpoint in list.EndpointsOf(to))
        {
            var isSent = false;
            try
            {
                using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                await using var stream = await Connect(socket, endpoint, trust, to.Id, cancel);
                if (stream.NegotiatedApplicationProtocol != Protocol)
                {
                    continue;
                }

                var ids = new byte[8];
                BinaryPrimitives.WriteUInt32BigEndian(ids, from);
                BinaryPrimitives.WriteUInt32BigEndian(ids.AsSpan(4), to.Id);
                await Write(stream, ids, cancel);
                var verdict = await Read(stream, cancel);
                if (verdict is not [Accepted])
                {
                    return (OutcomeOf(verdict), []);
                }

                isSent = true;
                await Write(stream, request, cancel);
                return (PeerRequestOutcome.Answered, await Read(stream, cancel));
            }
            catch (Exception e) when (e is SocketException or IOException or AuthenticationException
                or InvalidDataException or OperationCanceledException)
            {
                if (isSent)
                {
                    break;
                }
            }
        }

        return (PeerRequestOutcome.Unreachable, []);
    }

    /// <summary>Answers one request on an authenticated connection.</summary>
    internal static async Task Serve(
        SslStream stream, MeshSettings settings, PeerIdentity identity, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(StallTimeout);
        var ids = await Read(stream, limit.Token);
        var from = ids.Length == 8 ? settings.Trust.Nodes.Find(BinaryPrimitives.ReadUInt32BigEndian(ids)) : null;
        var isMember = from is not null && from.Id != settings.Self.NodeId;
        var verdict = ids.Length != 8 || BinaryPrimitives.ReadUInt32BigEndian(ids.AsSpan(4)) != settings.Self.NodeId
            ? WrongNode
            : !isMember ? UnknownSender : settings.Trust.Accepts(from!.Id, identity) ? Accepted : WrongKey;
        await Write(stream, [verdict], limit.Token);
        if (verdict == Accepted)
        {
            var request = await Read(stream, limit.Token);
            limit.CancelAfter(MaxDuration);
            await Write(stream, await settings.OnRequest!(from!, request, limit.Token), limit.Token);
        }
    }

    private static PeerRequestOutcome OutcomeOf(byte[] refusal) => refusal switch
    {
        [UnknownSender] => PeerRequestOutcome.UnknownSender,
        [WrongKey] => PeerRequestOutcome.WrongKey,
        _ => PeerRequestOutcome.Unreachable,
    };

    private static async Task<SslStream> Connect(
        Socket socket, IPEndPoint endpoint, PeerTrust trust, uint node, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_connectTimeout);
        Handshake.Prepare(socket, StallTimeout);
        Handshake.LimitSegmentSize(socket);
        await socket.ConnectAsync(endpoint, limit.Token);
        var stream = new SslStream(new NetworkStream(socket));
        try
        {
            return trust.Accepts(node, await Handshake.Secure(stream, trust, limit.Token, Protocol))
                ? stream : throw new AuthenticationException("the node does not have its listed key");
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    private static async Task Write(SslStream stream, byte[] bytes, CancellationToken cancel)
    {
        var length = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(length, bytes.Length);
        await stream.WriteAsync(length, cancel);
        await stream.WriteAsync(bytes, cancel);
    }

    private static async Task<byte[]> Read(SslStream stream, CancellationToken cancel)
    {
        var header = new byte[4];
        await stream.ReadExactlyAsync(header, cancel);
        var length = BinaryPrimitives.ReadInt32BigEndian(header);
        var bytes = length is >= 0 and <= MaxBytes
            ? new byte[length]
            : throw new InvalidDataException($"the remote host tried to send a message of {length} bytes, which exceeds ha's fixed limit of {MaxBytes} bytes");
        await stream.ReadExactlyAsync(bytes, cancel);
        return bytes;
    }
}
