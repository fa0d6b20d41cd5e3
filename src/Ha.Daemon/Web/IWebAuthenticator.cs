using Ha.Daemon.Api;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Web;

/// <summary>Authenticates users of the web UI.</summary>
internal interface IWebAuthenticator
{
    /// <summary>The name of the session cookie. Each web UI server on a host needs a different name, because browsers
    /// do not isolate cookies by port.</summary>
    string Cookie { get; }

    /// <summary>Checks the request's Host header. Returns the reason for rejecting it, or null if it is
    /// accepted.</summary>
    string? CheckHost(HostString host);

    /// <summary>Returns the user that the credential belongs to; null if it is invalid. A one-time credential is
    /// consumed.</summary>
    WebUser? Authenticate(string credential);

    /// <summary>True if the signed-in user still has access.</summary>
    bool IsStillAuthorized(WebUser user);

    /// <summary>The message for an unauthenticated user, which explains how to get access.</summary>
    string Help { get; }

    /// <summary>The message for a sign-in with an invalid credential.</summary>
    string Rejection { get; }

    /// <summary>Returns the 256-bit key with which a page encrypts the user's unsaved edit. It must be the same in the
    /// user's next session, and no other user may get it.</summary>
    byte[] DraftKeyOf(WebUser user);
}

/// <summary>A user who is signed in to the web UI.</summary>
/// <param name="Name">The name to record in events.</param>
/// <param name="Role">The user's role, which the API behind the web UI may restrict further.</param>
/// <param name="TokenHash">The hash of the token used to sign in; empty for a one-time link.</param>
internal sealed record WebUser(string Name, AccessRole Role, string TokenHash);
