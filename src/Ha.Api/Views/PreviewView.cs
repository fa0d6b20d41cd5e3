using System.Text;
using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Policy.Live;

namespace Ha.Api.Views;

/// <summary>The predicted effect of a change.</summary>
/// <param name="Reply">The planned actions, for output.</param>
/// <param name="Refusal">Why the change would be rejected; empty if it is valid.</param>
/// <param name="Touched">The resources that would be stopped, demoted or moved.</param>
internal sealed record Preview(PlanReply Reply, string Refusal, IReadOnlyList<string> Touched)
{
    /// <summary>True if any resource would be stopped or demoted, including one that the change names.</summary>
    public bool Stops { get; init; }

    /// <summary>Returns the affected resources that are not in the allowed set, sorted.</summary>
    public IReadOnlyList<string> Disturbed(HashSet<string> allowed) =>
        [.. Touched.Where(id => !allowed.Contains(id)).Distinct().Order(StringComparer.Ordinal)];
}

/// <summary>Previews a change by applying it to a copy of the CIB and running the scheduler, with the same code that
/// the cluster uses.</summary>
internal static class PreviewView
{
    private const string ProbeWarning = " This preview assumes that no resource changed its state during maintenance. When maintenance mode ends, the cluster probes the resources, and may then take other actions.";

    public static Preview Of(Cib cib, CibChange change, long now)
    {
        cib = PolicyEngine.BaseOfPreview(cib, change);
        var recorded = NewResources.Record(cib, change) is { } added ? CibChanges.Apply(cib, added).Cib : cib;
        var applied = MemberRoles.Apply(recorded, change);

        // What is already planned happens without the change, unless it waits for the confirmation.
        var planned = change is CibChange.ConfirmOff
            ? [] : PolicyEngine.Plan(cib, now, withReasons: false).Graph.Actions;
        var isRestart = change is CibChange.SetMeta { Name: RestartRequests.Attribute, Value: not null };
        var after = change is CibChange.Cleanup ? WithProbeResults(cib, applied.Cib)
            : EndsMaintenance(change) ? RenamedResources.WithoutProbesOfNewNames(applied.Cib) : applied.Cib;
        var plan = isRestart ? PolicyEngine.Plan(after, now) : PingPreview.Plan(after, now);
        var members = TopLevelParents(cib.Configuration);
        var removed = IdsOf(cib).Except(IdsOf(applied.Cib)).ToHashSet(StringComparer.Ordinal);
        var fenced = FencedOnResume(cib, change, now);
        var actions = fenced.Select(node => $"fence {node}     {WhyFenced(cib, node)}").ToList();
        var (touched, restarts) = (new List<string>(), new List<string>());
        foreach (var action in InOrder(plan.Graph).Where(action =>
            action.Interval == TimeSpan.Zero && action.Task != OperationName.Monitor && IsRealAction(action)
            && !(action.Task is "delete" or "lrm_delete" && removed.Contains(InstanceId.ResourceOf(action.ResourceId)))
            && !planned.Any(other => other.Key == action.Key && other.Node == action.Node)))
        {
            var task = action.Kind == ActionKind.Fence && change is CibChange.RequestFencing { Record: var record }
                && record.Target == action.Node ? record.Action : action.Task;
            actions.Add(StepView.Phrase(task, action.ResourceId, action.Node, 0)
                + (action.Reason.Length > 0 && !isRestart ? $"     {ReasonOf(plan, action)}" : ""));
            if (isRestart && action.Task == OperationName.Stop)
            {
                restarts.Insert(0, StepView.Phrase(OperationName.Start, action.ResourceId, action.Node, 0));
            }

            // Moving a fence device does not disrupt any service.
            if (action.Task is OperationName.Stop or OperationName.Demote && action.Agent is not { IsFencing: true })
            {
                touched.Add(members.GetValueOrDefault(InstanceId.ResourceOf(action.ResourceId)) ?? action.ResourceId);
            }
        }

        return new Preview(
            new PlanReply
            {
                Changes = [],
                Actions = [.. actions, .. restarts],
                Summary = QuorumLoss(cib, change) ?? (fenced.Count > 0 ? $"{string.Join(", ", fenced)} would be fenced."
                    : actions.Count == 0 ? "Nothing would be started, stopped or moved."
                    : SummaryOf(plan.Graph, restarts.Count))
                    + (EndsMaintenance(change) ? ProbeWarning : "") + LaterStarts(plan),
                Revision = applied.Cib.Revision,
            },
            MaskedValues.Refusal(cib.Configuration, change) ?? applied.Refusal,
            WithoutNamedParent(touched, change, cib)) { Stops = touched.Count > 0 };
    }

