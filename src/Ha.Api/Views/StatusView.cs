using System.Globalization;
using Ha.Actors.Membership;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Fencing;
using Ha.Resources.Linux.Cgroups;

namespace Ha.Api.Views;

/// <summary>Builds the <c>ha status</c> reply as a pure function of the committed state, its plan, and what the
/// responding node has observed outside the log.</summary>
internal static class StatusView
{
    public static StatusReply Of(ReplicaView view, Plan plan, long now, LocalFacts? local = null) =>
        BalancerView.With(MemberStatusView.With(OfPlan(view, plan, now, local), view), view.Cib, view.IsActive);

    private static StatusReply OfPlan(ReplicaView view, Plan plan, long now, LocalFacts? local)
    {
        local ??= LocalFacts.None;
        plan = NodeExplanations.AddTo(view, plan, local.Events);
        var cib = view.Cib;
        var coordinator = view.Epoch is EpochState.Active active ? active.Coordinator : "";
        var resources = cib.Configuration.Resources
            .Select(resource => ResourceOf(resource, plan, view, local, now)).ToList();
        var attention = Attention(view, plan).Concat(ResourceNotes.Attention(cib, plan, now)).ToList();
        var nodes = NodesOf(view, plan, coordinator, local)
            .ConvertAll(node => WithSilence(HostNotes.WithRecentFencing(node, cib, now), view));
        return new StatusReply
        {
            Cluster = cib.Configuration.ClusterName,
            State = StateOf(view, resources, attention.Count > 0),
            Node = view.Self,
            Quorate = HealthRules.IsQuorate(view, local),
            Coordinator = coordinator,
            FencingEnabled = cib.Configuration.IsFencingEnabled,
            Revision = cib.Revision,
            Epoch = view.Epoch is EpochState.Active one ? one.Number : 0,
            Attention = attention,
            Nodes = nodes,
            NodesOnline = CountOnline(view, nodes),
            NodesTotal = nodes.Count,
            LostAfterMs = Milliseconds(view.DetectionTime),
            Resources = resources,
            Databases = view.IsActive && DatabaseView.All(cib).SelectMany(
                one => one.Servers()).ToList() is [_, ..] servers
                ? servers : null,
            Transition = view.Epoch is EpochState.Inactive ? "this status may be out of date"
                : plan.IsSettled && plan.Resources.All(resource => resource.InFlight.Length == 0) ? "settled"
                : "in transition",
            Token = TokenOf(view, local),
        };
    }

    private static NodeReply WithSilence(NodeReply node, ReplicaView view) =>
        node with { LongestSilenceMs = Milliseconds(view.SilenceOf(node.Name).Longest) };

    private static long? Milliseconds(TimeSpan time) => time > TimeSpan.Zero ? (long)time.TotalMilliseconds : null;

    // The responding node counts itself even if the committed state predates the start of its daemon.
    private static int CountOnline(ReplicaView view, List<NodeReply> nodes)
    {
        var online = nodes.Where(node => node.State is "online" or "drained" or "maintenance").ToList();
        var countsItself = !view.IsActive || online.Count == 0;
        return nodes.Count(node => online.Contains(node) || (countsItself && node.Name == view.Self));
    }

    /// <summary>Returns a long-poll token that changes whenever the status may have changed.</summary>
    public static string TokenOf(ReplicaView view, LocalFacts? local = null) => view.Epoch switch
    {
        EpochState.Active active => $"{active.Number}-{view.CommitIndex}-{active.Coordinator}",
        EpochState.Inactive inactive => $"0-{view.CommitIndex}-{inactive.Reason}",
        _ => "",
    }
        + string.Concat(view.PeerProblems.Select(problem => $"-{problem.Node}{problem.Kind}{problem.Address}"))
        + (view.UnloggedFencing is [.., var last] ? $"-{last.Id}{last.State}" : "")
        + (view.IsActive ? local?.Results is [.., var failure] ? $"-{failure.ResourceId}" : "" : $"-{view.LinkMembers.Count}-{view.Hosts.Count}-{local?.Results.Sum(one => one.At) ?? 0}-{local?.LostAt.Count ?? 0}");

