using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Policy.Scheduling.CrmSimulate;

namespace Ha.Api.Views;

/// <summary>Checks whether a requested move or start is achievable, by running the scheduler with the change
/// applied.</summary>
internal static class FeasibilityView
{
    /// <summary>Returns why the requested state cannot be reached at present, or would not last. Returns null if it
    /// can, or if the change is not a move, a start, a restart, a drain, an undrain or a resume.</summary>
    public static string? WhyUnachievable(Cib cib, CibChange change, long now) =>
        WhyNotPlaced(cib, change, now) ?? WhySetByFile(cib, change) ?? WhyInterrupted(cib, change, now)
        ?? WhyMigrationStalls(cib, change) ?? RiskyChanges.Why(cib, change, now) ?? change switch
        {
            CibChange.SetMeta => ResumeView.WhyStillUnmanaged(cib, change) ?? WhyStillManaged(cib, change),
            CibChange.RequestMove move =>
                WhyNotPromoted(cib, move) ?? WhyMovedBack(cib, move, now) ?? WhyLeftDown(cib, move, now),
            CibChange.SetAttribute { Name: AttributeName.Standby } undrain when !BooleanText.IsTrue(undrain.Value) =>
                WhyStillStandby(cib, undrain.Node, now),
            CibChange.SetAttribute { Name: AttributeName.Standby } drain => DatabaseView.All(cib)
                .Select(database => database.Primary == drain.Node && database.WhyLagging() is { } why
                    ? $"Draining {drain.Node} needs a switchover of {database.Id}, but {why}" : null)
                .FirstOrDefault(why => why is not null),
            _ => null,
        };

    // A member's own setting takes precedence over that of its group or clone.
    private static string? WhyStillManaged(Cib cib, CibChange change) =>
        change is CibChange.SetMeta { Name: "maintenance" } pause && BooleanText.IsTrue(pause.Value)
        && CibChanges.Apply(cib, change).Cib is var after
        && NameLookup.AllResources(after.Configuration).Where(one => one.Id == pause.ResourceId)
            .SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .FirstOrDefault(part => !MaintenanceRules.IsUnmanaged(after, part.Id, "")) is { } managed
            ? $"{managed.Id} would stay managed, because its own setting maintenance = false overrides the maintenance mode of {pause.ResourceId}, which contains it. "
                + $"Remove that setting, or override it with 'ha pause {managed.Id}'. Then run 'ha pause {pause.ResourceId}' again"
            : null;

    // Maintenance mode would keep the remaining steps of a live migration from running.
    private static string? WhyMigrationStalls(Cib cib, CibChange change) => (
        from node in cib.Status.Nodes
        from history in node.History
        where history.Entries.Any(one => one is { Operation: OperationName.MigrateTo, Status: OperationStatus.Pending })
            && !MaintenanceRules.IsUnmanaged(cib, history.ResourceId, node.Name)
            && MaintenanceRules.IsUnmanaged(CibChanges.Apply(cib, change).Cib, history.ResourceId, node.Name)
        select $"{history.ResourceId} is being migrated, and maintenance mode would leave that migration incomplete. Try again when the migration has finished")
        .FirstOrDefault();

    /// <summary>Returns a warning if the change stops resources while all starts wait for fencing, or null.</summary>
    public static string? WhyNotStartedAgain(Cib cib, CibChange change, long now) =>
        cib.Configuration.IsFencingEnabled
        && PolicyEngine.Plan(CibChanges.Apply(cib, change).Cib, now).Nodes.FirstOrDefault(node => node.IsUnclean)
            is { } lost
        && PreviewView.Of(cib, change, now).Stops
            ? $"This command would stop resources, and they cannot start again until {lost.Name} is fenced, because {lost.Name} is unclean. For details, run 'ha why {lost.Name}'"
            : null;

    private static string? WhyInterrupted(Cib cib, CibChange change, long now) =>
        change is CibChange.RequestMove or CibChange.SetMeta { Name: RestartRequests.Attribute, Value: not null }
            or CibChange.SetAttribute { Name: AttributeName.Standby } or CibChange.Cleanup
            ? WhyNotStartedAgain(cib, change, now) : null;

