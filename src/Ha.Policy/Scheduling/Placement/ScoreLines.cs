using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Formats scores as text lines in the format of Pacemaker's <c>crm_simulate</c>, which prefixes each line
/// with a Pacemaker function name.</summary>
internal static class ScoreLines
{
    /// <summary>Records the node scores of a resource and all its descendants.</summary>
    public static void Show(PolicyRun run, PolicyResource resource, string prefix)
    {
        if (run.ScoreLines is not { } lines || resource.IsRemoved)
        {
            return;
        }

        foreach (var node in run.Nodes)
        {
            if (resource.Allowed.Has(node.Index))
            {
                var score = Scores.Text(resource.Allowed[node.Index]);
                lines.Add($"{prefix}: {resource.Id} allocation score on {node.Name}: {score}");
            }
        }

        foreach (var child in resource.Children)
        {
            Show(run, child, prefix);
        }
    }

    /// <summary>Records an instance's promotion score.</summary>
    public static void ShowPromotion(PolicyRun run, PolicyResource instance, PolicyNode? node)
    {
        var score = Scores.Text(instance.PromotionPriority);
        run.ScoreLines?.Add(node is null
            ? $"{instance.Id} promotion score (inactive): {score}"
            : $"{instance.Id} promotion score on {node.Name}: {score}");
    }
}
