namespace Ha.InformationBase.Model;

/// <summary>A promoted instance's answer to a requested move. While its agent publishes this node attribute, the
/// demotion waits for an approval. The values are a stored format: "idle", or the time of the request, followed by the
/// reason for a refusal.</summary>
public static class SwitchoverAnswer
{
    /// <summary>The name of the attribute, without the resource's ID.</summary>
    public const string Prefix = "#switchover-";

    /// <summary>The value while there is nothing to answer.</summary>
    public const string Idle = "idle";

    /// <summary>Returns the value that answers a move. An empty refusal approves it.</summary>
    public static string Of(long moveAt, string refusal) => FormattableString.Invariant($"{moveAt} {refusal}").TrimEnd();

    /// <summary>Returns the move that takes a primitive's promoted role away from a node; null for none.</summary>
    public static MoveRequest? MoveFrom(Cib cib, string node, string id) => cib.Status.Moves.FirstOrDefault(
        move => move.ToNode != node && move.FromNodes.Contains(node) && PartsOf(cib, move.ResourceId).Contains(id));

    /// <summary>True if a demotion must wait for the agent.</summary>
    public static bool IsAwaited(Cib cib, string node, string id) => MoveFrom(cib, node, id) is { } move
        && cib.Status.Find(node)?.Attributes.EffectiveValue(Prefix + id) is { } answer && answer != Of(move.At, "");

    /// <summary>Returns why an agent has refused a move that was requested at the given time or later; null if none
    /// has.</summary>
    public static string? RefusalOf(Cib cib, string resource, long since) => (
        from id in PartsOf(cib, resource)
        from node in cib.Status.Nodes
        let words = node.Attributes.EffectiveValue(Prefix + id)?.Split(' ', 2)
        where words is [var time, _] && long.TryParse(time, null, out var at) && at >= since
        select words![1]).FirstOrDefault();

    private static IEnumerable<string> PartsOf(Cib cib, string id) => cib.Configuration.Resources
        .Select(top => ResourceTree.Of(top).Select(part => part.Id)).FirstOrDefault(ids => ids.Contains(id)) ?? [];
}
