using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Assigns resources to nodes one at a time. The primary of a colocation is assigned before its
/// dependent.</summary>
internal sealed class Assigner(PolicyRun run)
{
    public PolicyRun Run => run;

    /// <summary>Assigns a resource to a node unless it is already assigned.</summary>
    /// <param name="resource">A resource of any kind.</param>
    /// <param name="preferred">A node to choose if its score equals the best score.</param>
    /// <param name="stopIfFailed">True to stop the resource if no node is available; false for a tentative
    /// assignment.</param>
    /// <returns>The assigned node (for a group, that of its first member); null if there is none, and for clones and
    /// bundles.</returns>
    public PolicyNode? Assign(PolicyResource resource, PolicyNode? preferred, bool stopIfFailed) => resource.Kind switch
    {
        ResourceKind.Primitive => AssignPrimitive(resource, preferred, stopIfFailed),
        ResourceKind.Group => AssignGroup(resource, preferred, stopIfFailed),
        ResourceKind.Clone => CloneAssignment.Assign(this, resource, preferred, stopIfFailed),
        _ => BundleAssignment.Assign(this, resource, preferred, stopIfFailed),
    };

    private PolicyNode? AssignPrimitive(PolicyResource resource, PolicyNode? preferred, bool stopIfFailed)
    {
        if (resource.Parent is { IsBeingAssigned: false } parent)
        {
            Assign(parent, preferred, stopIfFailed);
        }

        if (resource.IsAssigned || resource.IsBeingAssigned || !DependentScores.HasStackSpace())
        {
            return resource.AssignedTo;
        }

        resource.IsBeingAssigned = true;
        ApplyColocations(resource);
        if (resource.NextRole == Role.Stopped)
        {
            Locations.BanEverywhere(run, resource);
            if (resource.NextRoleReason == "target-role")
            {
                run.Explain(
                    resource, null, Cause.TargetStopped, Scores.MinusInfinity, "target-role is Stopped",
                    SettingOrigins.OfMeta(run, resource, "target-role"));
            }
        }
        else if (resource.NextRole > resource.Role && !run.HasQuorum && run.Options.NoQuorum == QuorumPolicy.Freeze)
        {
            Assignments.SetNextRole(resource, resource.Role, "no-quorum-policy=freeze");
        }

        ScoreLines.Show(run, resource, "pcmk__primitive_assign");

        // If fencing is enabled but no fence device is configured, resources cannot be managed safely.
        if (run.Options.IsFencingEnabled && !run.HasFencingDevice)
        {
            resource.IsManaged = false;
        }

        if (!resource.IsManaged)
        {
            Assignments.SetNextRole(resource, resource.Role, "unmanaged");
            Assignments.Set(resource, PlacementQueries.Current(resource), force: true, stopIfFailed);
        }
        else if (run.Options.IsStopAll)
        {
            Assignments.Set(resource, null, force: true, stopIfFailed);
        }
        else
        {
            NodeChoice.Choose(run, resource, preferred, stopIfFailed);
        }

        resource.IsBeingAssigned = false;
        if (resource.RemoteNode is { } remote)
        {
            Connect(resource, remote);
        }

        return resource.AssignedTo;
    }

    // Applies mandatory colocations first, so that optional ones choose among the remaining nodes.
    private void ApplyColocations(PolicyResource resource)
    {
        var thisWith = ColocationLists.AsDependent(resource);
        var withThis = ColocationLists.AsPrimary(resource);
        if (thisWith.Count == 0 && withThis.Count == 0)
        {
            return;
        }

        foreach (var isMandatory in (ReadOnlySpan<bool>)[true, false])
        {
            for (var index = 0; index < thisWith.Count; index++)
            {
                var colocation = thisWith[index];
                if (IsMandatory(colocation) == isMandatory)
                {
                    ApplyAsDependent(resource, colocation);
                }
            }

            foreach (var colocation in withThis)
            {
                if (IsMandatory(colocation) == isMandatory)
                {
                    DependentScores.Add(run, colocation, resource);
                }
            }
        }
    }

    private static bool IsMandatory(PolicyColocation colocation) =>
        colocation.Score is >= Scores.Infinity or <= Scores.MinusInfinity;

    private void ApplyAsDependent(PolicyResource resource, PolicyColocation colocation)
    {
        var primary = colocation.Primary;
        if (!IsMandatory(colocation) && MustWaitFor(primary, resource, []))
        {
            return;
        }

        var canBeUndone = colocation.DependentRole == Role.Promoted
            || colocation.Score is < 0 and > Scores.MinusInfinity;
        var before = canBeUndone ? resource.Allowed.Copy() : null;
        var reasons = run.Reasons?.Count ?? 0;
        if (!primary.IsAssigned)
        {
            Assign(primary, null, stopIfFailed: true);
        }

        ColocationScores.Apply(run, resource, primary, colocation);
        if (before is not null && !PlacementQueries.AnyAvailable(run, resource.Allowed))
        {
            resource.Allowed = before;
            run.DiscardReasons(reasons, resource);
        }
    }

    // True if the primary cannot be assigned yet, because it has a direct or indirect mandatory colocation with the
    // resource being assigned. Assigning the primary now, only for an optional colocation, would ignore that mandatory
    // colocation.
    private static bool MustWaitFor(PolicyResource primary, PolicyResource placed, HashSet<PolicyResource> seen)
    {
        if (primary.IsAssigned || primary.IsBeingAssigned || !seen.Add(primary) || !DependentScores.HasStackSpace())
        {
            return false;
        }

        foreach (var colocation in ColocationLists.AsDependent(primary))
        {
            if (IsMandatory(colocation)
                && (colocation.Primary == placed || MustWaitFor(colocation.Primary, placed, seen)))
            {
                return true;
            }
        }

        return false;
    }

    private PolicyNode? AssignGroup(PolicyResource group, PolicyNode? preferred, bool stopIfFailed)
    {
        if (group.IsAssigned || group.IsBeingAssigned)
        {
            return group.AssignedTo;
        }

        if (group.Children.Count == 0)
        {
            group.IsAssigned = true;
            return null;
        }

        group.IsBeingAssigned = true;
        group.Role = group.Children[0].Role;
        ScoreLines.Show(run, group, "pcmk__group_assign");
        PolicyNode? first = null;
        foreach (var member in group.Children)
        {
            var node = Assign(member, preferred, stopIfFailed);
            first ??= node;
        }

        Assignments.SetNextRole(group, group.Children[0].NextRole, "first group member");
        group.IsBeingAssigned = false;
        group.IsAssigned = true;
        return IsColocated(group) ? first : null;
    }

    /// <summary>Returns true if a group's members must run on the same node, which is the case unless the deprecated
    /// meta attribute "collocated" is false.</summary>
    public static bool IsColocated(PolicyResource group) =>
        BooleanText.Parse(group.Meta.GetValueOrDefault("collocated"), true);

    // A remote node whose connection is assigned counts as online for the resources assigned later, regardless of its
    // current state.
    private static void Connect(PolicyResource connection, PolicyNode remote)
    {
        if (connection.AssignedTo is not null && connection.NextRole != Role.Stopped)
        {
            remote.IsOnline = true;
            if (remote.IsUnseen)
            {
                remote.IsUnclean = false;
            }
        }
        else
        {
            remote.IsShuttingDown = true;
        }
    }
}
