using Ha.Vrrp.Config;
using Ha.Vrrp.Network;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Balancers;

/// <summary>Passes the <see cref="PreemptionHolds"/> to the routers of the VRRP process.</summary>
internal sealed class PreemptionWatch(ResolvedVrrpConfig config, UnreadyFile file, VrrpLink link, Action<string> log)
{
    private readonly PreemptionHolds _holds = new(config);
    private readonly bool[] _isHeld = new bool[config.Routers.Count];

    public void Update()
    {
        if (config.Balancers.Count == 0)
        {
            return;
        }

        var (unready, now) = (file.Read(), TimeSpan.FromTicks(VrrpLink.Now / TimeSpan.NanosecondsPerTick));
        for (var router = 0; router < _isHeld.Length; router++)
        {
            var balancer = _holds.Of(router, link.StateOf(router).Role, unready, now);
            var isHeld = balancer is not null;
            if (isHeld != _isHeld[router]
                && link.Enqueue(router, VirtualRouterEvent.Of(VirtualRouterEventKind.PreemptionHoldChanged, isHeld)))
            {
                _isHeld[router] = isHeld;
                log($"Router '{config.Routers[router].Settings.Id}' " + (isHeld
                    ? $"does not preempt another router while the balancer '{balancer}' has no backend server in service on this host."
                    : "may preempt again."));
            }
        }
    }
}
