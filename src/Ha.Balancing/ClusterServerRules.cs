using System.Net;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Checks;

namespace Ha.Balancing;

/// <summary>Derives the states of a balancer's servers from the committed CIB.</summary>
internal static class ClusterServerRules
{
    /// <summary>The node attribute with the addresses at which a node serves, separated by commas. Without it, the
    /// node's cluster addresses are used.</summary>
    public const string AddressAttribute = "balancer-address";

    /// <summary>Returns the servers, with the states that do not depend on health checks.</summary>
    /// <param name="previous">The previous result. A node keeps its state from there while its resource is being
    /// probed, so that a restart of its daemon moves no traffic. It also does from a rename of that resource until
    /// the balancer is reloaded, which maintenance mode can delay.</param>
    public static List<ServerStatus> Of(Cib cib, Balancer balancer, IReadOnlyList<ServerStatus> previous)
    {
        if (balancer.ServersOf.Length == 0)
        {
            return [.. balancer.Servers.Select(server => new ServerStatus(server))];
        }

        var (parts, targets) = (PartsOf(cib.Configuration, balancer.ServersOf), new HashSet<IPEndPoint>());
        var (servers, members) = (new List<ServerStatus>(), MemberList.Of(cib.Configuration));
        foreach (var node in Witnesses.OtherNodes(cib.Configuration).OrderBy(node => node.Name, StringComparer.Ordinal))
        {
            var target = TargetOf(node, members, balancer) is { } own && targets.Add(own) ? own : null;
            var known = previous.FirstOrDefault(one => one.Server.Name == node.Name && one.Server.Target is not null);
            var needed = known?.State == ServerState.In ? WithoutNewMembers(cib, node.Name, parts) : parts;
            var (state, reason) = StateOn(cib, node.Name, needed, balancer.ServersOf)
                ?? (IsNeverProbed(cib, node.Name, parts)
                    ? (ServerState.Stopped, $"the load balancer's backend resource {balancer.ServersOf} is assumed to be stopped on {node.Name}, "
                        + "because a location constraint with resource-discovery = never or exclusive keeps the cluster from checking whether it runs there")
                    : (known?.State ?? ServerState.In, known?.Reason ?? ""));
            var status = new ServerStatus(new Server(node.Name, target, 1, balancer.Check), state, reason);
            servers.Add(target is null && state == ServerState.In
                ? status.Out(
                    ServerState.Unreachable,
                    $"node {node.Name} has no {(balancer.IsIpv6 ? "IPv6" : "IPv4")} address that the cluster knows, or has the same one as another node; "
                        + $"set the node attribute {AddressAttribute} to the address that the load balancer should forward to")
                : status);
        }

        return parts.Count < 2 || balancer.Check is null || servers.Exists(one => one.State == ServerState.In) ? servers
            : servers.ConvertAll(one => MayServeInPart(cib, balancer, one, parts[0]) ? new(one.Server) : one);
    }

    /// <summary>True if an administrator has drained the server.</summary>
    public static bool IsDrained(Configuration configuration, string balancer, string server) =>
        BooleanText.IsTrue(MetaAttributes.Of(configuration, balancer, BalancerReport.DrainedPrefix + server));

    /// <summary>Returns the balancers that may send requests to a node until a primitive is stopped there. A resource
    /// that has failed or is partly stopped serves none.</summary>
    public static List<Balancer> ServedBy(Cib cib, string node, string primitive) =>
    [
        .. from resource in BalancerReport.Configured(cib.Configuration)
           let balancer = BalancerParameters.Read(resource).Balancer
           where balancer is { ServersOf.Length: > 0 }
           let parts = PartsOf(cib.Configuration, balancer.ServersOf)
           where parts.Contains(primitive) && StateOn(cib, node, parts, balancer.ServersOf)
               is (ServerState.In or ServerState.Stopping, _)
           select balancer,
    ];

    /// <summary>Returns the direct routing balancers whose address a primitive holds, and whose server on the node is
    /// being stopped.</summary>
    public static IEnumerable<Balancer> DrainingAt(Cib cib, string node, string primitive) =>
        from resource in BalancerReport.Configured(cib.Configuration)
        let balancer = BalancerParameters.Read(resource).Balancer
        where balancer is { ServersOf.Length: > 0, Forward: Forwarding.Direct }
        where StateOn(cib, node, PartsOf(cib.Configuration, balancer.ServersOf), balancer.ServersOf)
            is (ServerState.Stopping, _)
        where VirtualAddresses.HoldersOf(cib.Configuration, balancer.Listen.Address).Any(one => one.Id == primitive)
        select balancer;

