using System.Net.NetworkInformation;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Resources.Readiness;

namespace Ha.Resources.Agents.Vip;

/// <summary>The part of the agent that observes whether this host could take an address, or already has it.</summary>
public sealed partial class VipAgent
{
    /// <inheritdoc/>
    public Observation Observe(Primitive primitive, Configuration configuration)
    {
        var vip = VipParameters.Read(primitive.Parameters.EffectiveValues()).Parameters;
        var hasRules = primitive.Parameters.Any(set => set.Rule is not null);
        var isStray = vip is not null && !hasRules && IsStray(vip);
        if (vip is { IsRouted: true } && Routed is not null)
        {
            return Routed.Observe(primitive.Id, vip, MonitorNow) with { IsRunning = isStray };
        }

        if (vip is null || hasRules)
        {
            return new(ResourceReadiness.Unknown("its parameters are invalid, or depend on rules"));
        }

        var place = new VipTarget(VipChecks.WithoutScope(vip.Address), (int)ScopeOf(vip.Address), 0, _ringAddresses);
        var readiness = DeviceFor(place, vip) switch
        {
            (null, _, var error) => Prerequisites.Missing(primitive, configuration, error),
            ({ OperationalStatus: OperationalStatus.Down or OperationalStatus.LowerLayerDown } device, _, _) =>
                ResourceReadiness.NotReady($"interface {device.Name} is down"),
            _ when vip.Provider is not null && Provided is not null => Provided.Observe(primitive.Id, vip),
            _ => ResourceReadiness.Ready,
        };

        // The loss of a link must be published before this node's check of another node fails because of it.
        return new(readiness) { Interval = CarrierGrace.Limit, IsRunning = isStray };
    }

    // True if the host has the address, although no resource holds it and it is not the host's own.
    private bool IsStray(VipParameters vip)
    {
        var place = PlaceOf(vip);
        lock (_gate)
        {
            if (_held.Values.Any(held => held.Address.Equals(place.Address)))
            {
                return false;
            }
        }

        var all = Netlink.List(out _);
        return VipChecks.MatchingEntries(place, all) is [_, ..] forms
            && !forms.Any(form => VipChecks.IsHostsOwn(place, form, all));
    }
}
