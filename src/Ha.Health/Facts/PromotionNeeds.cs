using Ha.Databases;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Health.Facts;

/// <summary>Finds the nodes that cannot take a service over because that needs a promotion, and their instance has no
/// promotion score. An example is a replica that is still being copied.</summary>
internal static class PromotionNeeds
{
    /// <summary>Returns the promotable primitives that must be promoted on a node that takes the set over.</summary>
    public static List<string> Of(Cib cib, ServiceSet set) =>
        [.. PromotedWith(cib.Configuration, set).Where(one => SetsScores(cib, one)).Select(one => one.Id)];

    /// <summary>Returns the primitives whose promoted instance the constraints place with the set.</summary>
    public static IEnumerable<Primitive> PromotedWith(Configuration configuration, ServiceSet set) =>
        from other in set.IsClone ? [set] : set.Followed.Select(id => ServiceSet.Of(configuration, id)!).Distinct()
        where other.Tops is [Clone { IsPromotable: true }]
            && (other == set || FollowsPromoted(configuration, set, other))
        from primitive in other.Members
        select primitive;

    /// <summary>True if the primitive's agent allows a promotion on the node.</summary>
    public static bool IsMet(Cib cib, string primitive, string node) =>
        Score.TryParse(ScoreText(cib, primitive, node) ?? "", out var score) && score >= Score.Zero;

    /// <summary>Returns why an OCF agent's instance on the node cannot be promoted, or null. A built-in agent reports
    /// that itself.</summary>
    public static Obstacle? ObstacleOf(Cib cib, string primitive, string node)
    {
        var set = ServiceSet.Of(cib.Configuration, primitive)!;
        var agent = cib.Configuration.WithTemplate(set.Members.First(one => one.Id == primitive)).Agent;
        if (agent?.Class == "ha")
        {
            return null;
        }

        var text = DrbdBans(cib).Any(ban => ServiceSet.Of(cib.Configuration, ban.Resource ?? "") == set)
            ? $"DRBD has lost its connection to {node}, or is catching up, so {node} lacks the latest writes of {primitive}"
            : IsMet(cib, primitive, node) ? null
            : agent?.Type == DrbdNames.Agent ? $"{node} has no up-to-date copy of {primitive} yet; 'drbdadm status' shows the progress"
            : $"the agent of {primitive} does not allow a promotion on {node}";
        return text is null ? null : new Obstacle(node, primitive, text, NeedsCleanup: false);
    }

    /// <summary>Returns the constraints that DRBD's handler has created. They are faults, and not the administrator's
    /// choice.</summary>
    public static IEnumerable<LocationConstraint> DrbdBans(Cib cib) => cib.Configuration.Constraints
        .OfType<LocationConstraint>().Where(one => one.Id.StartsWith(DrbdNames.BanPrefix, StringComparison.Ordinal));

    // With an agent that sets no scores, constraints alone choose the promoted instance.
    private static bool SetsScores(Cib cib, Primitive primitive) =>
        (primitive.Agent is { Class: "ha" } agent && DatabaseNames.AgentTypes.Contains(agent.Type))
        || cib.Status.Nodes.Any(node => ScoreText(cib, primitive.Id, node.Name) is not null);

    private static string? ScoreText(Cib cib, string primitive, string node) =>
        cib.Status.Find(node)?.Attributes.FindFirst($"master-{primitive}")?.Value
        ?? cib.Configuration.Nodes.FirstOrDefault(one => one.Name == node)?.Attributes
            .EffectiveValue($"master-{primitive}");

    private static bool FollowsPromoted(Configuration configuration, ServiceSet set, ServiceSet clone) =>
        configuration.Constraints.OfType<ColocationConstraint>().Any(colocation =>
            Score.TryParse(colocation.Score ?? "", out var score) && score == Score.Infinity
            && PromotedIn(colocation).Any(id => ServiceSet.Of(configuration, id) == clone)
            && ConstraintContent.NamesIn(colocation).Any(id => ServiceSet.Of(configuration, id) == set));

    private static IEnumerable<string> PromotedIn(ColocationConstraint colocation) =>
        colocation.Sets.SelectMany(one => one.Members, (one, id) => (Id: (string?)id, one.Role))
            .Append((Id: colocation.Resource, Role: colocation.ResourceRole))
            .Append((Id: colocation.WithResource, Role: colocation.WithResourceRole))
            .Where(one => one.Role is "Promoted" or "Master").Select(one => one.Id).OfType<string>();
}