    /// <summary>Returns how long a direct routing balancer keeps forwarding after another node has its address. Routers
    /// send the packets for a routed address to the old node until they have replaced its route.</summary>
    public static TimeSpan RouteChangeDelay(Configuration configuration, string id) =>
        BalancerReport.Configured(configuration).FirstOrDefault(one => one.Id == id) is { } resource
        && BalancerParameters.Read(resource).Balancer is { } balancer
        && BalancerSection.IsRouted(configuration, balancer.Listen.Address) ? balancer.StopDelay : TimeSpan.Zero;

    // A node that has served without a new member of the group can continue until that member has started.
    private static List<string> WithoutNewMembers(Cib cib, string node, List<string> parts)
    {
        bool IsNew(string part) => cib.Status.Find(node)?.HistoryOf(part) is { } history && history.Entries.All(
            entry => entry is { Operation: OperationName.Start, Status: OperationStatus.Pending }
                or { Operation: OperationName.Monitor, Interval.Ticks: 0, ExitCode: OcfExit.NotRunning });
        return parts.FindAll(part => !IsNew(part)) is [_, ..] others ? others : parts;
    }

    // If the group is complete on no node, the missing member may be one that serves no requests, so the health check
    // decides. During a stop, a fallback server is the safer choice.
    private static bool MayServeInPart(Cib cib, Balancer balancer, ServerStatus status, string first) =>
        status.Server.Target is not null && (status.State != ServerState.Stopping || balancer.Fallback is null)
        && StateOn(cib, status.Server.Name, [first], balancer.ServersOf) is (ServerState.In, _);

    private static List<string> PartsOf(Configuration configuration, string id) =>
    [
        .. configuration.Resources.SelectMany(ResourceTree.Of).Where(resource => resource.Id == id)
            .SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(primitive => primitive.Id),
    ];

    // With the embedded engine, the nodes of the configuration may lack the addresses that the member list has.
    private static IPEndPoint? TargetOf(Node node, MemberList? members, Balancer balancer) =>
        (node.Attributes.EffectiveValue(AddressAttribute)?.Split(',', StringSplitOptions.TrimEntries) ?? [])
        .Concat(members?.Find(node.Name)?.Addresses ?? []).Concat(node.Addresses)
        .Select(EndpointText.Address).FirstOrDefault(one => one?.AddressFamily == balancer.Listen.AddressFamily)
        is { } address ? new IPEndPoint(address, balancer.Port) : null;

    // A node that resource-discovery excludes never gets a history for the resource, although it has one for others.
    private static bool IsNeverProbed(Cib cib, string node, List<string> parts) =>
        parts.Count > 0 && cib.Status.Find(node)?.History is { IsEmpty: false } known
        && !known.Any(history => parts.Contains(InstanceId.ResourceOf(history.ResourceId)))
        && cib.Configuration.Constraints.OfType<LocationConstraint>().Any(location =>
            location.ResourceDiscovery is "never" or "exclusive"
            && (location.Resource is not { } id || PartsOf(cib.Configuration, id).Intersect(parts).Any()));

    // Returns null if the node has not been probed yet, or the resource is no longer configured.
    private static (ServerState State, string Reason)? StateOn(
        Cib cib, string name, List<string> parts, string resource)
    {
        var node = cib.Status.Find(name);
        if (node is not { IsMember: true } or { Expected: "down", IsProcessUp: not true })
        {
            return (ServerState.Offline, $"node {name} is offline, so the load balancer cannot use it as a backend server");
        }

        var (isKnown, isStopping) = (parts.Count > 0, false);
        foreach (var part in parts)
        {
            var entries = node.History.Where(history => InstanceId.ResourceOf(history.ResourceId) == part)
                .SelectMany(history => history.Entries).ToList();
            bool IsPending(string operation) =>
                entries.Exists(entry => entry.Status == OperationStatus.Pending && entry.Operation == operation);
            var last = entries
                .Where(entry => entry.Status is not (OperationStatus.Pending or OperationStatus.Cancelled))
                .MaxBy(entry => entry.CallId);
            if (IsPending(OperationName.Start))
            {
                return (ServerState.Stopped, $"the load balancer's backend resource {part} is still starting on {name}");
            }

            if (last is not null && !IsServing(last))
            {
                var isClean = last.Interval == TimeSpan.Zero && ActivityChecks.After(last) == Activity.Stopped;
                return (ServerState.Stopped, $"the load balancer's backend resource {part} {(isClean ? "is not running" : "has failed")} on {name}");
            }

            (isKnown, isStopping) = (isKnown && last is not null, isStopping || IsPending(OperationName.Stop));
        }

        return isStopping ? (ServerState.Stopping, $"the cluster is stopping the load balancer's backend resource {resource} on {name}")
            : isKnown ? (ServerState.In, "") : null;
    }

    private static bool IsServing(HistoryEntry last) =>
        last is { Status: OperationStatus.Done, Operation: not OperationName.MigrateTo }
        && ActivityChecks.After(last) is Activity.Started or Activity.Promoted;
}
