using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ha.Mariadb;

/// <summary>The way of a copy from one host to another: encrypted, and open to one certificate alone, whose fingerprint
/// came through the cluster's log. Pieces have their length before them; the last one says whether all is
/// there.</summary>
internal sealed class CopyLink : IDisposable
{
    private const int PieceBytes = 256 * 1024;
    private const byte AllThere = 1;

    private static readonly TimeSpan s_validFor = TimeSpan.FromDays(30);

    private readonly X509Certificate2 _own;

    /// <summary>Makes a certificate for this one copy.</summary>
    public CopyLink(TimeProvider time)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = time.GetUtcNow();

        // Hosts' clocks differ; who may speak is known by the fingerprint.
        _own = new CertificateRequest("CN=ha", key, HashAlgorithmName.SHA256).CreateSelfSigned(now - s_validFor, now + s_validFor);
        Fingerprint = Of(_own);
    }

    /// <summary>By which the other side knows this one.</summary>
    public string Fingerprint { get; }

    /// <summary>Meets who connects; throws where it is not the one with this fingerprint.</summary>
    public async Task<SslStream> Meet(Socket socket, string fingerprint, CancellationToken cancel)
    {
        var link = Open(socket, fingerprint);
        await link.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions { ServerCertificate = _own, ClientCertificateRequired = true }, cancel)
            .ConfigureAwait(false);
        return link;
    }

    /// <summary>Greets who was connected to; throws where it is not the one with this fingerprint.</summary>
    public async Task<SslStream> Greet(Socket socket, string fingerprint, CancellationToken cancel)
    {
        var link = Open(socket, fingerprint);
        await link.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "ha", ClientCertificates = [_own], LocalCertificateSelectionCallback = (_, _, _, _, _) => _own,
            },
            cancel).ConfigureAwait(false);
        return link;
    }

    /// <summary>Sends all that a program says, and whether it ended well.</summary>
    public static async Task Send(Stream from, SslStream link, Func<Task<bool>> endedWell, CancellationToken cancel)
    {
        var piece = new byte[sizeof(int) + PieceBytes];
        int count;
        while ((count = await from.ReadAsync(piece.AsMemory(sizeof(int)), cancel).ConfigureAwait(false)) > 0)
        {
            BinaryPrimitives.WriteInt32BigEndian(piece, count);
            await link.WriteAsync(piece.AsMemory(0, sizeof(int) + count), cancel).ConfigureAwait(false);
        }

        BinaryPrimitives.WriteInt32BigEndian(piece, 0);
        piece[sizeof(int)] = await endedWell().ConfigureAwait(false) ? AllThere : (byte)0;
        await link.WriteAsync(piece.AsMemory(0, sizeof(int) + 1), cancel).ConfigureAwait(false);

        // Who closes before the other side has read all takes the rest back.
        await link.ReadExactlyAsync(piece.AsMemory(0, 1), cancel).ConfigureAwait(false);
    }

    /// <summary>Gives all that comes to a program.</summary>
    /// <returns>True where all of it came, and its sender ended well.</returns>
    public static async Task<bool> Receive(SslStream link, Stream to, CancellationToken cancel)
    {
        var piece = new byte[PieceBytes];
        while (true)
        {
            await link.ReadExactlyAsync(piece.AsMemory(0, sizeof(int)), cancel).ConfigureAwait(false);
            var count = BinaryPrimitives.ReadInt32BigEndian(piece);
            if (count is < 0 or > PieceBytes)
            {
                return false;
            }

            await link.ReadExactlyAsync(piece.AsMemory(0, count == 0 ? 1 : count), cancel).ConfigureAwait(false);
            if (count == 0)
            {
                await link.WriteAsync(piece.AsMemory(0, 1), cancel).ConfigureAwait(false);
                return piece[0] == AllThere;
            }

            await to.WriteAsync(piece.AsMemory(0, count), cancel).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _own.Dispose();

    private static SslStream Open(Socket socket, string fingerprint) => new(
        new NetworkStream(socket, ownsSocket: true), leaveInnerStreamOpen: false,
        (_, other, _, _) => other is not null && Of(other) == fingerprint);

    private static string Of(X509Certificate certificate) => certificate.GetCertHashString(HashAlgorithmName.SHA256);
}
