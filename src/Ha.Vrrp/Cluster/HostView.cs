using Ha.InformationBase.Model;
using Ha.Vrrp.Config;

namespace Ha.Vrrp.Cluster;

/// <summary>Queries the committed CIB for the resources that run on a node.</summary>
public static class HostView
{
    private static readonly ResourceCache<IReadOnlyList<string>> s_routers = new(FindRouters);

    /// <summary>Returns true if all primitives of a resource run on the node. Primitives in a promotable clone must be
    /// promoted. A primitive with a pending stop or demote counts as inactive.</summary>
    public static bool IsActive(Cib cib, string node, string resource) =>
        PartsOf(cib, resource) is [_, ..] parts && parts.TrueForAll(part => IsActive(cib, node, part));

    /// <summary>Returns true if only a missing probe keeps a resource from counting as active on the node. A daemon
    /// restart or a cleanup deletes the history of resources that keep running.</summary>
    public static bool AwaitsProbe(Cib cib, string node, string resource)
    {
        var histories = cib.Status.Find(node)?.History ?? [];
        bool IsUnprobed(string id) => histories.Where(history => InstanceId.ResourceOf(history.ResourceId) == id)
            .SelectMany(history => history.Entries)
            .All(entry => entry is { Status: OperationStatus.Pending, Operation: OperationName.Monitor });
        return PartsOf(cib, resource).FindAll(part => !IsActive(cib, node, part)) is [_, ..] others
            && others.TrueForAll(part => IsUnprobed(part.Id));
    }

    private static bool IsActive(Cib cib, string node, (string Id, bool IsPromotable) part) =>
        part.IsPromotable ? IsPromoted(cib, node, part.Id) : IsRunning(cib, node, part.Id);

    private static List<(string Id, bool IsPromotable)> PartsOf(Cib cib, string resource)
    {
        var parts = new List<(string Id, bool IsPromotable)>();
        foreach (var top in cib.Configuration.Resources)
        {
            Collect(top, resource, top.Id == resource, isPromotable: false, parts);
        }

        return parts;
    }

    /// <summary>Returns true if an instance of the primitive is promoted on the node.</summary>
    public static bool IsPromoted(Cib cib, string node, string primitive) =>
        Last(cib, node, primitive) is { Operation: OperationName.Promote, ExitCode: 0 }
            or { Operation: OperationName.Monitor, ExitCode: OcfExit.RunningPromoted };

    /// <summary>Returns the IDs of the virtual router primitives that are inside clones.</summary>
    public static IReadOnlyList<string> Routers(Configuration configuration) => s_routers.Of(configuration);

    private static IReadOnlyList<string> FindRouters(Configuration configuration) =>
    [
        .. configuration.Resources.OfType<Clone>().SelectMany(clone => clone.Child switch
        {
            Primitive primitive => [primitive],
            Group group => group.Members.AsEnumerable(),
            _ => [],
        })
        .Where(primitive => primitive.Agent is { Class: "ha", Type: "virtual-router" })
        .Select(primitive => primitive.Id),
    ];

    /// <summary>Returns the promoted routers that give up their addresses if a resource stops on all nodes.</summary>
    public static IEnumerable<string> RoutersThatRequire(Cib cib, string resource) =>
        from primitive in cib.Configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .IntersectBy(Routers(cib.Configuration), one => one.Id)
        where cib.Status.Nodes.Any(node => IsPromoted(cib, node.Name, primitive.Id))
        let router = VirtualRouterParameters.Read(primitive.Id, primitive.Parameters.EffectiveValues()).Router
        where router is not null && router.Tracks.Any(
            track => track.Weight is null && PartsOf(cib, track.ResourceId).Intersect(PartsOf(cib, resource)).Any())
        select primitive.Id;

    private static bool IsRunning(Cib cib, string node, string primitive) =>
        Last(cib, node, primitive) is { } last && ActivityChecks.After(last) is Activity.Started or Activity.Promoted;

    private static HistoryEntry? Last(Cib cib, string node, string primitive)
    {
        var entries = cib.Status.Find(node)?.History
            .Where(history => InstanceId.ResourceOf(history.ResourceId) == primitive)
            .SelectMany(history => history.Entries).Where(entry => entry.Interval == TimeSpan.Zero).ToList() ?? [];
        return entries.Exists(entry =>
            entry is { Status: OperationStatus.Pending, Operation: OperationName.Stop or OperationName.Demote })
            ? null
            : entries.Where(entry => entry.Status == OperationStatus.Done).MaxBy(entry => entry.CallId);
    }

    private static void Collect(
        Resource resource, string wanted, bool isIn, bool isPromotable, List<(string Id, bool IsPromotable)> parts)
    {
        isIn |= resource.Id == wanted;
        switch (resource)
        {
            case Primitive when isIn:
                parts.Add((resource.Id, isPromotable));
                break;
            case Group group:
                foreach (var member in group.Members)
                {
                    Collect(member, wanted, isIn, isPromotable, parts);
                }

                break;
            case Clone clone:
                Collect(clone.Child, wanted, isIn, isPromotable || clone.IsPromotable, parts);
                break;
        }
    }
}
