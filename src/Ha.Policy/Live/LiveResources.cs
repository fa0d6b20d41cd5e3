using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Live;

/// <summary>Reports a running cluster's primitives from a scheduler run. The instances of a clone are combined under
/// the primitive's configured ID.</summary>
internal static class LiveResources
{
    /// <summary>Returns all primitives in configuration order, followed by those that were removed from the
    /// configuration.</summary>
    /// <param name="run">The finished scheduler run.</param>
    /// <param name="holds">The actions that must wait, and the operations in progress.</param>
    /// <param name="report">Causes and score contributions; null if they were not requested.</param>
    public static ValueList<ResourcePlan> Of(PolicyRun run, LiveHolds holds, SchedulerReport? report)
    {
        var instances = new Dictionary<string, List<PolicyResource>>(StringComparer.Ordinal);
        foreach (var resource in run.All().Where(resource => resource.IsPrimitive))
        {
            if (!instances.TryGetValue(resource.Source.Id, out var list))
            {
                instances.Add(resource.Source.Id, list = []);
            }

            list.Add(resource);
        }

        var order = new List<string>();
        foreach (var resource in run.Cib.Configuration.Resources)
        {
            Visit(resource, order);
        }

        return order.Concat(instances.Keys.Except(order).Order(StringComparer.Ordinal))
            .Where(instances.ContainsKey)
            .Select(id => Of(run, holds, report, id, instances[id]))
            .ToValueList();
    }

    private static void Visit(Resource resource, List<string> order)
    {
        switch (resource)
        {
            case Group group:
                foreach (var member in group.Members)
                {
                    order.Add(member.Id);
                }

                break;
            case Clone clone:
                Visit(clone.Child, order);
                break;
            case Bundle { Child: { } child }:
                Visit(child, order);
                break;
            case Primitive:
                order.Add(resource.Id);
                break;
        }
    }

    private static ResourcePlan Of(
        PolicyRun run, LiveHolds holds, SchedulerReport? report, string id, List<PolicyResource> instances)
    {
        var isCloned = instances[0].Id != id;
        var parts = report is null
            ? []
            : instances.OrderBy(instance => instance.Id.Length).ThenBy(instance => instance.Id, StringComparer.Ordinal)
                .Select(instance => ReportOf(report, instance)).ToList();
        var whole = !isCloned && parts.Count == 1 ? parts[0] : Combine(id, parts);
        var targets = Names(run, node => instances.Exists(instance => instance.AssignedTo == node));
        return WithHolds(whole, holds, instances) with
        {
            IsCloned = isCloned,
            NextAttempt = run.NextAttempts.TryGetValue(id, out var next) ? next : null,
            ActiveOn = Names(run, node => instances.Exists(instance => IsActiveOn(instance, node, holds))),
            PromotedOn = Names(run, node => instances.Exists(instance =>
                instance.Role == Role.Promoted && instance.ActiveOn.Contains(node))),
            FailedOn = Names(run, node => instances.Exists(instance =>
                instance.HasFailed && instance.ActiveOn.Contains(node))),
            AssignedTo = targets.IsEmpty ? null : targets[0],
            Targets = targets,
            IsManaged = instances.TrueForAll(instance => instance.IsManaged || instance.IsBlocked),
            IsBlocked = instances.Exists(instance => instance.IsBlocked),
            IsWanted = !run.Options.IsStopAll
                && instances.Exists(instance => !instance.IsRemoved
                    && ResourceSettings.TargetRole(instance) != Role.Stopped),
            NeedsPromotion = NeedsPromotion(instances[0]),
            InFlight = InFlight(run, holds, instances),
            UnprobedOn = report is null ? [] : Names(run, node => holds.IsUnprobed(instances[0].HistoryId, node)),
            StopAwaits = report is null ? null : AwaitedProbe(holds, instances),
        };
    }

    private static string? AwaitedProbe(LiveHolds holds, List<PolicyResource> instances) => (
        from action in instances.SelectMany(instance => instance.Actions)
        where action is { Task: Tasks.Stop, IsOptional: false, IsRunnable: true }
        from hold in holds.AllOf(action)
        where hold.Why.Code == Cause.WaitsForProbe
        select hold.Why.Text).FirstOrDefault();

    // If a cloned group lacks a node, that explains all of its members better than their colocation with the first.
    private static ResourcePlan ReportOf(SchedulerReport report, PolicyResource instance) =>
        report.Of(instance) is var own && own is { IsWanted: true, ActiveOn.IsEmpty: true }
        && instance is { AssignedTo: null, Parent: { Parent.Clone: not null, Children: [var first, ..] } }
        && report.Of(first) is { Code: Cause.NodeDrained or Cause.NodeOffline } cause
            ? own with { Code = cause.Code, Text = cause.Text, Subject = cause.Subject, Origin = cause.Origin } : own;

    // A virtual router that shares its VRID with routers outside the cluster is a backup while one of those is active.
    private static bool NeedsPromotion(PolicyResource instance) =>
        instance.Top().Clone is { IsPromotable: true, PromotedMax: > 0 } && !ResourceSettings.IsDisabled(instance)
        && !(instance.Agent is { Class: "ha", Type: "virtual-router" }
            && BooleanText.IsTrue(instance.Source.Parameters.EffectiveValue("foreign")));

    // The scheduler counts a migrating resource as active on the target, but it runs on the source until migrate_to
    // ends.
    private static bool IsActiveOn(PolicyResource instance, PolicyNode node, LiveHolds holds) =>
        instance.DanglingMigrations is [var source]
        && holds.InProgress(instance.HistoryId, source.Name) is { Operation: Tasks.MigrateTo }
            ? node == source : instance.ActiveOn.Contains(node);

    // A back-off is the main cause, whatever else the resource waits for.
    private static ResourcePlan WithHolds(ResourcePlan plan, LiveHolds holds, List<PolicyResource> instances)
    {
        foreach (var instance in instances)
        {
            foreach (var action in instance.Actions)
            {
                if (action is { IsOptional: false, IsRunnable: true }
                    && holds.Of(action) is { Code: Cause.Flapping } why)
                {
                    return plan with { Code = why.Code, Text = why.Text, Origin = default };
                }
            }

            if (instance.DanglingMigrations is [var source] && instance is { HasFailed: false, ActiveOn: [var target] }
                && instance.IsManaged && !source.IsUnclean)
            {
                return plan with { Code = Cause.Running, Text = $"it is migrating from {source.Name} to {target.Name}", Subject = null };
            }
        }

        return plan;
    }

    // Combines a clone's instances into one entry, which takes its cause from the first instance that is not running as
    // configured.
    private static ResourcePlan Combine(string id, List<ResourcePlan> parts)
    {
        var first = parts.Find(part => part.Code.Length > 0 && part.IsWanted) ?? parts.FirstOrDefault();
        return first is null
            ? new ResourcePlan { Id = id }
            : first with { Id = id, Role = "", NextRole = "", Instances = parts.ToValueList() };
    }

    private static OperationInFlight? InFlight(PolicyRun run, LiveHolds holds, List<PolicyResource> instances)
    {
        foreach (var node in run.Nodes)
        {
            foreach (var instance in instances)
            {
                if (holds.InProgress(instance.HistoryId, node.Name) is { } entry)
                {
                    return new OperationInFlight(entry.Operation, node.Name);
                }
            }
        }

        return null;
    }

    private static ValueList<string> Names(PolicyRun run, Func<PolicyNode, bool> isIn) =>
        run.Nodes.Where(isIn).Select(node => node.Name).ToValueList();
}
