using System.Globalization;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;

namespace Ha.Health.Facts;

/// <summary>The last failure of a resource in its present outage. A plan names it only until the recovery
/// begins.</summary>
/// <param name="At">The cluster time in Unix seconds.</param>
internal sealed record RecentFailure(string Node, HistoryEntry Entry, long At)
{
    // A failure can precede the first sighting of its outage by the checks' pause, which grows with the cluster.
    private const int LeadSeconds = 30;

    public string Reason => Entry.ExitReason is [_, ..] reason ? reason.TrimEnd('.')
        : $"its {Entry.Operation} operation {(Entry.Status == OperationStatus.Timeout ? "timed out" : "failed")}";

    /// <param name="nodes">The nodes on which the resource has a fail count.</param>
    /// <param name="reported">The reported conditions, which say when the outage began.</param>
    public static RecentFailure? Of(
        Cib cib, string id, IEnumerable<string> nodes, IEnumerable<ConditionRecord> reported, long now)
    {
        var service = ServiceSet.Of(cib.Configuration, id);
        var began = reported.Where(one => Incidents.IsServiceOutage(one.Code))
            .Where(one => ServiceSet.Of(cib.Configuration, one.Subject) == service)
            .Select(one => one.Since).Append(now).Min();
        var failures =
            from node in nodes.Select(cib.Status.Find)
            let entry = ActivityChecks.LastFailure(node?.HistoryOf(id))
            where node is { IsMember: true } && entry is not null
            select new RecentFailure(node.Name, entry, TimeOf(node, id, entry));
        return failures.Where(one => one.At >= began - LeadSeconds).MaxBy(one => one.At);
    }

    private static long TimeOf(NodeState node, string id, HistoryEntry entry)
    {
        var name = $"last-failure-{id}#{entry.Operation}_{(long)entry.Interval.TotalMilliseconds}";
        return long.TryParse(node.Attributes.FindFirst(name)?.Value, CultureInfo.InvariantCulture, out var at)
            ? at : entry.LastChange;
    }
}
