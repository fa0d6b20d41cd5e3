using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Live;

/// <summary>Converts a scheduler run into the transition graph that a running cluster executes.</summary>
internal static class LiveGraph
{
    private const string MetaPrefix = "CRM_meta_";
    private const int DefaultTimeoutMs = 20_000;

    public static TransitionGraph Of(PolicyRun run, Status status, List<Synapse> synapses, LiveHolds holds)
    {
        synapses = HandoverOrders.AddTo(RenameOrders.AddTo(RemovalOrders.AddTo(synapses, status), run), run);
        synapses = BalancerOrders.AddTo(synapses, holds);
        var numbers = new Dictionary<PolicyAction, int>(synapses.Count, ReferenceEqualityComparer.Instance);
        foreach (var synapse in synapses)
        {
            numbers.Add(synapse.Action, numbers.Count);
        }

        var attributes = new AttributeBuffer();
        var actions = new GraphAction[synapses.Count];
        for (var place = 0; place < actions.Length; place++)
        {
            var synapse = synapses[place];
            var inputs = new SortedSet<int>();
            foreach (var input in synapse.Inputs)
            {
                if (numbers.TryGetValue(input, out var number))
                {
                    inputs.Add(number);
                }
            }

            var held = holds.AllOf(synapse.Action);
            actions[place] = ActionOf(run, status, synapse.Action, place, attributes) with
            {
                Priority = synapse.Priority,
                Inputs = inputs.ToValueList(),
                Code = synapse.Action.Is(Tasks.Fence) ? Cause.NodeUnclean : synapse.Action.Code,
                Reason = ReasonOf(run, synapse.Action),
                HoldCode = held.Count == 0 ? Cause.None : held[0].Why.Code,
                Hold = held.Count == 0 ? "" : held[0].Why.Text,
                HoldEndsAfter = EndOf(held, numbers),
            };
        }

        return new TransitionGraph
        {
            Actions = [.. actions, .. FenceLoopGuard.Cleanups(run, actions.Length)],
            BatchLimit = Math.Max(0, run.Options.BatchLimit),
            NodeActionLimit = Math.Max(0, run.Options.NodeActionLimit),
            MigrationLimit = run.Options.MigrationLimit,
            FencingTimeout = TimeSpan.FromMilliseconds(run.Options.FencingTimeoutMs),
        };
    }

    private static ValueList<int>? EndOf(List<Hold> holds, Dictionary<PolicyAction, int> numbers)
    {
        if (holds.Count == 0 || holds.Exists(hold => hold.EndsAfter?.All(numbers.ContainsKey) is not true))
        {
            return null;
        }

        return holds.SelectMany(hold => hold.EndsAfter!).Select(action => numbers[action]).ToValueList();
    }

    // Cleared failures lift bans, and deleted history calls for a probe. After a failed promotion, the scheduler only
    // demotes, and during a migration it only completes the migration.
    private static bool NeedsNewPlan(PolicyAction action, PolicyResource resource) => action.Task switch
    {
        Tasks.ClearFailCount or Tasks.Delete or Tasks.LrmDelete => !resource.IsRemoved,
        Tasks.Stop when action.CompletesMigration => true,
        Tasks.Start or Tasks.Stop or Tasks.Demote => resource.NextRoleReason == PacemakerReasons.FailedPromotion,
        _ => false,
    };

    private static string ReasonOf(PolicyRun run, PolicyAction action) =>
        action.Is(Tasks.Fence) && !action.IsPseudo && action.Meta?.GetValueOrDefault("stonith_action") != "on"
            ? NodeCauses.UncleanText(run, action.Node!)
            : action.Reason ?? "";

