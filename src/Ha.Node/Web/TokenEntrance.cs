using Microsoft.AspNetCore.Http;

namespace Ha.Node.Web;

/// <summary>Authenticates web UI users with this host's access tokens. A session ends when its token expires or is
/// removed.</summary>
/// <param name="tokens">The token store.</param>
/// <param name="time">The clock.</param>
/// <param name="warn">Called if the token file cannot be read.</param>
internal sealed class TokenEntrance(PageTokens tokens, TimeProvider time, Action<string> warn) : IPageEntrance
{
    /// <inheritdoc/>
    // Browsers accept a cookie with the __Host- prefix only over TLS, and bind it to this exact host.
    public string Cookie => "__Host-ha";

    /// <inheritdoc/>
    public string Help => "this needs a token of this host; its root can make one: ha token add NAME --role viewer";

    /// <inheritdoc/>
    // Accept any Host header: a host can have many names, and the browser checks the name against the certificate.
    public string? Stray(HostString host) => null;

    /// <inheritdoc/>
    public PageGuest? Take(string credential) => Look(() => tokens.Find(credential, time.GetUtcNow())) is { } token
        ? new PageGuest($"token {token.Name}", token.Role, token.Hash)
        : null;

    /// <inheritdoc/>
    public bool IsWelcome(PageGuest guest) =>
        Look(() => tokens.ByMark(guest.Mark, time.GetUtcNow())) is { } token && token.Role == guest.Role;

    private PageToken? Look(Func<PageToken?> find)
    {
        try
        {
            return find();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            warn($"nobody can sign in to the page: {e.Message}");
            return null;
        }
    }
}
