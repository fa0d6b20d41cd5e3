using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ha.Resources.Tls;

namespace Ha.Mariadb.Data;

/// <summary>The TLS connection over which a backup is streamed from one host to another. Each side accepts only one
/// certificate, whose fingerprint the peer published in a node attribute. The data is sent in length-prefixed chunks,
/// and the final chunk indicates whether the backup is complete.</summary>
internal sealed class CopyLink : IDisposable
{
    private const int ChunkBytes = 256 * 1024;
    private const byte CompleteFlag = 1;

    private static readonly TimeSpan s_validFor = TimeSpan.FromDays(30);

    private readonly X509Certificate2 _own;

    /// <summary>Creates a self-signed certificate that is used for this transfer only.</summary>
    public CopyLink(TimeProvider time)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = time.GetUtcNow();

        // Backdated because the hosts' clocks may differ. The peer is authenticated by fingerprint, not by validity
        // dates.
        _own = new CertificateRequest("CN=ha", key, HashAlgorithmName.SHA256).CreateSelfSigned(now - s_validFor, now + s_validFor);
        Fingerprint = FingerprintOf(_own);
    }

    /// <summary>The SHA-256 fingerprint by which the peer authenticates this side.</summary>
    public string Fingerprint { get; }

    /// <summary>Performs the server side of the TLS handshake. Throws if the peer's certificate does not match the
    /// fingerprint.</summary>
    public async Task<SslStream> AuthenticateAsServer(Socket socket, string fingerprint, CancellationToken cancel)
    {
        var link = Open(socket, fingerprint);
        var options = TlsOptions.ForServer(SslStreamCertificateContext.Create(_own, null, offline: true));
        options.ClientCertificateRequired = true;
        await link.AuthenticateAsServerAsync(options, cancel);
        return link;
    }

    /// <summary>Performs the client side of the TLS handshake. Throws if the peer's certificate does not match the
    /// fingerprint.</summary>
    public async Task<SslStream> AuthenticateAsClient(Socket socket, string fingerprint, CancellationToken cancel)
    {
        var link = Open(socket, fingerprint);
        var options = TlsOptions.ForClient("ha");
        options.ClientCertificateContext = SslStreamCertificateContext.Create(_own, null, offline: true);
        await link.AuthenticateAsClientAsync(options, cancel);
        return link;
    }

    /// <summary>Sends the entire output of the backup program, followed by a flag that indicates whether the program
    /// succeeded.</summary>
    public static async Task Send(Stream from, SslStream link, Func<Task<bool>> endedWell, CancellationToken cancel)
    {
        var piece = new byte[sizeof(int) + ChunkBytes];
        int count;
        while ((count = await from.ReadAsync(piece.AsMemory(sizeof(int)), cancel)) > 0)
        {
            BinaryPrimitives.WriteInt32BigEndian(piece, count);
            await link.WriteAsync(piece.AsMemory(0, sizeof(int) + count), cancel);
        }

        BinaryPrimitives.WriteInt32BigEndian(piece, 0);
        piece[sizeof(int)] = await endedWell() ? CompleteFlag : (byte)0;
        await link.WriteAsync(piece.AsMemory(0, sizeof(int) + 1), cancel);

        // Wait for the receiver's confirmation: closing the socket before the receiver has read everything can discard
        // unread data.
        await link.ReadExactlyAsync(piece.AsMemory(0, 1), cancel);
    }

    /// <summary>Writes the received data to the given stream.</summary>
    /// <returns>True if all data arrived and the sending program succeeded.</returns>
    public static async Task<bool> Receive(SslStream link, Stream to, CancellationToken cancel)
    {
        var piece = new byte[ChunkBytes];
        while (true)
        {
            await link.ReadExactlyAsync(piece.AsMemory(0, sizeof(int)), cancel);
            var count = BinaryPrimitives.ReadInt32BigEndian(piece);
            if (count is < 0 or > ChunkBytes)
            {
                return false;
            }

            await link.ReadExactlyAsync(piece.AsMemory(0, count == 0 ? 1 : count), cancel);
            if (count == 0)
            {
                await link.WriteAsync(piece.AsMemory(0, 1), cancel);
                return piece[0] == CompleteFlag;
            }

            await to.WriteAsync(piece.AsMemory(0, count), cancel);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _own.Dispose();

    private static SslStream Open(Socket socket, string fingerprint) => new(
        new NetworkStream(socket, ownsSocket: true), leaveInnerStreamOpen: false,
        (_, other, _, _) => other is not null && FingerprintOf(other) == fingerprint);

    private static string FingerprintOf(X509Certificate certificate) =>
        certificate.GetCertHashString(HashAlgorithmName.SHA256);
}
