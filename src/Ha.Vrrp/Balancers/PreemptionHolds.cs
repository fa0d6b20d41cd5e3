using Ha.Balancing;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Balancers;

/// <summary>Decides which virtual routers must not preempt, because a balancer on their addresses has no server in
/// service. They would take the address from a working director, and refuse its clients.</summary>
internal sealed class PreemptionHolds(ResolvedVrrpConfig config)
{
    // A router with weighted checks fails over by preemption, so only its failback may be delayed.
    private static readonly TimeSpan s_weightedLimit = TimeSpan.FromMinutes(1);

    private readonly List<List<string>> _balancers =
        [.. config.Routers.Select(router => config.BalancersOf(router).Select(one => one.Id).ToList())];

    private readonly TimeSpan[] _eligibleSince = new TimeSpan[config.Routers.Count];

    /// <summary>Returns the balancer that holds a router back; null if it may preempt.</summary>
    /// <param name="router">The router's index.</param>
    /// <param name="role">Its current role.</param>
    /// <param name="unready">The balancers without servers.</param>
    /// <param name="now">The monotonic time.</param>
    public string? Of(int router, VirtualRouterRole role, string[] unready, TimeSpan now)
    {
        if (role is VirtualRouterRole.Initialize or VirtualRouterRole.Fault)
        {
            _eligibleSince[router] = now;
        }

        var isWeighted = config.Routers[router].Checks.Any(check => config.Checks[check].Weight != 0);
        return config.Routers[router].Settings is { Preempt: false } or { IsOwner: true }
            || (isWeighted && now - _eligibleSince[router] > s_weightedLimit)
            ? null : _balancers[router].Find(unready.Contains);
    }
}
