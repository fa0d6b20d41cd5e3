using Ha.InformationBase.Model;

namespace Ha.Policy.Live;

/// <summary>Finds services that run under two names, because they were renamed in maintenance mode.</summary>
/// <remarks>The old name cannot stop in maintenance mode, so the probe of the new name finds the service running. When
/// maintenance mode ends, that result is deleted. The rename then proceeds as <see cref="RenameOrders"/> describes.
/// Otherwise the monitor of the new name would count the stop of the old one as a failure.</remarks>
public static class RenamedResources
{
    /// <summary>Returns a text that is equal for two definitions of one service. Returns null for an OCF agent without
    /// parameters, which can identify its service only by the resource's name.</summary>
    public static string? IdentityOf(Primitive primitive)
    {
        var parameters = primitive.Parameters.SelectMany(set => set.Values).Select(pair => $"{pair.Name}={pair.Value}")
            .Order(StringComparer.Ordinal).ToList();
        return parameters.Count == 0 && primitive.Agent is null or { Class: "ocf" } ? null
            : $"{primitive.Agent} {string.Join('\0', parameters)}";
    }

    /// <summary>Returns the CIB without the probe results that <see cref="NewNames"/> lists.</summary>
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

    /// <summary>Returns the managed resources that a probe found on a node where they also run under a removed
    /// name.</summary>
    internal static List<string> NewNames(Cib cib, NodeState state)
    {
        if (cib.Status.Former.IsEmpty)
        {
            return [];
        }

        var running = ActivityChecks.PossiblyRunning(state).Select(InstanceId.ResourceOf).ToHashSet();
        var current = cib.Configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>()
            .Where(one => running.Contains(one.Id))
            .ToDictionary(
                one => one.Id,
                one => IdentityOf(cib.Configuration.Templates.FirstOrDefault(other => other.Id == one.TemplateId)
                    ?.Complete(one) ?? one));
        var removed = cib.Status.Former.Where(one => running.Contains(one.Id) && !current.ContainsKey(one.Id))
            .Select(IdentityOf).OfType<string>().ToHashSet();
        return
        [
            .. from history in state.History
               where current.GetValueOrDefault(InstanceId.ResourceOf(history.ResourceId)) is { } identity
                   && removed.Contains(identity) && !MaintenanceRules.IsUnmanaged(cib, history.ResourceId, state.Name)
                   && history.Entries.All(entry => entry is { Operation: OperationName.Monitor, Interval.Ticks: 0 })
               select history.ResourceId,
        ];
    }
}
