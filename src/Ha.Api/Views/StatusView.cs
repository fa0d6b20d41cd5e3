using System.Globalization;
using Ha.Actors.Fencing;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.Health.Sources;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Resources.Linux.Cgroups;

namespace Ha.Api.Views;

/// <summary>Builds the <c>ha status</c> reply as a pure function of the committed state, its plan, and what the
/// responding node has observed outside the log.</summary>
internal static class StatusView
{
    private static readonly string[] s_worstFirst =
        [RemoteChecks.Unreachable, RemoteChecks.Pending, RemoteChecks.NotVerified, RemoteChecks.Verified];

    public static StatusReply Of(ReplicaView view, Plan plan, long now, LocalFacts? local = null) =>
        Of(new HealthInput(view, plan, now, local ?? LocalFacts.None));

    public static StatusReply Of(HealthInput input) => MemberStatusView.With(OfConfiguredNodes(input), input.View);

    private static StatusReply OfConfiguredNodes(HealthInput input)
    {
        var (view, plan, now, local) = input;
        var cib = view.Cib;
        var coordinator = view.Epoch is EpochState.Active active ? active.Coordinator : "";
        var conditions = Conditions.Of(input);
        var outages = conditions.Where(one => Incidents.IsServiceOutage(one.Kind.Code)).ToLookup(one => one.Subject);
        var proofs = FailoverProof.AllOf(cib.Configuration);
        var resources = cib.Configuration.Resources
            .Select(resource => WithFailover(ResourceOf(resource, input, outages), input, proofs)).ToList();
        var nodes = NodesOf(view, plan, coordinator, local)
            .ConvertAll(node => WithSilence(HostNotes.WithRecentFencing(node, cib, now), view))
            .ConvertAll(node => node with { WebUrl = WebRecords.UrlOf(cib, node.Name) });
        return new StatusReply
        {
            Cluster = cib.Configuration.ClusterName,
            State = Verdict.Of(conditions.Select(one => one.Kind.Severity)),
            Node = view.Self,
            Quorate = HealthRules.IsQuorate(view, local),
            Coordinator = coordinator,
            FencingEnabled = cib.Configuration.IsFencingEnabled,
            Revision = cib.Revision,
            Epoch = view.Epoch is EpochState.Active one ? one.Number : 0,
            Attention =
            [
                .. conditions.Where(one => one.Kind.Severity > Severity.Info)
                    .Select(one => new AttentionReply(one.Text, one.Next)),
            ],
            Conditions = ConditionView.Replies(conditions, cib.Configuration),
            Procedures = ProcedureRules.Of(cib).FindAll(procedure => procedure.IsActive) is [_, ..] procedures
                ? procedures.ConvertAll(procedure => ProcedureRules.ReplyOf(cib, procedure)) : null,
            FeatureLevel = FeatureLevels.Of(cib),
            Balancers = view.IsActive ? BalancerView.OfDirectors(cib) : null,
            Nodes = nodes,
            NodesOnline = CountOnline(view, nodes),
            NodesTotal = nodes.Count,
            LostAfterMs = Milliseconds(view.DetectionTime),
            Split = SplitForecast.Of(view, now) is var (survivor, times) && view.DetectionTime > TimeSpan.Zero
                ? new(survivor, [.. times.Select(one => new HangReply(one.Key, (long)one.Value.TotalMilliseconds))])
                : null,
            Resources = resources,
            Databases = view.IsActive && DatabaseView.All(cib).SelectMany(
                one => one.Servers()).ToList() is [_, ..] servers
                ? servers : null,
            Transition = view.Epoch is EpochState.Inactive ? "this status may be out of date"
                : input.IsSettled ? "settled" : "in transition",
            Token = TokenOf(view, local),
        };
    }