    // The starts that follow the clearing of failures or history are only in the next plan.
    private static string LaterStarts(Plan plan) => plan.Resources
        .Where(one => one is { IsWanted: true, Targets.IsEmpty: true } && plan.Graph.Actions.Any(action =>
            action is { Kind: ActionKind.Event, NeedsNewPlan: true }
            && InstanceId.ResourceOf(action.ResourceId) == one.Id))
        .Select(one => one.Id).ToList() is [_, ..] ids
        ? $" However, this preview covers only the first step, which clears old operation results of {string.Join(", ", ids)}. After that, the cluster tries again to start {string.Join(", ", ids)}." : "";

    private static bool EndsMaintenance(CibChange change) => change switch
    {
        CibChange.SetProperty { Name: MaintenanceRules.Option } set => !BooleanText.IsTrue(set.Value),
        CibChange.SetMeta { Name: "maintenance" } set => !BooleanText.IsTrue(set.Value),
        CibChange.SetAttribute { Name: AttributeName.Maintenance } set => !BooleanText.IsTrue(set.Value),
        _ => false,
    };

    /// <summary>Returns the nodes that would be fenced because the change ends maintenance mode. This includes a node
    /// whose daemon stopped just now, which the scheduler still gives time to restart.</summary>
    public static List<string> FencedOnResume(Cib cib, CibChange change, long now, bool includesFiles = false)
    {
        IEnumerable<string> Fenced(Cib state) =>
            PolicyEngine.Plan(state, now + PolicyEngine.DaemonGraceSeconds, withReasons: false).Graph.Actions
                .Where(action => action.Kind == ActionKind.Fence).Select(action => action.Node);

        return change is CibChange.SetProperty { Name: MaintenanceRules.Option } or CibChange.SetMeta { Name: "maintenance" }
            or CibChange.SetAttribute { Name: AttributeName.Maintenance }
            || (includesFiles && change is CibChange.SetConfiguration)
            ? [.. Fenced(CibChanges.Apply(cib, change).Cib).Except(Fenced(cib))] : [];
    }

    /// <summary>Returns a warning if manual fencing would leave less than half of the votes online, or null.</summary>
    public static string? QuorumLoss(Cib cib, CibChange change) =>
        change is CibChange.RequestFencing { Record.Target: var target } && LosesQuorumWithout(cib, target)
            ? $"Without {target}, the remaining nodes lose quorum. They start nothing and, by default, stop all resources until another node returns."
            : null;

