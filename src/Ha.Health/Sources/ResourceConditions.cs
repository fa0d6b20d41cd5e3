using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Policy.Live;

namespace Ha.Health.Sources;

/// <summary>Resources that do not run as configured.</summary>
internal static class ResourceConditions
{
    public static readonly ConditionKind Down = new(
        "resource-down", Severity.Critical, "A resource should run, and serves no clients.",
        "Run `ha why NAME`, correct the failure that it names, and run `ha cleanup`.");

    public static readonly ConditionKind Degraded = new(
        "resource-degraded", Severity.Warning, "A resource or fence device does not run as configured, but causes no outage.",
        "Run `ha why NAME`.");

    public static readonly ConditionKind Restarting = new(
        "resource-restarting", Severity.Warning, "A requested restart is in progress.",
        "Wait.");

    public static readonly ConditionKind NotStopped = new(
        "resource-not-stopped", Severity.Warning, "A disabled or removed resource may still run.",
        "Look for a failed stop or for maintenance mode with `ha why NAME`.");

    public static readonly ConditionKind Unstable = new(
        "resource-unstable", Severity.Warning, "A resource runs again after several failures in a row.",
        "Look for the cause in the service's log.");

    public static readonly ConditionKind FailureIgnored = new(
        "failure-ignored", Severity.Warning, "A monitor fails, and the configuration ignores that.",
        "Repair or restart the resource.");

    public static readonly ConditionKind AgentWarning = new(
        "agent-warning", Severity.Warning, "An agent reports a problem of a running resource.",
        "Follow the text.");

    public static IEnumerable<Condition> Of(HealthInput input) =>
    [
        .. RestartRequests.Of(input.Cib.Configuration)
            .Select(one => Restarting.Of(one.Id, $"{one.Id} is being restarted", "ha events -f")),
        .. NotAsConfigured(input),
        .. StillRunning(input.Cib, input.Plan),
        .. from kept in input.Plan.Resources
           where !kept.RunsWithout.IsEmpty
           let missing = CauseText.Join(kept.RunsWithout)
           select Degraded.Of(
               kept.Id,
               $"{kept.Id} keeps running without the newly added {missing}, which can run on no node. Until that changes, {kept.Id} cannot restart or fail over.",
               $"ha why {kept.RunsWithout[0]}") with { Part = kept.RunsWithout[0] },
        .. AfterFailures(input.Cib, input.Plan, input.Now),
        .. from note in AgentNotes.Of(input.Cib)
           let id = note.ResourceId
           select AgentWarning.Of(id, $"{id} on {note.Node}: {note.Text}", $"ha why {id}").CausedBy(KeysOf(id))
               .CausedBy(DatabaseConditions.WritesBlocked.KeyOf(id), DatabaseConditions.ReadOnly.KeyOf(id))
               with { Part = note.Node },
    ];

    /// <summary>Returns the keys of the conditions that say that a resource does not run as configured.</summary>
    public static IEnumerable<string> KeysOf(string resource) => [Down.KeyOf(resource), Degraded.KeyOf(resource)];

    /// <summary>Returns the action that the resource's cause is the reason for, such as "will be restarted". Returns
    /// null if the cause explains the present state.</summary>
    public static string? PlannedChange(ResourcePlan resource)
    {
        if (resource is not { ActiveOn: [var node], FailedOn.IsEmpty: true, Instances.IsEmpty: true }
            || resource.Code is Cause.Running or Cause.WaitsForFencing or Cause.NodeUnclean)
        {
            return null;
        }

        var steps = resource.Steps.Where(step => step.CanRun).ToList();
        var start = steps.Find(step => step.Task is OperationName.Start or OperationName.MigrateFrom);
        bool IsCauseOf(string task) => steps.Exists(step => step.Task == task && step.Why.Text == resource.Text);
        return IsCauseOf(OperationName.Stop)
            ? start is null ? "will be stopped" : start.Node == node ? "will be restarted" : $"will move to {start.Node}"
            : IsCauseOf(OperationName.ReloadAgent) ? "will be reloaded"
            : null;
    }

