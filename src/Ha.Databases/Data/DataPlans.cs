namespace Ha.Databases.Data;

/// <summary>The texts with which <c>ha check</c> describes what will happen to data that the cluster has not managed
/// yet.</summary>
internal static class DataPlans
{
    /// <summary>Describes a directory without user data.</summary>
    public static string Empty(string directory) => $"{directory} has no data. This node will copy the data from the primary automatically";

    /// <summary>Describes a directory with data of its own.</summary>
    /// <param name="contents">What the directory has, such as "the databases shop, blog".</param>
    public static string Filled(string directory, string contents) =>
        $"{directory} has {contents}. You need to act only if another node has a different database, or if the data has diverged. The cluster then keeps each node's data until you "
        + "run 'ha db adopt' for the node whose data you want, and 'ha db reclone' for the node whose data is to be replaced. "
        + "If the other nodes are empty or are replicas of this database, the cluster promotes the node with the newest data";

    /// <summary>Describes a directory with the data of a replica.</summary>
    public static string Replica(string directory, string source) =>
        $"{directory} has the data of a replica that replicates from {source}. If {source} is a cluster node and becomes the primary, this replica keeps its data and continues to replicate. Otherwise "
        + $"the cluster does not use this replica, and the data stays untouched until you run 'ha db reclone' to replace it with a copy of the primary's";
}
