using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>The kind of data in a MariaDB or MySQL data directory.</summary>
public enum DataKind
{
    /// <summary>No data that a server could start with.</summary>
    None,

    /// <summary>A fresh package installation without user databases.</summary>
    Fresh,

    /// <summary>User databases that no cluster has managed yet.</summary>
    Unmarked,

    /// <summary>Data that a cluster has managed, which has a <see cref="MariadbMarker"/> file.</summary>
    Marked,
}

/// <summary>The input of <see cref="MariadbJoinMachine"/>: a node's state before it starts its server or begins to
/// replicate.</summary>
/// <param name="Self">This node's name.</param>
/// <param name="Record">The committed sync record; null before the first promotion.</param>
/// <param name="Data">The kind of data in the data directory.</param>
/// <param name="Identity">The database identifier from the <see cref="MariadbMarker"/> file; 0 if there is no such
/// file.</param>
/// <param name="IsPrimaryUp">True if a primary accepts connections.</param>
/// <param name="IsDiverged">True if the data has rows that the primary never had, or the primary has purged the binlog
/// that this node needs.</param>
/// <param name="HasSuccessors">True if this node was the primary and is still giving its replicas time to take
/// over.</param>
public sealed record MariadbJoinView(
    string Self, SyncRecord? Record, DataKind Data, ulong Identity, bool IsPrimaryUp, bool IsDiverged,
    bool HasSuccessors);

/// <summary>The next step that a node takes to join MariaDB replication.</summary>
public enum MariadbJoinStep
{
    /// <summary>Start the server with a crash recovery that keeps the whole binlog, because this node was the last
    /// primary or there has been no primary yet.</summary>
    StartWhole,

    /// <summary>Start the server with a crash recovery that removes unacknowledged transactions, because it will be a
    /// replica.</summary>
    StartToFollow,

    /// <summary>Wait for a primary, or until a replica has had time to be promoted.</summary>
    Wait,

    /// <summary>Take a fresh copy of the primary.</summary>
    Clone,

    /// <summary>The data belongs to a different database, and an administrator must intervene.</summary>
    Refuse,
}

/// <summary>Pure logic that decides how a node joins MariaDB replication: start, wait, take a fresh copy, or
/// refuse.</summary>
public static class MariadbJoinMachine
{
    /// <summary>Returns the next step for the node.</summary>
    public static MariadbJoinStep Next(MariadbJoinView view) => view switch
    {
        { Data: DataKind.None } => CloneOrWait(view),
        { Record: null } => MariadbJoinStep.StartWhole,
        { Data: DataKind.Fresh } => CloneOrWait(view),
        { Record: { } record } when view.Data != DataKind.Marked || view.Identity != record.SystemId =>
            MariadbJoinStep.Refuse,
        // Let a replica take over: it can be promoted immediately, whereas crash recovery takes time proportional to
        // the log size.
        { HasSuccessors: true } when view.Record.Primary == view.Self => MariadbJoinStep.Wait,
        _ when view.Record.Primary == view.Self => MariadbJoinStep.StartWhole,
        { IsDiverged: true } => CloneOrWait(view),
        _ => MariadbJoinStep.StartToFollow,
    };

    private static MariadbJoinStep CloneOrWait(MariadbJoinView view) =>
        view.IsPrimaryUp ? MariadbJoinStep.Clone : MariadbJoinStep.Wait;
}