    private static IEnumerable<Condition> NotAsConfigured(HealthInput input)
    {
        // A stopped fence device is no outage: it is only not monitored, and nodes can still use it.
        var services = input.Cib.Configuration.Resources.SelectMany(ResourceTree.Of)
            .Where(one => one is Primitive { IsFencingDevice: false }).Select(one => one.Id).ToHashSet();
        var causes = new Lazy<ResourceCauseKeys>(() => new ResourceCauseKeys(input));
        var failures = new Lazy<ILookup<string, string>>(
            () => FailCounts.Of(input.Cib).ToLookup(one => one.Resource, one => one.Node));
        var reported = new Lazy<ValueList<ConditionRecord>>(() => ConditionRecord.AllOf(input.Cib.Configuration));
        foreach (var planned in input.Plan.Resources)
        {
            var (id, resource) = (planned.Id, HealthRules.WithLocalResults(input.View, planned, input.Local));
            var isDown = services.Contains(id) && HealthRules.IsDown(input.View, input.Plan, resource, input.Local);
            if (!isDown && !HasProblem(planned))
            {
                continue;
            }

            var awaited = AwaitedProbe(input, resource, isDown);
            var change = HasProblem(planned) && awaited is null ? PlannedChange(planned) : null;
            var outage = !isDown ? null
                : awaited is not null || MayRunOutOfReach(input, resource) ? "may be down" : "is down";
            var state = string.Join(" and ", new[] { outage, change }.OfType<string>());
            var reason = awaited ?? PendingPromotion(planned)
                ?? (planned.Text.Length > 0 ? planned.Text : UnplannedReason(input, resource));
            var failedOn = isDown ? failures.Value[id].Distinct().ToValueList() : [];
            state += failedOn.Count > 1 ? $" after failures on {CauseText.Join(failedOn)}" : "";
            var failure = failedOn.IsEmpty ? null
                : RecentFailure.Of(input.Cib, id, failedOn, reported.Value, input.Now);
            reason = WithFailure(input, planned, reason, failure, failedOn);
            var condition = (isDown ? Down : Degraded).Of(id, $"{$"{id} {state}".TrimEnd()}: {reason}", $"ha why {id}");
            yield return condition.CausedBy(causes.Value.Of(planned)) with
            {
                Trigger = failure is null ? null : $"{id}@{failure.Node}",
                FailedAt = failure?.At ?? 0,
                IsProbing = isDown && MayBeFoundRunning(resource),
            };
        }
    }

    private static bool MayBeFoundRunning(ResourcePlan resource) =>
        resource is { UnprobedOn.IsEmpty: false, FailedOn.IsEmpty: true }
        && (resource.ActiveOn.IsEmpty || HealthRules.LacksPromotion(resource));

    // Until a restarted daemon has probed a primary, the plan promotes another instance and moves what depends on it.
    // Those actions wait for the probe, and its result usually cancels them.
    private static string? AwaitedProbe(HealthInput input, ResourcePlan resource, bool isDown)
    {
        if (!input.View.IsActive || !resource.FailedOn.IsEmpty)
        {
            return null;
        }

        if (!isDown)
        {
            return resource.StopAwaits;
        }

        return MayBeFoundRunning(resource)
            ? $"its state on {CauseText.Join(resource.UnprobedOn)} is not known yet (waiting for a probe there)" : null;
    }

    // The scheduler's cause only says why that instance was chosen.
    private static string? PendingPromotion(ResourcePlan resource) => resource switch
    {
        { Code: not Cause.PromotionScore } => null,
        { InFlight: { Task: OperationName.Promote } own } => $"it is being promoted on {own.Node}",
        _ when resource.Steps.FirstOrDefault(step => step.Task == OperationName.Promote) is { Node: var node } =>
            resource.InFlight is { } first
                ? $"it will be promoted on {node} when the {first.Task} operation on {first.Node} has ended"
                : $"it is about to be promoted on {node}",
        _ => null,
    };

    private static string WithFailure(
        HealthInput input, ResourcePlan planned, string reason, RecentFailure? failure, ValueList<string> failedOn)
    {
        if (planned.NextAttempt is var (node, at))
        {
            return RetryText(input, planned.Id, node, at);
        }

        if (EarlierFailure(input.Cib, planned.Id, planned.Targets.Intersect(failedOn)) is [_, ..] earlier)
        {
            return reason + earlier;
        }

        var isRecovering = planned.Code is Cause.None or Cause.Running or Cause.WaitsFor or Cause.PromotionScore
            || planned.InFlight != null;
        return failure is not null && isRecovering ? $"on {failure.Node}, {failure.Reason}. Now {reason}" : reason;
    }

