using Ha.InformationBase.Keys;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Converts node health attributes into location scores for all resources. Source: Pacemaker Explained,
/// "Tracking Node Health".</summary>
internal static class NodeHealth
{
    private const string Prefix = "#health";

    public static void Apply(PolicyRun run)
    {
        var strategy = run.Options.HealthStrategy.ToLowerInvariant();
        if (strategy is not ("migrate-on-red" or "only-green" or "progressive" or "custom"))
        {
            return;
        }

        foreach (var node in run.Nodes)
        {
            var score = Of(run, node, strategy);
            node.HealthScore = score;
            if (score == 0)
            {
                continue;
            }

            foreach (var resource in run.Resources)
            {
                if ((score > 0 || !resource.IsHealthIgnored) && !IsReservedForBundle(resource, node))
                {
                    Locations.Add(
                        run, resource, node, score, strategy, Cause.NodeUnhealthy,
                        run.Reasons is null ? "" : $"the node's #health attributes {(score <= Scores.MinusInfinity ? "mark it as unhealthy" : "affect the resource's score")} (node-health-strategy is {strategy})",
                        SettingOrigins.OfOption(run, OptionKeys.NodeHealthStrategy));
                }
            }
        }
    }

    // True if the node is a bundle's guest node and the resource is not part of a bundle. Such a resource gets no
    // health score there, because any score, such as node-health-base, would allow it on the node.
    private static bool IsReservedForBundle(PolicyResource resource, PolicyNode node) =>
        NodeAttributes.IsOfBundle(node) && !NodeAttributes.IsBundled(resource);

    private static int Of(PolicyRun run, PolicyNode node, string strategy)
    {
        // Color scores are configurable for "progressive" and "custom". node-health-base applies only to "progressive".
        var hasScores = strategy is "progressive" or "custom";
        var sum = strategy == "progressive" ? run.Options.HealthBase : 0;
        foreach (var (name, value) in node.Attributes)
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal))
            {
                sum = Scores.Add(sum, Of(run, value, strategy, hasScores));
            }
        }

        return sum;
    }

    /// <summary>Returns "RED" or "YELLOW" according to the node's worst health attribute; null if the node is healthy
    /// or health is not tracked.</summary>
    public static string? ColorOf(PolicyRun run, PolicyNode node)
    {
        var strategy = run.Options.HealthStrategy.ToLowerInvariant();
        if (strategy is "none" or "")
        {
            return null;
        }

        var hasScores = strategy is "progressive" or "custom";
        var red = Of(run, "red", strategy, hasScores);
        var yellow = Of(run, "yellow", strategy, hasScores);
        var isYellowGreen = yellow == Of(run, "green", strategy, hasScores);
        string? color = null;
        foreach (var (name, value) in node.Attributes)
        {
            if (!name.StartsWith(Prefix, StringComparison.Ordinal))
            {
                continue;
            }

            // A numeric value counts as red if it is at most the red score, and as yellow if it is at most the yellow
            // score. It never counts as yellow if yellow and green have the same score.
            var score = Of(run, value, strategy, hasScores);
            if (ValueText.EqualsIgnoreCase(value, "yellow"))
            {
                color = "YELLOW";
            }
            else if (score <= red)
            {
                return "RED";
            }
            else if (!isYellowGreen && score <= yellow)
            {
                color = "YELLOW";
            }
        }

        return color;
    }

    private static int Of(PolicyRun run, string value, string strategy, bool hasScores) =>
        value.ToLowerInvariant() switch
        {
            "red" => hasScores ? run.Options.HealthRed : Scores.MinusInfinity,
            "yellow" when hasScores => run.Options.HealthYellow,
            "yellow" => strategy == "only-green" ? Scores.MinusInfinity : 0,
            "green" => hasScores ? run.Options.HealthGreen : 0,
            var text => Scores.Parse(text, 0),
        };
}
