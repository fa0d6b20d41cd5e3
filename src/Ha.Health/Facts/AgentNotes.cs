using Ha.Databases;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Vip.Bgp;

namespace Ha.Health.Facts;

/// <summary>A resource agent's message about a running but degraded resource, such as why a standby is not replicating
/// or why commits are blocked.</summary>
/// <param name="ResourceId">The resource ID, without an instance number.</param>
/// <param name="Node">The node on which the agent reported it.</param>
/// <param name="Text">The agent's description of the problem and its remedy.</param>
internal sealed record AgentNotes(string ResourceId, string Node, string Text)
{
    /// <summary>Returns the agent messages from all member nodes, sorted by resource and node.</summary>
    public static IReadOnlyList<AgentNotes> Of(Cib cib)
    {
        var types = BuiltInTypesInUse(cib);
        return
        [
            .. cib.Status.Nodes.Where(state => state.IsMember == true).SelectMany(state => Of(cib, state, types))
                .DistinctBy(note => (note.ResourceId, note.Node, RoutedAddressRules.CauseOf(note.Text)))
                .OrderBy(note => note.ResourceId, StringComparer.Ordinal)
                .ThenBy(note => note.Node, StringComparer.Ordinal),
        ];
    }

    // Returns the types of the built-in agents in use. The operation history is included, because a resource that was
    // removed from the configuration may still be running.
    private static List<string> BuiltInTypesInUse(Cib cib) =>
    [
        .. cib.Configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>().Select(one => one.Agent)
            .Concat(cib.Configuration.Templates.Select(template => template.Agent))
            .Concat(cib.Status.Nodes.SelectMany(state => state.History).Select(history => history.Agent))
            .Where(agent => agent is { Class: "ha" }).Select(agent => agent!.Type).Distinct(),
    ];

    private static IEnumerable<AgentNotes> Of(Cib cib, NodeState state, List<string> types)
    {
        // In maintenance mode, no monitor replaces the last result, and a database agent's note has the current state.
        foreach (var history in state.History.Where(one => one.Agent.Class != "ha"
            || !DatabaseNames.AgentTypes.Contains(one.Agent.Type)
            || !MaintenanceRules.IsUnmanaged(cib, one.ResourceId, state.Name)))
        {
            var last = history.Entries.Where(entry => entry.Status == OperationStatus.Done)
                .OrderBy(entry => entry.CallId).LastOrDefault();
            if (last is { ExitCode: OcfExit.Degraded or OcfExit.DegradedPromoted, ExitReason.Length: > 0 })
            {
                yield return new AgentNotes(InstanceId.ResourceOf(history.ResourceId), state.Name, last.ExitReason);
            }
        }

        foreach (var pair in state.Attributes.SelectMany(set => set.Values))
        {
            if (pair.Value is { Length: > 0 } text && AgentAttributes.ResourceOfNote(pair.Name, types) is { } resource)
            {
                yield return new AgentNotes(resource, state.Name, text);
            }
        }
    }
}
