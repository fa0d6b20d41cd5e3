using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Finds the probes whose results can make the stop of a healthy resource unnecessary: those of the resources
/// that constraints connect it to, directly or through others.</summary>
/// <remarks>After a cleanup, the scheduler sees a resource as stopped wherever its probe has not finished. If the
/// replica's probe ends before the primary's, the plan promotes the replica and moves the virtual IP to it.</remarks>
internal sealed class RelatedProbes
{
    // A union-find forest of top-level resources. A root has no entry.
    private readonly Dictionary<PolicyResource, PolicyResource> _parents = [];
    private readonly ILookup<PolicyResource, PolicyAction> _probes;

    /// <param name="run">The finished scheduler run.</param>
    /// <param name="probes">The probes that are planned or running.</param>
    public RelatedProbes(PolicyRun run, IEnumerable<PolicyAction> probes)
    {
        run.Colocations.ForEach(colocation => Connect(colocation.Dependent, colocation.Primary));
        foreach (var order in run.Orders)
        {
            if (order is { Source: not null, FirstResource: { } first, ThenResource: { } then })
            {
                Connect(first, then);
            }
        }

        // A probe that waits for another action might wait for this stop; see also RenameOrders.
        var changed = run.Cib.Status.Former.Select(former => former.Id).ToHashSet(StringComparer.Ordinal);
        var outdated = run.All().Where(resource => resource.IsRemoved || changed.Contains(resource.Source.Id)).ToList();
        _probes = probes
            .Where(probe => GraphSelection.InputsOf(probe).Count == 0 && !outdated.Exists(old =>
                old.ActiveOn.Contains(probe.Node!) && RenamedResources.MayBeOldName(run, old, probe.Resource!)))
            .ToLookup(probe => RootOf(probe.Resource!));
    }

    /// <summary>Returns the probes of other resources that are connected to this one.</summary>
    public List<PolicyAction> Of(PolicyResource resource) =>
        [.. _probes[RootOf(resource)].Where(probe => probe.Resource!.HistoryId != resource.HistoryId)];

    /// <summary>True if both are in one group or clone, or if constraints connect them.</summary>
    public bool AreRelated(PolicyResource one, PolicyResource other) => RootOf(one) == RootOf(other);

    private void Connect(PolicyResource one, PolicyResource other)
    {
        var (first, second) = (RootOf(one), RootOf(other));
        if (first != second)
        {
            _parents[first] = second;
        }
    }

    private PolicyResource RootOf(PolicyResource resource)
    {
        var root = resource.Top();
        while (_parents.TryGetValue(root, out var parent))
        {
            var next = _parents.GetValueOrDefault(parent, parent);
            _parents[root] = next;
            root = next;
        }

        return root;
    }
}
