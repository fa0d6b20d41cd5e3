using Ha.InformationBase.Model;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Finds the parameters that a resource was started with, if they are still known, so that it is stopped with
/// them even after the configuration has changed.</summary>
internal static class FormerParameters
{
    /// <summary>Returns the parameters that the resource was started with on the node, found by their digest in the
    /// operation history. Returns null if they equal the current parameters or are no longer stored.</summary>
    public static IReadOnlyDictionary<string, string>? Of(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        if (run.Cib.Status.Former.IsEmpty || StartDigest(resource, node) is not { } digest
            || digest == OperationDigests.Of(run, resource, Tasks.Start, 0, node))
        {
            return null;
        }

        foreach (var former in run.Cib.Status.Former)
        {
            if (former.Id == resource.Source.Id && Read(run, former) is { } values
                && ParameterDigests.Of(values) == digest)
            {
                return values;
            }
        }

        return null;
    }

    private static string? StartDigest(PolicyResource resource, PolicyNode node)
    {
        string? digest = null;
        foreach (var history in node.State?.History ?? [])
        {
            if (history.ResourceId != resource.HistoryId)
            {
                continue;
            }

            foreach (var entry in history.Entries)
            {
                if (entry is { Interval.Ticks: 0, Digest: { Length: > 0 } known, Operation: not Tasks.Stop }
                    && entry.Status != OperationStatus.Pending)
                {
                    digest = known;
                }
            }
        }

        return digest;
    }

    private static SortedDictionary<string, string> Read(PolicyRun run, Primitive former)
    {
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var input = new RuleInput { Now = run.Now, Agent = former.Agent };
        foreach (var (name, pair) in AttributeSets.Unpack(former.Parameters, input, out _))
        {
            if (pair.Value is { } value)
            {
                values[name] = value;
            }
        }

        return values;
    }
}