    private static GraphAction ActionOf(
        PolicyRun run, Status status, PolicyAction action, int number, AttributeBuffer attributes)
    {
        if (action.Is(Tasks.Fence) && !action.IsPseudo)
        {
            var kind = action.Meta?.GetValueOrDefault("stonith_action") ?? run.Options.FencingAction;
            var name = action.Node!.Name;
            return new GraphAction
            {
                Id = number,
                Kind = ActionKind.Fence,
                Task = kind,
                Key = kind == "on" ? $"unfence-{name}" : $"fence-{name}",
                Node = name,
                Timeout = TimeSpan.FromMilliseconds(run.Options.FencingTimeoutMs),
            };
        }

        // Shutdown becomes a pseudo-action: a node that is shutting down leaves by itself once its resources have
        // stopped.
        if (action.IsPseudo || action.Resource is not { } resource || action.Node is not { } node
            || action.Is(Tasks.Shutdown) || IsNeedlessDemotion(action, resource, status, node.Name)
            || IsDemotionOfFormerRouter(action, resource, node))
        {
            return new GraphAction { Id = number, Kind = ActionKind.Pseudo, Task = action.Task, Key = action.Key };
        }

        var isEvent = action.Task is Tasks.Cancel or Tasks.Delete or Tasks.LrmDelete or Tasks.ClearFailCount;
        var known = new GraphAction
        {
            Id = number,
            Kind = isEvent ? ActionKind.Event : ActionKind.Operation,
            Task = action.Task == Tasks.Delete ? Tasks.LrmDelete : action.Task,
            Key = KeyOf(action, resource),
            Node = node.Name,
            ResourceId = resource.HistoryId,
            TopLevelId = resource.Top().Id,
            NeedsNewPlan = NeedsNewPlan(action, resource),
            Agent = resource.Agent,
            Interval = TimeSpan.FromMilliseconds(action.IntervalMs),
        };
        if (isEvent)
        {
            return known;
        }

        GraphAttributes.Fill(run, action, attributes);
        return WithSettings(run, action, resource, node, known, attributes);
    }

    // True if the action would demote an instance of a removed clone that is not promoted on this node. The scheduler
    // sees a removed clone as one resource with one role on all its nodes. Without this check, each plan would demote
    // it on every node until the promoted instance is gone.
    private static bool IsNeedlessDemotion(PolicyAction action, PolicyResource resource, Status status, string node) =>
        resource.IsRemoved && action.Is(Tasks.Demote)
        && status.Find(node)?.History.FirstOrDefault(history => history.ResourceId == resource.HistoryId) is { } own
        && ActivityChecks.Of(own) == Activity.Started
        && !own.Entries.Any(
            entry => entry is { Interval.Ticks: > 0, ExitCode: OcfExit.RunningPromoted or OcfExit.FailedPromoted });

    // Another node would win the VRRP election, and the next plan would demote that one. A stop releases the addresses.
    private static bool IsDemotionOfFormerRouter(PolicyAction action, PolicyResource resource, PolicyNode node) =>
        action.Is(Tasks.Demote)
        && StartedWith.HistoryOf(resource, node)?.Agent is { Class: "ha", Type: "virtual-router" } agent
        && (resource is { IsRemoved: true, Parent: null }
            || (resource.Agent != agent && resource.Top().Kind != ResourceKind.Clone));

