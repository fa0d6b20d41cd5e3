using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Balancing;

/// <summary>Determines the effect of draining a server.</summary>
internal static class DrainRules
{
    /// <summary>Returns the name under which a balancer still runs after a rename in maintenance mode; otherwise null.
    /// A drain under the new name has no effect then.</summary>
    public static string? FormerNameOf(Cib cib, Primitive balancer)
    {
        var listen = BalancerParameters.Read(balancer).Balancer?.ListenText;
        return BalancerReport.Published(cib, balancer.Id).Any() ? null : cib.Status.Former.Select(former => former.Id)
            .Except(BalancerReport.Configured(cib.Configuration).Select(one => one.Id))
            .FirstOrDefault(id => BalancerReport.Published(cib, id).Any(report => report.Listen == listen));
    }

    /// <summary>Returns true if the server is in, and the director has no other, not even a fallback server.</summary>
    public static bool IsLastServer(Cib cib, string balancer, string server) => BalancerReport.Published(cib, balancer)
        .Any(report => report.Active && report.Servers.Where(one => one.State is BalancerServerReport.In or "standby")
            .Select(one => one.Name).SequenceEqual([server]));
}
