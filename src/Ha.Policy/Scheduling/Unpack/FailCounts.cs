using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Reads the fail counts of resources from node attributes. Source: Pacemaker Explained, "Handling resource
/// failure".</summary>
internal static class FailCounts
{
    private const string CountPrefix = "fail-count-";
    private const string TimePrefix = "last-failure-";

    /// <summary>Returns a resource's fail count on a node and the time of its last failure. The count is summed over
    /// all operations and, for an anonymous clone, all instances.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="resource">A primitive.</param>
    /// <param name="node">The node.</param>
    /// <param name="isEffective">True to return zero if the failures have expired.</param>
    /// <param name="withLaunched">True to add the fail counts of the resources inside this container.</param>
    public static (int Count, long LastFailure) Of(
        PolicyRun run, PolicyResource resource, PolicyNode node, bool isEffective, bool withLaunched) =>
        Of(run, resource, node, isEffective, withLaunched, null);

    /// <summary>Returns a resource's fail count on a node and the time of its last failure, for use while a history
    /// entry is evaluated.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="resource">A primitive.</param>
    /// <param name="node">The node.</param>
    /// <param name="isEffective">True to return zero if the failures have expired.</param>
    /// <param name="withLaunched">True to add the fail counts of the resources inside this container.</param>
    /// <param name="entry">The entry being evaluated. If it is a failure with on-fail=block, the resource's failures
    /// never expire.</param>
    public static (int Count, long LastFailure) Of(
        PolicyRun run, PolicyResource resource, PolicyNode node, bool isEffective, bool withLaunched,
        HistoryEntry? entry)
    {
        var table = node.FailCounts ??= TableOf(run, node);
        var (count, last) = table.Count == 0 ? (0, 0L) : Sum(table, resource);
        if (count > 0 && resource.FailureTimeout > 0 && BlockingFailures.Has(resource, node, entry))
        {
            resource.FailureTimeout = 0;
        }

        if (isEffective && count > 0 && last > 0 && resource.FailureTimeout > 0
            && run.Now > last + resource.FailureTimeout)
        {
            count = 0;
        }

        // Failures inside a bundle do not count against its container.
        if (withLaunched && !NodeAttributes.IsBundled(resource))
        {
            foreach (var launched in resource.Launched)
            {
                var (more, at) = Of(run, launched, node, isEffective, withLaunched: true, entry);
                count = Scores.Add(count, more);
                last = Math.Max(last, at);
            }
        }

        return (count, last);
    }

    /// <summary>Returns the failed promotions of a built-in database agent. They leave a running replica, which the
    /// next primary needs, and so do not count toward the migration-threshold.</summary>
    public static int OfRefusedPromotions(PolicyRun run, PolicyResource resource, PolicyNode node) =>
        run.IsLive && resource.Agent is { Class: "ha" } agent && UnfencedPair.DatabaseTypes.Contains(agent.Type)
            ? Scores.Parse(node.Attribute($"{CountPrefix}{WithoutInstanceNumber(resource.HistoryId)}#promote_0"), 0) : 0;

    private static (int Count, long Last) Sum(
        Dictionary<string, List<(string Instance, int Count, long Last)>> table, PolicyResource resource)
    {
        var name = resource.IsGloballyUnique ? resource.HistoryId : WithoutInstanceNumber(resource.HistoryId);
        if (!table.TryGetValue(resource.IsGloballyUnique ? WithoutInstanceNumber(name) : name, out var entries))
        {
            return (0, 0);
        }

        var sum = 0;
        var latest = 0L;
        foreach (var (instance, count, last) in entries)
        {
            if (!resource.IsGloballyUnique || instance == name)
            {
                sum = Scores.Add(sum, count);
                latest = Math.Max(latest, last);
            }
        }

        return (sum, latest);
    }

    // Parses a node's failure attributes, keyed by resource ID without the instance number.
    private static Dictionary<string, List<(string Instance, int Count, long Last)>> TableOf(
        PolicyRun run, PolicyNode node)
    {
        var table = new Dictionary<string, List<(string Instance, int Count, long Last)>>(StringComparer.Ordinal);
        foreach (var (attribute, value) in node.Attributes)
        {
            var isCount = attribute.StartsWith(CountPrefix, StringComparison.Ordinal);
            if (!isCount && !attribute.StartsWith(TimePrefix, StringComparison.Ordinal))
            {
                continue;
            }

            var name = attribute[(isCount ? CountPrefix : TimePrefix).Length..];
            var hash = name.LastIndexOf('#');
            if (hash < 0)
            {
                continue;
            }

            var instance = name[..hash];
            var key = WithoutInstanceNumber(instance);
            if (!table.TryGetValue(key, out var entries))
            {
                table.Add(key, entries = []);
            }

            var at = !isCount && long.TryParse(
                value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var seconds) ? seconds : 0;
            entries.Add((instance, isCount ? Scores.Parse(value, 0) : 0, at));
        }

        return table;
    }

    /// <summary>Removes an instance suffix such as ":3" from an ID.</summary>
    public static string WithoutInstanceNumber(string id)
    {
        var end = id.Length;
        while (end > 0 && char.IsAsciiDigit(id[end - 1]))
        {
            end--;
        }

        return end > 1 && end < id.Length && id[end - 1] == ':' ? id[..(end - 1)] : id;
    }
}