    // Undraining and resuming only remove a runtime override. An imported file often has the setting itself.
    private static string? WhySetByFile(Cib cib, CibChange change)
    {
        var (sets, name) = change switch
        {
            CibChange.SetAttribute { Name: AttributeName.Standby or AttributeName.Maintenance, Value: null } set
                when set.IsPermanent =>
                (cib.Configuration.Nodes.FirstOrDefault(node => node.Name == set.Node)?.Attributes ?? [], set.Name),
            CibChange.SetProperty { Name: MaintenanceRules.Option, Value: null } set =>
                (cib.Configuration.Properties, set.Name),
            _ => (ValueList<AttributeSet>.Empty, ""),
        };
        var pair = sets
            .Where(set => set.Rule is null && !set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal))
            .SelectMany(set => set.Values).FirstOrDefault(one => one.Name == name && BooleanText.IsTrue(one.Value));
        var subject = change is CibChange.SetAttribute attribute ? attribute.Node : "The cluster";
        return pair.Name is null ? null
            : $"{subject} would stay in {(name == "standby" ? "standby" : "maintenance mode")}, because the configuration file sets '{name}'{(pair.Origin.File is { Length: > 0 } ? $" at {pair.Origin}" : "")}. "
                + "This command does not edit the file. Remove that setting and run 'ha apply'";
    }

    // Undraining a node that is also drained does change something, so it is allowed.
    private static string? WhyStillStandby(Cib cib, string name, long now) =>
        PolicyEngine.Plan(cib, now).Nodes.Any(node => node.Name == name && node.Code == Cause.OnFailStandby)
        && cib.Configuration.Nodes.All(node => node.Name != name || !node.IsDrained)
            ? $"{name} would stay in standby, because an operation with on-fail = standby failed there. Undraining ends only a standby that an administrator set. "
                + $"To clear the failure, run '{NodeExplanations.CleanupCommand(cib, name)}'"
            : null;

    // A move outweighs any promotion score. The agent would refuse the promotion only after the primary was demoted.
    private static string? WhyNotPromoted(Cib cib, CibChange.RequestMove move)
    {
        if (DatabaseView.Find(cib, move.ResourceId) is not { } database)
        {
            return null;
        }

        var reasons = Witnesses.OtherNodes(cib.Configuration).Select(node => node.Name)
            .Where(node => move.ToNode is { } to ? node == to : node != database.Primary)
            .Select(database.WhyNotPromotable).ToList();
        return reasons.Count == 0 || reasons.Contains(null) ? null
            : $"{move.ResourceId} cannot move{(move.ToNode is null ? "" : $" to {move.ToNode}")}: {string.Join("; ", reasons)}. For details, run 'ha why {database.Id}'";
    }

    private static string? WhyLeftDown(Cib cib, CibChange.RequestMove move, long now)
    {
        IEnumerable<string> Served(Plan plan) => plan.Resources
            .Where(one => one is { IsWanted: true, Targets.IsEmpty: false }
                && (!one.NeedsPromotion || one.Instances.Any(instance => instance.NextRole == "Promoted")))
            .Select(one => one.Id);

        cib = PolicyEngine.BaseOfPreview(cib, move);
        var before = PolicyEngine.Plan(cib, now);
        var after = PolicyEngine.Plan(CibChanges.Apply(cib, move).Cib, now);
        string Loss(string id) => before.Resources.Any(one => one.Id == id && one.NeedsPromotion) ? $"{id} without a promoted instance" : $"{id} with no node to run on";

        return Served(before).Except(Served(after)).ToList() is [var first, ..] lost
            ? $"Moving {move.ResourceId} would leave {CauseText.Join(lost.Select(Loss))}. For details, run 'ha why {first}'"
            : null;
    }

    // Executes the move in a simulation, ends it, and plans again. A promotable clone is not checked, because its agent
    // changes the promotion scores during the move.
    private static string? WhyMovedBack(Cib cib, CibChange.RequestMove move, long now)
    {
        var named = NameLookup.AllResources(cib.Configuration).FirstOrDefault(one => one.Id == move.ResourceId);
        if (named is null || cib.Configuration.Resources.Any(
            top => top is Clone { IsPromotable: true } && ResourceTree.Of(top).Contains(named)))
        {
            return null;
        }

        var requested = CibChanges.Apply(cib, move).Cib;
        var from = requested.Status.Moves.FirstOrDefault(one => one.ResourceId == move.ResourceId)?.FromNodes ?? [];
        var request = new SimulationRequest { Now = now, IsLive = true, AppliesAllEffects = true };
        var moved = cib with
        {
            Status = PolicySimulation.Run(requested, request).After.Status with
            {
                Moves = cib.Status.Moves.Where(one => one.ResourceId != move.ResourceId).ToValueList(),
            },
        };
        var parts = ResourceTree.Of(named).Select(part => part.Id).ToList();
        var back = PolicyEngine.Plan(moved, now).Resources.FirstOrDefault(resource => parts.Contains(resource.Id)
            && resource.ActiveOn.Except(from).Except(resource.Targets).Any()
            && resource.Targets.Except(resource.ActiveOn).Any(node => move.ToNode is not null || from.Contains(node)));
        return back is null ? null
            : $"{move.ResourceId} would move to {back.ActiveOn.Except(from).First()} and then immediately to {back.Targets.Except(back.ActiveOn).First()}: {back.Text}. "
                + "'ha move' creates no location constraint that would keep the resource in place, so raise its resource-stickiness or change its location constraints first";
    }

    private static string? WhyNotPlaced(Cib cib, CibChange change, long now)
    {
        var (id, node) = change switch
        {
            CibChange.RequestMove move => (move.ResourceId, move.ToNode),
            CibChange.SetMeta { Name: "target-role", Value: "Started" } set => (set.ResourceId, null),
            _ => ("", null),
        };
        if (id.Length == 0)
        {
            return null;
        }

        var after = MemberRoles.Apply(cib, change).Cib;
        var plan = PolicyEngine.Plan(after, now);
        var member = Ha.Api.NameLookup.AllResources(after.Configuration)
            .Where(resource => resource.Id == id)
            .SelectMany(ResourceTree.Of)
            .Select(resource => plan.Resources.FirstOrDefault(found => found.Id == resource.Id))
            .OfType<ResourcePlan>()
            .FirstOrDefault();
        if (member is null || (node is null ? member.AssignedTo is not null : IsPlacedOn(after, id, member, node)))
        {
            return null;
        }

        // The move bans the present node, so the resource would stop and then start there again.
        if (change is CibChange.RequestMove { ToNode: null })
        {
            return member is { IsWanted: true, ActiveOn.IsEmpty: false }
                ? $"{id} cannot move, because no other node can run it. For details, run 'ha why {member.Id}'" : null;
        }

        // Prefer a ban on the target node; otherwise report the resource's general cause.
        var own = node is null ? null : WhyAnswer.BanOn(member, node) ?? WhyAnswer.PromotionBanOn(member, node);
        var text = own is null ? member.Text
            : StepView.WithSource(CauseText.OnNode(own.Node, own.Text), own.Origin.ToString());
        var because = text.Length == 0 ? "" : $": {text}";
        return node is null
            ? $"{id} cannot start{because}. For details, run 'ha why {member.Id}'"
            : $"{id} cannot move to {node}{because}. For details, run 'ha why {member.Id} --on {node}'";
    }

    // True if the plan places the resource on the node. For a promotable clone, a move applies to the promoted role, so
    // the instance on that node must be promoted.
    private static bool IsPlacedOn(Cib cib, string id, ResourcePlan member, string node) =>
        cib.Configuration.Resources.Any(resource => resource.Id == id && resource is Clone { IsPromotable: true })
            ? member.Instances.Any(instance => instance.AssignedTo == node && instance.NextRole == "Promoted")
            : member.Targets.Contains(node);
}
