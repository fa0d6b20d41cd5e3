namespace Ha.Node.Web;

/// <summary>How much the page takes on. What is over a limit is refused at once, in words.</summary>
internal static class PageLimits
{
    /// <summary>Open connections: a browser has a few.</summary>
    public const int MaxConnections = 128;

    /// <summary>Signed-in browsers; the one that was away for longest makes room.</summary>
    public const int MaxSessions = 64;

    /// <summary>Requests of one browser at a time, those that wait for news among them.</summary>
    public const int MaxRequestsOfSession = 12;

    /// <summary>Longest token or key that is looked at.</summary>
    public const int MaxCredentialBytes = 256;

    /// <summary>Wrong tokens that are answered at a time, each after <see cref="WrongTokenDelay"/>. A right one never
    /// waits.</summary>
    public const int MaxWrongTokensAtOnce = 4;

    /// <summary>What a wrong token costs whoever tries it.</summary>
    public static readonly TimeSpan WrongTokenDelay = TimeSpan.FromSeconds(1);

    /// <summary>How long a browser stays signed in without asking for anything.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromHours(12);

    /// <summary>How long an address that `ha web` prints is good, unless it is used before.</summary>
    public static readonly TimeSpan KeyTimeout = TimeSpan.FromMinutes(5);
}