    /// <summary>Filters a status to the named nodes and resources. An empty list keeps everything.</summary>
    public static StatusReply Filter(StatusReply status, IReadOnlyList<string> names) => names.Count == 0
        ? status
        : status with
        {
            Nodes = [.. status.Nodes.Where(node => names.Contains(node.Name, StringComparer.Ordinal))],
            Resources =
            [
                .. status.Resources.Where(resource => WithMembers(resource).Any(item =>
                    item.On.Prepend(item.Id).Any(name => names.Contains(name, StringComparer.Ordinal)))),
            ],
        };

    /// <summary>Adds the CPU and memory usage of the resources that run on the responding host.</summary>
    public static StatusReply WithUsage(StatusReply status, string host, Func<string, ResourceUsage?> usageOf) =>
        status with { Resources = [.. status.Resources.Select(resource => WithUsage(resource, host, usageOf))] };

    private static ResourceReply WithUsage(ResourceReply resource, string host, Func<string, ResourceUsage?> usageOf) =>
        resource with
        {
            Usage = resource.On.Contains(host, StringComparer.Ordinal) && usageOf(resource.Id) is { } usage
                ? new UsageReply(
                    host, usage.Processes, usage.MemoryBytes, Math.Round(usage.Processor.TotalSeconds, 3),
                    Math.Round(usage.Age.TotalSeconds, 1))
                : null,
            Members = [.. resource.Members.Select(member => WithUsage(member, host, usageOf))],
        };

    /// <summary>Returns an error for the first name that is not in the status, or null if all are known.</summary>
    public static string? UnknownName(StatusReply status, IReadOnlyList<string> names)
    {
        var known = status.Nodes.Select(node => node.Name)
            .Concat(status.Resources.SelectMany(WithMembers).Select(resource => resource.Id))
            .ToList();
        return names.FirstOrDefault(name => !known.Contains(name, StringComparer.Ordinal)) is { } unknown
            ? NameLookup.NotFoundMessage("resource or node", unknown, known)
            : null;
    }

    private static IEnumerable<ResourceReply> WithMembers(ResourceReply resource) =>
        resource.Members.SelectMany(WithMembers).Prepend(resource);

    private static string StateOf(ReplicaView view, List<ResourceReply> resources, bool hasAttention) =>
        resources.Exists(resource => resource.Down) || (view.IsActive && ShutdownRules.IsClusterStopping(view.Cib)
            && resources.Exists(resource => resource is { Kind: not "fencing", On.Count: 0 })) ? "DOWN"
        : !view.IsActive ? "UNKNOWN"
        : hasAttention ? "DEGRADED"
        : "HEALTHY";

    private static IEnumerable<AttentionReply> Attention(ReplicaView view, Plan plan) =>
        AttentionToMembership(view, plan).Concat(AttentionToState(view, plan))
            .Concat(FenceReadinessView.Attention(view.Cib)).Concat(HostNotes.FullDisks(view.Cib))
            .Concat(view.IsActive ? HostNotes.BrokenLinks(view.Cib, view.Self) : [])
            .Concat(AttentionToResources(view.Cib, plan));

    private static IEnumerable<AttentionReply> AttentionToMembership(ReplicaView view, Plan plan)
    {
        foreach (var failed in HealthRules.FailedFencing(view, plan))
        {
            yield return new AttentionReply(
                $"Fencing of {failed.Target} failed: {failed.Error}",
                NodeExplanations.IsInMinority(view) ? ""
                : view.Cib.Status.Find(failed.Target) is { Expected: "down" } && !HealthRules.IsLost(plan, failed.Target)
                    ? $"{failed.Target} has shut down cleanly, so it needs no fencing now. 'ha fence history' shows when the attempt was made."
                : $"Power off {failed.Target}, verify that it is off, then run 'ha node confirm-off {failed.Target}'.");
        }

        // A problem with a peer comes first, because it is usually the cause of the lost quorum.
        foreach (var problem in view.PeerProblems)
        {
            yield return new AttentionReply(problem.Text, "");
        }

        if (view.Epoch is EpochState.Inactive inactive)
        {
            var running = HealthRules.RunningPeers(view);
            var isOnlyCause = running.Count > 0 && !view.Cib.Configuration.Nodes.IsEmpty && view.Cib.Configuration.Nodes
                .All(one => one.Name == view.Self || view.LinkMembers.Contains(one.Name) || running.Contains(one.Name));
            yield return new AttentionReply(
                isOnlyCause
                    ? $"No quorum, because this node cannot connect to {string.Join(" or ", running)} (a blocked port or a different cluster key, as reported above). "
                        + $"Do not confirm {string.Join(" or ", running)} as powered off (ha node confirm-off), because ha is still running there."
                    : inactive.Reason,
                "");
        }
    }

