using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip.Provider;

namespace Ha.Resources.Agents.Vip;

/// <summary>Checks how a file announces the addresses of <c>ha:vip</c>.</summary>
internal static class VipFileChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var primitive in VipParameters.PrimitivesOf(configuration))
        {
            var at = new Position(primitive.Origin.File ?? "", primitive.Origin.Line, primitive.Origin.Column);
            var parameters = VipParameters.Read(primitive.Parameters.EffectiveValues()).Parameters;
            if (parameters is { IsRouted: true, Nic: "lo" })
            {
                diagnostics.Warning(
                    "HA2219", at,
                    $"'{primitive.Id}' is announced by BGP from the loopback interface (lo), so it fails to start if the routing daemon exports only ha0, and no balancer counts its node as the director",
                    "remove the parameter nic");
            }
        }

        CheckPeers(configuration, diagnostics);
        ProviderFileChecks.Check(configuration, diagnostics);
    }

    // A node publishes the state of its sessions once for each IP version.
    private static void CheckPeers(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var family in VipParameters.RoutedOf(configuration)
            .GroupBy(one => one.Parameters.Address.AddressFamily))
        {
            var (first, peers) = (family.First().Resource, family.First().Parameters.Peers.ToHashSet());
            foreach (var (other, _) in family.Where(one => !peers.SetEquals(one.Parameters.Peers)))
            {
                diagnostics.Warning(
                    "HA2216", new Position(other.Origin.File ?? "", other.Origin.Line, other.Origin.Column),
                    $"'{other.Id}' and '{first.Id}' differ in the parameter peers, so the status may miss a lost BGP session of one of them",
                    "give all routed addresses of one IP version the same peers");
            }
        }
    }
}
