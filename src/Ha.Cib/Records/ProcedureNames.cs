namespace Ha.InformationBase.Records;

/// <summary>The kinds of <see cref="Procedure"/> that other rules look for. They are a stored format.</summary>
public static class ProcedureNames
{
    /// <summary>The kinds that stop every node.</summary>
    public const string ClusterStop = "cluster-stop", ClusterDissolve = "cluster-dissolve";

    /// <summary>The kind that dissolves the cluster, and leaves its resources running.</summary>
    public const string ClusterHandBack = "cluster-hand-back";

    /// <summary>The kinds that work on one node at a time.</summary>
    public const string NodePatch = "node-patch", RollingRestart = "rolling-restart";

    /// <summary>The kind that causes faults on purpose.</summary>
    public const string ClusterTest = "cluster-test";

    /// <summary>The kinds that begin at a later time.</summary>
    public const string ScheduledSwitchover = "scheduled-switchover", ScheduledRestart = "scheduled-restart";
}
