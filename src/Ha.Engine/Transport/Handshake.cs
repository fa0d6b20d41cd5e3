using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Ha.Actors.Messaging;
using Ha.Resources.Tls;

namespace Ha.Engine.Transport;

/// <summary>Authenticates a connection between two engines: mutual TLS 1.3, followed by an exchange of node and
/// process IDs.</summary>
internal static class Handshake
{
    /// <summary>The maximum duration of a handshake.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the maximum duration of a handshake between cluster nodes. When a large cluster starts, all of
    /// them connect to each other at once, and a handshake that is abandoned must be repeated.</summary>
    public static TimeSpan TimeoutAmong(int peers) =>
        peers < EngineTiming.SmallCluster ? Timeout : Timeout * Math.Pow(peers / 4, 2);

    /// <summary>Returns the maximum duration of a TCP connect. The timer can expire on a starved node although the
    /// connect has succeeded, so a large cluster relies on the kernel's TCP_USER_TIMEOUT instead.</summary>
    public static TimeSpan ConnectTimeoutAmong(int peers, TimeSpan stallLimit) =>
        peers < EngineTiming.SmallCluster ? Timeout : stallLimit + TimeoutAmong(peers);

    // "HaE" followed by the protocol version.
    private const uint Magic = 0x48614501;
    private const int Bytes = 16;

    private static readonly TimeSpan s_keepAlive = TimeSpan.FromSeconds(1);

    /// <summary>Disables Nagle's algorithm, and sets TCP keepalive and TCP_USER_TIMEOUT so that a failed host is
    /// detected.</summary>
    public static void Prepare(Socket socket, TimeSpan lostAfter)
    {
        const int tcp = 6;
        const int userTimeout = 18;
        socket.NoDelay = true;
        socket.SetRawSocketOption(tcp, userTimeout, BitConverter.GetBytes((int)lostAfter.TotalMilliseconds));
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(
            SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, (int)s_keepAlive.TotalSeconds);
        socket.SetSocketOption(
            SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, (int)s_keepAlive.TotalSeconds);
    }

    /// <summary>Limits TCP segments, in both directions, to what fits into the smallest MTU that IPv6 allows. Otherwise
    /// a switch port or tunnel that silently drops full-size packets would pass heartbeats and stall at the first large
    /// message. Call this before connecting.</summary>
    public static void LimitSegmentSize(Socket socket)
    {
        const int tcp = 6;
        const int maxSegment = 2;
        socket.SetRawSocketOption(tcp, maxSegment, BitConverter.GetBytes(1220));
    }

    /// <summary>Performs the client side of the handshake.</summary>
    /// <param name="stream">The connection.</param>
    /// <param name="trust">This node's keys.</param>
    /// <param name="self">This daemon.</param>
    /// <param name="wanted">The ID of the node that is expected to answer.</param>
    /// <param name="cancel">Cancels the handshake.</param>
    /// <returns>The daemon that answered, and what it has proved.</returns>
    public static async Task<(LinkMember Daemon, PeerIdentity Identity)> Connect(
        SslStream stream, PeerTrust trust, LinkMember self, uint wanted, CancellationToken cancel)
    {
        var identity = await Secure(stream, trust, cancel);
        await stream.WriteAsync(EncodeIdentity(self, wanted), cancel);
        var (peer, _) = await ReadIdentity(stream, cancel);
        return peer.NodeId == wanted ? (peer, identity)
            : throw new InvalidDataException($"the node that answered has ID {peer.NodeId}, but nodes.conf lists ID {wanted} for that address; compare nodes.conf on both hosts");
    }

    /// <summary>Performs the client side of the TLS handshake with a node, and returns what it has proved.</summary>
    public static async Task<PeerIdentity> Secure(
        SslStream stream, PeerTrust trust, CancellationToken cancel, SslApplicationProtocol? protocol = null)
    {
        PeerIdentity? peer = null;
        bool IsKnown(X509Certificate? shown) =>
            (peer = trust.Key.Identify(shown)) is not null || trust.Key.IsRetiredBy(shown);
        await Secure(stream, trust.Certificate, IsKnown, cancel, protocol);
        return peer ?? throw new KeyRetiredException(
            new PeerIdentity([], NodeKey.TextOf(PublicKeyOf(stream.RemoteCertificate)!)));
    }

