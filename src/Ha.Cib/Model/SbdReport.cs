using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Model;

/// <summary>A node's report that <c>fence_sbd</c> could not reset it. That agent only writes a message to a shared
/// disk, and reports success whether or not the target's sbd daemon reads it.</summary>
/// <remarks>While the report is in the CIB, the scheduler starts nothing on the node, and the fencer does not use
/// <c>fence_sbd</c> against it.</remarks>
public static class SbdReport
{
    /// <summary>The fence agent that relies on the sbd daemon.</summary>
    public const string Agent = "fence_sbd";

    /// <summary>Returns the problem that a node has reported, or null if there is none.</summary>
    public static string? ProblemOf(NodeState? state) =>
        AttributeKeys.SbdProblem.TextOf(state) is { Length: > 0 } problem ? problem : null;
}
