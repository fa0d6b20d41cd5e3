using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Builds the <c>ha why</c> reply from a CIB or configuration file instead of a running cluster. It can
/// explain a node, a primitive, a clone instance, a group, a clone or a bundle.</summary>
internal static class FileWhyView
{
    /// <summary>Returns the explanation, or null if the name is unknown.</summary>
    /// <param name="cib">The CIB read from the file.</param>
    /// <param name="report">The scheduler's decisions for that CIB.</param>
    /// <param name="name">The resource or node to explain.</param>
    /// <param name="on">Explains placement on this node only; null for all nodes.</param>
    public static WhyReply? Of(Cib cib, PolicyReport report, string name, string? on)
    {
        var view = ViewOf(cib);
        if (report.Resources.FirstOrDefault(resource => resource.Id == name) is { } exact)
        {
            return OfOne(view, exact, on);
        }

        if (InstancesWhy.PartsOf(cib, [.. report.Resources], name) is { Count: > 0 } parts)
        {
            return parts.Count == 1
                ? OfOne(view, parts[0], on)
                : InstancesWhy.OfSeveral(view, name, parts, on, []) with { Next = [] };
        }

        return report.Nodes.FirstOrDefault(node => node.Name == name) is { } known ? OfNode(report, known) : null;
    }

    /// <summary>Returns the names of all resources and nodes that can be explained.</summary>
    public static IReadOnlyList<string> Names(Cib cib, PolicyReport report) =>
    [
        .. NameLookup.AllResources(cib.Configuration).Select(element => element.Id)
            .Concat(report.Resources.Select(resource => resource.Id))
            .Concat(report.Nodes.Select(node => node.Name))
            .Distinct(StringComparer.Ordinal),
    ];

    /// <summary>Wraps a CIB in a <see cref="ReplicaView"/> with a dummy active epoch, so that code written for a
    /// running cluster can be used on a file or a past state.</summary>
    public static ReplicaView ViewOf(Cib cib) => new("", cib, new EpochState.Active(1, [""], ""), 0, [""]);

    private static WhyReply OfOne(ReplicaView view, ResourcePlan resource, string? on) =>
        WhyView.OfResource(view, resource, on, []) with { Next = [] };

    private static WhyReply OfNode(PolicyReport report, NodePlan node)
    {
        var count = report.Resources.Count(resource => resource.ActiveOn.Contains(node.Name));
        return new WhyReply
        {
            Resource = node.Name,
            Answer = WhyAnswer.OfNodeState(node, count),
            Causes = node.Code.Length == 0 ? [] : [new CauseReply(node.Code, node.Name, node.Text, "")],
            Scores = [],
            Steps = [.. report.Steps.Where(step => step.Node == node.Name).Select(StepView.Of)],
            History = [],
            Next = [],
        };
    }
}
