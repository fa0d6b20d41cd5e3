using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Keeps resources from starting on a node that has reported that fencing it would have no effect, or that
/// a fence agent may be about to reset.</summary>
internal static class UnfenceableNodes
{
    public static void Apply(PolicyRun run)
    {
        foreach (var node in run.Nodes)
        {
            if (node.IsOnline && SbdReport.ProblemOf(node.State) is { } problem)
            {
                // What runs there is left alone. The fencer does not use fence_sbd against the node, so that is safe.
                BanStarts(run, node, Cause.NodeUnfenceable, $"fence_sbd would be unable to reset the node if it had to be fenced ({problem})");
            }
        }

        foreach (var (target, executor) in LateFencing.ImminentResets(run.Cib.Status))
        {
            if (run.FindNode(target) is { IsOnline: true } node)
            {
                BanStarts(run, node, Cause.NodeAboutToReset, $"a fence agent from an earlier fencing attempt is still running on {executor}, and may reset {node.Name} at any moment");
            }
        }
    }

    private static void BanStarts(PolicyRun run, PolicyNode node, string cause, string text)
    {
        foreach (var resource in run.All().Where(resource =>
            resource is { IsPrimitive: true, IsFencingDevice: false } && !resource.ActiveOn.Contains(node)))
        {
            Locations.ApplyNow(run, resource, node, Scores.MinusInfinity, cause, text);
        }
    }
}