    private static IEnumerable<AttentionReply> AttentionToState(ReplicaView view, Plan plan)
    {
        var cib = view.Cib;
        if (!cib.Configuration.IsFencingEnabled)
        {
            yield return new AttentionReply(
                "Fencing is disabled, so a split brain can corrupt data.", "Set 'fencing-enabled = true' in cluster.conf.");
        }

        if (BooleanText.IsTrue(cib.Configuration.Property(ShutdownRules.StopAllOption)))
        {
            yield return ShutdownRules.IsClusterStopping(cib)
                ? new AttentionReply("No resource may run, because 'ha cluster stop' is running or was interrupted.", "ha cluster stop --cancel")
                : new AttentionReply("No resource may run, because the cluster option stop-all-resources is set.", "Remove stop-all-resources from cluster.conf, and run 'ha apply'.");
        }

        var isPaused = IsInMaintenance(cib);
        if (isPaused)
        {
            yield return new AttentionReply("The cluster is in maintenance mode. Resources are not started, stopped or monitored.", "ha resume");
        }

        // Without an epoch, the committed state of a node that must be fenced may be older than its last join.
        foreach (var node in plan.Nodes.Where(node => !node.IsOnline || node.IsUnclean || node.IsStandby
            || (node.IsMaintenance && !isPaused))
            .ExceptBy(HealthRules.UnloggedFailures(view).Select(record => record.Target), node => node.Name))
        {
            yield return node.Code == Cause.OnFailStandby
                ? new AttentionReply($"{node.Name} is in standby: {node.Reason}", FeasibilityView.CleanupCommand(cib, node.Name))
                : node.IsMaintenance && cib.Status.Find(node.Name) is { IsProcessUp: not true } state
                ? new AttentionReply(
                    $"{(state.IsMember == true ? $"ha is not running on {node.Name}" : $"{node.Name} is offline")}."
                        + (MaintenanceRules.IsInMaintenanceUntilRestart(state) ? " The node's resources are unmanaged until ha is started on it again."
                            : state.Expected == "member" ? " The node will be fenced when maintenance mode ends." : ""),
                    state.IsMember == true ? $"Run 'systemctl start ha' on {node.Name}."
                        : $"Power on {node.Name} or repair its network, and check that ha is running there.")
                : new AttentionReply(
                    $"{node.Name} is {(node.IsMaintenance && !isPaused ? "in maintenance mode" : StateText(node))}{ReasonSuffix(node)}",
                    SuggestedCommand(view, node));
        }

        foreach (var name in plan.Nodes.Where(node => node is { IsOnline: true, IsUnclean: false })
            .Select(node => node.Name).Where(name => IsWithoutFencing(cib, name)))
        {
            yield return new AttentionReply(
                $"{name} cannot be fenced. It has no fence device and has not reported a working watchdog. If it fails, no resource fails over until you confirm that it is powered off.", $"ha check  (on {name})");
        }

        if (cib.Configuration is { IsFencingEnabled: true, Nodes.Count: > 1, Resources.IsEmpty: false }
            && Witnesses.OtherNodes(cib.Configuration).Select(node => node.Name)
                .Where(name => FencingDevices.Attempts(cib.Configuration, name).IsEmpty).ToList() is [_, ..] uncovered)
        {
            yield return new AttentionReply(
                $"No fence device covers {string.Join(", ", uncovered)}. If such a node fails, no resource fails over until you confirm that it is powered off."
                    + (WatchdogPromise.ConfiguredTimeout(cib.Configuration) is not null
                        && !WatchdogPromise.ToleratesOneFailure(WatchdogPromise.VotesOf(cib))
                        ? " Watchdog fencing is off, because the votes are distributed so that the failure of one node can cost quorum." : ""),
                "ha fence targets");
        }
    }

