using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Decides which resources may start only for the cluster; see <see cref="UnitGuard"/>. Pure
/// functions.</summary>
/// <remarks>Maintenance mode changes nothing, because that is when hosts are upgraded and rebooted.</remarks>
public static class UnitGuardRules
{
    /// <summary>Returns the primitives whose units need a guard on a node, completed by their templates.</summary>
    public static IEnumerable<Primitive> Guarded(Configuration configuration, string node) =>
        from set in Witnesses.Contains(configuration, node) ? [] : ServiceSet.AllOf(configuration)
        where !RunsEverywhere(configuration, set)
        from member in set.Members
        where MaintenanceRules.IsManaged(configuration, member.Id)
        select member;

    // Such a unit has no second copy, and the host may need it to reach the cluster, as with a VPN.
    private static bool RunsEverywhere(Configuration configuration, ServiceSet set) =>
        set.Tops is [Clone { Child: Primitive, IsPromotable: false } clone]
        && clone.Meta.EffectiveValue("clone-max") is null
        && configuration.Constraints.All(constraint => constraint switch
        {
            OrderConstraint order when order.First == clone.Id => true,
            ColocationConstraint colocation when colocation.WithResource == clone.Id => true,
            _ => !ConstraintContent.NamesIn(constraint).Any(name => name == clone.Id || name == clone.Child.Id),
        });
}
