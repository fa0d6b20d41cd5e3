using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Applies the bans and scores that follow from the operation history.</summary>
internal static class Bans
{
    /// <summary>Bans a resource and its descendants from a node.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="resource">The resource.</param>
    /// <param name="node">The node; null for all nodes.</param>
    /// <param name="code">A <see cref="Cause"/> code.</param>
    /// <param name="text">A human-readable explanation.</param>
    /// <param name="origin">The history entry that causes the ban.</param>
    public static void Add(
        PolicyRun run, PolicyResource resource, PolicyNode? node, string code, string text, Origin origin)
    {
        AddScore(run, resource, node, Scores.MinusInfinity);
        if (run.Reasons is null)
        {
            return;
        }

        foreach (var each in node is null ? run.Nodes : [node])
        {
            run.Explain(resource, each, code, Scores.MinusInfinity, text, origin);
        }
    }

    /// <summary>Bans a resource from all nodes. Unlike <see cref="Add"/>, this leaves the score tables of its
    /// descendants unchanged; they are banned during assignment.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="resource">The resource.</param>
    /// <param name="code">A <see cref="Cause"/> code.</param>
    /// <param name="text">A human-readable explanation.</param>
    /// <param name="origin">The history entry that causes the ban.</param>
    public static void AddEverywhere(PolicyRun run, PolicyResource resource, string code, string text, Origin origin)
    {
        foreach (var node in run.Nodes)
        {
            Set(resource, node, Scores.MinusInfinity);
            run.Explain(resource, node, code, Scores.MinusInfinity, text, origin);
        }
    }

    public static void AddScore(PolicyRun run, PolicyResource resource, PolicyNode? node, int score)
    {
        foreach (var each in PolicyRun.AllOf(resource))
        {
            if (node is not null)
            {
                Set(each, node, score);
                continue;
            }

            foreach (var other in run.Nodes)
            {
                Set(each, other, score);
            }
        }
    }

    private static void Set(PolicyResource resource, PolicyNode node, int score)
    {
        if (!resource.Allowed.Has(node.Index))
        {
            resource.Allowed.Set(node.Index, node.InitialScore);
        }

        resource.Allowed.Add(node.Index, score);
    }
}