    private static GraphAction WithSettings(
        PolicyRun run, PolicyAction action, PolicyResource resource, PolicyNode node, GraphAction known,
        AttributeBuffer attributes)
    {
        var (parameters, meta) = (new List<KeyValuePair<string, string>>(), new List<KeyValuePair<string, string>>());
        foreach (var (name, value) in attributes.Pairs)
        {
            if (name.StartsWith(MetaPrefix, StringComparison.Ordinal))
            {
                meta.Add(KeyValuePair.Create(name[MetaPrefix.Length..], value));
            }
            else
            {
                parameters.Add(KeyValuePair.Create(name, value));
            }
        }

        var started = StartEntryOf(run, action, resource, node);
        if (started?.Digest is { } digest && StartedWith.ParametersOf(run, resource, node, digest) is { } former)
        {
            var present = Parameters.Of(run, resource, node);
            parameters.RemoveAll(pair => present.ContainsKey(pair.Key));
            parameters.AddRange(former);
        }

        if (action.Is(Tasks.ReloadAgent) && resource.Role == Role.Promoted)
        {
            meta.Add(KeyValuePair.Create(Reloads.PromotedMeta, "true"));
        }

        var metaValues = WithFormerTimeout(run, action, node, ValueMap<string>.Of(meta));
        var task = action.Is(Tasks.ReloadAgent) ? Tasks.Start
            : OperationDigests.TaskOfParameters(action.Task, action.IntervalMs);
        return known with
        {
            Timeout = TimeoutsOfAwaitedJobs(action, resource)
                .Append(TimeSpan.FromMilliseconds(Number(metaValues, "timeout", DefaultTimeoutMs))).Max(),
            StartDelay = TimeSpan.FromMilliseconds(Number(metaValues, "start_delay", 0)),
            TargetExitCode = (int)Number(metaValues, "op_target_rc", 0),
            Parameters = ValueMap<string>.Of(parameters),
            Meta = metaValues,
            Digest = started?.Digest ?? OperationDigests.Of(run, resource, task, action.IntervalMs, node),
        };
    }

    // Agents read the timeout too, to decide when to escalate a stop.
    private static ValueMap<string> WithFormerTimeout(
        PolicyRun run, PolicyAction action, PolicyNode node, ValueMap<string> meta)
    {
        var longest = action.Task is not (Tasks.Stop or Tasks.Demote) ? 0
            : StartedWith.FormerTimeouts(run, action.Resource!, node, action.Task)
                .Select(text => ValueText.Milliseconds(text, 0)).DefaultIfEmpty().Max();
        return longest > Number(meta, "timeout", DefaultTimeoutMs)
            ? meta.SetItem("timeout", longest.ToString(CultureInfo.InvariantCulture)) : meta;
    }

    // The probe of a unit waits for a start or stop that an earlier daemon has left running, so it needs as much time.
    private static IEnumerable<TimeSpan> TimeoutsOfAwaitedJobs(PolicyAction action, PolicyResource resource) =>
        action is not { Task: Tasks.Monitor, IntervalMs: 0 } || resource.Agent is not { Class: "systemd" or "service" }
            ? []
            : from task in (string[])[Tasks.Start, Tasks.Stop]
              let text = OperationDefinitions.Find(resource, task, 0)?.Attributes.GetValueOrDefault("timeout")
              select HoconUnits.TryDuration(text ?? "0", "s", out var time).Length == 0 ? time : TimeSpan.Zero;

    // For an action that deals with the resource as it was started, returns the history entry of that start. A
    // migration applies no change, so the target records the old digest, and the next plan reloads or restarts there.
    private static HistoryEntry? StartEntryOf(
        PolicyRun run, PolicyAction action, PolicyResource resource, PolicyNode node) => action.Task switch
        {
            Tasks.Stop or Tasks.Demote => StartedWith.EntryOf(StartedWith.HistoryOf(resource, node)),
            Tasks.MigrateTo or Tasks.MigrateFrom
                when run.FindNode(action.Meta?.GetValueOrDefault("migrate_source") ?? "") is { } source =>
                StartedWith.OutdatedEntryOf(run, resource, source),
            _ => null,
        };

    private static string KeyOf(PolicyAction action, PolicyResource resource)
    {
        if (action.Is(Tasks.Notify))
        {
            var type = action.Meta?.GetValueOrDefault("notify_type") ?? "";
            var operation = action.Meta?.GetValueOrDefault("notify_operation") ?? "";
            return $"{resource.HistoryId}_{type}_notify_{operation}_0";
        }

        return string.Create(
            CultureInfo.InvariantCulture,
            $"{resource.HistoryId}_{action.CancelledTask ?? action.Task}_{action.IntervalMs}");
    }

    private static long Number(ValueMap<string> meta, string name, long otherwise) =>
        meta.TryGetValue(name, out var text)
        && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : otherwise;
}
