using Ha.Actors.Replication;
using Ha.Health.Facts;
using Ha.Health.Sources;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Health;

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
        StoreConditions.Of, FencingConditions.Readiness, ResourceConditions.Of, DatabaseConditions.Of,
        BalancerConditions.Of, CheckConditions.Of,
        ServiceConditions.Of, ThirdPartyConditions.Of, AlertConditions.Of, RecordConditions.Of, ProcedureConditions.Of,
        ClockConditions.Of, UnfencedPairConditions.Of, SafetyConditions.Of,
    ];

    /// <summary>Returns the current conditions, each with its original cause.</summary>
    public static IReadOnlyList<Condition> Of(HealthInput input)
    {
        var all = s_sources.SelectMany(source => source(input)).ToList();
        var byKey = all.DistinctBy(one => one.Key).ToDictionary(one => one.Key, StringComparer.Ordinal);
        return all.ConvertAll(one => one with { Cause = OriginalCause(byKey[one.Key], byKey) });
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
