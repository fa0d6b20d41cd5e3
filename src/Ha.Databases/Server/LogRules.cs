using Ha.Databases.Data;

namespace Ha.Databases.Server;

/// <summary>Decides when a server's replication log can no longer be continued or compared.</summary>
public static class LogRules
{
    /// <summary>The result of <see cref="Highest"/> for a log that went backwards.</summary>
    public const ulong WentBack = ulong.MaxValue;

    /// <summary>Returns the highest position that a primary's log has had. Once the log has gone backwards, as after
    /// RESET MASTER, the result stays <see cref="WentBack"/>, because new transactions can pass the old
    /// position.</summary>
    /// <param name="before">The previous result; 0 at the promotion.</param>
    public static ulong Highest(ulong before, ulong current) => current < before ? WentBack : current;

    /// <summary>True if a PostgreSQL standby may stream from another server. Streaming overwrites the current WAL
    /// segment from its start, which destroys data that has a different history. It would also undo the restore of an
    /// adopted backup.</summary>
    /// <param name="accepted">See <see cref="ClusterView.Accepted"/>.</param>
    /// <param name="uncheckedAfter">See <see cref="ClusterView.UncheckedAfter"/>.</param>
    /// <param name="hasOwnLog">See <see cref="DataReport.HasOwnLog"/>.</param>
    public static bool MayStream(AcceptedLoss? accepted, WalPosition? uncheckedAfter, bool hasOwnLog) =>
        accepted?.Node is null && uncheckedAfter != UncheckedNodes.Incomparable && !hasOwnLog;
}
