using System.Globalization;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Graph;

/// <summary>Builds the action keys and resource IDs that are passed to agents. For an anonymous clone instance they
/// omit the instance number, as soon as any node has operation history for that instance.</summary>
internal static class GraphKeys
{
    public static string OperationKey(PolicyAction action)
    {
        if (action.Resource is not { IsPrimitive: true, IsHistoryFound: true } resource
            || resource.HistoryId == resource.Id)
        {
            return action.Key;
        }

        if (action.Is(Tasks.Notify))
        {
            var type = action.Meta?.GetValueOrDefault("notify_type") ?? "";
            var operation = action.Meta?.GetValueOrDefault("notify_operation") ?? "";
            return $"{resource.HistoryId}_{type}_notify_{operation}_0";
        }

        return string.Create(
            CultureInfo.InvariantCulture,
            $"{resource.HistoryId}_{action.CancelledTask ?? action.Task}_{action.IntervalMs}");
    }

    /// <summary>Returns a primitive's ID as agents see it. For an anonymous instance this is the configured
    /// ID.</summary>
    public static string PrimitiveId(PolicyResource resource) =>
        resource.IsGloballyUnique ? resource.Id : resource.Source.Id;

    /// <summary>Returns an instance's ID including its instance number. If the operation history recorded the ID with a
    /// number, returns that recorded ID.</summary>
    public static string LongId(PolicyResource resource) =>
        resource.IsHistoryFound && resource.HistoryId != PrimitiveId(resource) ? resource.HistoryId : resource.Id;

    /// <summary>Returns the name of a primitive for simulation output: the ID without the instance number if any
    /// history uses that ID.</summary>
    public static string ShownName(PolicyResource resource)
    {
        var id = PrimitiveId(resource);
        return id == resource.Id || IsHistoryFoundFor(resource.Top(includeBundle: true), id) ? id : LongId(resource);
    }

    private static bool IsHistoryFoundFor(PolicyResource resource, string id)
    {
        if (resource.IsHistoryFound && resource.HistoryId == id)
        {
            return true;
        }

        foreach (var child in resource.Children)
        {
            if (IsHistoryFoundFor(child, id))
            {
                return true;
            }
        }

        return false;
    }
}
