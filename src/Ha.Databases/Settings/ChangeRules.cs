namespace Ha.Databases.Settings;

/// <summary>A server's experience with one version of the settings that all servers share.</summary>
/// <param name="Version">A digest of the settings.</param>
/// <param name="Rejection">Why the server cannot use them; empty if it runs with them.</param>
public sealed record ChangeResult(string Version, string Rejection = "")
{
    /// <summary>The attribute value: the version, followed by the rejection. It is a stored format.</summary>
    public string Text => $"{Version} {Rejection}".TrimEnd();

    /// <summary>Parses the format of <see cref="Text"/>.</summary>
    public static ChangeResult Parse(string text) =>
        text.Split(' ', 2) is [var version, var rejection] ? new(version, rejection) : new(text);
}

/// <summary>Decides when a server takes a change of the shared settings. One replica tries it first, and a rejection
/// on any node keeps it from the servers that do not have it yet.</summary>
public static class ChangeRules
{
    // A replica may never report a result.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    // A member may never replicate, because it is drained or has no server.
    private static readonly TimeSpan s_restartPatience = TimeSpan.FromMinutes(3);

    /// <summary>True if it is the turn of a replica that another agent has started. They restart one at a time, by
    /// name, and never during a change of primary.</summary>
    /// <param name="waited">How long the server has been a replica of this agent.</param>
    public static bool MayRestartInherited(ClusterView cluster, TimeSpan waited)
    {
        var ahead = cluster.Members.Count(node => string.CompareOrdinal(node, cluster.Self) < 0
            && node != cluster.Record?.Primary && !cluster.Replicas.Contains(node));
        return cluster.IsPrimaryUp && waited >= s_restartPatience * ahead;
    }

    /// <summary>Returns why another node has stopped the change, or empty.</summary>
    public static string WhyStopped(ClusterView cluster, string version) => cluster.Changes
        .Where(one => one.Node != cluster.Self && one.Result.Version == version && one.Result.Rejection.Length > 0)
        .Select(one => $"it failed on {one.Node}: {one.Result.Rejection}").FirstOrDefault("");

    /// <summary>True if a running server may take a change that no node has rejected.</summary>
    /// <param name="waited">How long the change has been pending on this node.</param>
    public static bool IsDue(ClusterView cluster, string version, TimeSpan waited)
    {
        var first = cluster.Replicas.Order(StringComparer.Ordinal).FirstOrDefault(cluster.Self);
        return first == cluster.Self || waited >= s_patience
            || cluster.Changes.Any(one => one.Result == new ChangeResult(version));
    }
}
