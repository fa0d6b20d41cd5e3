using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;

namespace Ha.Policy;

/// <summary>Finds in the CIB the parameters that a changed or removed resource was started with. A daemon needs them if
/// its predecessor kept no record of its own, as before an upgrade.</summary>
public static class FormerDefinitions
{
    /// <summary>Returns the former parameters and their digest. Returns null if the resource is not running, or if no
    /// former definition has the digest in its history.</summary>
    public static (ValueMap<string> Parameters, string Digest)? Of(ResourceHistory history, Cib cib)
    {
        if (cib.Status.Former.IsEmpty || ActivityChecks.Of(history) == Activity.Stopped
            || history.Entries.LastOrDefault(IsResultWithDigest)?.Digest is not { } digest)
        {
            return null;
        }

        var id = InstanceId.ResourceOf(history.ResourceId);
        var inherited = cib.Configuration.Resources.SelectMany(ResourceTree.Of)
            .Where(one => one.Id != id && ResourceTree.Of(one).Any(part => part.Id == id))
            .SelectMany(parent => parent.Parameters.EffectiveValues()).ToList();
        foreach (var former in cib.Status.Former.Where(one => one.Id == id && one.Agent == history.Agent))
        {
            var parameters = ValueMap<string>.Of(inherited.Concat(former.Parameters.EffectiveValues()));
            if (ParameterDigests.Of(parameters) == digest)
            {
                return (parameters, digest);
            }
        }

        return null;
    }

    // A stop has the digest of the start. It is the only entry left if it has failed.
    private static bool IsResultWithDigest(HistoryEntry entry) =>
        entry is { Interval.Ticks: 0, Digest.Length: > 0, Status: not OperationStatus.Pending };
}
