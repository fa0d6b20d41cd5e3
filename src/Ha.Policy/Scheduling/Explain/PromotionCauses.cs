using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Ordering;
using Ha.Policy.Scheduling.Placement;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>Explains why instances of promotable clones are or are not promoted.</summary>
internal static class PromotionCauses
{
    /// <summary>Returns the reason for a promotion.</summary>
    public static Why OfPromotion(PolicyResource resource)
    {
        var instance = ColocationScores.PromotableOf(resource) ?? resource;
        var score = Scores.Text(instance.PromotionPriority);
        return new Why(Cause.PromotionScore, $"it was chosen for promotion with a promotion score of {score}");
    }

    /// <summary>Returns the reason for a demotion.</summary>
    public static Why OfDemotion(PolicyRun run, PolicyResource resource) =>
        resource.NextRoleReason.StartsWith("no-quorum-policy=", StringComparison.Ordinal) ? ActionWaits.QuorumWhy(run)
        : Of(run, resource) is { Code.Length: > 0 } why ? why
        : new Why(Cause.PromotedMax, "it loses the promoted role, because another instance of the clone was chosen for that role");

    /// <summary>Returns why an instance is not promoted. The cause code is empty if it is promoted, or if promoted-max
    /// other instances are.</summary>
    public static Why Of(PolicyRun run, PolicyResource resource)
    {
        var instance = ColocationScores.PromotableOf(resource);
        if (instance is null || resource.NextRole == Role.Promoted || instance.Parent?.Clone is not { } clone)
        {
            return new Why(Cause.None, "");
        }

        if (ResourceSettings.TargetRole(resource) == Role.Unpromoted)
        {
            return new Why(
                Cause.TargetUnpromoted, "target-role is Unpromoted",
                SettingOrigins.OfMeta(run, resource, "target-role"));
        }

        // Nothing needs explaining if promoted-max instances are already promoted.
        return clone.PromotedCount >= clone.PromotedMax ? new Why(Cause.None, "") : Unpromoted(run, instance);
    }

    private static Why Unpromoted(PolicyRun run, PolicyResource instance)
    {
        if (run.PromotionReasons?.Find(reason => reason.Score.IsBan && IsAbout(reason, instance)) is { } ban)
        {
            return new Why(ban.Code, ban.Text, ban.Origin);
        }

        var node = Roles.NodeOf(instance, isCurrent: false);
        var score = node is null ? null : PromotionScores.Of(run, instance, node);
        return score switch
        {
            null when PromotionScores.AwaitedPeer(run, instance) is { } peer => new Why(
                Cause.NoPromotionScore, $"{peer} may still be running the primary. If you have verified that {peer} is powered off, run 'ha node confirm-off {peer}'"),
            null when instance.Agent?.Type == DrbdNames.Agent => new Why(
                Cause.NoPromotionScore,
                $"DRBD on {node?.Name ?? "any node"} does not know that its data is up to date, so the agent has set no promotion score. "
                    + "Run 'drbdadm status' on both hosts, and look for a split brain in 'dmesg'"),
            null => new Why(
                Cause.NoPromotionScore, $"the agent has set no promotion score on {node?.Name ?? "any node"}, and an instance without a score is not promoted"),
            < 0 => new Why(
                Cause.PromotionScoreNegative, $"its promotion score on {node!.Name} is {Scores.Text(score.Value)}, and a negative score prevents promotion"),
            _ => new Why(
                Cause.PromotedMax,
                $"it cannot be promoted on {node!.Name} despite a promotion score of {Scores.Text(score.Value)}. Possible causes are the state of {node.Name}, promoted-node-max, or a constraint on the promoted role"),
        };
    }

    private static bool IsAbout(Reason reason, PolicyResource instance)
    {
        var node = Roles.NodeOf(instance, isCurrent: false)?.Name;
        return (reason.ResourceId == instance.Id || reason.ResourceId == instance.Parent!.Id)
            && (reason.Node.Length == 0 || reason.Node == node);
    }
}