    /// <summary>Returns a sentence to append during a new attempt, whose plan omits why the last one failed.</summary>
    internal static string EarlierFailure(Cib cib, string id, IEnumerable<string> nodes) => (
        from node in nodes
        let failure = ActivityChecks.LastFailure(cib.Status.Find(node)?.HistoryOf(id))
        where failure is { Operation: OperationName.Start or OperationName.Promote, ExitReason: not "" }
        select $". The last attempt on {node} failed: {failure.ExitReason}").FirstOrDefault("");

    private static string RetryText(HealthInput input, string id, string node, long at)
    {
        var failure = ActivityChecks.LastFailure(input.Cib.Status.Find(node)?.HistoryOf(id));
        var cause = failure?.ExitReason is [_, ..] reason ? reason : $"its {failure?.Operation} operation failed";
        return $"{cause}. The next attempt is on {node} in {Math.Max(0, at - input.Now)} s. To retry now, run 'ha cleanup {id}'";
    }

    private static bool HasProblem(ResourcePlan resource) => resource.IsWanted && resource.Code switch
    {
        Cause.None or Cause.MaintenanceCluster or Cause.TargetUnpromoted => false,
        Cause.Running => resource.InFlight?.Task is OperationName.Start or OperationName.Stop,
        _ => true,
    };

    // A failed fencing is no evidence that the node has stopped serving its clients.
    private static bool MayRunOutOfReach(HealthInput input, ResourcePlan resource) =>
        resource is { ActiveOn: [var node], FailedOn.IsEmpty: true } && !input.View.IsActive
        && !NodeExplanations.IsConnected(input.View, node) && input.View.SilenceOf(node).ReportedOffBy.Length == 0;

    // Explains an outage that the scheduler does not know about.
    private static string UnplannedReason(HealthInput input, ResourcePlan resource) => resource switch
    {
        { FailedOn.IsEmpty: false } => $"it has failed on {CauseText.Join(resource.FailedOn)}",
        _ when input.Local.HasStopped(resource.Id) => $"{input.View.Self} stopped it while it had no quorum",
        { ActiveOn.IsEmpty: true } => "it runs on no node",
        _ when HealthRules.LacksPromotion(resource) => "none of its instances is promoted",
        { ActiveOn: [var node] } when !input.View.IsActive && !NodeExplanations.IsConnected(input.View, node) =>
            $"its node {node} is unreachable",
        _ => $"it was started on {CauseText.Join(resource.ActiveOn)}, but is not known to serve clients",
    };

    private static IEnumerable<Condition> StillRunning(Cib cib, Plan plan)
    {
        if (!HealthRules.IsInMaintenance(cib))
        {
            return HealthRules.UnstoppableResources(cib, plan).Select(one => NotStopped.Of(
                one.Id,
                $"{one.Id} should be stopped, but may still be running on {string.Join(", ", one.ActiveOn)}, and the cluster is not stopping it. "
                    + "Possible causes are a failed stop and maintenance mode; the command ha why shows the actual cause.",
                $"ha why {one.Id}"));
        }

        var configured = cib.Configuration.Resources.SelectMany(ResourceTree.Of).Select(one => one.Id).ToHashSet();
        var removed = plan.Resources.Where(one => !one.ActiveOn.IsEmpty && !configured.Contains(one.Id));
        return removed.Select(one => NotStopped.Of(
            one.Id,
            $"{one.Id} was removed from the configuration, but still runs on {string.Join(", ", one.ActiveOn)}. It will be stopped when maintenance mode ends.",
            $"ha why {one.Id}"));
    }

    private static IEnumerable<Condition> AfterFailures(Cib cib, Plan plan, long now) =>
    [
        .. from failed in HealthRules.IgnoredFailures(cib, plan)
           let id = failed.Resource
           select FailureIgnored.Of(
               id, $"The monitor of {id} fails on {failed.Node}, but the cluster is configured to ignore the failure.",
               $"ha restart {id}  (run this to recover {id})") with { Part = failed.Node },
        .. from failed in FailureStreaks.RecentlyRestarted(cib, now).Distinct()
           join resource in plan.Resources on failed.Resource equals resource.Id
           where resource.ActiveOn.Except(resource.FailedOn).Contains(failed.Node)
               && resource.InFlight?.Task is not (OperationName.Start or OperationName.Stop)
           select Unstable.Of(
               resource.Id,
               $"{resource.Id} is running again on {failed.Node}, but is unstable. It has just failed there {failed.Count} times in a row.",
               $"ha why {resource.Id}"),
    ];
}
