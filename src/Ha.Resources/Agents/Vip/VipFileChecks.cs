using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Vip;

/// <summary>Checks the parameters <c>announce</c>, <c>lease</c> and <c>peers</c> of <c>ha:vip</c> in a file.</summary>
internal static class VipFileChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var primitive in VipParameters.PrimitivesOf(configuration))
        {
            var values = primitive.Parameters.EffectiveValues();
            if (!values.ContainsKey("ip") || !((string[])["announce", "lease", "peers"]).Any(values.ContainsKey))
            {
                continue;
            }

            var at = new Position(primitive.Origin.File ?? "", primitive.Origin.Line, primitive.Origin.Column);
            var (parameters, error) = VipParameters.Read(values);
            if (parameters is null)
            {
                var parts = error.Split("; ", 2);
                diagnostics.Error("HA2184", at, $"'{primitive.Id}': {parts[0]}", parts.ElementAtOrDefault(1) ?? "");
            }
            else if (parameters.IsRouted && !HasFailureTimeout(configuration, primitive.Id))
            {
                diagnostics.Warning(
                    "HA2185", at,
                    $"'{primitive.Id}' has no failure-timeout; if its start fails because the BGP routers are unreachable, the resource stays stopped even when they are reachable again",
                    "set meta.failure-timeout = 1m");
            }
        }

        CheckPeers(configuration, diagnostics);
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

    private static bool HasFailureTimeout(Configuration configuration, string id) =>
        configuration.Resources.SelectMany(ResourceTree.Of)
            .Where(resource => ResourceTree.Of(resource).Any(one => one.Id == id))
            .Select(resource => resource.Meta).Append(configuration.ResourceDefaults)
            .Any(meta => meta.FindFirst("failure-timeout") is not null);
}
