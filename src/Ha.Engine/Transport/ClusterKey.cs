using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Ha.Engine.Transport;

/// <summary>The cluster's shared secret: a 32-byte P-256 private key. A daemon presents either a
/// certificate for this key, or one for its own <see cref="NodeKey"/> with this key's signature. Certificate names,
/// dates and issuers are ignored.</summary>
public sealed class ClusterKey : IDisposable
{
    /// <summary>The length of the secret in bytes.</summary>
    public const int Bytes = 32;

    /// <summary>The maximum number of keys. During key rotation there are two: the first is presented to peers, and
    /// both are accepted.</summary>
    public const int MaxKeys = 2;

    /// <summary>The first line of a key file.</summary>
    public const string Heading = "# The cluster key, identical on all nodes. Keep it secret.\n";

    // The certificate extension with the signature. An OID below 2.25 is a random UUID, and needs no registration.
    private const string SignatureOid = "2.25.34527574643683218305602420849976824727";

    private static readonly byte[] s_curveOrder =
        Convert.FromHexString("FFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551");

    private static readonly DateTimeOffset s_from = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset s_until = new(9999, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // Replaced certificates are kept until disposal, because a handshake may still use them.
    private readonly List<X509Certificate2> _certificates;
    private volatile List<byte[]> _accepted;
    private ECDsa? _nodeKey;
    private long _replacedAt;
    private string[] _retired = [];
    private string _retirementProof = "";

    private ClusterKey(X509Certificate2 certificate, List<byte[]> accepted)
    {
        _certificates = [certificate];
        _accepted = accepted;
        Context = SslStreamCertificateContext.Create(certificate, null, offline: true);
    }

    internal SslStreamCertificateContext Context { get; private set; }

    internal SslStreamCertificateContext? NodeContext { get; private set; }

    /// <summary>The time since the accepted keys last changed.</summary>
    internal TimeSpan Age => TimeProvider.System.GetElapsedTime(Volatile.Read(ref _replacedAt));

    /// <summary>True if a second key is accepted, as during a rotation.</summary>
    internal bool HasSecondKey => _accepted.Count > 1;

    /// <summary>The text of this node's own public key; empty if it has none.</summary>
    public string PublicNodeKey { get; private set; } = "";

    /// <summary>The public cluster key that this daemon presents or signs with.</summary>
    public byte[] PublicKey => _accepted[0];

    /// <summary>Generates a new random secret.</summary>
    public static byte[] Generate()
    {
        // About one random value in 2^32 is too large for the curve, so retry until one is valid.
        while (true)
        {
            var secret = RandomNumberGenerator.GetBytes(Bytes);
            if (PublicKeyOf(secret) is not null)
            {
                return secret;
            }
        }
    }

    /// <summary>Creates a cluster key from a secret.</summary>
    /// <param name="secret">The secret whose certificate is presented to peers.</param>
    /// <param name="alsoAccepted">A second secret whose holders are also accepted, or null.</param>
    /// <returns>Null if either secret is not a valid P-256 private key.</returns>
    public static ClusterKey? Of(byte[] secret, byte[]? alsoAccepted = null)
    {
        var accepted = new List<byte[]>();
        foreach (var each in (byte[]?[])[secret, alsoAccepted])
        {
            if (each is not null)
            {
                if (PublicKeyOf(each) is not { } publicKey)
                {
                    return null;
                }

                accepted.Add(publicKey);
            }
        }

        using var own = Import(secret)!;
        var request = new CertificateRequest("CN=ha", own, HashAlgorithmName.SHA256);
        return new ClusterKey(request.CreateSelfSigned(s_from, s_until), accepted)
        {
            _retirementProof = RetiredKeys.ProofOf(secret),
        };
    }

    /// <summary>Parses a key file, which has one base64 line per secret. Empty lines and lines that start with # are
    /// ignored.</summary>
    /// <param name="text">The contents of the file.</param>
    /// <param name="error">The error message; empty on success.</param>
    public static ClusterKey? Read(string text, out string error)
    {
        var secrets = new List<byte[]>();
        foreach (var secret in SecretsIn(text))
        {
            if (secret is null)
            {
                error = $"the cluster key file has a line that is not a base64 key of {Bytes} bytes; copy the file from another node";
                return null;
            }

            secrets.Add(secret);
        }

        error = secrets.Count switch
        {
            0 => "the cluster key file contains no key; copy the file from another node",
            > MaxKeys => $"the cluster key file contains {secrets.Count} keys, but at most {MaxKeys} are allowed (more than one is needed only during key rotation)",
            _ => "",
        };
        if (error.Length > 0)
        {
            return null;
        }

        var key = Of(secrets[0], secrets.Count > 1 ? secrets[1] : null);
        key?._retired = RetiredKeys.ProofsIn(text);
        error = key is null ? "the cluster key file contains an invalid key; copy the file from another node" : "";
        return key;
    }

    /// <summary>Returns the contents of a key file for a secret.</summary>
    public static string Write(byte[] secret) => new StringBuilder()
        .Append(Heading).Append(Convert.ToBase64String(secret)).Append('\n').ToString();

    /// <summary>Returns the public key of a secret, or null if the secret is not a valid P-256 private key.</summary>
    public static byte[]? PublicKeyOf(byte[] secret)
    {
        using var key = Import(secret);
        return key?.ExportSubjectPublicKeyInfo();
    }

    /// <summary>Adds this node's own key, which must be valid, and returns this object.</summary>
    public ClusterKey WithNodeKey(byte[] secret)
    {
        _nodeKey = Import(secret)!;
        var publicKey = _nodeKey.ExportSubjectPublicKeyInfo();
        using var signer = _certificates[0].GetECDsaPrivateKey()!;
        var signature = new AsnWriter(AsnEncodingRules.DER);
        signature.WriteOctetString(signer.SignData(publicKey, HashAlgorithmName.SHA256));
        var request = new CertificateRequest("CN=ha node", _nodeKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509Extension(SignatureOid, signature.Encode(), critical: false));
        request.CertificateExtensions.Add(RetiredKeys.ExtensionOf(_retired));
        _certificates.Add(request.CreateSelfSigned(s_from, s_until));
        NodeContext = SslStreamCertificateContext.Create(_certificates[^1], null, offline: true);
        PublicNodeKey = NodeKey.TextOf(publicKey);
        return this;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _certificates.ForEach(certificate => certificate.Dispose());
        _nodeKey?.Dispose();
    }

    /// <summary>Returns the secrets in a key file, with null for each line that is not one.</summary>
    internal static List<byte[]?> SecretsIn(string text) =>
    [
        .. from line in text.TrimStart('\uFEFF').Split('\n', StringSplitOptions.TrimEntries)
           where line.Length > 0 && line[0] != '#'
           let secret = new byte[Bytes]
           select Convert.TryFromBase64String(line, secret, out var length) && length == Bytes ? secret : null,
    ];

    internal byte[]? SignAsNode(ReadOnlySpan<byte> data) => _nodeKey?.SignData(data, HashAlgorithmName.SHA256);

    /// <summary>Returns what a peer's certificate proves, or null if it is not from a holder of this key.</summary>
    internal PeerIdentity? Identify(X509Certificate? certificate)
    {
        if (Handshake.PublicKeyOf(certificate) is not { } shown)
        {
            return null;
        }

        // The first two bytes are the tag and the length of the octet string.
        if (((X509Certificate2)certificate!).Extensions[SignatureOid]?.RawData is not [_, _, .. var signature])
        {
            return IsOurs(shown) ? new PeerIdentity(shown, "") : null;
        }

        var signer = _accepted.Find(ours => NodeKey.HasSigned(NodeKey.TextOf(ours), shown, signature));
        return signer is null ? null : new PeerIdentity(signer, NodeKey.TextOf(shown));
    }

    /// <summary>Returns true if a certificate has the proof that the presented key is retired.</summary>
    internal bool IsRetiredBy(X509Certificate? certificate) => RetiredKeys.IsShownBy(certificate, _retirementProof);

    /// <summary>Makes all later handshakes use another key, and takes ownership of it.</summary>
    internal void ReplaceWith(ClusterKey next)
    {
        _certificates.AddRange(next._certificates);
        next._nodeKey?.Dispose();
        _retirementProof = next._retirementProof;
        Volatile.Write(ref _replacedAt, TimeProvider.System.GetTimestamp());
        (_accepted, Context, NodeContext) = (next._accepted, next.Context, next.NodeContext);
    }

    internal bool IsOurs(byte[] publicKey) =>
        _accepted.Exists(ours => CryptographicOperations.FixedTimeEquals(ours, publicKey));

    private static ECDsa? Import(byte[] secret)
    {
        // A private key is above zero and below the order of the curve. .NET does not check that.
        var isValid = secret.Length == Bytes && secret.ContainsAnyExcept((byte)0)
            && secret.SequenceCompareTo(s_curveOrder) < 0;
        return isValid ? ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = secret }) : null;
    }
}
