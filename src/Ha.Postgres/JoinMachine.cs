using Ha.Resources.Database;

namespace Ha.Postgres;

/// <summary>The state of a PostgreSQL data directory, as left by the server that last used it.</summary>
public enum DataState
{
    /// <summary>There is no data.</summary>
    Empty,

    /// <summary>The server was a primary and was shut down cleanly.</summary>
    PrimaryAtRest,

    /// <summary>The server was a primary and was not shut down cleanly.</summary>
    PrimaryCrashed,

    /// <summary>The server was a standby, however it stopped.</summary>
    Standby,
}

/// <summary>The input of <see cref="JoinMachine"/>: a node's state before its server joins as a standby.</summary>
/// <param name="Self">This node's name.</param>
/// <param name="Record">The committed sync record; null before the first promotion.</param>
/// <param name="Data">The state of the local data.</param>
/// <param name="SystemId">The system identifier of the local data; 0 for none.</param>
/// <param name="Own">The position that the local WAL is known to reach.</param>
/// <param name="IsPrimaryUp">True if a primary accepts connections.</param>
/// <param name="Fork">The LSN at which the primary's timeline forked from the local one; null if it is unknown or there
/// is no fork.</param>
/// <param name="RewindFailed">True if pg_rewind was tried and failed.</param>
/// <param name="IsDiverged">True if the server ran as a standby and cannot replicate because its WAL has diverged from
/// the primary's.</param>
/// <param name="HasSuccessors">True if this node was the primary and is still giving its standbys time to take
/// over.</param>
public sealed record JoinView(
    string Self, SyncRecord? Record, DataState Data, ulong SystemId, WalPosition Own, bool IsPrimaryUp, ulong? Fork,
    bool RewindFailed, bool IsDiverged, bool HasSuccessors)
{
    /// <summary>True if the primary has completed its first checkpoint since promotion, which pg_rewind needs to see
    /// the new timeline.</summary>
    public bool IsPrimaryReady { get; init; } = true;
}

/// <summary>The next step that a node takes to join PostgreSQL replication.</summary>
public enum JoinStep
{
    /// <summary>Start the server as a standby, because it can replicate with its current data or there is no primary to
    /// compare with yet.</summary>
    Start,

    /// <summary>Wait for a primary. Without one, it is unknown whether the local data has diverged.</summary>
    Wait,

    /// <summary>Wait for the primary's first checkpoint, which pg_rewind needs.</summary>
    WaitForCheckpoint,

    /// <summary>Run pg_rewind to remove changes that the primary never had.</summary>
    Rewind,

    /// <summary>Take a fresh copy of the primary.</summary>
    Clone,

    /// <summary>The data belongs to a different database, and an administrator must intervene.</summary>
    Refuse,
}

/// <summary>Pure logic that decides how a node joins PostgreSQL replication: start, wait, rewind, take a base backup,
/// or refuse.</summary>
public static class JoinMachine
{
    /// <summary>Returns the next step for the node.</summary>
    public static JoinStep Next(JoinView view) => Choose(view) is var step
        && step == JoinStep.Rewind && !view.IsPrimaryReady ? JoinStep.WaitForCheckpoint : step;

    private static JoinStep Choose(JoinView view) => view switch
    {
        { Data: DataState.Empty } => view.IsPrimaryUp ? JoinStep.Clone : JoinStep.Wait,
        { Record: { } record } when record.SystemId != view.SystemId => JoinStep.Refuse,
        { Record: null } => JoinStep.Start,
        // Let a standby take over: it can be promoted immediately, whereas crash recovery takes time proportional to
        // the WAL. Also, until the virtual IP has moved, it is better to refuse clients than to let them connect to a
        // standby.
        { Data: DataState.PrimaryCrashed or DataState.PrimaryAtRest, HasSuccessors: true }
            when view.Record.Primary == view.Self => JoinStep.Wait,
        _ when view.Record.Primary == view.Self => JoinStep.Start,
        { RewindFailed: true } => view.IsPrimaryUp ? JoinStep.Clone : JoinStep.Wait,
        { IsDiverged: true } => view.IsPrimaryUp ? JoinStep.Rewind : JoinStep.Wait,
        { Data: DataState.Standby } => JoinStep.Start,
        // This node was a primary, and another node has been promoted since.
        _ when !view.IsPrimaryUp => JoinStep.Wait,
        { Data: DataState.PrimaryAtRest, Fork: { } fork } when view.Own.Lsn <= fork => JoinStep.Start,
        _ => JoinStep.Rewind,
    };
}
