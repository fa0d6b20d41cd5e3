using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>What is in a data folder.</summary>
public enum DataKind
{
    /// <summary>Nothing that a server could start with.</summary>
    None,

    /// <summary>What a package's installation makes: no database of a user's.</summary>
    Fresh,

    /// <summary>Databases that no cluster has seen yet.</summary>
    Unmarked,

    /// <summary>Data of a cluster: see <see cref="DataMark"/>.</summary>
    Marked,
}

/// <summary>What a node knows before it starts its server, or lets it follow.</summary>
/// <param name="Self">It.</param>
/// <param name="Record">What is committed; null before the first promotion.</param>
/// <param name="Data">What its data is.</param>
/// <param name="Identity">Which database that is; 0 where it is not marked.</param>
/// <param name="IsPrimaryUp">A primary accepts connections.</param>
/// <param name="IsAstray">The data has rows that the primary never had, or the primary's log does not reach back to where
/// it ends.</param>
/// <param name="HasHeirs">Replicas are there that can be promoted, and have not had the time for it yet.</param>
public sealed record MariadbJoinView(
    string Self, SyncRecord? Record, DataKind Data, ulong Identity, bool IsPrimaryUp, bool IsAstray, bool HasHeirs);

/// <summary>How a node joins.</summary>
public enum MariadbJoinStep
{
    /// <summary>Start the server so that a crash loses nothing of what it acknowledged: it was the last primary, or
    /// nobody was.</summary>
    StartWhole,

    /// <summary>Start the server so that a crash takes out what it never acknowledged: it will follow.</summary>
    StartToFollow,

    /// <summary>Wait: for a primary, or until a replica had the time to take over.</summary>
    Wait,

    /// <summary>Take a fresh copy of the primary.</summary>
    Clone,

    /// <summary>The data is another database's: a person must look.</summary>
    Refuse,
}

/// <summary>Decides how a node joins: pure.</summary>
public static class MariadbJoinMachine
{
    /// <summary>The step.</summary>
    public static MariadbJoinStep Next(MariadbJoinView view) => view switch
    {
        { Data: DataKind.None } => Fetched(view),
        { Record: null } => MariadbJoinStep.StartWhole,
        { Data: DataKind.Fresh } => Fetched(view),
        { Record: { } record } when view.Data != DataKind.Marked || view.Identity != record.SystemId =>
            MariadbJoinStep.Refuse,
        // Recovery takes as long as the log is, and a replica is there at once.
        { HasHeirs: true } when view.Record.Primary == view.Self => MariadbJoinStep.Wait,
        _ when view.Record.Primary == view.Self => MariadbJoinStep.StartWhole,
        { IsAstray: true } => Fetched(view),
        _ => MariadbJoinStep.StartToFollow,
    };

    private static MariadbJoinStep Fetched(MariadbJoinView view) =>
        view.IsPrimaryUp ? MariadbJoinStep.Clone : MariadbJoinStep.Wait;
}
