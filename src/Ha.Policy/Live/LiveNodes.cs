using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Reports the state of a running cluster's nodes from a scheduler run.</summary>
internal static class LiveNodes
{
    public static ValueList<NodePlan> Of(PolicyRun run) => run.Nodes
        .Where(node => !node.IsRemoteKind)
        .Select(node => NodeCauses.PlanOf(run, node) with
        {
            IsMaintenance = node is { IsInMaintenance: true, IsPending: false } || run.Options.IsInMaintenance,
        })
        .ToValueList();
}