    /// <summary>Performs the client side of the TLS handshake.</summary>
    /// <param name="stream">The connection.</param>
    /// <param name="shown">The client certificate to present.</param>
    /// <param name="isRight">Returns true if the server's certificate is trusted.</param>
    /// <param name="cancel">Cancels the handshake.</param>
    /// <param name="protocol">The application protocol to offer; null for the engine's own.</param>
    public static Task Secure(
        SslStream stream, SslStreamCertificateContext shown, Func<X509Certificate?, bool> isRight,
        CancellationToken cancel, SslApplicationProtocol? protocol = null)
    {
        var options = TlsOptions.ForClient("ha");
        options.ApplicationProtocols = protocol is { } offered ? [offered] : null;
        options.ClientCertificateContext = shown;
        options.EnabledSslProtocols = SslProtocols.Tls13;
        options.AllowTlsResume = false;
        options.RemoteCertificateValidationCallback = (_, certificate, _, _) => isRight(certificate);
        return stream.AuthenticateAsClientAsync(options, cancel);
    }

    /// <summary>Returns the public key of a certificate, or null if there is no certificate.</summary>
    public static byte[]? PublicKeyOf(X509Certificate? certificate) =>
        (certificate as X509Certificate2)?.PublicKey.ExportSubjectPublicKeyInfo();

    /// <summary>Performs the server side of the TLS handshake.</summary>
    /// <param name="stream">The connection.</param>
    /// <param name="trust">This node's keys.</param>
    /// <param name="isInvited">Returns true if a public key belongs to a valid join token.</param>
    /// <param name="servesRequests">True to offer the protocol of <see cref="PeerRequests"/>.</param>
    /// <param name="cancel">Cancels the handshake.</param>
    /// <returns>What a node has proved, or null if the client has a join token.</returns>
    public static async Task<PeerIdentity?> Secure(
        SslStream stream, PeerTrust trust, Func<byte[], bool> isInvited, bool servesRequests, CancellationToken cancel)
    {
        PeerIdentity? peer = null;
        var options = TlsOptions.ForServer(trust.Certificate);
        options.ClientCertificateRequired = true;
        options.ApplicationProtocols = servesRequests ? [PeerRequests.Protocol] : null;
        options.EnabledSslProtocols = SslProtocols.Tls13;
        options.AllowTlsResume = false;
        options.AllowRenegotiation = false;
        options.RemoteCertificateValidationCallback = (_, certificate, _, _) =>
        {
            peer = trust.Key.Identify(certificate);
            return peer is not null || (PublicKeyOf(certificate) is { } shown && isInvited(shown));
        };
        await stream.AuthenticateAsServerAsync(options, cancel);
        return peer;
    }

    /// <summary>Performs the server side of the ID exchange, after the TLS handshake.</summary>
    /// <returns>The daemon that connected.</returns>
    public static async Task<LinkMember> Accept(SslStream stream, LinkMember self, CancellationToken cancel)
    {
        var (peer, wanted) = await ReadIdentity(stream, cancel);
        await stream.WriteAsync(EncodeIdentity(self, peer.NodeId), cancel);
        return wanted == self.NodeId ? peer
            : throw new InvalidDataException($"the connecting host (node ID {peer.NodeId}) expects this node to have ID {wanted}, but this node has ID {self.NodeId}; compare nodes.conf on both hosts");
    }

    /// <summary>Returns true if the connection was refused, reset or closed from the other side.</summary>
    public static bool IsClosedByPeer(Exception fault) => fault switch
    {
        SocketException socket => socket.SocketErrorCode is SocketError.ConnectionRefused
            or SocketError.ConnectionReset or SocketError.Shutdown,
        EndOfStreamException => true,
        IOException { InnerException: { } inner } => IsClosedByPeer(inner),
        _ => false,
    };

    private static byte[] EncodeIdentity(LinkMember self, uint wanted)
    {
        var bytes = new byte[Bytes];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Magic);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(4), wanted);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(8), self.NodeId);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(12), self.ProcessId);
        return bytes;
    }

    private static async Task<(LinkMember Peer, uint Wanted)> ReadIdentity(SslStream stream, CancellationToken cancel)
    {
        var bytes = new byte[Bytes];
        await stream.ReadExactlyAsync(bytes, cancel);
        uint Field(int at) => BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(at));
        return Field(0) == Magic ? (new LinkMember(Field(8), Field(12)), Field(4))
            : throw new InvalidDataException("the peer uses an incompatible protocol; install the same version of ha on all hosts");
    }
}
