using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Fencing;

namespace Ha.Health.Facts;

/// <summary>Limits <see cref="FailoverTargets"/> to what holds when a host fails. A planned move needs no fencing, so
/// it still has all of them.</summary>
internal static class FencedFailover
{
    /// <summary>Returns the nodes that would take the service over: none if a node that runs it cannot be fenced. The
    /// other instances of a clone keep running in any case, but none of them would be promoted.</summary>
    public static List<string> TargetsOf(Cib cib, Plan plan, FailoverTargets targets)
    {
        var needed = !targets.Set.IsClone ? targets.Holders : plan.Resources
            .Where(one => !one.PromotedOn.IsEmpty && targets.Set.Members.Any(member => member.Id == one.Id))
            .SelectMany(one => one.PromotedOn);
        return cib.Configuration.IsFencingEnabled && FencingDevices.All(cib.Configuration).Any()
            && !needed.All(node => HasLevel(cib, node, cib.Status.Nodes)) ? [] : targets.Nodes;
    }

    /// <summary>True if a target has a fencing level whose agents another one of these nodes has installed.</summary>
    public static bool HasLevel(Cib cib, string target, IEnumerable<NodeState> nodes)
    {
        static bool Lacks(NodeState node, Primitive device) => node.HistoryOf(device.Id) is { } history
            && history.Agent == device.Agent && history.Entries.Any(entry => entry.Operation == OperationName.Start
                && (entry.Status == OperationStatus.NotInstalled || entry.ExitCode == OcfExit.NotInstalled));
        var others = nodes.Where(one => one.Name != target && !Witnesses.Contains(cib.Configuration, one.Name))
            .ToList();
        return FencingDevices.Attempts(cib.Configuration, target)
            .Any(level => others.Count == 0 || others.Exists(node => !level.Any(device => Lacks(node, device))));
    }
}
