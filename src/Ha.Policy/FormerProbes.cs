using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;

namespace Ha.Policy;

/// <summary>Finds resources that still run with an earlier agent or parameters after a daemon restart.</summary>
/// <remarks>A new daemon's operation history starts empty, and the scheduler probes with the current definition. That
/// probe can miss an instance that was started with another one, which would then never be stopped. So the executor
/// first probes with the definition that the previous daemon's history names.</remarks>
public static class FormerProbes
{
    /// <summary>Returns the probe with the resource's former definition. Returns null if the definition is unchanged or
    /// no longer stored, or if the resource was not running.</summary>
    /// <param name="probe">The probe that the scheduler requested.</param>
    /// <param name="inherited">The resource's history on this node under the previous daemon.</param>
    /// <param name="cib">The committed state.</param>
    public static OperationIntent? Of(OperationIntent probe, ResourceHistory inherited, Cib cib)
    {
        if (probe.Entry is not { Operation: OperationName.Monitor, Interval.Ticks: 0 } || cib.Status.Former.IsEmpty
            || ActivityChecks.Of(inherited) == Activity.Stopped
            || inherited.Entries.LastOrDefault(IsResultWithDigest)?.Digest is not { } digest
            || (inherited.Agent == probe.Agent && digest == probe.Entry.Digest))
        {
            return null;
        }

        var id = InstanceId.ResourceOf(probe.ResourceId);
        var current = cib.Configuration.Resources.SelectMany(ResourceTree.Of).Where(one => one.Id == id)
            .SelectMany(ValuesOf).Select(pair => pair.Key);
        foreach (var former in cib.Status.Former.Where(one => one.Id == id && one.Agent == inherited.Agent))
        {
            var own = ValuesOf(former).ToList();
            var all = own.Concat(probe.Parameters.ExceptBy(current, pair => pair.Key)).DistinctBy(pair => pair.Key)
                .ToList();
            if (ParameterDigests.Of(own) == digest || ParameterDigests.Of(all) == digest)
            {
                return probe with
                {
                    Agent = inherited.Agent,
                    Parameters = ValueMap<string>.Of(all),
                    Entry = probe.Entry with { Digest = digest },
                };
            }
        }

        return null;
    }

    // A stop has the digest of the start. It is the only entry left if it has failed.
    private static bool IsResultWithDigest(HistoryEntry entry) =>
        entry is { Interval.Ticks: 0, Digest.Length: > 0, Status: not OperationStatus.Pending };

    private static IEnumerable<KeyValuePair<string, string>> ValuesOf(Resource resource) => resource.Parameters
        .Where(set => set.Rule is null).SelectMany(set => set.Values).Where(pair => pair.Value is not null)
        .DistinctBy(pair => pair.Name).Select(pair => KeyValuePair.Create(pair.Name, pair.Value!));
}
