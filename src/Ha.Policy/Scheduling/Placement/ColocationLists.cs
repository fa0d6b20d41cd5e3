using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Finds the colocations that affect a resource: its own, and those inherited from its group, clone or
/// bundle.</summary>
internal static class ColocationLists
{
    /// <summary>Adds a colocation to the run and to both of its resources, whose lists are kept in evaluation
    /// order.</summary>
    public static void Register(PolicyRun run, PolicyColocation colocation)
    {
        // Ignore a colocation of a resource with itself, which occurs if a set lists the resource twice.
        if (colocation.Dependent == colocation.Primary)
        {
            return;
        }

        run.Colocations.Add(colocation);
        Insert(colocation.Dependent.ColocationsAsDependent, colocation, byPrimary: true);
        Insert(colocation.Primary.ColocationsAsPrimary, colocation, byPrimary: false);
    }

    /// <summary>Returns the colocations in which the resource is the dependent. The caller must not modify the
    /// list.</summary>
    public static List<PolicyColocation> AsDependent(PolicyResource resource) => Of(resource, byPrimary: true);

    /// <summary>Returns the colocations in which the resource is the primary. The caller must not modify the
    /// list.</summary>
    public static List<PolicyColocation> AsPrimary(PolicyResource resource) => Of(resource, byPrimary: false);

    private static List<PolicyColocation> Of(PolicyResource resource, bool byPrimary)
    {
        // Fast path: a top-level primitive has only its own colocations.
        if (resource.IsPrimitive && resource.Parent is null)
        {
            return byPrimary ? resource.ColocationsAsDependent : resource.ColocationsAsPrimary;
        }

        var list = new List<PolicyColocation>();
        Collect(list, resource, resource, byPrimary);
        return list;
    }

    /// <summary>Adds to the list the colocations of <paramref name="resource"/> that apply to <paramref name="about"/>.
    /// The latter is the same resource, one of its descendants, or another member of its group.</summary>
    private static void Collect(
        List<PolicyColocation> list, PolicyResource resource, PolicyResource about, bool byPrimary)
    {
        switch (resource.Kind)
        {
            case ResourceKind.Primitive:
                OfPrimitive(list, resource, about, byPrimary);
                break;
            case ResourceKind.Group:
                OfGroup(list, resource, about, byPrimary);
                break;
            case ResourceKind.Clone:
                InsertAll(list, resource, byPrimary, onlyExplicit: false);
                if (resource.Parent is { } parent)
                {
                    Collect(list, parent, about, byPrimary);
                }

                break;
            case ResourceKind.Bundle:
                if (resource == about || IsContainer(resource, about) || IsChoosingRoles(resource, about))
                {
                    InsertAll(list, resource, byPrimary, onlyExplicit: false);
                }

                break;
        }
    }

    private static void OfPrimitive(
        List<PolicyColocation> list, PolicyResource resource, PolicyResource about, bool byPrimary)
    {
        InsertAll(list, resource, byPrimary, onlyExplicit: resource != about);
        if (resource == about && resource.Parent is { } parent)
        {
            Collect(list, parent, about, byPrimary);
        }
    }

    // A colocation with the group as primary applies to its last member, and one with the group as dependent applies to
    // its first member. Those members also get the explicit colocations of the other members.
    private static void OfGroup(
        List<PolicyColocation> list, PolicyResource group, PolicyResource about, bool byPrimary)
    {
        if (group.Children.Count == 0)
        {
            return;
        }

        var end = byPrimary ? group.Children[0] : group.Children[^1];
        if (about != group && about != end)
        {
            if (byPrimary && IsAfterUnmanaged(group, about))
            {
                foreach (var colocation in group.ColocationsAsDependent)
                {
                    if (colocation.Score >= Scores.Infinity)
                    {
                        Insert(list, colocation, byPrimary);
                    }
                }
            }

            return;
        }

        InsertAll(list, group, byPrimary, onlyExplicit: false);
        if (group.Parent is { } parent)
        {
            Collect(list, parent, about, byPrimary);
        }

        foreach (var member in group.Children)
        {
            if (member != about)
            {
                Collect(list, member, about, byPrimary);
            }
        }
    }

    // An unmanaged member stays on its node regardless of colocations, so the members after it must apply the group's
    // mandatory colocations themselves.
    private static bool IsAfterUnmanaged(PolicyResource group, PolicyResource about)
    {
        foreach (var member in group.Children)
        {
            if (member == about)
            {
                return false;
            }

            if (!member.IsManaged)
            {
                return true;
            }
        }

        return false;
    }

    // True if the bundled resource is at the stage of choosing promotions, which comes after its instances are
    // assigned. Only then does it inherit the bundle's colocations.
    private static bool IsChoosingRoles(PolicyResource bundle, PolicyResource about)
    {
        var child = bundle.Bundle!.Child;
        return child is { IsPromotable: true }
            && (about == child ? child.Clone!.IsPromotionSorted : about.Top() == child && about.IsAssigned);
    }

    private static bool IsContainer(PolicyResource bundle, PolicyResource resource)
    {
        foreach (var replica in bundle.Bundle!.Replicas)
        {
            if (replica.Container == resource)
            {
                return true;
            }
        }

        return false;
    }

    private static void InsertAll(
        List<PolicyColocation> list, PolicyResource resource, bool byPrimary, bool onlyExplicit)
    {
        foreach (var colocation in byPrimary ? resource.ColocationsAsDependent : resource.ColocationsAsPrimary)
        {
            if (!onlyExplicit || colocation.IsExplicit)
            {
                Insert(list, colocation, byPrimary);
            }
        }
    }

    // Inserts in sorted order. Colocations that compare equal keep their configuration order.
    private static void Insert(List<PolicyColocation> list, PolicyColocation colocation, bool byPrimary)
    {
        var at = 0;
        while (at < list.Count && Compare(colocation, list[at], byPrimary) >= 0)
        {
            at++;
        }

        list.Insert(at, colocation);
    }

    private static int Compare(PolicyColocation one, PolicyColocation other, bool byPrimary)
    {
        var left = byPrimary ? one.Primary : one.Dependent;
        var right = byPrimary ? other.Primary : other.Dependent;
        var order = right.Priority.CompareTo(left.Priority);
        if (order == 0)
        {
            order = ((int)right.Kind).CompareTo((int)left.Kind);
        }

        if (order == 0 && left.Kind == ResourceKind.Clone)
        {
            order = right.IsPromotable.CompareTo(left.IsPromotable);
        }

        return order != 0 ? order : string.CompareOrdinal(left.Id, right.Id);
    }
}
