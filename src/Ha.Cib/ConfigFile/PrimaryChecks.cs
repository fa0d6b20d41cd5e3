using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Finds the settings with which a database's clients do not reach exactly one primary.</summary>
internal static class PrimaryChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var top in configuration.Resources)
        {
            foreach (var database in ResourceTree.PrimitivesOutsideBundles(top).Select(configuration.WithTemplate)
                .Where(one => one.Agent is { Class: "ha" } agent && UnfencedPair.DatabaseTypes.Contains(agent.Type)))
            {
                CheckClone(top, database, diagnostics);
            }
        }

        var placed = configuration.Constraints.Where(MayFollowRole).SelectMany(ConstraintContent.NamesIn).ToHashSet();
        foreach (var order in configuration.Constraints.OfType<OrderConstraint>())
        {
            if (order is { First: { } first, Then: { } then }
                && (order.FirstAction, order.ThenAction) is (OperationName.Promote, OperationName.Start)
                && ServiceSet.Of(configuration, first) is { IsClone: true } clone
                && ServiceSet.Of(configuration, then) is { IsClone: false, Balancers.IsEmpty: true } service
                && service.Members.All(one => VirtualAddresses.Of(one).Any())
                && !service.Followed.Except(clone.Members.Select(one => one.Id)).Any()
                && !service.Tops.SelectMany(ResourceTree.Of).Any(one => placed.Contains(one.Id)))
            {
                diagnostics.Warning(
                    "HA2268", PlaceOf(order.Origin), $"the address '{then}' starts after the promotion of '{first}', but need not run on the promoted node, so clients could reach a replica",
                    $"add a colocation with rsc = {then}, with-rsc = {first}, with-rsc-role = Promoted and score = INFINITY");
            }
        }
    }

    private static void CheckClone(Resource top, Primitive database, DiagnosticList diagnostics)
    {
        if (top is not Clone { IsPromotable: true })
        {
            diagnostics.Warning(
                "HA2134", PlaceOf(database.Origin), $"'{database.Id}': {database.Agent} must run as a promotable clone",
                "define the resource in the clones section, with meta { promotable = true }");
        }
        else if (int.TryParse(top.Meta.EffectiveValue("promoted-max") ?? top.Meta.EffectiveValue("master-max"), out var count)
            && count > 1)
        {
            diagnostics.Warning(
                "HA2267", PlaceOf(top.Origin), $"'{top.Id}' has promoted-max = {count}, but {database.Agent} has one primary, and each further promotion would replace it",
                "remove promoted-max");
        }
    }

    // A rule can follow an attribute that the database's agent sets.
    private static bool MayFollowRole(Constraint constraint) => constraint switch
    {
        ColocationConstraint one => !one.Sets.IsEmpty || (one.WithResourceRole ?? one.ResourceRole) is not (null or "Started"),
        LocationConstraint one => ConstraintContent.RulesIn(one).Any(),
        _ => false,
    };

    private static Position PlaceOf(Origin at) => new(at.File ?? "", at.Line, at.Column);
}