    private static IEnumerable<AttentionReply> AttentionToResources(Cib cib, Plan plan)
    {
        foreach (var resource in RestartRequests.Of(cib.Configuration))
        {
            yield return new AttentionReply($"{resource.Id} is being restarted", "ha events -f");
        }

        foreach (var resource in plan.Resources.Where(resource => resource.Code.Length > 0 && resource.IsWanted
            && resource.Code is not (Cause.MaintenanceCluster or Cause.TargetUnpromoted)
            && (resource.Code is not Cause.Running || resource.InFlight.Split(' ')[0] is "start" or "stop")))
        {
            var change = WhyAnswer.PlannedChange(resource) is { } planned ? $" {planned}" : "";
            yield return new AttentionReply($"{resource.Id}{change}: {resource.Text}", $"ha why {resource.Id}");
        }

        foreach (var resource in HealthRules.UnstoppableResources(cib, plan))
        {
            yield return new AttentionReply(
                $"{resource.Id} should be stopped, but may still be running on {string.Join(", ", resource.ActiveOn)}, and the cluster is not stopping it. "
                    + "Possible causes are a failed stop and maintenance mode; the command ha why shows the actual cause.",
                $"ha why {resource.Id}");
        }

        foreach (var (resource, node) in HealthRules.IgnoredFailures(cib, plan))
        {
            yield return new AttentionReply(
                $"The monitor of {resource} fails on {node}, but the cluster is configured to ignore the failure.", $"ha restart {resource}  (run this to recover {resource})");
        }

        foreach (var (resource, nodes) in HealthRules.WithoutSpareNode(cib, plan))
        {
            yield return new AttentionReply(
                $"{resource} cannot fail over, because earlier failures have banned it from every other online node ({nodes}). Correct the cause, then clear the failure.", $"ha cleanup {resource}");
        }

        foreach (var server in DatabaseView.All(cib).SelectMany(database => database.Servers())
            .Where(server => server.Role == "unknown" && cib.Status.Find(server.Node) is { IsProcessUp: true }))
        {
            yield return new AttentionReply(
                $"{server.Resource} on {server.Node}: the agent has not yet reported whether the database server is a primary or a replica", $"ha why {server.Resource}");
        }

        foreach (var note in AgentNotes.Of(cib))
        {
            yield return new AttentionReply(
                $"{note.ResourceId} on {note.Node}: {note.Text}", $"ha why {note.ResourceId}");
        }
    }

    // True if the node cannot be fenced at present: its only fencing method is its own watchdog, and it has not
    // published that the watchdog is working (see WatchdogPromise).
    private static bool IsWithoutFencing(Cib cib, string node) => WatchdogPromise.IsUsable(cib.Configuration)
        && cib.Status.Find(node) is { Join: "member" } state && WatchdogPromise.Of(state) is null
        && !FencingDevices.Attempts(cib.Configuration, node).Any(devices => !devices.Any(FencingDevices.IsWatchdog));

    private static string StateText(NodePlan node) =>
        NodeState(node) == "drained" ? "drained (in standby)" : NodeState(node);

    private static string ReasonSuffix(NodePlan node) =>
        node.Reason.Length == 0 || node.IsMaintenance || node.IsStandby || node.Reason == $"it is {NodeState(node)}"
            ? ""
            : $": {node.Reason}";

    private static string SuggestedCommand(ReplicaView view, NodePlan node) =>
        NodeExplanations.NeedsStart(view, node) ? $"Power on {node.Name} if it is off, and run 'systemctl start ha' there."
        : node.IsStandby && PatchLock.Of(view.Cib) is { Phase: not PatchPhase.Failed } patch && patch.Node == node.Name
            ? ""
        : node.IsStandby ? $"ha node undrain {node.Name}"
        : node.IsMaintenance && !IsInMaintenance(view.Cib) ? $"ha node maintenance {node.Name} --off"
        : node.IsUnclean ? $"ha why {node.Name}"
        : "";

