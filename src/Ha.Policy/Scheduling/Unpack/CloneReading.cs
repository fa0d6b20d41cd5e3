using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Reads the settings of clones. Source: Pacemaker Explained, "Clone options".</summary>
internal static class CloneReading
{
    // Caps clone-max, unless the cluster has more nodes. A higher value is assumed to be a typo.
    private const int MaxInstances = 300;

    /// <summary>Reads a clone's settings from its meta attributes.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="clone">The clone, with its meta attributes already read.</param>
    /// <param name="source">The configured clone.</param>
    /// <param name="nodeCount">The default for clone-max.</param>
    public static void ReadSettings(PolicyRun run, PolicyResource clone, Clone source, int nodeCount)
    {
        var meta = clone.Meta;
        var settings = clone.Clone!;
        settings.IsPromotable = source.IsLegacyPromotable
            || BooleanText.Parse(meta.GetValueOrDefault("promotable"), false);
        if (settings.IsPromotable)
        {
            meta["promotable"] = "true";
            settings.PromotedMax = CountOf(meta, "promoted-max", "master-max", 1);
            settings.PromotedNodeMax = CountOf(meta, "promoted-node-max", "master-node-max", 1);
        }

        settings.Max = Math.Min(Math.Max(MaxInstances, nodeCount), CountOf(meta, "clone-max", null, Math.Max(1, nodeCount)));
        settings.NodeMax = CountOf(meta, "clone-node-max", null, 1);
        settings.Min = CountOf(meta, "clone-min", null, 0);
        if (run.IsLive && AgentDefaults.NeedsNotifications(run.Cib.Configuration, source))
        {
            meta.TryAdd("notify", "true");
        }

        settings.IsNotifying = BooleanText.Parse(meta.GetValueOrDefault("notify"), false);
        settings.IsOrdered = BooleanText.Parse(meta.GetValueOrDefault("ordered"), false);
        settings.IsInterleaved = BooleanText.Parse(meta.GetValueOrDefault("interleave"), false);

        // Several instances on one node must be globally unique. If globally-unique is explicitly false, only one
        // instance per node is allowed.
        settings.IsGloballyUnique = meta.TryGetValue("globally-unique", out var unique)
            ? BooleanText.Parse(unique, false)
            : settings.NodeMax > 1;
        if (!settings.IsGloballyUnique && settings.NodeMax > 1)
        {
            run.Warnings.Add($"{clone.Id}: a clone with globally-unique = false has at most one instance per node, so clone-node-max is treated as 1");
            settings.NodeMax = 1;
        }

        meta["globally-unique"] = settings.IsGloballyUnique ? "true" : "false";

        // A default stickiness of 1 keeps instances from moving between nodes without reason.
        meta.TryAdd("resource-stickiness", "1");
    }

    private static int CountOf(Dictionary<string, string> meta, string name, string? oldName, int otherwise)
    {
        var text = meta.GetValueOrDefault(name) ?? (oldName is null ? null : meta.GetValueOrDefault(oldName));
        var count = Scores.Parse(text, otherwise);
        return count < 0 ? otherwise : count;
    }
}
