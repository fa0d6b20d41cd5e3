using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Reads the promotion scores that agents store as node attributes. Source: Pacemaker Administration, "Clone
/// resource agents".</summary>
internal static class PromotionScores
{
    private const string Prefix = "master-";

    /// <summary>Adds each node's positive promotion score to the node scores of a clone's instances.</summary>
    public static void Add(PolicyRun run, PolicyResource clone)
    {
        if (clone.Clone!.HasPromotionScores)
        {
            return;
        }

        clone.Clone.HasPromotionScores = true;
        foreach (var instance in clone.Children)
        {
            foreach (var node in run.Nodes)
            {
                if (!instance.Allowed.Has(node.Index) || !PlacementQueries.CanRun(node))
                {
                    continue;
                }

                var score = Of(run, instance, node) ?? 0;
                if (score > 0)
                {
                    instance.Allowed.Add(node.Index, score);
                    run.Explain(instance, node, Cause.PromotionScore, score, "the agent's promotion score is added", default);
                }

                instance.Priority = Math.Max(instance.Priority, score);
            }
        }
    }

    // True if the instance is promoted on a node whose daemon has just started and has no promotion scores yet. The
    // instance stays promoted until the agent has had time to set its score, so a daemon restart causes no failover.
    private static bool IsAwaitingScore(PolicyRun run, PolicyResource instance, PolicyNode node)
    {
        if (!run.IsLive || instance.Role != Role.Promoted || !instance.ActiveOn.Contains(node)
            || instance.MustDemoteOn.Contains(node)
            || node.State is not { ProcessSince: > 0 and var since })
        {
            return false;
        }

        var end = since + Ha.Policy.Live.LiveInput.DaemonGraceSeconds;
        run.Recheck(end, "wait for promotion scores after a restart of the ha daemon");
        return run.Now < end;
    }

    /// <summary>Returns an instance's promotion score on a node (for a group, the sum over its members); null if there
    /// is none.</summary>
    public static int? Of(PolicyRun run, PolicyResource instance, PolicyNode node)
    {
        if (instance.Children.Count > 0)
        {
            int? sum = null;
            foreach (var child in instance.Children)
            {
                if (Of(run, child, node) is { } score)
                {
                    sum = (sum ?? 0) + score;
                }
            }

            return sum;
        }

        if (!Applies(run, instance, node) || AwaitedPeer(run, instance) is not null)
        {
            return null;
        }

        var ofHost = NodeAttributes.UsesHostAttributes(instance);
        var name = instance.HistoryId == instance.Source.Id ? instance.Id : instance.HistoryId;
        var text = NodeAttributes.Of(node, Prefix + name, ofHost, isAssigned: true);
        if (text is null && !instance.IsGloballyUnique)
        {
            text = NodeAttributes.Of(node, Prefix + WithoutInstanceNumber(instance.Id), ofHost, isAssigned: true);
        }

        return text is not null ? Scores.Parse(text, 0)
            : IsAwaitingScore(run, instance, node) ? Scores.Infinity
            : null;
    }

    /// <summary>Returns the node that must be confirmed off before a built-in database is promoted, or null. Without
    /// fencing, that node may be running the primary.</summary>
    public static string? AwaitedPeer(PolicyRun run, PolicyResource instance) =>
        instance is { Role: not Role.Promoted, Agent: { Class: "ha", Type: var type } } && run.IsLive
        && !run.Options.IsFencingEnabled && UnfencedPair.DatabaseTypes.Contains(type)
            ? UnfencedPair.LostPeer(run.Cib) : null;

    // True if the node's promotion score applies to this instance. In an anonymous clone, the score belongs to the
    // instance that is active on the node. If none is, it applies to any instance once the clone has been probed there.
    // For an instance that has not been probed anywhere, the scores of all nodes apply.
    private static bool Applies(PolicyRun run, PolicyResource instance, PolicyNode node)
    {
        if (!instance.Allowed.Has(node.Index) || instance.Allowed[node.Index] < 0)
        {
            return false;
        }

        if (!instance.IsGloballyUnique)
        {
            var top = instance.Top();
            var name = WithoutInstanceNumber(instance.Id);
            var active = ActiveOn(top, name, node);
            if (active == instance || (active is null && IsKnown(top, name, node)))
            {
                return true;
            }
        }

        return (instance.ActiveOn.Count == 0 && !IsKnownAnywhere(run, instance))
            || instance.KnownOn?.Has(node) == true || instance.ActiveOn.Contains(node);
    }

    private static PolicyResource? ActiveOn(PolicyResource resource, string name, PolicyNode node)
    {
        if (resource.IsPrimitive)
        {
            return resource.ActiveOn.Contains(node) && WithoutInstanceNumber(resource.Id) == name ? resource : null;
        }

        foreach (var child in resource.Children)
        {
            if (ActiveOn(child, name, node) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private static bool IsKnown(PolicyResource resource, string name, PolicyNode node)
    {
        if (resource.IsPrimitive)
        {
            return resource.KnownOn?.Has(node) == true && WithoutInstanceNumber(resource.Id) == name;
        }

        foreach (var child in resource.Children)
        {
            if (IsKnown(child, name, node))
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsKnownAnywhere(PolicyRun run, PolicyResource resource)
    {
        foreach (var node in run.Nodes)
        {
            if (resource.KnownOn?.Has(node) == true)
            {
                return true;
            }
        }

        return false;
    }

    private static string WithoutInstanceNumber(string id)
    {
        var at = id.LastIndexOf(':');
        if (at <= 0)
        {
            return id;
        }

        for (var index = at + 1; index < id.Length; index++)
        {
            if (!char.IsAsciiDigit(id[index]))
            {
                return id;
            }
        }

        return id[..at];
    }
}
