using System.Net;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Checks;

/// <summary>The health check of a resource, or of a balancer's server. Without a command or an HTTP request, it opens a
/// TCP connection.</summary>
public sealed record ServiceCheck
{
    /// <summary>The HTTP request; null for none.</summary>
    public HttpProbe? Http { get; init; }

    /// <summary>The script and its arguments; empty for none.</summary>
    public ValueList<string> Command { get; init; }

    /// <summary>The account that runs the script, as USER or USER:GROUP; empty for the default.</summary>
    public string User { get; init; } = "";

    /// <summary>The address to check; null for the server's.</summary>
    public IPAddress? Address { get; init; }

    /// <summary>The port to check; null for the server's.</summary>
    public int? Port { get; init; }

    /// <summary>The pause between two runs. The default takes a killed server out within a second.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>The pause after a failure that has not taken the server out; null for <see cref="Interval"/>.</summary>
    public TimeSpan? RetryInterval { get; init; }

    /// <summary>The timeout of one run.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The number of consecutive successes after which a failing server is in again.</summary>
    public int Rise { get; init; } = 2;

    /// <summary>The number of consecutive failures after which a server is out.</summary>
    public int Fall { get; init; } = 2;

    /// <summary>True to reset the connection before its handshake ends, so that the server does not see it.</summary>
    public bool IsHalfOpen { get; init; }

    /// <summary>True if other nodes also try the service through its virtual IP.</summary>
    public bool IsRemote { get; init; } = true;
}
