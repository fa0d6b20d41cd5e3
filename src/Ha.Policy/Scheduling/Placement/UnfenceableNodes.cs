using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Keeps resources from starting on a node that has reported that fencing it would have no effect.</summary>
internal static class UnfenceableNodes
{
    public static void Apply(PolicyRun run)
    {
        foreach (var node in run.Nodes)
        {
            if (node.IsOnline && SbdReport.ProblemOf(node.State) is { } problem)
            {
                // What runs there is left alone. The fencer does not use fence_sbd against the node, so that is safe.
                Ban(
                    run, node, resource => !resource.IsFencingDevice && !resource.ActiveOn.Contains(node),
                    $"fence_sbd could not reset that node ({problem})");
            }
        }
    }

    private static void Ban(PolicyRun run, PolicyNode node, Func<PolicyResource, bool> isBanned, string text)
    {
        foreach (var resource in run.All().Where(resource => resource.IsPrimitive && isBanned(resource)))
        {
            Locations.ApplyNow(run, resource, node, Scores.MinusInfinity, Cause.NodeUnfenceable, text);
        }
    }
}
