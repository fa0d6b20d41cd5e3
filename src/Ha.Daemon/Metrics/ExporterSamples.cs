using Ha.Actors.Replication;
using Ha.Api.CrmTools;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Daemon.Metrics;

/// <summary>Exports cluster metrics under the names of ha_cluster_exporter, so that existing dashboards and alerting
/// rules keep working. Based on its doc/metrics.md. Omits the SBD and DRBD metrics, which have their own exporters, and
/// the corosync ring status, which the daemon does not have.</summary>
internal static class ExporterSamples
{
    private static readonly Metric s_nodes = new(
        "ha_cluster_pacemaker_nodes", "1 if the node has the status named in the 'status' label, otherwise 0");

    private static readonly Metric s_attributes = new("ha_cluster_pacemaker_node_attributes", "Node attributes, as labels; the metric's value is always 1");

    private static readonly Metric s_resources = new(
        "ha_cluster_pacemaker_resources", "1 if the resource has the status named in the 'status' label, otherwise 0");

    private static readonly Metric s_failCounts = new("ha_cluster_pacemaker_fail_count", "Fail count of a resource on a node");

    private static readonly Metric s_thresholds = new(
        "ha_cluster_pacemaker_migration_threshold", "Number of failures after which a resource is banned from a node");

    private static readonly Metric s_constraints = new(
        "ha_cluster_pacemaker_location_constraints", "Score of each location constraint");

    private static readonly Metric s_changed = new(
        "ha_cluster_pacemaker_config_last_change", "Unix time of the last configuration change");

    private static readonly Metric s_fencing = new(
        "ha_cluster_pacemaker_stonith_enabled", "1 if fencing is enabled");

    private static readonly Metric s_maintenance = new(
        "ha_cluster_pacemaker_maintenance_mode_enabled", "1 if the cluster is in maintenance mode");

    private static readonly Metric s_quorate = new("ha_cluster_corosync_quorate", "1 if this node has quorum");
    private static readonly Metric s_votes = new("ha_cluster_corosync_quorum_votes", "Number of quorum votes, by the 'type' label: expected_votes, highest_expected, total_votes (present) or quorum (needed)");
    private static readonly Metric s_memberVotes = new("ha_cluster_corosync_member_votes", "Quorum votes of each cluster node");

    /// <summary>The definitions of all these metrics.</summary>
    public static IReadOnlyList<Metric> All { get; } =
    [
        s_nodes, s_attributes, s_resources, s_failCounts, s_thresholds, s_constraints, s_changed, s_fencing,
        s_maintenance, s_quorate, s_votes, s_memberVotes,
    ];

    /// <summary>Returns the metrics as seen by this node. Without an active epoch, only the quorum metric is
    /// reported.</summary>
    /// <param name="view">The committed state.</param>
    /// <param name="plan">The scheduler's plan for that state.</param>
    /// <param name="changedAt">The time of the last configuration change; null if unknown.</param>
    public static MetricsSnapshot Of(ReplicaView view, Plan plan, DateTimeOffset? changedAt)
    {
        var (snapshot, cib) = (new MetricsSnapshot(), view.Cib);
        snapshot.Add(s_quorate, Ha.Health.Facts.HealthRules.IsQuorate(view));
        if (!view.IsActive)
        {
            return snapshot;
        }

        snapshot.Add(s_fencing, cib.Configuration.IsFencingEnabled);
        snapshot.Add(s_maintenance, Ha.Health.Facts.HealthRules.IsInMaintenance(cib));
        if (changedAt is { } at)
        {
            snapshot.Add(s_changed, at.ToUnixTimeSeconds());
        }

        AddVotes(snapshot, view);
        foreach (var node in plan.Nodes)
        {
            AddNode(snapshot, node, cib);
        }

        var nodesOf = cib.Status.Nodes.SelectMany(state => state.History
                .Select(history => InstanceId.ResourceOf(history.ResourceId)).Distinct().Select(id => (id, state)))
            .ToLookup(pair => pair.id, pair => pair.state, StringComparer.Ordinal);
        foreach (var resource in cib.Configuration.Resources)
        {
            AddResource(snapshot, resource, plan, cib, nodesOf);
        }

        foreach (var location in cib.Configuration.Constraints.OfType<LocationConstraint>())
        {
            if (location is { Resource: { } resource, Node: { } node, Score: { } text }
                && Score.TryParse(text, out var score))
            {
                snapshot.Add(
                    s_constraints, NumberOf(score), ("constraint", location.Id), ("node", node), ("resource", resource),
                    ("role", location.Role?.ToLowerInvariant() ?? ""));
            }
        }

        return snapshot;
    }

