using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>Finds the routed addresses that this node advertises although they are stopped here.</summary>
/// <remarks>A stop does not fail for that. The cause is the routing daemon's configuration or an address on lo, and
/// fencing would correct neither.</remarks>
internal sealed class LeftoverRoutes(IClusterFacts facts, IRoutingDaemon daemon, TimeProvider time)
{
    // A route counts only if two consecutive queries find it, because a withdrawal takes time.
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(3);

    private Dictionary<string, string> _found = [];
    private Dictionary<string, string> _confirmed = [];
    private long? _queriedAt;

    /// <summary>Returns a message for each such address, by resource ID.</summary>
    public async Task<Dictionary<string, string>> Find(Cib cib, BgpState state, CancellationToken cancel)
    {
        if (_queriedAt is { } at && time.GetElapsedTime(at) < s_interval)
        {
            return _confirmed;
        }

        var found = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (resource, vip) in VipParameters.RoutedOf(cib.Configuration))
        {
            if (cib.Status.Find(facts.Self)?.HistoryOf(resource.Id) is { } history
                && ActivityChecks.Of(history) == Activity.Stopped
                && await daemon.AdvertisementOf(state.ToRouters(vip.Peers, cib.Configuration), vip.Address, cancel)
                    != Advertisement.None)
            {
                found[resource.Id] = $"{state.Daemon} advertises {vip.Address} although the virtual IP is stopped on this node, so clients may reach the wrong node; "
                    + $"remove the address from lo and any other interface, remove any static route or network statement for it, and restart {state.Daemon}";
            }
        }

        _confirmed = found.Where(pair => _found.ContainsKey(pair.Key)).ToDictionary();
        (_found, _queriedAt) = (found, time.GetTimestamp());
        return _confirmed;
    }
}
