using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Databases;

/// <summary>The state of <see cref="DatabaseMachine"/> for one resource on one node. It is kept only in memory. Times
/// are measured from an arbitrary origin.</summary>
public sealed record DatabaseState
{
    /// <summary>The role that the scheduler has requested.</summary>
    public ServerRole Role { get; init; }

    /// <summary>When the role was requested.</summary>
    public TimeSpan RoleSince { get; init; }

    /// <summary>True if the server has responded since the agent last started or stopped it.</summary>
    public bool WasUp { get; init; }

    /// <summary>The number of times in a row that the server was started without ever responding.</summary>
    public int Launches { get; init; }

    /// <summary>True if the disk was nearly full during one of the <see cref="Launches"/>.</summary>
    public bool HasLackedRoom { get; init; }

    /// <summary>No start, rewind or copy is attempted before this time.</summary>
    public TimeSpan RetryAt { get; init; }

    /// <summary>Why the last start, rewind or copy failed; empty if it did not.</summary>
    public string LastError { get; init; } = "";

    /// <summary>The repairs that were tried under the current primary. They survive a restart of the resource, so that
    /// the scheduler's recovery cannot cause endless copies.</summary>
    public RepairHistory Repairs { get; init; } = new("");

    /// <summary>True while an administrator's request for a re-clone is being carried out.</summary>
    public bool IsRecloning { get; init; }

    /// <summary>When the server began to replicate without interruption; null while it does not.</summary>
    public TimeSpan? ReplicatingSince { get; init; }

    /// <summary>When the server was last seen replicating.</summary>
    public TimeSpan? ReplicatedAt { get; init; }

    /// <summary>Samples of the received position that the server has not applied yet, oldest first.</summary>
    public ValueList<(TimeSpan At, ulong Received)> Backlog { get; init; }

    /// <summary>Since when a replica has had a problem although there is a primary; null while it has none.</summary>
    public TimeSpan? ProblemSince { get; init; }

    /// <summary>Since when the disk has been full or has failed writes; null while it has not.</summary>
    public TimeSpan? UnwritableSince { get; init; }

    /// <summary>Since when there has been a <see cref="ServerView.WhyUnreachable"/>.</summary>
    public TimeSpan? UnreachableSince { get; init; }

    /// <summary>Samples of the disk's free space, oldest first. They survive a change of the role.</summary>
    public ValueList<(TimeSpan At, long Bytes)> FreeSpace { get; init; }

    /// <summary>When the server last asked for a successor. It survives a change of the role.</summary>
    public TimeSpan? HandedOverAt { get; init; }

    /// <summary>When a step of a promotion last failed on this node. It survives a change of the role.</summary>
    public TimeSpan? PromotionFailedAt { get; init; }
}

/// <summary>The repairs that were tried under one primary.</summary>
/// <param name="Promotion">Identifies that primary's promotion.</param>
public sealed record RepairHistory(string Promotion)
{
    /// <summary>True if a rewind was tried.</summary>
    public bool HasRewound { get; init; }

    /// <summary>The errors that were each answered with a complete re-clone.</summary>
    public ValueList<string> Recloned { get; init; }

    /// <summary>True if the server has replicated for a while since the last re-clone.</summary>
    public bool HasCopyHelped { get; init; }

    /// <summary>The errors of copies that were started and failed.</summary>
    public ValueList<string> Failures { get; init; }
}

/// <summary>What the adapter must do next.</summary>
public enum DatabaseAction
{
    /// <summary>Nothing.</summary>
    Wait,

    /// <summary>Start the server as a replica.</summary>
    Launch,

    /// <summary>Return to the last settings with which the server started.</summary>
    FallBack,

    /// <summary>Make the server replicate from the current primary, or keep it doing so.</summary>
    Follow,

    /// <summary>Keep the data as it is, and let the server neither receive nor acknowledge anything.</summary>
    Hold,

    /// <summary>Remove this node from the <see cref="UncheckedNodes"/>.</summary>
    MarkChecked,

    /// <summary>Remove the end of the log, which the primary never had.</summary>
    Rewind,

    /// <summary>Copy the primary's data, and move the current data aside.</summary>
    Clone,

    /// <summary>Shut the replica down cleanly, so that it is started again.</summary>
    Restart,

    /// <summary>Stop the writes of a server that was not promoted.</summary>
    Seal,

    /// <summary>Kill a primary that has been replaced.</summary>
    Kill,

    /// <summary>Commit the first record for a primary that was already running.</summary>
    Adopt,

    /// <summary>Do the periodic work of a primary.</summary>
    Lead,

    /// <summary>Commit a record that promises no copies, because the primary's commits do not wait for them.</summary>
    WeakenRecord,
}

/// <summary>The result of one step of <see cref="DatabaseMachine"/>.</summary>
/// <param name="Problem">Why a replica is degraded; empty if it is not. The monitor reports it.</param>
public sealed record DatabaseDecision(DatabaseAction Action, string Problem = "")
{
    /// <summary>The reason for a rewind or a clone.</summary>
    public Divergence? Cause { get; init; }

    /// <summary>True if the data that a clone replaces may be the only copy of something, so that only an
    /// administrator may delete it.</summary>
    public bool PinsOldData { get; init; }

    /// <summary>Why the resource has failed on this node; empty if it has not.</summary>
    public string Failure { get; init; } = "";

    /// <summary>True if the server has exited by itself, so that the scheduler must recover it.</summary>
    public bool HasExited { get; init; }

    /// <summary>True if the administrator's request cannot be carried out and must be removed.</summary>
    public bool DropsRequest { get; init; }

    /// <summary>True in maintenance mode, in which the adapter must not change the server.</summary>
    public bool IsPaused { get; init; }

    /// <summary>The settings to restore.</summary>
    public ValueList<SettingDrift> Restore { get; init; }

    /// <summary>Warnings that make the cluster degraded.</summary>
    public ValueList<string> Notes { get; init; }

    /// <summary>What keeps a primary from serving or a replica from replicating; null for nothing.</summary>
    public Finding? Finding { get; init; }

    /// <summary>Why a replica is no target for a switchover, or a primary could not return as a replica; empty if
    /// there is no such reason.</summary>
    public string WhyUnready { get; init; } = "";

    /// <summary>The promotion score; null if the node must not be promoted.</summary>
    public int? Score { get; init; }

    /// <summary>The replication lag; null if the server does not replicate.</summary>
    public TimeSpan? Lag { get; init; }

    /// <summary>See <see cref="DatabaseNames.LagBytes"/>.</summary>
    public ulong? LagBytes { get; init; }

    /// <summary>True if clients may read from this replica.</summary>
    public bool IsReadable { get; init; }
}

/// <summary>The result of a start, a rewind or a copy.</summary>
/// <param name="Error">An error message, or empty on success.</param>
/// <param name="WasStarted">False if a precondition was missing, so that trying again costs nothing.</param>
public sealed record RepairResult(string Error, bool WasStarted = true)
{
    /// <summary>Success.</summary>
    public static readonly RepairResult Done = new("");

    /// <summary>Returns the result of work that could not begin.</summary>
    public static RepairResult NotStarted(string error) => new(error, WasStarted: false);
}

/// <summary>How a server was stopped or demoted.</summary>
public enum StopOutcome
{
    /// <summary>In an orderly way, or it was not running.</summary>
    Clean,

    /// <summary>It was killed on purpose: it did not respond, or a clean shutdown would have confirmed commits that no
    /// replica has.</summary>
    Aborted,

    /// <summary>It was killed because the time ran out.</summary>
    TimedOut,

    /// <summary>A process survived SIGKILL.</summary>
    Stuck,
}