    private static double NumberOf(Score score) =>
        score.IsBan ? double.NegativeInfinity : score.IsInfinity ? double.PositiveInfinity : score.Value;

    private static void AddVotes(MetricsSnapshot snapshot, ReplicaView view)
    {
        var voters = view.Cib.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member).ToList();
        var members = voters.Where(node => ClusterTools.IsMember(view.Cib, node.Name)).ToList();
        var expected = voters.Sum(node => node.Votes);
        snapshot.Add(s_votes, expected, ("type", "expected_votes"));
        snapshot.Add(s_votes, expected, ("type", "highest_expected"));
        snapshot.Add(s_votes, members.Sum(node => node.Votes), ("type", "total_votes"));
        snapshot.Add(s_votes, (expected / 2) + 1, ("type", "quorum"));
        foreach (var node in members)
        {
            snapshot.Add(
                s_memberVotes, node.Votes, ("node_id", node.Id), ("node", node.Name), ("local", node.Name == view.Self ? "true" : "false"));
        }
    }

    private static void AddNode(MetricsSnapshot snapshot, NodePlan node, Cib cib)
    {
        var state = cib.Status.Find(node.Name);
        foreach (var (status, isSo) in ((string, bool)[])
        [
            ("online", node.IsOnline), ("standby", node.IsStandby), ("standby_onfail", node.Code == Cause.OnFailStandby),
            ("maintenance", node.IsMaintenance), ("pending", node.IsPending), ("unclean", node.IsUnclean),
            ("shutdown", node.IsShuttingDown), ("expected_up", state?.Expected == "member"),
            ("dc", cib.FindCoordinator()?.Name == node.Name),
        ])
        {
            snapshot.Add(
                s_nodes, isSo, ("node", node.Name), ("type", state?.IsRemote is true ? "remote" : "member"), ("status", status));
        }

        var configured = cib.Configuration.Nodes.FirstOrDefault(found => found.Name == node.Name);
        foreach (var pair in (configured?.Attributes ?? []).Concat(state?.Attributes ?? [])
            .SelectMany(set => set.Values)
            .Where(pair => !pair.Name.StartsWith('#') && !pair.Name.StartsWith("fail-count-", StringComparison.Ordinal)
                && !pair.Name.StartsWith("last-failure-", StringComparison.Ordinal))
            .DistinctBy(pair => pair.Name))
        {
            snapshot.Add(s_attributes, 1, ("node", node.Name), ("name", pair.Name), ("value", pair.Value ?? ""));
        }
    }

    private static void AddResource(
        MetricsSnapshot snapshot, Resource top, Plan plan, Cib cib, ILookup<string, NodeState> nodesOf)
    {
        var all = ResourceTree.Of(top).ToList();
        foreach (var primitive in all.OfType<Primitive>())
        {
            var threshold = MetaAttributes.ThresholdOf(cib.Configuration, primitive.Id)?.Value ?? "INFINITY";
            if (plan.Resources.FirstOrDefault(found => found.Id == primitive.Id) is not { } known)
            {
                continue;
            }

            foreach (var node in known.ActiveOn.DefaultIfEmpty(""))
            {
                AddStates(snapshot, primitive, known, node, (top is Group ? top.Id : "", top is Clone ? top.Id : ""));
            }

            foreach (var state in nodesOf[primitive.Id])
            {
                snapshot.Add(
                    s_thresholds, Score.TryParse(threshold, out var limit) ? limit.Value : 0, ("node", state.Name),
                    ("resource", primitive.Id));
                snapshot.Add(
                    s_failCounts, ClusterSamples.FailCountOf(state, primitive.Id), ("node", state.Name), ("resource", primitive.Id));
            }
        }
    }

    private static void AddStates(
        MetricsSnapshot snapshot, Primitive primitive, ResourcePlan known, string node,
        (string Group, string Clone) whole)
    {
        var role = node.Length == 0 ? "stopped"
            : known.PromotedOn.Contains(node) ? "promoted"
            : known.PromotedOn.IsEmpty ? "started" : "unpromoted";
        foreach (var (status, isSo) in ((string, bool)[])
        [
            ("active", node.Length > 0), ("orphaned", known.Code == Cause.Removed), ("blocked", known.IsBlocked),
            ("failed", known.FailedOn.Contains(node)), ("failure_ignored", false),
        ])
        {
            snapshot.Add(
                s_resources, isSo, ("node", node), ("resource", primitive.Id), ("role", role),
                ("managed", known.IsManaged ? "true" : "false"), ("status", status),
                ("agent", primitive.Agent?.ToString() ?? ""), ("group", whole.Group), ("clone", whole.Clone));
        }
    }
}