    /// <summary>Returns true if less than half of the votes would be online without the node.</summary>
    public static bool LosesQuorumWithout(Cib cib, string name) =>
        cib.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member).Sum(node =>
            node.Name != name && cib.Status.Find(node.Name) is { IsProcessUp: true } ? node.Votes : -node.Votes) < 0;

    /// <summary>Returns the resources that a drain would stop because no other node can run them.</summary>
    public static List<string> StoppedByDrain(Cib cib, CibChange change, long now) =>
        change is not CibChange.SetAttribute { Name: AttributeName.Standby, Value: not null } drain ? [] :
        [
            .. PolicyEngine.Plan(CibChanges.Apply(cib, change).Cib, now).Resources
                .Where(one => one.IsWanted && HealthRules.IsPartlyManaged(one) && one.ActiveOn.Contains(drain.Node)
                    && (one.Targets.IsEmpty || (one.NeedsPromotion && one.PromotedOn.Contains(drain.Node)
                        && one.Instances.All(instance => instance.NextRole != "Promoted"))))
                .Select(one => one.Id)
                .Except(cib.Configuration.Resources.Where(one => one is Primitive { IsFencingDevice: true })
                    .Select(one => one.Id)),
        ];

    /// <summary>Returns the reason for one of the nodes of <see cref="FencedOnResume"/>.</summary>
    public static string WhyFenced(Cib cib, string node) => cib.Status.Find(node) switch
    {
        { IsMember: true, IsProcessUp: true } => "a resource operation failed on that node",
        { IsMember: true } => "ha is not running on that node; to avoid the fencing, first run 'systemctl start ha' on that host",
        _ => "it is unreachable",
    };

    // Prefers the explanation of 'ha why' to the graph's reason, which is a short label such as "node availability".
    private static string ReasonOf(Plan plan, GraphAction action)
    {
        var id = InstanceId.ResourceOf(action.ResourceId);
        return plan.Resources.Where(resource => resource.Id == id)
            .SelectMany(resource => resource.Instances.Prepend(resource))
            .SelectMany(resource => resource.Steps)
            .FirstOrDefault(step => step.Task == action.Task && step.Node == action.Node && step.Why.Text.Length > 0)
            ?.Why.Text ?? action.Reason;
    }

    /// <summary>Previews a manual confirmation on a node without quorum, whose CIB still shows the target as a
    /// member. The outcome is certain only if one other member is left, which is then this node, and if that has half
    /// of the votes.</summary>
    public static PlanReply OfConfirmationWithoutQuorum(Cib cib, CibChange.ConfirmOff off, long now)
    {
        if (cib.Status.Nodes.Where(node => node.IsMember == true && node.Name != off.Node).ToList() is not [var left]
            || cib.Configuration.Nodes.Sum(node => node.Name == left.Name ? node.Votes : -node.Votes) < 0)
        {
            return new PlanReply
            {
                Changes = [],
                Actions = [],
                Summary = "This node has no quorum, so it cannot predict which resources would start.",
                Revision = cib.Revision,
            };
        }

        return Of(
            cib,
            new CibChange.StartEpoch(
                0, [new EpochMember(left.Name, left.Incarnation)], [left.Name], left.Name, [off.Node], now),
            now).Reply;
    }

    private static string SummaryOf(TransitionGraph graph, int laterStarts)
    {
        int Count(string task) => graph.Actions.Count(action => action.Task == task && IsRealAction(action));

        // The stop on the source is part of a migration.
        var migrations = Count(OperationName.MigrateFrom);
        (int Count, string Name)[] others =
        [
            (migrations, "live migration"), (Count(OperationName.Demote), "demotion"),
            (Count(OperationName.Promote), "promotion"), (Count(OperationName.ReloadAgent), "reload"),
        ];
        static string Counted(int count, string name) => $"{count} {name}{(count == 1 ? "" : "s")}";
        return $"{Counted(Count(OperationName.Stop) - migrations, "stop")}, {Counted(Count(OperationName.Start) + laterStarts, "start")}"
            + $"{string.Concat(others.Where(one => one.Count > 0).Select(one => $", {Counted(one.Count, one.Name)}"))}.";
    }

    // A cleanup deletes history, and the cluster probes before it acts. Predict that the probes find what was known.
    private static Cib WithProbeResults(Cib before, Cib after) => after with
    {
        Status = after.Status with
        {
            Nodes = after.Status.Nodes.Select(state => state with
            {
                History = state.History.AddRange(before.Status.Find(state.Name)!.History
                    .Where(old => state.History.All(kept => kept.ResourceId != old.ResourceId)).Select(Probed)),
            }).ToValueList(),
        },
    };

    private static ResourceHistory Probed(ResourceHistory history)
    {
        var last = history.Entries.Where(entry => entry.Interval == TimeSpan.Zero).MaxBy(entry => entry.CallId);
        var exitCode = ActivityChecks.Of(history) switch
        {
            Activity.Promoted => OcfExit.RunningPromoted,
            Activity.Stopped => OcfExit.NotRunning,
            Activity.Unknown when last?.Operation is null or OperationName.Start
                or OperationName.Monitor => OcfExit.NotRunning,
            _ => 0,
        };
        var probe = new HistoryEntry
        {
            Id = $"{history.ResourceId}_last_0", Operation = OperationName.Monitor, CallId = 1, ExitCode = exitCode,
            TransitionKey = $"0:0:{OcfExit.NotRunning}:preview",
        };
        return history with { Entries = [probe] };
    }

    // Removes from the list the group or clone that contains the resource named in the change. A command that names a
    // member is allowed to disrupt its parent.
    private static IReadOnlyList<string> WithoutNamedParent(List<string> touched, CibChange change, Cib cib)
    {
        var named = change switch
        {
            CibChange.RequestMove move => move.ResourceId,
            CibChange.SetMeta set => set.ResourceId,
            CibChange.Cleanup cleanup => cleanup.ResourceId ?? "",
            _ => "",
        };
        var whole = TopLevelParents(cib.Configuration).GetValueOrDefault(named, named);
        return [.. touched.Where(id => id != whole)];
    }

    // Maps each primitive to the top-level group, clone or bundle that contains it.
    private static Dictionary<string, string> TopLevelParents(Configuration configuration) => configuration.Resources
        .Where(resource => resource is not Primitive)
        .SelectMany(whole => ResourceTree.Of(whole).OfType<Primitive>().Select(part => (part.Id, Whole: whole.Id)))
        .DistinctBy(pair => pair.Id)
        .ToDictionary(pair => pair.Id, pair => pair.Whole, StringComparer.Ordinal);

    private static IEnumerable<string> IdsOf(Cib cib) =>
        cib.Configuration.Resources.SelectMany(ResourceTree.Of).Select(one => one.Id);

    // True for actions with a real effect, which excludes pseudo-actions and clone notifications.
    private static bool IsRealAction(GraphAction action) =>
        action.Kind != ActionKind.Pseudo && action.Task != OperationName.Notify;

    // Sorts the actions into execution order, with dependencies first.
    private static IEnumerable<GraphAction> InOrder(TransitionGraph graph)
    {
        var depths = new int[graph.Actions.Count];
        for (var pass = 0; pass < depths.Length; pass++)
        {
            var hasChanged = false;
            foreach (var action in graph.Actions)
            {
                foreach (var input in action.Inputs)
                {
                    hasChanged |= depths[action.Id] <= depths[input];
                    depths[action.Id] = Math.Max(depths[action.Id], depths[input] + 1);
                }
            }

            if (!hasChanged)
            {
                break;
            }
        }

        return graph.Actions.OrderBy(action => depths[action.Id]).ThenBy(action => action.Key, StringComparer.Ordinal);
    }
}
