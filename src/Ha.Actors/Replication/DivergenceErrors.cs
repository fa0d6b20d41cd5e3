namespace Ha.Actors.Replication;

/// <summary>The errors that replicas log when their logs or states differ. The simulator expects them after it has
/// corrupted an entry.</summary>
public static class DivergenceErrors
{
    /// <summary>The start of the error for a different log entry. The peer's name follows.</summary>
    public const string OfLog = "The log of changes to the cluster state (CIB) differs between this node and";

    /// <summary>The start of the error for a different CIB. The peer's name follows.</summary>
    public const string OfState = "The cluster state (CIB) differs between this node and";

    /// <summary>What happens after either of these errors. It follows the peer's name.</summary>
    public const string Outlook =
        "A node that differs from the majority copies the CIB from the majority automatically. If this message repeats, report it as a bug in ha.";

    /// <summary>The error of a node that discards its log.</summary>
    public const string FromMajority =
        "This node's cluster state (CIB) differs from that of most nodes. The node takes no actions until it has automatically copied the CIB from those nodes.";

    /// <summary>True if a log line is one of these errors.</summary>
    public static bool IsReportedBy(string text) => text.StartsWith(OfLog, StringComparison.Ordinal)
        || text.StartsWith(OfState, StringComparison.Ordinal)
        || text.StartsWith(FromMajority, StringComparison.Ordinal);
}
