using System.Globalization;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Health.Alerts;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Daemon.Metrics;

/// <summary>Derives metrics from the committed state. The values are the same on every member of the epoch.</summary>
internal static class ClusterSamples
{
    private const string FailCountPrefix = "fail-count-";

    /// <summary>Adds the cluster's state metrics. Without an active epoch only quorum, health, failed fencing
    /// and peer problems are reported, because other values may be stale.</summary>
    public static void AddTo(MetricsSnapshot snapshot, ReplicaView view, Plan plan, StatusReply status)
    {
        snapshot.Add(ClusterMetrics.Quorate, status.Quorate);
        snapshot.Add(ClusterMetrics.State, status.State switch
        {
            "HEALTHY" => 0,
            "DEGRADED" => 1,
            "DOWN" => 2,
            _ => 3,
        });
        AddConditions(snapshot, status);
        var failing = HealthRules.FailedFencing(view, plan).Select(record => record.Target).ToList();
        foreach (var node in status.Nodes)
        {
            snapshot.Add(ClusterMetrics.FencingFailing, failing.Contains(node.Name), ("target", node.Name));
        }

        foreach (var problem in view.PeerProblems)
        {
            snapshot.Add(
                ClusterMetrics.PeerProblem, 1, ("node", view.Self), ("peer", problem.Node),
                ("kind", OutageEvents.CodeOf(problem.Kind)), ("address", problem.Address));
        }

        if (!view.IsActive)
        {
            return;
        }

        snapshot.Add(ClusterMetrics.Revision, status.Revision);
        snapshot.Add(ClusterMetrics.FencingEnabled, status.FencingEnabled);
        snapshot.Add(ClusterMetrics.Paused, HealthRules.IsInMaintenance(view.Cib));
        snapshot.Add(ClusterMetrics.TransitionRunning, status.Transition != "settled");
        AddVotes(snapshot, view);
        if (status.LostAfterMs is { } lostAfter)
        {
            snapshot.Add(ClusterMetrics.LostAfter, lostAfter / 1000.0);
        }

        foreach (var node in status.Nodes)
        {
            snapshot.Add(ClusterMetrics.MemberUp, IsMember(view, node.Name), ("node", node.Name));
            snapshot.Add(ClusterMetrics.NodeDrained, node.State == "drained", ("node", node.Name));
            snapshot.Add(ClusterMetrics.NodeUnclean, node.State == "unclean", ("node", node.Name));
            snapshot.Add(ClusterMetrics.LongestSilence, (node.LongestSilenceMs ?? 0) / 1000.0, ("node", node.Name));
            snapshot.Add(
                ClusterMetrics.NodeInfo, 1, ("node", node.Name), ("state", node.State), ("version", node.Version));
        }

        foreach (var resource in status.Resources)
        {
            AddStates(snapshot, plan, resource, resource.Members.Count > 0 ? resource.Id : "");
        }

        AddPlanned(snapshot, plan, view.Cib);
        AddDatabases(snapshot, status.Databases ?? []);
        AddBalancers(snapshot, status.Balancers ?? []);
        foreach (var node in view.Cib.Status.Nodes)
        {
            foreach (var count in FailCounts(node))
            {
                snapshot.Add(ClusterMetrics.FailCount, count.Sum(), ("resource", count.Key), ("node", node.Name));
            }
        }
    }

    /// <summary>Returns a resource's fail count on a node, which is positive infinity for INFINITY.</summary>
    public static double FailCountOf(NodeState node, string resource) =>
        FailCounts(node).FirstOrDefault(count => count.Key == resource)?.Sum() ?? 0;

    private static void AddBalancers(MetricsSnapshot snapshot, IReadOnlyList<BalancerReport> balancers)
    {
        foreach (var balancer in balancers)
        {
            foreach (var server in balancer.Servers)
            {
                snapshot.Add(
                    ClusterMetrics.BalancerServer, balancer.Active && server.State == BalancerServerReport.In,
                    ("balancer", balancer.Id), ("node", balancer.Node), ("server", server.Name), ("state", server.State));
            }
        }
    }

