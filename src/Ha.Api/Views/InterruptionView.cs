using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Finds the live migrations and reloads that failed during a change. The cluster recovers with a stop and a
/// start, so the final state does not show that the service was interrupted.</summary>
internal static class InterruptionView
{
    /// <summary>Returns one reply for each resource with such a failure that the earlier CIB does not have.</summary>
    public static IEnumerable<FailedResourceReply> Of(Cib before, Cib after) => FailuresOf(after)
        .ExceptBy(FailuresOf(before).Select(one => one.Entry.TransitionKey), one => one.Entry.TransitionKey)
        .DistinctBy(one => one.Resource)
        .Select(one => new FailedResourceReply(
            one.Resource, one.Entry.Status == OperationStatus.Timeout ? Cause.OperationTimeout : Cause.None,
            $"{one.Resource} had an outage, because its {Describe(one.Entry)}"));

    // The history is used because a parameter change clears the fail count of a reload.
    private static IEnumerable<(string Resource, HistoryEntry Entry)> FailuresOf(Cib cib) =>
        from history in cib.Status.Nodes.SelectMany(node => node.History)
        from entry in history.Entries
        where entry.Id.EndsWith("_last_failure_0", StringComparison.Ordinal)
            && entry.Operation is OperationName.MigrateTo or OperationName.MigrateFrom or OperationName.ReloadAgent
        select (InstanceId.ResourceOf(history.ResourceId), entry);

    private static string Describe(HistoryEntry entry) =>
        $"{(entry.Operation == OperationName.ReloadAgent ? "reload" : "live migration")} "
        + $"{(entry.Status == OperationStatus.Timeout ? "timed out" : "failed")} on {entry.OnNode}"
        + (entry.Status == OperationStatus.Timeout && entry.ExitReason.StartsWith("timed out after ", StringComparison.Ordinal)
            ? entry.ExitReason["timed out".Length..]
            : entry.ExitReason.Length > 0 ? $" ({entry.ExitReason})" : "");
}
