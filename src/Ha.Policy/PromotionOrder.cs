using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy;

/// <summary>Sorts the nodes by how suitable they are for promoting a resource, highest promotion score first. Every
/// node computes the same order from the committed CIB.</summary>
public static class PromotionOrder
{
    /// <summary>Returns the promotion candidates for each of the given resources.</summary>
    /// <param name="cib">The committed CIB.</param>
    /// <param name="now">Unix time in seconds.</param>
    /// <param name="resources">IDs of primitives in promotable clones.</param>
    /// <returns>For each resource ID, the names of the nodes where it may be promoted, best first.</returns>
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
