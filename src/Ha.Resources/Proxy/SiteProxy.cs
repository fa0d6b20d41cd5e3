using Ha.Resources.Agents;

namespace Ha.Resources.Proxy;

/// <summary>The source of every HTTP client that leaves the cluster: the witness store, alerts and pushed metrics. They
/// use the proxy of the agents' environment file, which is read for each request.</summary>
/// <param name="site">The file.</param>
internal sealed class SiteProxy(AgentEnvironment site)
{
    /// <summary>Makes clients that always connect directly.</summary>
    public static SiteProxy None { get; } = new(AgentEnvironment.None);

    /// <summary>True for a daemon, whose unit can name a proxy if the file has none. A command ignores the variables of
    /// its shell, because it must not succeed where the daemon would fail.</summary>
    public bool IsDaemon { get; init; }

    /// <summary>Returns a new client.</summary>
    public HttpClient NewClient(bool followsRedirects, TimeSpan timeout) =>
        new(new ProxyHandler(For, followsRedirects)) { Timeout = timeout };

    private ProxyAddress? For(Uri target) => ProxyRules.For(
        target, site.Variables().GetValueOrDefault, name => IsDaemon ? Environment.GetEnvironmentVariable(name) : null);
}
