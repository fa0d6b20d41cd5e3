using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Databases.Server;

/// <summary>Whether a database server is running.</summary>
public enum ServerPhase
{
    /// <summary>There is no server process.</summary>
    Down,

    /// <summary>The process exists, but is starting, recovering or not responding.</summary>
    Silent,

    /// <summary>The server answers queries.</summary>
    Up,
}

/// <summary>The reason why a node's data cannot replicate from the primary.</summary>
/// <param name="Reason">The reason, in the server's words where there are any.</param>
public sealed record Divergence(string Reason)
{
    /// <summary>True if removing the end of the log may be enough, as with pg_rewind.</summary>
    public bool CanRewind { get; init; }

    /// <summary>True if this is the normal result of a restart, so that a repetition does not indicate a
    /// problem.</summary>
    public bool IsRoutine { get; init; }

    /// <summary>True if a client wrote directly to this replica, so that no other node has those changes.</summary>
    public bool HasOwnWrites { get; init; }
}

/// <summary>A setting or condition that weakens the guarantee that a failover loses nothing.</summary>
/// <param name="Name">Identifies the setting to the adapter.</param>
/// <param name="Problem">What is wrong and, unless the agent can restore it, what to do.</param>
/// <param name="CanRestore">True if the adapter can set it back.</param>
public sealed record SettingDrift(string Name, string Problem, bool CanRestore)
{
    /// <summary>True if the server reads the setting only when it starts, so that the problem outlasts its
    /// correction.</summary>
    public bool NeedsRestart { get; init; }
}

/// <summary>What an adapter observes about the local server and its data.</summary>
public sealed record ServerView(ServerPhase Phase)
{
    /// <summary>True if the server has the role of a primary, or accepts writes that a replica should refuse.</summary>
    public bool IsWritable { get; init; }

    /// <summary>The identifier of the local database; 0 if there is no user data.</summary>
    public ulong Identity { get; init; }

    /// <summary>True if the data lacks the agent's marker, so that its origin is unknown.</summary>
    public bool IsUnmarked { get; init; }

    /// <summary>True if the directory has the files that a server needs to start.</summary>
    public bool CanStart { get; init; } = true;

    /// <summary>True if the node has no data and needs a copy of the primary before it can replicate.</summary>
    public bool NeedsFirstCopy { get; init; }

    /// <summary>The end of the local log; null if it is unknown.</summary>
    public WalPosition? Position { get; init; }

    /// <summary>True if the server may still find more of the log on its own disk, so that <see cref="Position"/> is
    /// only a lower bound.</summary>
    public bool MayFindMoreLog { get; init; }

    /// <summary>True if the data has every transaction that this server acknowledged.</summary>
    public bool IsComplete { get; init; } = true;

    /// <summary>True if the server receives the log of the current primary.</summary>
    public bool IsReplicating { get; init; }

    /// <summary>True if <see cref="IsReplicating"/> does not yet prove that the primary has all of this server's
    /// data.</summary>
    public bool MayStillDiverge { get; init; }

    /// <summary>See <see cref="DataReport.OwnLog"/>.</summary>
    public string OwnLog { get; init; } = "";

    /// <summary>True if the server acknowledges what it receives.</summary>
    public bool IsAcknowledging { get; init; }

    /// <summary>True if the replica need not be synchronous, because enough that are have a higher priority.</summary>
    public bool IsOutranked { get; init; }

    /// <summary>How far the primary's log is known to reach, and how much of it the server has applied.</summary>
    public (ulong Received, ulong Applied) Progress { get; init; }

    /// <summary>Set if the data cannot replicate from the current primary.</summary>
    public Divergence? Divergence { get; init; }

    /// <summary>Names the files that the data lacks although the server runs; empty if none are known.</summary>
    public string MissingData { get; init; } = "";

    /// <summary>Why the running server must be restarted, as after a start by hand; empty if it need not be.</summary>
    public string Failure { get; init; } = "";

    /// <summary>True if the primary acknowledges commits with fewer copies than the record states.</summary>
    public bool SkipsReplicas { get; init; }

    /// <summary>What a stopped server must wait for before it can join as a replica; empty for nothing.</summary>
    public string WaitReason { get; init; } = "";

    /// <summary>The current obstacle to replication, or the last error of a server that is down or silent.</summary>
    public string Problem { get; init; } = "";

    /// <summary>The free space of the data's fullest disk.</summary>
    public DiskUse Disk { get; init; } = DiskUse.Unknown;

    /// <summary>A warning if the disk is nearly full, otherwise empty.</summary>
    public string DiskWarning => Disk.Warning;

    /// <summary>Why the server cannot write to its disk, as a clause; empty if it can.</summary>
    public string WriteError { get; init; } = "";

