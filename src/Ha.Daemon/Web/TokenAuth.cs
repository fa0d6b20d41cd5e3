using System.Security.Cryptography;
using System.Text;
using Ha.Actors.Replication;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Web;

/// <summary>Authenticates web UI users with the tokens of this node and of the cluster. A session ends when its
/// token expires or is revoked.</summary>
/// <param name="tokens">The token store.</param>
/// <param name="time">The clock.</param>
/// <param name="warn">Called if the token file cannot be read.</param>
/// <param name="view">Returns the committed state.</param>
internal sealed class TokenAuth(WebTokenStore tokens, TimeProvider time, Action<string> warn, Func<ReplicaView> view)
    : IWebAuthenticator
{
    /// <inheritdoc/>
    // Browsers accept a cookie with the __Host- prefix only over TLS, and bind it to this exact host.
    public string Cookie => "__Host-ha";

    /// <inheritdoc/>
    public string Help => "A valid sign-in token is required. To create one, run 'ha token add NAME --role viewer' as root on the host that serves this web UI.";

    /// <inheritdoc/>
    public string Rejection => "This token is not valid. It is mistyped, has expired or was revoked.";

    /// <inheritdoc/>
    // The token outlives a restart of the daemon, and only admins can read its hash.
    public byte[] DraftKeyOf(WebUser user) => HMACSHA256.HashData(Encoding.UTF8.GetBytes(user.TokenHash), "draft"u8);

    /// <inheritdoc/>
    // Accept any Host header: a host can have many names, and the browser checks the name against the certificate.
    public string? CheckHost(HostString host) => null;

    /// <inheritdoc/>
    public WebUser? Authenticate(string credential) =>
        WebTokenStore.Normalize(credential) is { } token ? UsersOf(WebTokenStore.HashOf(token)).FirstOrDefault() : null;

    /// <inheritdoc/>
    public bool IsStillAuthorized(WebUser user) => UsersOf(user.TokenHash).Contains(user);

    private IEnumerable<WebUser> UsersOf(string hash)
    {
        try
        {
            // Older releases let one token have another name or role on each node, so this node's own entry is first.
            var state = view();
            return WebTokenRecords.ForNode(tokens.Read(), state.Cib.Configuration, state.Self)
                .Matching(hash, time.GetUtcNow()).OrderBy(token => token.IsCopy).ThenBy(token => token.Role)
                .Select(token => new WebUser($"token {token.Name}", token.Role, token.Hash));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            warn($"Sign-in to the web UI is disabled because the sign-in tokens cannot be read: {e.Message}");
            return [];
        }
    }
}
