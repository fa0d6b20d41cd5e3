using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>Limits on API use, for each client and in total. Requests over a limit are rejected immediately with a
/// message, so a flood costs the node little and does not affect the cluster.</summary>
internal static class ApiLimits
{
    /// <summary>Maximum size of a request body. It equals the maximum size of an encoded CIB change.</summary>
    public const long MaxBodyBytes = CibCodec.MaxChangeBytes;

    /// <summary>Maximum request line length. Resource names and event filters need far less.</summary>
    public const int MaxRequestLineBytes = 8 * 1024;

    /// <summary>Maximum total size of a request's headers.</summary>
    public const int MaxHeaderBytes = 16 * 1024;

    /// <summary>Maximum number of headers in a request.</summary>
    public const int MaxHeaders = 64;

    /// <summary>Maximum number of open connections across all users.</summary>
    public const int MaxConnections = 256;

    /// <summary>Maximum number of open connections for one non-root user, so that some remain for other
    /// users.</summary>
    public const int MaxConnectionsOfUser = 128;

    /// <summary>Maximum number of change requests being read or processed at once. Each can hold a body of the maximum
    /// size.</summary>
    public const int MaxChangesAtOnce = 16;

    /// <summary>Largest request body that is read immediately. Larger bodies are limited by
    /// <see cref="MaxLongBodiesAtOnce"/> and may have to wait. A change made by a CLI command fits within this
    /// size.</summary>
    public const long MaxShortBodyBytes = 64 * 1024;

    /// <summary>Maximum number of bodies larger than <see cref="MaxShortBodyBytes"/> in memory at once.</summary>
    public const int MaxLongBodiesAtOnce = 4;

    /// <summary>Maximum command line size for agent tools such as crm_attribute. It equals the kernel's limit for a
    /// single argument.</summary>
    public const long MaxToolBytes = 128 * 1024;

    /// <summary>Maximum total size of the long responses that clients have yet to read, counted separately for root and
    /// for all other users.</summary>
    public const long MaxBufferedBytes = 32 * 1024 * 1024;

    /// <summary>How long a client may take to read a response while others wait because of
    /// <see cref="MaxBufferedBytes"/>.</summary>
    public static readonly TimeSpan ReadTimeAtLimit = TimeSpan.FromSeconds(1);

    /// <summary>Minimum transfer rate of a body, enforced after <see cref="MinRateGracePeriod"/>.</summary>
    public const double MinBodyBytesPerSecond = 1024;

    /// <summary>How long a client may send or read more slowly than the minimum rate.</summary>
    public static readonly TimeSpan MinRateGracePeriod = TimeSpan.FromSeconds(5);

    /// <summary>Timeout for receiving a request's headers.</summary>
    public static readonly TimeSpan HeadersTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a connection may be open without a request.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Maximum duration of a long poll, after which the client repeats the request.</summary>
    public static readonly TimeSpan MaxLongPoll = TimeSpan.FromSeconds(25);

    /// <summary>How long the hosts may take to inspect a new configuration.</summary>
    public static readonly TimeSpan InspectionDeadline = TimeSpan.FromSeconds(8);

    /// <summary>How long a change may take to be committed.</summary>
    public static readonly TimeSpan ChangeDeadline = TimeSpan.FromSeconds(20);
}
