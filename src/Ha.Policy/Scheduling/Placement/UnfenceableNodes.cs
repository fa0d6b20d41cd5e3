using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Keeps resources from starting on a node that has reported that fencing it would have no effect, that a
/// fence agent may be about to reset, or that is not unfenced.</summary>
internal static class UnfenceableNodes
{
    public static void Apply(PolicyRun run)
    {
        foreach (var node in run.Nodes)
        {
            if (node.IsOnline && SbdReport.ProblemOf(node.State) is { } problem)
            {
                // What runs there is left alone. The fencer does not use fence_sbd against the node, so that is safe.
                BanStarts(run, node, Cause.NodeUnfenceable, $"only nodes that fence_sbd can reset may start resources, and the sbd check failed there ({problem})");
            }
        }

        foreach (var (target, executor) in LateFencing.ImminentResets(run.Cib.Status))
        {
            if (run.FindNode(target) is { IsOnline: true } node)
            {
                BanStarts(run, node, Cause.NodeAboutToReset, $"a fence agent from an earlier fencing attempt is still running on {executor}, and may reset {node.Name} at any moment");
            }
        }

        BanUntilUnfenced(run);
    }

    /// <summary>Returns the reports of the online nodes that must be unfenced; empty without a storage fence
    /// device.</summary>
    public static Dictionary<PolicyNode, UnfencingReport> ReportsOf(PolicyRun run)
    {
        var configuration = run.Cib.Configuration;
        var devices = run.IsLive ? DeviceTargets.Enabled(configuration).Where(StorageFencing.IsDevice).ToList() : [];
        return run.Nodes.Where(node => devices.Count > 0 && node.IsOnline)
            .Select(node => (Node: node, Devices: StorageFencing.DevicesOf(configuration, devices, node.Name)))
            .Where(one => !one.Devices.IsEmpty)
            .ToDictionary(one => one.Node, one => UnfencingReport.Of(run.Cib, one.Devices, one.Node.Name));
    }

    // A node whose report is pending is not banned, because unfencing normally takes a moment; see LiveHolds.
    private static void BanUntilUnfenced(PolicyRun run)
    {
        var reports = ReportsOf(run);
        foreach (var node in run.Nodes.Where(node => reports.Count > 0 && node.IsOnline))
        {
            var report = reports.GetValueOrDefault(node);
            var text = report is null ? "a fence_scsi or fence_mpath device runs only on nodes that a storage fence device can fence, and none lists that node (see pcmk_host_list or pcmk_host_map)"
                : $"the node has no access to the shared storage until it is unfenced ({report.Problem})";
            foreach (var resource in run.All().Where(resource => resource.IsPrimitive && report?.State switch
            {
                null => resource.Source is Primitive device && StorageFencing.UsesKeys(device),
                UnfencingState.Failed => !resource.ActiveOn.Contains(node),
                var state => state == UnfencingState.CutOff,
            }))
            {
                Locations.ApplyNow(run, resource, node, Scores.MinusInfinity, Cause.NodeNotUnfenced, text);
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
