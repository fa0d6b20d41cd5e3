using Ha.InformationBase.Model;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy;

/// <summary>A node that a location constraint keeps a resource from.</summary>
/// <param name="Constraint">Its id.</param>
/// <param name="Resource">The resource.</param>
/// <param name="Node">The node.</param>
/// <param name="IsOfPromotion">It may run there, and not be promoted.</param>
public sealed record LocationBan(string Constraint, string Resource, string Node, bool IsOfPromotion);

/// <summary>What location constraints say now. Pure.</summary>
public static class LocationFacts
{
    /// <summary>All bans, in the order of the constraints.</summary>
    public static ValueList<LocationBan> Bans(Cib cib, long now)
    {
        if (!cib.Configuration.Constraints.Any(constraint => constraint is LocationConstraint))
        {
            return [];
        }

        var run = Scheduler.View(cib, now);
        ConstraintStages.Unpack(run);
        return run.Locations
            .SelectMany(location => location.Nodes
                .Where(one => one.Score <= Scores.MinusInfinity)
                .Select(one => new LocationBan(
                    location.Id, location.Resource.Id, one.Node.Name, location.Role == Role.Promoted)))
            .ToValueList();
    }
}
