using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Ha.Daemon.Api;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Web;

/// <summary>Authenticates a browser with the short-lived, single-use URL that <c>ha web</c> prints. The daemon decides
/// the permissions, based on the user who runs <c>ha web</c>.</summary>
/// <param name="time">The clock.</param>
internal sealed class OneTimeLinkAuth(TimeProvider time) : IWebAuthenticator
{
    private readonly long _madeAt = time.GetTimestamp();
    private readonly byte[] _draftKey = RandomNumberGenerator.GetBytes(32);
    private string? _key = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(24));

    /// <summary>The loopback port on which the web UI listens.</summary>
    public int Port { get; set; }

    /// <summary>The complete sign-in URL, including the key.</summary>
    public string Address => $"http://127.0.0.1:{Port}/#key={_key}";

    /// <inheritdoc/>
    public string Cookie => $"ha-{Port}";

    /// <inheritdoc/>
    public string Help => "This sign-in link has expired or was already used. Run 'ha web' to get a new one.";

    /// <inheritdoc/>
    public string Rejection => Help;

    /// <inheritdoc/>
    public byte[] DraftKeyOf(WebUser user) => _draftKey;

    /// <inheritdoc/>
    public string? CheckHost(HostString host) => host.Host is "127.0.0.1" or "localhost" or "[::1]"
        ? null
        : "This web UI accepts only 127.0.0.1 or localhost as the host name in the URL.";

    /// <inheritdoc/>
    public WebUser? Authenticate(string credential)
    {
        var key = Volatile.Read(ref _key);
        return key is not null && time.GetElapsedTime(_madeAt) <= WebLimits.KeyTimeout
            && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(credential), Encoding.UTF8.GetBytes(key))
            && Interlocked.CompareExchange(ref _key, null, key) == key
            ? new WebUser("", AccessRole.None, "")
            : null;
    }

    /// <inheritdoc/>
    public bool IsStillAuthorized(WebUser user) => true;
}
