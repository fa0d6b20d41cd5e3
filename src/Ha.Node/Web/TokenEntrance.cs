using Microsoft.AspNetCore.Http;

namespace Ha.Node.Web;

/// <summary>Lets in whoever has a token of this host, for as long as the token is good.</summary>
/// <param name="tokens">The tokens.</param>
/// <param name="time">The clock.</param>
/// <param name="warn">Hears that they cannot be read.</param>
internal sealed class TokenEntrance(PageTokens tokens, TimeProvider time, Action<string> warn) : IPageEntrance
{
    /// <inheritdoc/>
    // Browsers take a cookie of such a name over TLS alone, and from this host alone.
    public string Cookie => "__Host-ha";

    /// <inheritdoc/>
    public string Help => "this needs a token of this host; its root can make one: ha token add NAME --role viewer";

    /// <inheritdoc/>
    // A host has many names, and the certificate says which are right.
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