    /// <summary>True if the whole cluster is in maintenance mode.</summary>
    public static bool IsInMaintenance(Cib cib) =>
        BooleanText.IsTrue(cib.Configuration.Property("maintenance-mode"));

    // Lists the configured nodes or, if none is configured yet, the cluster engine's members.
    private static List<NodeReply> NodesOf(
        ReplicaView view, Plan plan, string coordinator, LocalFacts local) => plan.Nodes.IsEmpty
        ?
        [
            .. view.LinkMembers.Select(name => new NodeReply
            {
                Name = name,
                State = "online",
                Coordinator = name == coordinator,
                Tasks = 0,
                Note = "",
            }),
        ]
        :
        [
            .. plan.Nodes.Select(node => WithVersion(NodeOf(node, plan, coordinator), view)).Select(node =>
                view.IsActive || view.LinkMembers.Contains(node.Name)
                    ? node
                    : node with { State = "unseen", Note = UnseenNote(view, node.Name, local) })
                .Select(node => view.PeerProblems.FirstOrDefault(problem =>
                    problem.Node == node.Name && problem.Kind != PeerProblemKind.LinkDown) is { } problem
                    ? node with { Note = problem.Text } : node),
        ];

    private static string UnseenNote(ReplicaView view, string node, LocalFacts local) => view.Hosts.Contains(node)
        ? NodeExplanations.DaemonDown : $"unreachable from {view.Self}{LostSince(node, local)}";

    private static string LostSince(string node, LocalFacts local) => local.LostAt.TryGetValue(node, out var at)
        ? DateTimeOffset.FromUnixTimeSeconds(at).ToString("' since 'yyyy-MM-dd HH:mm:ss' UTC'", CultureInfo.InvariantCulture)
        : "";

    // Adds the node's ha version. The version also appears in the note column while the nodes run different versions,
    // as during a rolling upgrade.
    private static NodeReply WithVersion(NodeReply node, ReplicaView view)
    {
        var build = NodeBuild.Of(view.Cib.Status.Find(node.Name));
        var isOther = build.Length > 0 && view.Cib.Status.Nodes.Select(NodeBuild.Of)
            .Any(other => other.Length > 0 && other != build);
        return node with { Version = build, Note = isOther && node.Note.Length == 0 ? $"runs ha {build}" : node.Note };
    }

    private static NodeReply NodeOf(NodePlan node, Plan plan, string coordinator) => new()
    {
        Name = node.Name,
        State = NodeState(node),
        Coordinator = node.Name == coordinator,
        Tasks = plan.Resources.Count(resource => resource.ActiveOn.Contains(node.Name)),
        Note = node.IsStandby || node.IsMaintenance ? "" : node.Reason,
    };

    private static string NodeState(NodePlan node) =>
        node.IsUnclean ? "unclean"
        : node.IsPending ? "pending"
        : !node.IsOnline ? "offline"
        : node.IsShuttingDown ? "stopping"
        : node.IsStandby ? "drained"
        : node.IsMaintenance ? "maintenance"
        : "online";

