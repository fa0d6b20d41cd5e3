using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Transition;

/// <summary>Keeps the placement of a transition that changes a resource's agent.</summary>
/// <remarks>The new agent is probed after the stop, which needs a new plan. The resources that are stopped by then have
/// no stickiness, so that plan could start them elsewhere.</remarks>
internal static class RestartsInPlace
{
    /// <summary>Returns a one-time move for each resource that the graph stops and starts on the same node.</summary>
    public static IEnumerable<CibChange> Moves(TransitionGraph graph, Cib cib, long now)
    {
        IEnumerable<(string Id, string Node)> Of(string task) => graph.Actions
            .Where(action => action.Kind == ActionKind.Operation && action.Task == task)
            .Select(action => (action.ResourceId, action.Node));

        var nodes = Of(OperationName.Stop).Intersect(Of(OperationName.Start)).ToLookup(one => one.Id, one => one.Node);
        return from resource in cib.Configuration.Resources
               where resource is Primitive or Group && cib.Status.Moves.All(move => move.ResourceId != resource.Id)
               let node = ResourceTree.Of(resource).SelectMany(part => nodes[part.Id]).FirstOrDefault()
               where node is not null
               select new CibChange.RequestMove(resource.Id, node, RestartRequests.MoveReason, now);
    }
}
