namespace Ha.Resources.Database;

/// <summary>The texts with which <c>ha check</c> describes what will happen to data that the cluster has not managed
/// yet.</summary>
internal static class DataPlans
{
    /// <summary>Describes a directory without user data.</summary>
    public static string Empty(string directory) => $"{directory} has no data. This node will copy the data from the primary automatically";

    /// <summary>Describes a directory with data of its own.</summary>
    /// <param name="contents">What the directory has, such as "the databases shop, blog".</param>
    public static string Filled(string directory, string contents) =>
        $"{directory} has {contents}. This existing data could conflict with another node's. No action is needed if the other nodes have no data or have replicas of the same "
        + "database: the cluster promotes the node with the newest data. If another node has unrelated data, both are kept until you choose: "
        + "'ha db adopt' makes this node the primary, and 'ha db reclone' replaces its data with the primary's";

    /// <summary>Describes a directory with the data of a replica.</summary>
    public static string Replica(string directory, string source) =>
        $"{directory} has the data of a replica that replicates from {source}. If {source} is a cluster node and becomes the primary, this replica keeps its data and continues to replicate. Otherwise "
        + $"the cluster does not use this replica, and the data stays untouched until you run 'ha db reclone' to replace it with a copy of the primary's";
}
