using Ha.Balancing;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Vrrp.Cluster;

namespace Ha.Api.Gate;

/// <summary>Describes the outages of balancers and virtual routers that a change causes. The plan does not show them,
/// because the agents react to the change, not the scheduler.</summary>
internal static class TrafficWarnings
{
    /// <summary>Returns each warning as a sentence and a space.</summary>
    public static string Of(Cib cib, CibChange change) => change switch
    {
        CibChange.SetMeta { Name: "target-role", Value: "Stopped" } stop => string.Concat(
            HostView.RoutersThatRequire(cib, stop.ResourceId).Select(router =>
                $"Virtual router {router} tracks {stop.ResourceId}, so its virtual IPs will be on no node while {stop.ResourceId} is stopped. ")),
        CibChange.SetMeta { Value: not null } drain
            when drain.Name.StartsWith(BalancerReport.DrainedPrefix, StringComparison.Ordinal)
                && drain.Name[BalancerReport.DrainedPrefix.Length..] is var server
                && DrainRules.IsLastServer(cib, drain.ResourceId, server) =>
            $"{server} is the last backend server in service, so balancer {drain.ResourceId} will refuse new connections. ",
        _ => "",
    };
}