    /// <summary>Why no client can connect although the server runs; empty if nothing is known to prevent it.</summary>
    public string WhyUnreachable { get; init; } = "";

    /// <summary>True if a silent server has rejected the agent's login, and so is not merely starting.</summary>
    public bool RefusesLogin { get; init; }

    /// <summary>True if the agent has changed settings since the server last started, and can take them back.</summary>
    public bool HasUntriedSettings { get; init; }

    /// <summary>False if the disk cannot hold both the current data and a new copy.</summary>
    public bool HasRoomForCopy { get; init; } = true;

    /// <summary>The settings that differ from what the guarantee requires.</summary>
    public ValueList<SettingDrift> Drifts { get; init; }

    /// <summary>For a primary, the replicas from which it could not replicate after a switchover.</summary>
    public ValueList<string> RejectedBy { get; init; }

    /// <summary>Why the server needs a restart; empty if it does not.</summary>
    public string RestartReason { get; init; } = "";

    /// <summary>True if another agent has started the server, without the options that a replica needs.</summary>
    public bool IsInherited { get; init; }

    /// <summary>Why a replica makes no progress until it is restarted; empty if a restart would not help.</summary>
    public string WhyStuck { get; init; } = "";

    /// <summary>What clients would lose if this replica were promoted, although it has all their data. Such a replica
    /// is the last choice in a failover, and no target of a switchover.</summary>
    public string WhyUnready { get; init; } = "";

    /// <summary>What keeps a server that responds from serving its clients; null for nothing.</summary>
    public Finding? Finding { get; init; }

    /// <summary>The server's <see cref="SettingDigests"/>; null while they are unknown.</summary>
    public string? Settings { get; init; }

    /// <summary>How long the replica is configured to wait before it applies a transaction.</summary>
    public TimeSpan ApplyDelay { get; init; }

    /// <summary>True if there are warnings, and all of them are about settings that need a restart.</summary>
    public bool IsRestartEnough(IReadOnlyCollection<string> warnings) => warnings.Count > 0
        && !warnings.Except(Drifts.Where(drift => drift.NeedsRestart).Select(drift => drift.Problem)).Any();

    /// <summary>Adds problems that only the administrator can correct. Empty texts are ignored.</summary>
    public ServerView WithWarnings(params IEnumerable<string> texts) => this with
    {
        Drifts = Drifts.AddRange(
            texts.Where(text => text.Length > 0).Select(text => new SettingDrift("", text, false))),
    };
}

/// <summary>What the agent may do with data that cannot replicate from the primary.</summary>
public enum RejoinPolicy
{
    /// <summary>Rewind it if possible, otherwise replace it with a copy.</summary>
    Clone,

    /// <summary>Only rewind it.</summary>
    Rewind,

    /// <summary>Leave it to the administrator.</summary>
    None,
}

/// <summary>The properties of a kind of database, and the resource parameters, that decisions depend on.</summary>
public sealed record DatabasePolicy
{
    /// <summary>True if a server loses acknowledged writes when it exits, even as the primary.</summary>
    public bool IsVolatile { get; init; }

    /// <summary>False if a volatile server keeps no log, so that its disk may be minutes behind.</summary>
    public bool HasLog { get; init; } = true;

    /// <summary>True if <see cref="SyncRecord.Reached"/> has the timeline that the promotion ended, as for PostgreSQL,
    /// rather than the one that it began.</summary>
    public bool RecordsOldTimeline { get; init; }

    /// <summary>True if <see cref="ServerView.Progress"/> is in bytes.</summary>
    public bool CountsBytes { get; init; }

    /// <summary>True if the reports say which data has a log of its own (<see cref="DataReport.OwnLog"/>).</summary>
    public bool ReportsOwnLog { get; init; }

    /// <summary>True if a primary may acknowledge writes that no standby has.</summary>
    public bool MayWriteAlone { get; init; }

    /// <summary>True if the configuration asks for commits that wait for no replica.</summary>
    public bool IsAsynchronous { get; init; }

    /// <summary>The number of bytes that may be lost under asynchronous replication; null for none.</summary>
    public ulong? MaxLoss { get; init; }

    /// <summary>What the agent may do with diverged data.</summary>
    public RejoinPolicy Rejoin { get; init; }

    /// <summary>The time after which an unresponsive server counts as failed.</summary>
    public TimeSpan SilenceTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The lag above which a replica serves no reads; null for no limit.</summary>
    public TimeSpan? MaxLag { get; init; }

    /// <summary>How long background work pauses after a promotion, so that reconnecting clients are served
    /// first.</summary>
    public TimeSpan ClientGracePeriod { get; init; }
}
