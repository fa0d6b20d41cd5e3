using System.Net;

namespace Ha.Balancing;

/// <summary>The connection tracking entries of a service whose server matches.</summary>
/// <param name="IsUnanswered">True for only the flows that have had no reply.</param>
internal sealed record Flows(Balancer Service, Func<IPEndPoint, bool> Matches, bool IsUnanswered = false);

/// <summary>Decides which connection tracking entries to delete. A tracked flow keeps the translation of its first
/// packet, and gets a new server once its entry is deleted. The methods return null if there is nothing to
/// delete.</summary>
internal static class FlowRules
{
    /// <summary>Returns the flows that started while the rules did not apply.</summary>
    public static Flows Untranslated(Balancer balancer) => new(balancer, balancer.Listen.Equals);

    /// <summary>Returns the flows that must not outlive a service's address or forwarding method. TCP connections may
    /// finish, unless direct routing takes their packets.</summary>
    /// <param name="former">The former settings.</param>
    /// <param name="next">The new settings; null if the balancer was removed.</param>
    public static Flows? OfFormerService(Balancer former, Balancer? next) =>
        former.IsUdp || next?.Forward == Forwarding.Direct
            ? new Flows(former, server => !server.Equals(former.Listen)) : null;

    /// <summary>Returns the TCP connection attempts that wait for a server that has just failed. Their
    /// retransmissions, and new attempts from the same port, would otherwise go there for two minutes.</summary>
    public static Flows? UnansweredAttempts(Balancer balancer, List<ServerStatus> servers, List<ServerStatus> before)
    {
        var failed = servers.Where(one => one.State is ServerState.Failing or ServerState.Stopped)
            .Select(one => one.Server.Target)
            .Intersect(before.Where(one => one.State == ServerState.In).Select(one => one.Server.Target)).ToHashSet();
        return balancer.Forward == Forwarding.Direct || balancer.IsUdp || failed.Count == 0
            ? null : new Flows(balancer, failed.Contains, IsUnanswered: true);
    }

    /// <summary>Returns the flows to end after a change of the servers. For UDP, they include those of removed servers,
    /// and those that began while there were no rules.</summary>
    public static Flows? OfServersTakenOut(Balancer balancer, List<ServerStatus> servers, List<ServerStatus> before)
    {
        HashSet<IPEndPoint?> Targets(List<ServerStatus> all, bool keeps) =>
            [.. all.Where(one => ServerRules.KeepsFlows(balancer, one.State) == keeps)
                .Select(one => one.Server.Target)];
        var (kept, ended) = (Targets(servers, true), Targets(servers, false));
        return balancer.Forward == Forwarding.Direct || (!balancer.IsUdp && ended.IsSubsetOf(Targets(before, false)))
            ? null : new Flows(balancer, server => balancer.IsUdp ? !kept.Contains(server) : ended.Contains(server));
    }
}
