using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Lets the failures of a resource without a failure-timeout expire, where that moves nothing.</summary>
/// <remarks>A node or a replica is then not banned for ever. A plain default would also let a location preference take
/// a sound service back to the node on which it has failed, again and again.</remarks>
internal static class DefaultExpiry
{
    private const string Timeout = "failure-timeout";

    // Each trial of one resource costs one scheduler run.
    private const int MaxTrials = 4;

    /// <summary>Returns the CIB with a failure-timeout for the resources whose failures may expire now, and the Unix
    /// time at which the next ones are due.</summary>
    public static (Cib Timed, long? NextAt) Of(
        Cib cib, List<FailureStreak> streaks, long now, Func<Cib, PolicyRun> schedule)
    {
        // While a resource still fails somewhere, its other bans keep it from dragging its service from node to node.
        var isDue = streaks.GroupBy(streak => InstanceId.ResourceOf(streak.ResourceId))
            .Where(same => same.All(streak => MayExpire(cib, same.Key, streak)))
            .ToLookup(same => now >= same.Max(EndOf));
        var nextAt = isDue[false].Min(same => (long?)same.Max(EndOf));
        var due = isDue[true].ToDictionary(same => same.Key, StringComparer.Ordinal);
        if (due.Count == 0)
        {
            return (cib, nextAt);
        }

        var present = PlacesOf(schedule(cib));
        bool IsHarmless(IEnumerable<string> ids)
        {
            var trial = PlacesOf(schedule(ids.SelectMany(id => due[id]).Aggregate(cib, static (rest, streak) =>
                CibChanges.Apply(rest, new CibChange.ForgetFailures(streak.Node, streak.ResourceId)).Cib)));
            return trial.IsSupersetOf(present) && trial.Except(present).All(place => place.IsReplica);
        }

        List<string> all = [.. due.Keys.Order(StringComparer.Ordinal)];
        var harmless = IsHarmless(all) ? all
            : all.Take(all.Count > 1 ? MaxTrials : 0).Where(id => IsHarmless([id])).Take(1);
        return (
            harmless.Aggregate(cib, static (timed, id) => CibChanges.Apply(
                timed, new CibChange.SetMeta(id, Timeout, $"{AgentDefaults.FailureTimeoutSeconds}s", "")).Cib),
            nextAt);
    }

    private static long EndOf(FailureStreak streak) =>
        streak.Failure.LastChange + AgentDefaults.FailureTimeoutSeconds + 1;

    // A host often cannot reach its own BMC, so the bans of a fence device stay. So does the effect of any on-fail
    // that the administrator has chosen.
    private static bool MayExpire(Cib cib, string id, FailureStreak streak) =>
        BannedRetries.MayRetry(cib, streak) && !MaintenanceRules.IsUnmanaged(cib, id, streak.Node)
        && MetaAttributes.Of(cib.Configuration, id, Timeout) is null
        && cib.Configuration.ResourceDefaults.FindFirst(Timeout) is null
        && ResourceIndex.PathTo(cib.Configuration, id) is [Primitive own, ..]
        && cib.Configuration.WithTemplate(own) is { IsFencingDevice: false } whole
        && whole.Operations.SelectMany(OnFailOf).Append(cib.Configuration.OperationDefaults.EffectiveValue("on-fail"))
            .All(response => response is null or "restart");

    private static IEnumerable<string?> OnFailOf(OperationDefinition operation) =>
        [operation.Attributes.GetValueOrDefault("on-fail"), operation.Meta.EffectiveValue("on-fail")];

    private static HashSet<(string Id, string Node, bool IsReplica)> PlacesOf(PolicyRun run) =>
    [
        .. from one in run.All()
           where one is { IsPrimitive: true, AssignedTo: not null }
           select (one.Source.Id, one.AssignedTo!.Name, one.Top().IsCollective && one.NextRole != Role.Promoted),
    ];
}
