using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Health;

/// <summary>The beginning, a new cause or the end of a condition.</summary>
internal sealed record ConditionChange(ConditionRecord Record, bool IsOver)
{
    /// <summary>The first word of an end's text. It is a stored format, because the history has only the
    /// text.</summary>
    public const string Resolved = "RESOLVED";

    /// <summary>Returns what a committed change says about a condition, or null.</summary>
    public static ConditionChange? Of(CibChange change) =>
        change is CibChange.SetProperty set && RecordKeys.Conditions.Of(set) is { } record
            ? new(record, IsOver: set.Value is null) : null;

    /// <summary>The text of its event and its alert.</summary>
    public string Text => $"{(IsOver ? Resolved : Record.Severity.ToUpperInvariant())}: {Record.Text}";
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
/// <para>A service has one outage; see <see cref="Incidents"/>. It keeps the key with which it began, and gets a new
/// text for each new failure.</para>
/// <para>A node without quorum reports under keys of its own. It may be wrong about the rest of the cluster, and must
/// not end an alert of the majority. When it has quorum again, it follows its outages until they are over.</para>
/// </remarks>
internal static class ConditionMachine
{
    public const int OutageDelaySeconds = 5;
    public const int WarningDelaySeconds = 15;
    public const int EndDelaySeconds = 10;

    /// <summary>Bounds the CIB and the alerts. Half of it is reserved for conditions that have no cause.</summary>
    public const int MaxReported = 200;

    // A probe after a daemon's restart can be slow, and one that hangs must not hide an outage for long.
    private const int ProbeDelaySeconds = 60;
    private const int MaxTriggers = 8;

    /// <summary>Returns the new sightings, and the changes to report.</summary>
    /// <param name="sightings">The result of the previous step.</param>
    /// <param name="present">The conditions that exist now.</param>
    /// <param name="reported">Those that have been reported, and not as ended.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    /// <param name="configuration">Defines the services.</param>
    /// <param name="elsewhere">What has been reported in the other way: with quorum, or without.</param>
    public static (ValueMap<Sighting> Next, List<ConditionChange> Changes) Step(
        ValueMap<Sighting> sightings, IReadOnlyList<Condition> present, IReadOnlyList<ConditionRecord> reported,
        long now, Configuration configuration, IReadOnlyList<ConditionRecord> elsewhere)
    {
        var incidents = new Incidents(configuration, Incidents.WithPossible(present), reported.Concat(elsewhere));
        var records = reported.ToLookup(incidents.IdOf, StringComparer.Ordinal);
        var known = reported.Concat(elsewhere).Select(incidents.IdOf).ToHashSet(StringComparer.Ordinal);
        var current = incidents.Current().Where(one => records.Contains(one.Id)
            || (one.Condition is { Cause: null } or { IsOutage: true } && !incidents.IsNamedByOutage(one.Condition)))
            .ToList();
        var next = Sight(sightings, current.Select(one => one.Id), [.. records.Select(same => same.Key)], now);

        var begun = current.Where(one => !known.Contains(one.Id) && now - next[one.Id].Since >= DelayOf(one.Condition))
            .Select(one => RecordOf(one.Condition, next[one.Id].Since)).OrderBy(one => one.Cause.Length > 0)
            .TakeWhile((one, index) => reported.Count + index < (one.Cause is "" ? MaxReported : MaxReported / 2));
        var updated = current.Select(one => Updated(records[one.Id].FirstOrDefault(), one.Condition));
        var ended = reported.Where(one => IsOver(next[incidents.IdOf(one)], now));
        return (ValueMap<Sighting>.Of(next),
        [
            .. begun.Concat(updated).OfType<ConditionRecord>().Select(one => new ConditionChange(one, IsOver: false)),
            .. ended.Select(one => new ConditionChange(one, IsOver: true)),
        ]);
    }

    /// <summary>Returns true if time alone can lead to a report soon.</summary>
    public static bool IsWaiting(ValueMap<Sighting> sightings, long now) =>
        sightings.Values.Any(one => one.AbsentSince is not null || now - one.Since <= WarningDelaySeconds);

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

    /// <summary>Returns a record of <see cref="ObservedBy"/> as it was before.</summary>
    public static ConditionRecord WithoutObserver(ConditionRecord record) => record with
    {
        Key = record.Key.Replace($"@{record.Node}", "", StringComparison.Ordinal),
        Cause = record.Cause.Replace($"@{record.Node}", "", StringComparison.Ordinal),
        Text = record.Text.Replace($"{record.Node} reports: ", "", StringComparison.Ordinal),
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

    private static Dictionary<string, Sighting> Sight(
        ValueMap<Sighting> before, IEnumerable<string> present, HashSet<string> reported, long now)
    {
        var next = present.ToDictionary(id => id, id => new Sighting(before.GetValueOrDefault(id)?.Since ?? now, null));
        foreach (var id in before.Keys.Union(reported).Where(id => !next.ContainsKey(id)))
        {
            var known = before.GetValueOrDefault(id) ?? new Sighting(now, null);
            if (reported.Contains(id) || !IsOver(known, now))
            {
                next[id] = known with { AbsentSince = known.AbsentSince ?? now };
            }
        }

        return next;
    }

    // Retries that fail on the same nodes again send nothing.
    private static ConditionRecord? Updated(ConditionRecord? record, Condition present)
    {
        var earlier = record?.Triggers?.Split(' ') ?? [];
        if (record is null || present.Trigger is null || earlier.Contains(present.Trigger)
            || earlier.Length >= MaxTriggers)
        {
            return null;
        }

        var triggers = string.Join(' ', earlier.Append(present.Trigger));
        return record with { Cause = present.Cause ?? "", Text = present.Text, Next = present.Next, Triggers = triggers };
    }

    private static int DelayOf(Condition condition) => condition switch
    {
        { IsProbing: true } => ProbeDelaySeconds,
        { IsOutage: true } => OutageDelaySeconds,

        // The engine has watched it for a while, and no epoch may last as long as the delay.
        _ when condition.Kind == Sources.QuorumConditions.PacketLoss => 0,
        _ => WarningDelaySeconds,
    };

    private static bool IsOver(Sighting sighting, long now) => now - sighting.AbsentSince >= EndDelaySeconds;

    private static ConditionRecord RecordOf(Condition one, long since) => new(
        one.Key, one.Kind.Code, one.Subject, Node: "", Verdict.NameOf(one.Kind.Severity), since, one.Cause ?? "",
        one.Text, one.Next, one.Trigger);
}
