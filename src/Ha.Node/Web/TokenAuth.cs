using Microsoft.AspNetCore.Http;

namespace Ha.Node.Web;

/// <summary>Authenticates web UI users with this host's access tokens. A session ends when its token expires or is
/// removed.</summary>
/// <param name="tokens">The token store.</param>
/// <param name="time">The clock.</param>
/// <param name="warn">Called if the token file cannot be read.</param>
internal sealed class TokenAuth(WebTokenStore tokens, TimeProvider time, Action<string> warn) : IWebAuthenticator
{
    /// <inheritdoc/>
    // Browsers accept a cookie with the __Host- prefix only over TLS, and bind it to this exact host.
    public string Cookie => "__Host-ha";

    /// <inheritdoc/>
    public string Help => "A valid sign-in token is required. To create one, run 'ha token add NAME --role viewer' as root on the host that serves this web UI.";

    /// <inheritdoc/>
    // Accept any Host header: a host can have many names, and the browser checks the name against the certificate.
    public string? CheckHost(HostString host) => null;

    /// <inheritdoc/>
    public WebUser? Authenticate(string credential) =>
        TryFind(() => tokens.Find(credential, time.GetUtcNow())) is { } token
        ? new WebUser($"token {token.Name}", token.Role, token.Hash)
        : null;

    /// <inheritdoc/>
    public bool IsStillAuthorized(WebUser user) =>
        TryFind(() => tokens.FindByHash(user.TokenHash, time.GetUtcNow())) is { } token && token.Role == user.Role;

    private WebToken? TryFind(Func<WebToken?> find)
    {
        try
        {
            return find();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            warn($"Sign-in to the web UI is disabled because the sign-in tokens cannot be read: {e.Message}");
            return null;
        }
    }
}
