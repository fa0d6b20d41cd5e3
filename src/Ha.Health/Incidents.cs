using Ha.Health.Sources;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;

namespace Ha.Health;

/// <summary>Groups conditions into incidents, each of which is alerted once. All outages of a <see cref="ServiceSet"/>
/// are one incident, and any other condition is its own.</summary>
/// <param name="configuration">Defines the services.</param>
/// <param name="present">The conditions that exist now.</param>
/// <param name="reported">Those that have been reported, and not as ended.</param>
internal sealed class Incidents(
    Configuration configuration, IReadOnlyList<Condition> present, IEnumerable<ConditionRecord> reported)
{
    private readonly ILookup<string, Condition> _byKey = present.ToLookup(one => one.Key, StringComparer.Ordinal);

    private readonly HashSet<string> _down =
    [
        .. present.Where(one => IsServiceOutage(one.Kind.Code)).Select(one => one.Subject),
        .. reported.Where(one => IsServiceOutage(one.Code)).Select(one => one.Subject),
    ];

    private readonly HashSet<string?> _causesOfOutages =
        [.. present.Where(one => IsServiceOutage(one.Kind.Code)).Select(one => one.Cause)];

    /// <summary>True for the codes which say that their subject, a resource, does not serve its clients.</summary>
    public static bool IsServiceOutage(string code) => code == ResourceConditions.Down.Code
        || code == ServiceConditions.Unreachable.Code
        || code == DatabaseConditions.WritesBlocked.Code || code == DatabaseConditions.ReadOnly.Code
        || code == BalancerConditions.NoServer.Code || code == BalancerConditions.Bypassed.Code;

    /// <summary>Adds the outages that a loss of quorum may cause, so that an incident has its key from the first
    /// alert on. A certain outage comes earlier in the list, and takes precedence.</summary>
    public static List<Condition> WithPossible(IReadOnlyList<Condition> present) =>
    [
        .. present,
        .. from cause in present
           from id in cause.Affected
           select ResourceConditions.Down.Of(id, $"{id} may be down: {cause.Text}", cause.Next)
               with { Cause = cause.Cause ?? cause.Key },
    ];

    public string IdOf(Condition one) => IdOf(one.Kind.Code, one.Subject, one.Key);

    public string IdOf(ConditionRecord one) => IdOf(one.Code, one.Subject, one.Key);

    /// <summary>Returns each present incident as the condition that describes it best.</summary>
    public IEnumerable<(string Id, Condition Condition)> Current() =>
        from condition in present.DistinctBy(one => one.Key)
        group condition by IdOf(condition) into same
        select (same.Key, IsServiceOutage(same.First().Kind.Code) ? Describe([.. same]) : same.First());

    /// <summary>True for a failed fencing or a loss of quorum that an outage names.</summary>
    public bool IsNamedByOutage(Condition one)
    {
        var fencing = FailedFencing(one.Kind == QuorumConditions.NoQuorum ? one.Cause : one.Key);
        return one.Affected.Count > 0 || (fencing is not null && _causesOfOutages.Contains(fencing.Key));
    }

    private string IdOf(string code, string subject, string key)
    {
        if (!IsServiceOutage(code) || ServiceSet.Of(configuration, subject) is not { } service)
        {
            return key;
        }

        // The address of a database is down because the database is. Otherwise they are independent.
        var followed = service.Followed.Where(_down.Contains).Select(id => ServiceSet.Of(configuration, id));
        return $"service {(followed.FirstOrDefault() ?? service).Tops[0].Id}";
    }

    // The latest failure explains most. Without one, the service goes by its last member, and not by its address.
    private Condition Describe(List<Condition> outages)
    {
        var keys = outages.Select(one => one.Key).ToHashSet(StringComparer.Ordinal);
        bool IsOrigin(Condition one) => one.Cause is null || !keys.Contains(one.Cause);
        bool IsClone(Condition one) => ServiceSet.Of(configuration, one.Subject) is { IsClone: true };
        var lead = outages.OrderBy(one => (one.FailedAt, IsOrigin(one), IsClone(one))).Last();
        var trigger = lead.Trigger ?? lead.Cause ?? (lead.Kind == ResourceConditions.Down ? null : lead.Key);
        var fencing = outages.Select(one => FailedFencing(one.Cause)).FirstOrDefault(one => one is not null);
        if (fencing is null)
        {
            return lead with { Trigger = trigger, IsProbing = trigger is null && outages.Exists(one => one.IsProbing) };
        }

        var (text, next) = ($"{lead.Text.TrimEnd('.')}. {fencing.Text}", fencing.Next is "" ? lead.Next : fencing.Next);
        return lead with { Trigger = fencing.Key, IsProbing = false, Text = text, Next = next };
    }

    private Condition? FailedFencing(string? key) =>
        _byKey[key ?? ""].FirstOrDefault(one => one.Kind == FencingConditions.Failed);
}
