using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy;

/// <summary>In which order nodes would be promoted: the same on every node, since it follows from the committed state.
/// </summary>
public static class PromotionOrder
{
    /// <summary>Orders of the instances of some resources.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="now">Seconds since 1970.</param>
    /// <param name="resources">Ids of primitives inside of promotable clones.</param>
    /// <returns>By resource the nodes that may be promoted, the best first.</returns>
    public static ValueMap<ValueList<string>> Of(Cib cib, long now, IReadOnlyCollection<string> resources)
    {
        var run = Scheduler.Run(LiveInput.Of(cib, now), now, withReasons: false, isLive: true);
        var orders = new List<KeyValuePair<string, ValueList<string>>>();
        foreach (var id in resources.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            var instances = run.All()
                .Where(resource => resource.IsPrimitive && resource.Source.Id == id && resource.AssignedTo is not null)
                .Select(resource => (Resource: resource, Promotable: ColocationScores.PromotableOf(resource)))
                .Where(pair => pair.Promotable is { PromotionPriority: >= 0 })
                .OrderByDescending(pair => pair.Promotable!.PromotionPriority)
                .ThenByDescending(pair => pair.Resource.Role == Role.Promoted)
                .ThenBy(pair => pair.Resource.AssignedTo!.Name, StringComparer.Ordinal)
                .Select(pair => pair.Resource.AssignedTo!.Name);
            orders.Add(KeyValuePair.Create(id, instances.ToValueList()));
        }

        return ValueMap<ValueList<string>>.Of(orders);
    }
}