    private static ResourceReply WithFailover(
        ResourceReply resource, HealthInput input, ValueMap<FailoverProof> proofs)
    {
        if (!input.View.IsActive || input.Targets.GetValueOrDefault(resource.Id) is not { } targets)
        {
            return resource;
        }

        var check = CheckOf(input.Cib, targets.Set.Members.FirstOrDefault(one => one.Id == resource.Id));
        var members = resource.Members.Select(member => WithFailover(member, input, proofs)).ToList();
        var proof = proofs.GetValueOrDefault(targets.Set.Tops[0].Id);
        var tested = proof is null ? null : new ProofReply(
            ReplyTime.Of(ClockCorrection.DateOf(input.Cib, proof.At)), proof.ChangesIn(input.Cib, targets.Set));
        return resource with
        {
            CanFailOverTo = FencedFailover.TargetsOf(input.Cib, input.Plan, targets),
            FailoverProved = proof is { HasFailed: false } ? tested : null,
            FailoverTestFailed = proof is { HasFailed: true } ? tested : null,
            NotReadyOn = targets.Obstacles.Count > 0 ? targets.Obstacles.ConvertAll(one => one.Node) : null,
            LocalState = targets.LeftBehind(input.Cib).SelectMany(one => one.Paths).Distinct().ToList() is [_, ..] paths
                ? paths : null,
            Check = check,
            Members = members,
        };
    }

    // The monitor of an OCF or built-in agent may test the service itself. That of the init system never does.
    private static string? CheckOf(Cib cib, Primitive? primitive) => primitive switch
    {
        null => null,
        _ when ServiceEndpoint.Of(cib.Configuration, primitive.Id).ToList() is [var first, ..] endpoints =>
            endpoints.Select(one => RemoteChecks.Of(cib, one).State).MinBy(state => Array.IndexOf(s_worstFirst, state))
                is var worst && first.IsImplied && worst == RemoteChecks.NotVerified ? null : worst,
        _ when CheckAttributes.Of(cib.Configuration).ContainsKey(primitive.Id) => RemoteChecks.NotVerified,
        { Agent: { Class: "ha", Type: "balancer" } } => RemoteChecks.NotVerified,
        { Agent.Class: "systemd" or "service" or "lsb" } => "none",
        _ => null,
    };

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
        + (local is { IsLogQuiet: false } && SettledRules.FollowsOtherRelease(view) ? "-busy" : "")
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

    public static IEnumerable<ResourceReply> WithMembers(ResourceReply resource) =>
        resource.Members.SelectMany(WithMembers).Prepend(resource);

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
        State = NodeExplanations.StateOf(node),
        Coordinator = node.Name == coordinator,
        Tasks = plan.Resources.Count(resource => resource.ActiveOn.Contains(node.Name)),
        Note = node.IsStandby || node.IsMaintenance ? "" : node.Reason,
    };

    private static ResourceReply ResourceOf(Resource resource, HealthInput input, ILookup<string, Condition> outages)
    {
        var (view, plan, now, local) = input;
        if (resource is not Primitive primitive)
        {
            IEnumerable<Resource> parts = resource switch
            {
                Group group => group.Members,
                Clone clone => [clone.Child],
                Bundle { Child: { } child } => [child],
                _ => [],
            };
            var members = parts.Select(member => ResourceOf(member, input, outages)).ToList();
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

        var isDown = outages[primitive.Id].Any(one => one.Kind == ResourceConditions.Down);
        return new ResourceReply
        {
            Id = primitive.Id,
            Kind = primitive.IsFencingDevice ? "fencing" : "primitive",
            Agent = primitive.Agent?.ToString() ?? $"template {primitive.TemplateId}",
            State = isUnconfirmed && state is not ("failed" or "blocked") && (isDown || !view.IsActive)
                ? "unknown" : state,
            Stale = isUnconfirmed || (!view.IsActive && !local.HasStopped(primitive.Id))
                || (known is not null && HealthRules.IsUnmonitored(cib, plan, known)),
            Down = outages.Contains(primitive.Id),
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
        { InFlight.Task: OperationName.Start } => "starting",
        { InFlight.Task: OperationName.Stop } => "stopping",
        { InFlight.Task: OperationName.Promote } => "promoting",
        { InFlight.Task: OperationName.Demote } => "demoting",
        { PromotedOn.IsEmpty: false } => "promoted",
        { ActiveOn.IsEmpty: false } => "started",
        { InFlight.Task: OperationName.Monitor } => "unknown",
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
