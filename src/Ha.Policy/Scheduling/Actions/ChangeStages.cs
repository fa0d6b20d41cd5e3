using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>The scheduler stage that compares the operation history with the configuration, and schedules the restarts,
/// reloads, cancellations and cleanups that changes require.</summary>
internal static class ChangeStages
{
    public static void Check(PolicyRun run)
    {
        HistoryEffects.Apply(run);
        var byHistory = Collect(run);
        foreach (var node in run.Nodes)
        {
            if (run.IsLive && node.IsPending)
            {
                // The node has no daemon that could run an action.
                continue;
            }

            foreach (var history in node.State?.History ?? default)
            {
                if (!byHistory.TryGetValue(history.ResourceId, out var resources) || history.Entries.IsEmpty)
                {
                    continue;
                }

                if (!node.IsInMaintenance && !IsUsable(node))
                {
                    continue;
                }

                // Anonymous instances share a history ID. A deletion for another instance would not wait for the stop
                // of the one that runs here.
                var isActive = run.IsLive && resources.Exists(resource => resource.ActiveOn.Contains(node));
                foreach (var resource in resources)
                {
                    if (!isActive || resource.ActiveOn.Contains(node))
                    {
                        CheckOne(run, resource, node, history);
                    }
                }
            }
        }
    }

    /// <summary>Checks for changed parameters that depend on placement, such as the address of a bundle's connection.
    /// Must run after resources are assigned to nodes.</summary>
    public static void CheckDeferred(PolicyRun run)
    {
        foreach (var (resource, node, entry) in run.DeferredChecks)
        {
            CheckAndClearFailures(run, resource, node, entry);
        }

        FailureExpiry.CheckDeferred(run);
    }

    // Clears the fail count if the operation's definition has changed, so that the resource can be retried.
    private static void CheckAndClearFailures(
        PolicyRun run, PolicyResource resource, PolicyNode node, HistoryEntry entry)
    {
        if (CheckEntry(run, resource, node, entry)
            && FailCounts.Of(run, resource, node, isEffective: true, withLaunched: false).Count != 0)
        {
            HistoryCleanup.ClearFailures(run, resource, node, "action definition changed");
        }
    }

    private static bool IsUsable(PolicyNode node) => node.IsOnline && !node.IsUnclean && !node.IsShuttingDown
        && !node.IsStandby;

    private static Dictionary<string, List<PolicyResource>> Collect(PolicyRun run)
    {
        var all = new Dictionary<string, List<PolicyResource>>(StringComparer.Ordinal);
        foreach (var resource in run.All())
        {
            if (!resource.IsPrimitive)
            {
                continue;
            }

            // In a running cluster, a history with an anonymous instance's ID is that of a former unique instance.
            Add(all, resource.HistoryId, resource);
            if (resource.HistoryId != resource.Id && !run.IsLive)
            {
                Add(all, resource.Id, resource);
            }
        }

        return all;
    }

    private static void Add(Dictionary<string, List<PolicyResource>> all, string id, PolicyResource resource)
    {
        if (!all.TryGetValue(id, out var list))
        {
            all[id] = list = [];
        }

        list.Add(resource);
    }

    private static void CheckOne(
        PolicyRun run, PolicyResource resource, PolicyNode node, ResourceHistory history)
    {
        if (resource.IsRemoved)
        {
            if (resource.Top() is not { Kind: ResourceKind.Clone, IsGloballyUnique: false })
            {
                HistoryCleanup.Schedule(run, resource, node, isOptional: false);
            }

            return;
        }

        var isActive = resource.ActiveOn.Contains(node);
        if (HandleAgentChange(run, resource, node, history, isActive))
        {
            HistoryCleanup.Schedule(run, resource, node, isOptional: false);
        }

        if (!isActive)
        {
            return;
        }

        var current = ActiveEntries.Of(history.Entries).Current;
        foreach (var entry in current)
        {
            if (run.ExpiredRecurring.Contains(entry) && current.Any(other =>
                other.OperationKey == entry.OperationKey && !run.ExpiredRecurring.Contains(other)))
            {
                // The recurring operation was rescheduled after this expired failure.
                continue;
            }

            if (entry.Interval > TimeSpan.Zero && (resource.IsInMaintenance || node.IsInMaintenance))
            {
                Cancel(run, resource, node, entry);
            }
            else if (entry.Interval > TimeSpan.Zero
                || entry.Operation is Tasks.Monitor or Tasks.Start or Tasks.Promote or Tasks.MigrateFrom)
            {
                if (BundleAddresses.DependsOnPlacement(run, resource))
                {
                    run.DeferredChecks.Add((resource, node, entry));
                }
                else
                {
                    CheckAndClearFailures(run, resource, node, entry);
                }
            }
            else if (run.IsLive && entry is { Operation: Tasks.Demote, Status: OperationStatus.Done }
                && entry.Digest != OperationDigests.Of(run, resource, Tasks.Demote, 0, node))
            {
                // A demote replaces the start in the history, and keeps the start's digest.
                CheckAndClearFailures(run, resource, node, entry with { Operation = Tasks.Start });
            }
        }
    }

