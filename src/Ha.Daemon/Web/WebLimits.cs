namespace Ha.Daemon.Web;

/// <summary>The resource limits and timeouts of the web UI.</summary>
internal static class WebLimits
{
    /// <summary>The maximum number of open connections. Each browser uses a few.</summary>
    public const int MaxConnections = 128;

    /// <summary>The maximum number of sessions. At the limit, the least recently used session is evicted.</summary>
    public const int MaxSessions = 64;

    /// <summary>The maximum number of concurrent requests of one session, including long polls.</summary>
    public const int MaxRequestsOfSession = 12;

    /// <summary>The maximum size of a sign-in token or key, in bytes.</summary>
    public const int MaxCredentialBytes = 256;

    /// <summary>The maximum number of failed sign-in requests that may wait for <see cref="WrongTokenDelay"/> at the
    /// same time. Further failed requests get HTTP status 429 at once. A valid token is never delayed.</summary>
    public const int MaxWrongTokensAtOnce = 4;

    /// <summary>The delay before a failed sign-in is answered, which slows down guessing.</summary>
    public static readonly TimeSpan WrongTokenDelay = TimeSpan.FromSeconds(1);

    /// <summary>The time without requests after which a session expires.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromHours(12);

    /// <summary>How long the one-time URL printed by <c>ha web</c> stays valid.</summary>
    public static readonly TimeSpan KeyTimeout = TimeSpan.FromMinutes(5);
}
