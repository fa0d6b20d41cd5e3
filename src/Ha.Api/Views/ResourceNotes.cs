using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Policy.Live;

namespace Ha.Api.Views;

/// <summary>Warnings about running resources that the table of <c>ha status</c> does not show.</summary>
internal static class ResourceNotes
{
    public static IEnumerable<AttentionReply> Attention(Cib cib, Plan plan, long now) =>
        Flapping(cib, plan, now).Concat(RemovedInMaintenance(cib, plan));

    private static IEnumerable<AttentionReply> Flapping(Cib cib, Plan plan, long now) =>
        from failed in FailureStreaks.RecentlyRestarted(cib, now).Distinct()
        join resource in plan.Resources on failed.Resource equals resource.Id
        where resource.ActiveOn.Contains(failed.Node)
        select new AttentionReply(
            $"{resource.Id} is running again on {failed.Node}, but is unstable. It has just failed there {failed.Count} times in a row.", $"ha why {resource.Id}");

    private static IEnumerable<AttentionReply> RemovedInMaintenance(Cib cib, Plan plan)
    {
        if (!StatusView.IsInMaintenance(cib))
        {
            return [];
        }

        var configured = cib.Configuration.Resources.SelectMany(ResourceTree.Of).Select(one => one.Id).ToHashSet();
        return plan.Resources.Where(one => !one.ActiveOn.IsEmpty && !configured.Contains(one.Id))
            .Select(one => new AttentionReply(
                $"{one.Id} was removed from the configuration, but still runs on {string.Join(", ", one.ActiveOn)}. It will be stopped when maintenance mode ends.", $"ha why {one.Id}"));
    }
}
