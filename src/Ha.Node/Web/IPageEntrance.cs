using Ha.Node.Api;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Web;

/// <summary>Whom the page lets in.</summary>
internal interface IPageEntrance
{
    /// <summary>Name of the cookie: no two pages on one host take each other's.</summary>
    string Cookie { get; }

    /// <summary>Why a request to this host's name is for somebody else; null where it is ours.</summary>
    string? Stray(HostString host);

    /// <summary>Who has this credential; null for nobody. One that is good once is used up by it.</summary>
    PageGuest? Take(string credential);

    /// <summary>He may still come in.</summary>
    bool IsWelcome(PageGuest guest);

    /// <summary>What helps whoever was not let in.</summary>
    string Help { get; }
}

/// <summary>Somebody who was let in.</summary>
/// <param name="Name">For the events.</param>
/// <param name="Role">What he may; whoever stands behind the page may say less.</param>
/// <param name="Mark">What he was known by.</param>
internal sealed record PageGuest(string Name, AccessRole Role, string Mark);
