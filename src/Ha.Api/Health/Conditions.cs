using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Api.Health;

/// <summary>Everything that conditions are derived from.</summary>
/// <param name="View">The committed state.</param>
/// <param name="Plan">Its plan, with reasons.</param>
/// <param name="Now">The cluster time in Unix seconds.</param>
/// <param name="Local">What this node has observed outside the log.</param>
internal sealed record HealthInput(ReplicaView View, Plan Plan, long Now, LocalFacts Local)
{
    private readonly Lazy<ValueMap<FailoverTargets>> _targets = new(() => FailoverTargets.Of(View.Cib, Plan));

    /// <summary>The plan, with what this node knows about the nodes that are not online.</summary>
    public Plan Plan { get; } = NodeExplanations.AddTo(View, Plan, Local.Events);

    public Cib Cib => View.Cib;

    public ValueMap<FailoverTargets> Targets => _targets.Value;

    /// <summary>True if the cluster has no action left to run.</summary>
    public bool IsSettled => View.IsActive && SettledRules.HasNothingToStart(View, Plan, Local.IsLogQuiet)
        && Plan.Resources.All(resource => resource.InFlight is null);
}

/// <summary>The one list of what is wrong. The verdict, the status, <c>ha why</c>, metrics, alerts, events and the
/// patch check all read it. Pure functions.</summary>
internal static class Conditions
{
    // Likely causes come first, because the status keeps this order.
    private static readonly Func<HealthInput, IEnumerable<Condition>>[] s_sources =
    [
        HostConditions.Of,
        FencingConditions.Failures, QuorumConditions.Of, MemberConditions.Of, ClusterConditions.Of, NodeConditions.Of,
        FencingConditions.Readiness, ResourceConditions.Of, DatabaseConditions.Of, BalancerConditions.Of,
        ServiceConditions.Of, AlertConditions.Of, RecordConditions.Of, ProcedureConditions.Of, ClockConditions.Of,
    ];

    /// <summary>Returns the current conditions, each with its original cause.</summary>
    public static IReadOnlyList<Condition> Of(HealthInput input)
    {
        var all = s_sources.SelectMany(source => source(input)).ToList();
        var byKey = all.DistinctBy(one => one.Key).ToDictionary(one => one.Key, StringComparer.Ordinal);
        return all.ConvertAll(one => one with { Cause = OriginalCause(byKey[one.Key], byKey) });
    }

    /// <summary>Returns the conditions of a node, or of a resource and its members, together with their causes. Returns
    /// null if there are none.</summary>
    public static List<ConditionReply>? About(string name, HealthInput input)
    {
        var subjects = input.Cib.Configuration.Resources.SelectMany(ResourceTree.Of).Where(one => one.Id == name)
            .SelectMany(ResourceTree.Of).Select(one => one.Id).Append(name).ToHashSet(StringComparer.Ordinal);
        var all = Of(input);
        var keys = all.Where(one => subjects.Contains(one.Subject)).SelectMany(one => new[] { one.Key, one.Cause })
            .ToHashSet();
        return keys.Count == 0 ? null : Replies(all.Where(one => keys.Contains(one.Key)), input.Cib.Configuration);
    }

    /// <summary>Returns the conditions with the times and acknowledgments that the CIB has for them.</summary>
    public static List<ConditionReply> Replies(IEnumerable<Condition> conditions, Configuration configuration)
    {
        var correction = ClockCorrection.Of(configuration);
        var since = ConditionRecord.AllOf(configuration).ToLookup(one => one.Key, one => one.Since + correction);
        var acknowledged = Acknowledgment.AllOf(configuration).Select(one => one.Key).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. conditions.Select(one => new ConditionReply
            {
                Key = one.Key,
                Code = one.Kind.Code,
                Subject = one.Subject,
                Severity = Verdict.NameOf(one.Kind.Severity),
                Since = since[one.Key].Concat(since[one.Cause ?? ""])
                    .Select(at => ReplyTime.Of(DateTimeOffset.FromUnixTimeSeconds(at))).FirstOrDefault(),
                Cause = one.Cause,
                Accepted = one.Kind.IsChosen || (!one.IsOutage && acknowledged.Overlaps([one.Key, one.Cause ?? ""])),
                Text = one.Text,
                Next = one.Next,
            }),
        ];
    }

    // Conditions that explain each other have no original cause, so that none of them is hidden.
    private static string? OriginalCause(Condition condition, Dictionary<string, Condition> byKey)
    {
        var (seen, current) = (new HashSet<string> { condition.Key }, condition);
        while (current.PossibleCauses.FirstOrDefault(byKey.ContainsKey) is { } key)
        {
            if (!seen.Add(key))
            {
                return null;
            }

            current = byKey[key];
        }

        return seen.Count > 1 ? current.Key : null;
    }
}
