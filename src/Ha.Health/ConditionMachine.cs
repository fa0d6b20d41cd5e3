using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Health;

/// <summary>The beginning or the end of a condition.</summary>
internal sealed record ConditionChange(ConditionRecord Record, bool IsOver)
{
    /// <summary>Returns what a committed change says about a condition, or null.</summary>
    public static ConditionChange? Of(CibChange change) =>
        change is CibChange.SetProperty set && set.Name.StartsWith(ConditionRecord.Prefix, StringComparison.Ordinal)
        && ConditionRecord.Parse(set.Value ?? set.Seen) is { } record ? new(record, IsOver: set.Value is null) : null;

    /// <summary>The text of its event and its alert.</summary>
    public string Text => $"{(IsOver ? "RESOLVED" : Record.Severity.ToUpperInvariant())}: {Record.Text}";
}

/// <summary>When a condition was first and last seen, in Unix seconds.</summary>
/// <param name="Since">The first time.</param>
/// <param name="AbsentSince">The time since which it has been absent; null while it is present.</param>
internal sealed record Sighting(long Since, long? AbsentSince);

/// <summary>Decides when a condition has lasted long enough to be reported, and when it is over. Pure
/// functions.</summary>
/// <remarks>
/// <para>A condition is reported only if it still exists after a delay, so a move or a quick recovery sends no alert.
/// It is over only after it has been absent for a while, so a service that keeps crashing is one problem.</para>
/// <para>A consequence is reported only if it is an outage. Otherwise one lost node would cause an alert for each
/// clone. Once reported, a condition stays so until it ends, even if a cause appears later.</para>
/// <para>The coordinator stores what it has reported in the CIB, so its successor ends those conditions and repeats
/// none.</para>
/// <para>A node without quorum reports under keys of its own, and ends them when it has quorum again. It may be wrong
/// about the rest of the cluster, and must not end an alert of the majority.</para>
/// </remarks>
internal static class ConditionMachine
{
    public const int OutageDelaySeconds = 5;
    public const int WarningDelaySeconds = 15;
    public const int EndDelaySeconds = 10;

    /// <summary>Bounds the CIB and the alerts. Half of it is reserved for conditions that have no cause.</summary>
    public const int MaxReported = 200;

    /// <summary>Returns the new sightings, and the changes to report.</summary>
    /// <param name="sightings">The result of the previous step.</param>
    /// <param name="present">The conditions that exist now.</param>
    /// <param name="reported">Those that have been reported, and not as ended.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    public static (ValueMap<Sighting> Next, List<ConditionChange> Changes) Step(
        ValueMap<Sighting> sightings, IReadOnlyList<Condition> present, IReadOnlyList<ConditionRecord> reported,
        long now)
    {
        var reportedKeys = reported.Select(one => one.Key).ToHashSet(StringComparer.Ordinal);
        var current = present.DistinctBy(one => one.Key)
            .Where(one => one.Cause is null || one.IsOutage || reportedKeys.Contains(one.Key)).ToList();
        var next = current.ToDictionary(
            one => one.Key, one => new Sighting(sightings.GetValueOrDefault(one.Key)?.Since ?? now, null));
        foreach (var key in sightings.Keys.Union(reportedKeys).Where(key => !next.ContainsKey(key)))
        {
            var known = sightings.GetValueOrDefault(key) ?? new Sighting(now, null);
            if (reportedKeys.Contains(key) || !IsOver(known, now))
            {
                next[key] = known with { AbsentSince = known.AbsentSince ?? now };
            }
        }

        var begun = current.Where(one => !reportedKeys.Contains(one.Key) && now - next[one.Key].Since >= DelayOf(one))
            .OrderBy(one => one.Cause is not null)
            .TakeWhile((one, index) => reported.Count + index < (one.Cause is null ? MaxReported : MaxReported / 2))
            .Select(one => new ConditionChange(RecordOf(one, next[one.Key].Since), IsOver: false));
        var ended = reported.Where(one => IsOver(next[one.Key], now))
            .Select(one => new ConditionChange(one, IsOver: true));
        return (ValueMap<Sighting>.Of(next), [.. begun, .. ended]);
    }

    /// <summary>Returns true if time alone can lead to a report soon.</summary>
    public static bool IsWaiting(ValueMap<Sighting> sightings, long now) =>
        sightings.Values.Any(one => one.AbsentSince is not null || now - one.Since <= WarningDelaySeconds);

    /// <summary>Returns the conditions that a node without quorum reports: those that the cluster has not.</summary>
    public static List<Condition> WithoutQuorum(IEnumerable<Condition> present, ReplicaView view)
    {
        var known = ConditionRecord.AllOf(view.Cib.Configuration).Select(one => one.Key).ToHashSet();
        return [.. present.Where(one => !known.Contains(one.Key))];
    }

    /// <summary>Returns the change with the keys of a node without quorum.</summary>
    public static ConditionChange ObservedBy(string node, ConditionChange change) => change with
    {
        Record = change.Record with
        {
            Key = $"{change.Record.Key}@{node}",
            Cause = change.Record.Cause.Length == 0 ? "" : $"{change.Record.Cause}@{node}",
            Text = $"{node} reports: {change.Record.Text}",
            Node = node,
        },
    };

    /// <summary>Returns the log entries for the changes. An acknowledgment ends with its condition.</summary>
    public static List<CibChange.SetProperty> Entries(IEnumerable<ConditionChange> changes, Configuration seen)
    {
        var reported = ConditionRecord.AllOf(seen).Select(one => one.Key).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. Acknowledgment.AllOf(seen).Where(one => !reported.Contains(one.Key)).Select(one => one.Remove(seen, "")),
            .. changes.Select(change => change.IsOver
                ? change.Record.Remove(seen) : (change.Record with { Node = NodeOf(change.Record, seen) }).Store(seen)),
        ];
    }

    private static string NodeOf(ConditionRecord record, Configuration configuration) =>
        record.Key.Split('/').Skip(1).FirstOrDefault(word => configuration.Nodes.Any(node => node.Name == word)) ?? "";

    private static int DelayOf(Condition condition) => condition.IsOutage ? OutageDelaySeconds : WarningDelaySeconds;

    private static bool IsOver(Sighting sighting, long now) => now - sighting.AbsentSince >= EndDelaySeconds;

    private static ConditionRecord RecordOf(Condition one, long since) => new(
        one.Key, one.Kind.Code, one.Subject, Node: "", Verdict.NameOf(one.Kind.Severity), since, one.Cause ?? "",
        one.Text, one.Next);
}
