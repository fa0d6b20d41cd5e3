using System.Net;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Finds services that run under two names, because they were renamed in maintenance mode.</summary>
/// <remarks>The old name cannot stop in maintenance mode, so the probe of the new name finds the service running. When
/// maintenance mode ends, that result is deleted. The rename then proceeds as <see cref="RenameOrders"/> describes.
/// Otherwise the monitor of the new name would count the stop of the old one as a failure.</remarks>
public static class RenamedResources
{
    /// <summary>Returns the CIB without the histories that <see cref="NewNames"/> lists.</summary>
    public static Cib WithoutProbesOfNewNames(Cib cib) => cib with
    {
        Status = cib.Status with
        {
            Nodes = cib.Status.Nodes.Select(state => state with
            {
                History = state.History.ExceptBy(NewNames(cib, state), one => one.ResourceId).ToValueList(),
            }).ToValueList(),
        },
    };

    /// <summary>Returns true if the probed resource may be running on the node under a removed name.</summary>
    internal static bool HasOldName(Cib cib, PolicyAction probe) =>
        !cib.Status.Former.IsEmpty && probe.Node?.State is { } state && ActivityChecks.PossiblyRunning(state)
            .Any(old => ServiceIdentity.NewNameOf(cib, old) == probe.Resource!.Source.Id);

    /// <summary>Returns true if a resource may be the same service as a removed one that the cluster stops: they have
    /// the same agent type, the same virtual IP, or a parameter with the same value. The same holds for a changed
    /// resource whose former value it takes over.</summary>
    internal static bool MayBeOldName(PolicyRun run, PolicyResource old, PolicyResource added)
    {
        static string? TypeOf(PolicyResource resource) =>
            resource.Agent?.Type.Replace(".service", "", StringComparison.Ordinal);
        static IEnumerable<(string, string?)> ValuesOf(Resource? resource) =>
            (resource?.Parameters ?? []).SelectMany(set => set.Values).Select(pair => (pair.Name, pair.Value));
        IEnumerable<IPAddress> AddressesOf(Resource? resource) =>
            resource is Primitive primitive ? VirtualAddresses.Of(run.Cib.Configuration.WithTemplate(primitive)) : [];

        if (!old.IsRemoved)
        {
            return HandoverOrders.IsSuccessor(run, old, added);
        }

        var former = run.Cib.Status.Former.LastOrDefault(one => one.Id == InstanceId.ResourceOf(old.HistoryId));
        return old is { IsManaged: true, Parent: null } && (TypeOf(old) == TypeOf(added)
            || ValuesOf(former).Intersect(ValuesOf(added.Source)).Any()
            || AddressesOf(former).Intersect(AddressesOf(added.Source)).Any());
    }

    /// <summary>Returns true if any node has a record of an operation of the resource, other than a monitor.</summary>
    internal static bool HasRun(PolicyRun run, PolicyResource resource) => run.Cib.Status.Nodes.Any(state =>
        state.HistoryOf(resource.HistoryId) is { } history
        && history.Entries.Any(entry => entry.Operation != OperationName.Monitor));

    /// <summary>Returns true if the node's current daemon has started a resource that was removed since. A change of
    /// role counts too, because its record replaces that of the start.</summary>
    internal static bool HasStartedRemoved(PolicyRun run, PolicyNode node) => !run.Cib.Status.Former.IsEmpty
        && run.Resources.Any(old => old.IsRemoved && node.State?.HistoryOf(old.HistoryId) is { } history
            && history.Entries.Any(entry => entry.Operation is Tasks.Start or Tasks.Promote or Tasks.Demote));

    /// <summary>Returns the managed resources that run on a node where they also run under a removed name.</summary>
    internal static List<string> NewNames(Cib cib, NodeState state)
    {
        var running = cib.Status.Former.IsEmpty ? [] : ActivityChecks.PossiblyRunning(state).ToList();
        var renamed = running.Select(id => ServiceIdentity.NewNameOf(cib, id)).ToHashSet();
        return running.FindAll(
            id => renamed.Contains(InstanceId.ResourceOf(id)) && !MaintenanceRules.IsUnmanaged(cib, id, state.Name));
    }
}
