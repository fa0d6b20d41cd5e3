using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Vrrp.Config;

/// <summary>Validates the ha:virtual-router resources of a cluster configuration file. Each error is reported once, at
/// its source position.</summary>
public static class VirtualRouterChecks
{
    /// <summary>True if the primitive uses the ha:virtual-router agent.</summary>
    public static bool IsRouter(Primitive primitive) =>
        primitive.Agent is { Class: "ha", Type: "virtual-router" };

    /// <summary>Checks all virtual routers in the configuration.</summary>
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var seen = new Dictionary<(int Vrid, string Interface), string>();
        var known = configuration.Resources.SelectMany(Ids).ToHashSet();
        var hasDevice = configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Any(device => device.IsFencingDevice);
        foreach (var resource in configuration.Resources)
        {
            foreach (var primitive in ResourceTree.PrimitivesOutsideBundles(resource).Where(IsRouter))
            {
                if (resource is not Clone clone || !IsPromotable(clone))
                {
                    diagnostics.Error(
                        "HA2150", Place(primitive.Origin), $"'{primitive.Id}': a virtual router must be configured as a promotable clone",
                        $"write clones {{ {primitive.Id}-clone {{ of = {primitive.Id}, meta {{ promotable = true }} }} }}");
                }

                if (Read(primitive) is { } router)
                {
                    CheckNames(primitive, router, known, diagnostics);
                    CheckFencing(configuration, hasDevice, primitive, router, diagnostics);
                    CheckUniqueVrid(primitive, router, seen, diagnostics);
                }
            }
        }
    }

    // Two routers with rules may have the same VRID at different sites.
    private static ClusterRouter? Read(Primitive primitive) =>
        primitive.Parameters.Any(set => set.Rule is not null) || primitive.TemplateId is not null ? null
            : VirtualRouterParameters.Read(primitive.Id, primitive.Parameters.EffectiveValues()).Router;

    private static void CheckNames(
        Primitive primitive, ClusterRouter router, HashSet<string> known, DiagnosticList diagnostics)
    {
        var names = router.Tracks.Select(track => ("track_resources", track.ResourceId))
            .Concat(router.BoundTo.Length > 0 ? [("bound_to", router.BoundTo)] : []);
        foreach (var (parameter, name) in names.Where(pair => !known.Contains(pair.Item2)))
        {
            diagnostics.Error(
                "HA2022", PlaceOf(primitive, parameter), $"'{primitive.Id}': {parameter} refers to '{name}', but there is no such "
                + "resource", diagnostics.Suggest(name, known));
        }
    }

    private static void CheckFencing(
        Configuration configuration, bool hasDevice, Primitive primitive, ClusterRouter router,
        DiagnosticList diagnostics)
    {
        if (router.Class == "fenced" && (!configuration.IsFencingEnabled || !hasDevice))
        {
            diagnostics.Error(
                "HA2152", PlaceOf(primitive, "class"), $"'{primitive.Id}': the agent parameter class = fenced requires fencing. With this value, the virtual IPs of an "
                + "unreachable node fail over only after that node has been fenced",
                "enable fencing and configure fence devices for all nodes, or set class = free, which lets VRRP move the virtual IPs to any node without fencing");
        }

        if (router.Class == "fenced" && configuration.NoQuorumPolicy is "ignore" or "freeze")
        {
            diagnostics.Error(
                "HA2152", PlaceOf(primitive, "class"), $"'{primitive.Id}': the agent parameter class = fenced guarantees that only one node has the virtual IPs, but "
                + $"no-quorum-policy = {configuration.NoQuorumPolicy} breaks that guarantee, because resources keep running without quorum", "set no-quorum-policy = stop");
        }
    }

    private static void CheckUniqueVrid(
        Primitive primitive, ClusterRouter router, Dictionary<(int Vrid, string Interface), string> seen,
        DiagnosticList diagnostics)
    {
        var key = (router.Router.Vrid, router.Router.Interface);
        if (!seen.TryAdd(key, primitive.Id))
        {
            diagnostics.Error(
                "HA2153", PlaceOf(primitive, "vrid"), $"'{primitive.Id}' and '{seen[key]}' both use VRID "
                + $"{key.Vrid} on {key.Interface}", "give each router a different vrid");
        }
    }

    private static bool IsPromotable(Clone clone) =>
        clone.Meta.SelectMany(set => set.Values).Any(pair => pair.Name == "promotable" && BooleanText.IsTrue(pair.Value));

    private static IEnumerable<string> Ids(Resource resource) => resource switch
    {
        Group group => group.Members.Select(member => member.Id).Append(group.Id),
        Clone clone => Ids(clone.Child).Append(clone.Id),
        Bundle { Child: { } child } => Ids(child).Append(resource.Id),
        _ => [resource.Id],
    };

    private static Position PlaceOf(Primitive primitive, string parameter)
    {
        foreach (var pair in primitive.Parameters.SelectMany(set => set.Values).Where(pair => pair.Name == parameter))
        {
            return Place(pair.Origin);
        }

        return Place(primitive.Origin);
    }

    private static Position Place(Origin at) => new(at.File ?? "", at.Line, at.Column);
}
