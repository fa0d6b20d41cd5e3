using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;

namespace Ha.Actors.Execution;

/// <summary>The operation history of a node's previous incarnation, kept until each resource has been probed again; see
/// <see cref="FormerProbes"/>.</summary>
internal sealed class InheritedHistory
{
    private readonly Dictionary<string, ResourceHistory> _byResource = new(StringComparer.Ordinal);

    // The requested probes that wait for one with a former definition, by operation ID.
    private readonly Dictionary<string, OperationIntent> _postponed = new(StringComparer.Ordinal);

    /// <summary>Saves the history if the node report of this incarnation is going to discard it.</summary>
    public void Save(NodeState? state, string incarnation)
    {
        foreach (var history in state is null || state.Incarnation == incarnation ? [] : state.History)
        {
            _byResource[history.ResourceId] = history;
        }
    }

    /// <summary>Returns the operation to run first for a requested one.</summary>
    public OperationIntent First(OperationIntent intent, Cib cib)
    {
        if (!_byResource.Remove(intent.ResourceId, out var history)
            || FormerProbes.Of(intent, history, cib) is not { } former)
        {
            return intent;
        }

        _postponed[intent.Id] = intent;
        return former;
    }

    /// <summary>Returns the requested probe if the one with the former definition found nothing. Returns null if the
    /// result is the one to record.</summary>
    public OperationIntent? Next(string operationId, AgentResult result) =>
        _postponed.Remove(operationId, out var requested)
        && result.ExitCode is OcfExit.NotRunning or OcfExit.NotInstalled or OcfExit.Misconfigured ? requested : null;
}