    private static bool HandleAgentChange(
        PolicyRun run, PolicyResource resource, PolicyNode node, ResourceHistory history, bool isActive)
    {
        if (resource.Agent is not { } agent
            || (agent.Class == history.Agent.Class && agent.Type == history.Agent.Type
                && (agent.Provider ?? "") == (history.Agent.Provider ?? "")))
        {
            return false;
        }

        Unfencing.Trigger(run, resource, node, "Device definition changed");
        if (isActive && run.IsLive && resource.Top().Kind == ResourceKind.Clone)
        {
            // A bare stop would skip the demotion, the notifications and the clone's ordering constraints.
            ForceRestart(run, resource, node, Tasks.Start, 0);
        }
        else if (isActive)
        {
            ActionTable.Get(run, resource, Tasks.Stop, node, isOptional: false);
            resource.IsStartPending = true;
            resource.StartPendingOn ??= node;
        }

        return true;
    }

    private static bool CheckEntry(PolicyRun run, PolicyResource resource, PolicyNode node, HistoryEntry entry)
    {
        var interval = (int)Math.Min(entry.Interval.TotalMilliseconds, int.MaxValue);
        if (interval > 0 && OperationDefinitions.Find(resource, entry.Operation, interval) is null)
        {
            if (run.Options.IsCancellingRemoved)
            {
                Cancel(run, resource, node, entry);
            }

            return true;
        }

        var task = OperationDigests.TaskOfParameters(entry.Operation, interval);
        switch (OperationDigests.Compare(run, resource, entry, node))
        {
            case DigestResult.Same:
            case DigestResult.Unknown when run.IsLive:
                // In a running cluster, only operations recorded by an older daemon version lack a digest. Treat them
                // as unchanged.
                return false;
            case DigestResult.NeedsRestart:
                ForceRestart(run, resource, node, task, interval);
                return true;
            default:
                if (interval > 0)
                {
                    Reschedule(run, resource, node, task, interval);
                }
                else if (entry.RestartDigest is not null)
                {
                    Unfencing.Trigger(run, resource, null, "Device parameters changed (reload)");
                    Reload(run, resource, node);
                }
                else
                {
                    ForceRestart(run, resource, node, task, interval);
                }

                return true;
        }
    }

    private static void Cancel(PolicyRun run, PolicyResource resource, PolicyNode node, HistoryEntry entry)
    {
        var cancel = RecurringActions.Cancel(
            run, resource, entry.Operation, (int)entry.Interval.TotalMilliseconds, node);
        cancel.SetMeta("call-id", entry.CallId.ToString(System.Globalization.CultureInfo.InvariantCulture));
        ActionTable.Order(
            run, resource, ActionTable.Key(resource.Id, Tasks.Stop, 0), null, resource, null, cancel,
            OrderKind.Ordered);
    }

    // Creates the action without a node, because the resource has not been assigned yet.
    private static void ForceRestart(
        PolicyRun run, PolicyResource resource, PolicyNode node, string task, int interval)
    {
        var action = ActionTable.Get(
            run, resource, ActionTable.Key(resource.Id, task, interval), task, null, isOptional: false);
        action.Reason = PacemakerReasons.DefinitionChange;
        action.Code = Cause.ParametersChanged;
        Unfencing.Trigger(run, resource, node, "Device parameters changed");
    }

    /// <summary>Marks a recurring action for rescheduling, which replaces the one that is running.</summary>
    public static void Reschedule(
        PolicyRun run, PolicyResource resource, PolicyNode node, string task, int interval)
    {
        var key = ActionTable.Key(resource.Id, task, interval);
        ActionTable.Get(run, resource, key, task, node, isOptional: true).IsRescheduled = true;
    }

    private static void Reload(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        // A reload replaces the record of migrate_from, so it waits for the plan after the migration.
        if (!resource.IsManaged || resource.HasFailed || (run.IsLive && resource.DanglingMigrations.Count > 0))
        {
            return;
        }

        if (resource.IsStartPending)
        {
            // The parameters of the pending start are unknown, so restart instead of reloading.
            ActionTable.Get(run, resource, Tasks.Stop, node, isOptional: false);
            return;
        }

        resource.IsReloading = true;
        var reload = ActionTable.Get(run, resource, Tasks.ReloadAgent, node, isOptional: false);
        reload.Reason = PacemakerReasons.DefinitionChange;
        reload.Code = Cause.ParametersChanged;
        foreach (var task in (ReadOnlySpan<string>)[Tasks.Stop, Tasks.Demote])
        {
            ActionTable.Order(
                run, resource, null, reload, resource, ActionTable.Key(resource.Id, task, 0), null,
                OrderKind.Ordered | OrderKind.ThenCancelsFirst);
        }
    }
}
