using System.Text.Json;
using Ha.Vrrp.Daemon;

namespace Ha.Daemon.Metrics;

/// <summary>Reads the counters of this host's VRRP processes through their control sockets.</summary>
/// <param name="directory">The directory of the sockets of cluster-managed routers.</param>
/// <param name="standaloneSocket">The socket of the standalone <c>ha vrrp run</c> process.</param>
internal sealed class RouterReadings(string directory, string standaloneSocket) : IDisposable
{
    private readonly Dictionary<string, ControlClient> _clients = new(StringComparer.Ordinal);

    /// <summary>Creates a reader for the VRRP sockets that are located next to the daemon's API socket.</summary>
    public static RouterReadings Of(string socket)
    {
        var directory = Path.GetDirectoryName(socket) ?? "/run/ha";
        return new RouterReadings(Path.Combine(directory, "vrrp"), Path.Combine(directory, "vrrp.sock"));
    }

    /// <summary>Adds the metrics of each virtual router. A process that does not respond is skipped.</summary>
    public async Task AddTo(MetricsSnapshot snapshot, string node, CancellationToken cancel)
    {
        string[] sockets =
        [
            .. File.Exists(standaloneSocket) ? [standaloneSocket] : Array.Empty<string>(),
            .. Directory.Exists(directory) ? Directory.GetFiles(directory, "*.sock") : [],
        ];
        foreach (var gone in _clients.Keys.Except(sockets).ToList())
        {
            _clients.Remove(gone, out var line);
            line?.Dispose();
        }

        foreach (var reply in await Task.WhenAll(sockets.Select(socket => Ask(socket, cancel))))
        {
            foreach (var router in reply?.Routers ?? [])
            {
                Add(snapshot, router, node);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var line in _clients.Values)
        {
            line.Dispose();
        }
    }

    internal static void Add(MetricsSnapshot snapshot, VrrpRouterReply router, string node)
    {
        (string, string) id = ("router", router.Id), host = ("node", node);
        snapshot.Add(ClusterMetrics.RouterState, 1, id, host, ("state", router.Role));
        snapshot.Add(ClusterMetrics.RouterPriority, router.Priority, id, host);
        snapshot.Add(
            ClusterMetrics.RouterTransitions,
            router.Counters.GetValueOrDefault("became-active") + router.Counters.GetValueOrDefault("left-active"), id, host);
        snapshot.Add(ClusterMetrics.AdvertsSent, router.Counters.GetValueOrDefault("adverts-sent"), id, host);
        snapshot.Add(ClusterMetrics.AdvertsReceived, router.Counters.GetValueOrDefault("adverts-received"), id, host);
        foreach (var (reason, count) in router.Discarded)
        {
            snapshot.Add(ClusterMetrics.AdvertErrors, count, id, host, ("kind", reason));
        }
    }

    private Task<VrrpReply?> Ask(string socket, CancellationToken cancel)
    {
        if (!_clients.TryGetValue(socket, out var line))
        {
            _clients.Add(socket, line = new ControlClient(socket));
        }

        return Ask(line, cancel);
    }

    private static async Task<VrrpReply?> Ask(ControlClient line, CancellationToken cancel)
    {
        var (text, _) = await line.Send(new VrrpRequest { Do = "show" }, cancel);
        return text is null ? null : JsonSerializer.Deserialize(text, VrrpJson.Default.VrrpReply);
    }
}
