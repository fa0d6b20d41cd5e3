using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>Collects the contributions to a primitive's node scores: its own, those inherited from its parents, and the
/// implicit ones from node state, quorum and containers.</summary>
internal static class ScoreParts
{
    public static List<Reason> Of(PolicyRun run, PolicyResource resource, Dictionary<string, List<Reason>> all)
    {
        var reasons = new List<Reason>();
        var isFirst = true;
        for (var each = resource; each is not null; each = each.Parent)
        {
            foreach (var reason in all.GetValueOrDefault(each.Id) ?? [])
            {
                if (each == resource || IsInherited(run, resource, each, reason, isFirst))
                {
                    AddOnce(reasons, reason with { ResourceId = resource.Id });
                }
            }

            isFirst &= each.Parent is not { Kind: ResourceKind.Group } group || group.Children[0] == each
                || !Assigner.IsColocated(group);
        }

        foreach (var node in run.Nodes)
        {
            AddNode(run, resource, node, reasons);
        }

        if (!run.HasQuorum && run.Options.NoQuorum != QuorumPolicy.Ignore && resource.Requires != Requirement.Nothing)
        {
            var quorum = ActionWaits.QuorumWhy(run);
            reasons.Add(new Reason(resource.Id, "", quorum.Code, Score.Zero, quorum.Text, quorum.Origin));
        }

        return reasons;
    }

    public static void AddOnce(List<Reason> reasons, Reason reason)
    {
        if (!reasons.Contains(reason))
        {
            reasons.Add(reason);
        }
    }

    // Decides whether a parent's reason applies to the primitive. A group's location scores apply only to its first
    // member, and a ban applies only if the primitive is actually banned from that node.
    private static bool IsInherited(
        PolicyRun run, PolicyResource resource, PolicyResource whole, Reason reason, bool isFirst)
    {
        // A bundle's location scores apply to its containers and IP addresses, not to its connections.
        if (whole.Kind == ResourceKind.Bundle && resource.RemoteNode is not null && IsLocationScore(reason.Code))
        {
            return false;
        }

        if (reason.Score.IsBan && reason.Node.Length > 0)
        {
            return run.FindNode(reason.Node) is { } node
                && resource.Allowed[node.Index] <= Scores.MinusInfinity
                && (isFirst || !IsLocationScore(reason.Code));
        }

        return IsLocationScore(reason.Code) ? isFirst
            : reason.Code is not (Cause.PromotionScore or Cause.DependentWishes or Cause.ColocationWith
                or Cause.AntiColocation or Cause.GroupPredecessor or Cause.TieBroken);
    }

    private static bool IsLocationScore(string code) => code is Cause.Location or Cause.NodeUnhealthy or Cause.Move;

    private static void AddNode(PolicyRun run, PolicyResource resource, PolicyNode node, List<Reason> reasons)
    {
        void Add(string code, int score, string text, Origin origin) =>
            AddOnce(reasons, new Reason(resource.Id, node.Name, code, Score.Of(score), text, origin));
        if (NodeCauses.Of(run, node) is { Code.Length: > 0 } why)
        {
            Add(why.Code, Scores.MinusInfinity, why.Text, why.Origin);
        }

        var isAllowed = resource.Allowed.Has(node.Index);
        if (isAllowed && run.Options.IsSymmetric && node.Configured is { Score.Value: not 0 } configured)
        {
            Add(Cause.NodeScore, configured.Score.Value, "the node has a 'score' setting in the configuration, which is added to every resource's score on that node", configured.Origin);
        }

        var score = resource.Allowed[node.Index];
        if (score >= Scores.Infinity && node.RemoteResource?.Launcher is { } own && RunsIn(resource, own))
        {
            Add(Cause.InContainer, score, $"it must run inside container {own.Id}", resource.Source.Origin);
        }

        if (score > Scores.MinusInfinity
            || reasons.Exists(reason => reason.Score.IsBan && (reason.Node == node.Name || reason.Node.Length == 0)))
        {
            return;
        }

        if (NodeAttributes.IsBundled(resource) || resource.Launcher is not null)
        {
            var text = resource.Launcher is { } host && !NodeAttributes.IsBundled(resource)
                ? $"the resource can run only where {host.Id} (the container or virtual machine that hosts it) is placed"
                : $"the resource belongs to a replica of bundle {resource.Top(includeBundle: true).Id}, and can run only where the bundle places it for that replica";
            Add(Cause.InContainer, score, text, resource.Source.Origin);
        }
        else if (node.RemoteResource is not null)
        {
            Add(Cause.NotOnRemote, score, "the resource is not allowed on this remote or guest node (fence devices, for example, run only on full cluster nodes)", Origin.None);
        }
        else if (!run.Options.IsSymmetric && !isAllowed)
        {
            Add(
                Cause.OptIn, score, "symmetric-cluster is false and no location constraint allows the node",
                SettingOrigins.OfOption(run, OptionKeys.SymmetricCluster));
        }
    }

    // True if the resource runs in this container, either as a bundle replica's resource or through its launcher.
    private static bool RunsIn(PolicyResource resource, PolicyResource container)
    {
        foreach (var replica in container.Parent?.Bundle?.Replicas ?? [])
        {
            if (replica.Child == resource && replica.Container == container)
            {
                return true;
            }
        }

        return resource.Launcher == container;
    }
}
