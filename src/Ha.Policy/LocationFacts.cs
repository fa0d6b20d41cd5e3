using Ha.InformationBase.Model;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy;

/// <summary>A ban of a resource from a node by a location constraint.</summary>
/// <param name="Constraint">The constraint's ID.</param>
/// <param name="Resource">The resource.</param>
/// <param name="Node">The node.</param>
/// <param name="IsOfPromotion">True if only the promoted role is banned, so the resource may still run on the
/// node.</param>
public sealed record LocationBan(string Constraint, string Resource, string Node, bool IsOfPromotion);

/// <summary>Pure queries about the current effect of location constraints.</summary>
public static class LocationFacts
{
    /// <summary>Returns all bans (scores of -INFINITY), in constraint order.</summary>
    public static ValueList<LocationBan> Bans(Cib cib, long now)
    {
        if (!cib.Configuration.Constraints.Any(constraint => constraint is LocationConstraint))
        {
            return [];
        }

        var run = Scheduler.Unpack(cib, now);
        ConstraintStages.Unpack(run);
        return run.Locations
            .SelectMany(location => location.Nodes
                .Where(one => one.Score <= Scores.MinusInfinity)
                .Select(one => new LocationBan(
                    location.Id, location.Resource.Id, one.Node.Name, location.Role == Role.Promoted)))
            .ToValueList();
    }
}