    private static void AddDatabases(MetricsSnapshot snapshot, IReadOnlyList<DatabaseReply> servers)
    {
        foreach (var server in servers)
        {
            var (resource, node) = (("resource", server.Resource), ("node", server.Node));
            snapshot.Add(ClusterMetrics.DatabaseRestart, server.RestartPending.Length > 0, resource, node);
            snapshot.Add(ClusterMetrics.DatabaseKept, server.Kept.Count, resource, node);
            if (server.LagSeconds is { } lag)
            {
                snapshot.Add(ClusterMetrics.DatabaseLag, lag, resource, node);
            }
        }
    }

    private static void AddConditions(MetricsSnapshot snapshot, StatusReply status)
    {
        foreach (var one in (status.Conditions ?? []).DistinctBy(one => one.Key))
        {
            snapshot.Add(
                ClusterMetrics.Condition, 1, ("key", one.Key), ("code", one.Code), ("subject", one.Subject),
                ("severity", one.Severity), ("cause", one.Cause ?? ""), ("accepted", one.Accepted ? "true" : "false"));
        }
    }

    private static void AddVotes(MetricsSnapshot snapshot, ReplicaView view)
    {
        var voters = view.Cib.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member).ToList();
        var expected = voters.Sum(node => node.Votes);
        if (expected > 0)
        {
            snapshot.Add(ClusterMetrics.Votes, expected, ("type", "expected"));
            snapshot.Add(ClusterMetrics.Votes, (expected / 2) + 1, ("type", "needed"));
            snapshot.Add(
                ClusterMetrics.Votes,
                voters.Where(node => IsMember(view, node.Name)).Sum(node => node.Votes),
                ("type", "present"));
        }
    }

    // The CIB also counts a host that is up without its daemon, although it has no vote.
    private static bool IsMember(ReplicaView view, string node) => view.Cib.Status.Find(node) is { IsMember: true }
        && (view.Epoch is not EpochState.Active active || active.Members.Contains(node));

    private static void AddStates(MetricsSnapshot snapshot, Plan plan, ResourceReply resource, string group)
    {
        foreach (var member in resource.Members)
        {
            AddStates(snapshot, plan, member, group);
        }

        if (resource.Members.Count > 0)
        {
            return;
        }

        var instances = resource.On.Count < 2 ? []
            : plan.Resources.FirstOrDefault(one => one.Id == resource.Id)?.Instances ?? [];
        foreach (var node in resource.On.DefaultIfEmpty(""))
        {
            var state = instances.FirstOrDefault(one => one.ActiveOn.Contains(node)) is not { } instance
                ? resource.State
                : plan.Nodes.Any(one => one.Name == node && one.IsUnclean) ? "unknown" : StatusView.StateOf(instance);
            state = state is not ("started" or "promoted") || resource.PromotedOn.Count == 0 ? state
                : resource.PromotedOn.Contains(node) ? "promoted" : "unpromoted";
            snapshot.Add(
                ClusterMetrics.ResourceState, 1, ("resource", resource.Id), ("node", node), ("state", state),
                ("agent", resource.Agent), ("group", group));
        }
    }

    private static void AddPlanned(MetricsSnapshot snapshot, Plan plan, Cib cib)
    {
        var targets = FailoverTargets.Of(cib, plan);
        foreach (var resource in plan.Resources)
        {
            snapshot.Add(ClusterMetrics.ResourceWanted, resource.IsWanted, ("resource", resource.Id));
            if (!resource.IsWanted)
            {
                continue;
            }

            if (resource.Code.Length > 0)
            {
                snapshot.Add(ClusterMetrics.ResourceNotRunning, 1, ("resource", resource.Id), ("code", resource.Code));
            }

            if (targets.GetValueOrDefault(resource.Id) is { } known)
            {
                var spare = FencedFailover.TargetsOf(cib, plan, known).Count;
                snapshot.Add(ClusterMetrics.SpareNodes, spare, ("resource", resource.Id));
            }
        }
    }

    private static IEnumerable<IGrouping<string, double>> FailCounts(NodeState node) => node.Attributes
        .SelectMany(set => set.Values)
        .Where(pair => pair.Name.StartsWith(FailCountPrefix, StringComparison.Ordinal) && pair.Value is not null)
        .GroupBy(pair => pair.Name[FailCountPrefix.Length..].Split('#')[0], pair => NumberOf(pair.Value!));

    private static double NumberOf(string count) =>
        count == "INFINITY" ? double.PositiveInfinity
        : double.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
