using System.Net;
using System.Net.Sockets;
using Ha.Daemon.Settings;
using Ha.Hocon;

namespace Ha.Daemon.HostChecks;

/// <summary>Compares the listeners in node.conf with the host's addresses.</summary>
internal static class ListenerInspection
{
    /// <summary>Warns about each listener on 0.0.0.0 if the host has only IPv6.</summary>
    /// <param name="path">The path of node.conf.</param>
    /// <param name="own">The host's addresses.</param>
    public static IEnumerable<Diagnostic> Of(NodeSettings settings, string path, IEnumerable<IPAddress> own)
    {
        var usable = own.Where(one => !IPAddress.IsLoopback(one) && !one.IsIPv6LinkLocal).ToList();
        var hasOnlyIpv6 = usable.Count > 0 && usable.TrueForAll(one => one.AddressFamily != AddressFamily.InterNetwork);
        (string Key, IPEndPoint? At)[] listeners =
        [
            ("health.listen", settings.HealthListen), ("metrics.listen", settings.Metrics.Listen),
            ("page.listen", settings.Page.Listen),
        ];
        var useless = listeners.Where(one => hasOnlyIpv6 && IPAddress.Any.Equals(one.At?.Address));
        return useless.Select(one => new Diagnostic(
            Severity.Warning, "HA2264", new Position(path, 1, 1),
            $"{one.Key} accepts only IPv4, but this host has only IPv6 addresses", $"write \"[::]:{one.At!.Port}\""));
    }
}