    private static ResourceReply ResourceOf(Resource resource, Plan plan, ReplicaView view, LocalFacts local, long now)
    {
        if (resource is not Primitive primitive)
        {
            IEnumerable<Resource> parts = resource switch
            {
                Group group => group.Members,
                Clone clone => [clone.Child],
                Bundle { Child: { } child } => [child],
                _ => [],
            };
            var members = parts.Select(member => ResourceOf(member, plan, view, local, now)).ToList();
            var states = members.Select(member => member.State).Distinct().ToList();
            return new ResourceReply
            {
                Id = resource.Id,
                Kind = resource is Group ? "group" : resource is Clone ? "clone" : "bundle",
                Agent = "",
                State = states.Count == 1 ? states[0] : "partial",
                On = [.. members.SelectMany(member => member.On).Distinct()],
                PromotedOn = [.. members.SelectMany(member => member.PromotedOn).Distinct()],
                Failures = "",
                Stale = members.Exists(member => member.Stale),
                Down = members.Exists(member => member.Down),
                Members = members,
            };
        }

        var known = plan.Resources.FirstOrDefault(candidate => candidate.Id == primitive.Id);
        known = known is null ? null : HealthRules.WithLocalResults(view, known, local);
        var (cib, state) = (view.Cib, StateOf(known));
        var isUnconfirmed = known is not null && HealthRules.IsUnconfirmed(view, plan, known, local);

        // A stopped fence device is no outage: it is only not monitored, and nodes can still use it.
        var isDown = known is not null && !primitive.IsFencingDevice && HealthRules.IsDown(view, plan, known, local);
        return new ResourceReply
        {
            Id = primitive.Id,
            Kind = primitive.IsFencingDevice ? "fencing" : "primitive",
            Agent = primitive.Agent?.ToString() ?? $"template {primitive.TemplateId}",
            State = isUnconfirmed && state is not ("failed" or "blocked") && (isDown || !view.IsActive)
                ? "unknown" : state,
            Stale = isUnconfirmed || (!view.IsActive && !local.HasStopped(primitive.Id))
                || (known is not null && HealthRules.IsUnmonitored(cib, plan, known)),
            Down = isDown,
            On = [.. known?.PromotedOn ?? [], .. (known?.ActiveOn ?? []).Except(known?.PromotedOn ?? [])],
            PromotedOn = [.. known?.PromotedOn ?? []],
            SinceSeconds = !view.IsActive && local.ResultOf(primitive.Id) is { } result
                ? Math.Max(0, now - result.At) : Since(cib, primitive.Id, known, local, now),
            Failures = Failures(cib, primitive.Id),
            Cause = known is { IsWanted: true } ? known.Code : "",
        };
    }

    /// <summary>Returns the state word of a resource or a clone instance.</summary>
    public static string StateOf(ResourcePlan? resource) => resource switch
    {
        null => "unknown",
        { IsBlocked: true } => "blocked",
        { FailedOn.IsEmpty: false } => "failed",
        { InFlight: var flight } when flight.StartsWith("start", StringComparison.Ordinal) => "starting",
        { InFlight: var flight } when flight.StartsWith("stop", StringComparison.Ordinal) => "stopping",
        { InFlight: var flight } when flight.StartsWith("promote", StringComparison.Ordinal) => "promoting",
        { InFlight: var flight } when flight.StartsWith("demote", StringComparison.Ordinal) => "demoting",
        { PromotedOn.IsEmpty: false } => "promoted",
        { ActiveOn.IsEmpty: false } => "started",
        { InFlight: var flight } when flight.StartsWith("monitor", StringComparison.Ordinal) => "unknown",
        _ => "stopped",
    };

    private static long? Since(Cib cib, string id, ResourcePlan? resource, LocalFacts local, long now)
    {
        var node = resource is { ActiveOn.IsEmpty: false } ? resource.ActiveOn[0] : null;
        var last = cib.Status.Nodes
            .Where(state => node is null || state.Name == node)
            .SelectMany(state => state.HistoryOf(id)?.Entries ?? [])
            .Where(entry => entry.Interval == TimeSpan.Zero && entry.LastChange > 0)
            .Select(entry => entry.Operation == OperationName.Monitor
                ? Math.Min(entry.LastChange, local.ChangedAt(id, entry.OnNode) ?? long.MaxValue) : entry.LastChange)
            .DefaultIfEmpty(0)
            .Max();
        return last == 0 ? null : Math.Max(0, now - last);
    }

    // Lists each node once. A fail count of INFINITY, which a failed start or stop sets, is shown as "failed".
    private static string Failures(Cib cib, string id)
    {
        var failures = (
            from state in cib.Status.Nodes
            let counts = state.Attributes.SelectMany(set => set.Values)
                .Where(pair => pair.Name.StartsWith($"fail-count-{id}#", StringComparison.Ordinal))
                .Select(pair => pair.Value).ToList()
            where counts.Count > 0
            group state.Name by FailCountText(counts) into nodes
            select $"{nodes.Key} on {string.Join(", ", nodes)}").ToList();
        return failures.Count == 0 ? "-" : string.Join("; ", failures);
    }

    private static string FailCountText(List<string?> counts) => counts.Contains("INFINITY") ? "failed"
        : counts.Sum(text => int.TryParse(text, CultureInfo.InvariantCulture, out var count) ? count : 0L)
            .ToString(CultureInfo.InvariantCulture);
}
