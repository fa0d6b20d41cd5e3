using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;

namespace Ha.Databases;

/// <summary>Observes and controls one kind of database server. <see cref="DatabaseMachine"/> decides what to do, and
/// <see cref="DatabaseInstance"/> calls the adapter. Methods that return a string return an error message, or empty on
/// success.</summary>
internal interface IDatabaseAdapter
{
    /// <summary>The local server.</summary>
    DatabaseServer Server { get; }

    /// <summary>The properties of the database and the resource's parameters.</summary>
    DatabasePolicy Policy { get; }

    /// <summary>The directories whose contents a clone replaces, starting with the data directory.</summary>
    IReadOnlyList<string> DataDirectories { get; }

    /// <summary>True if the server accepted writes when it last responded.</summary>
    bool WasWritable { get; }

    /// <summary>True while a replica must be pointed at a new primary, so that the next step must not wait.</summary>
    bool IsUrgent { get; }

    /// <summary>True while the server cannot respond because it is running a long command or has no free
    /// connection.</summary>
    bool IsBusy { get; }

    /// <summary>False if the files of a server that does not respond show that it runs as a replica.</summary>
    bool MayBePrimary => true;

    /// <summary>See <see cref="ServerView.MissingData"/>.</summary>
    string MissingData => "";

    /// <summary>How much the server has received but not applied, with a unit; empty if that is unknown.</summary>
    string Backlog => "";

    /// <summary>True if the exception is an expected failure of the server or its connection, not a bug.</summary>
    bool IsExpected(Exception failure);

    /// <summary>True if the server has rejected the agent's last login. A restart would not help.</summary>
    bool RefusesLogin => false;

    /// <summary>Checks that the required software is installed and usable.</summary>
    Task<string> CheckInstalled(CancellationToken cancel);

    /// <summary>Checks the files that the parameters name, and without which the server would still start.</summary>
    string CheckFiles() => "";

    /// <summary>Checks that starting the server would not serve the wrong data.</summary>
    Task<string> CheckBeforeStart(CancellationToken cancel);

    /// <summary>Examines a running server that this daemon did not start.</summary>
    /// <returns>Its role, which is null if it does not respond, and the reason if it must be restarted.</returns>
    Task<(ServerRole? Role, string Failure)> Probe(CancellationToken cancel);

    /// <summary>Opens a new connection to the local server, as a client would.</summary>
    Task<ConnectionResult> CheckConnection();

    /// <summary>Connects to another node's server, as a replica would. Returns null on success.</summary>
    /// <param name="changed">Values to try for the <see cref="ParameterTiming.AfterLogin"/> parameters.</param>
    Task<LoginFailure?> TestLogin(string address, ValueMap<string> changed);

    /// <summary>Observes a server that was started by hand while the resource is stopped.</summary>
    Task ObserveForeign(CancellationToken cancel) => Task.CompletedTask;

    /// <summary>Resets the adapter's timers and findings for a new role.</summary>
    /// <param name="isPromoted">True if the server was just promoted.</param>
    void Reset(bool isPromoted);

    /// <summary>Returns the state of the server and its data, including the settings that differ from what the role
    /// requires.</summary>
    Task<ServerView> Observe(ServerRole role, CancellationToken cancel);

    /// <summary>True if the disk can hold both the current data and a new copy.</summary>
    bool HasRoomForCopy();

    /// <summary>Restores a setting that <see cref="Observe"/> reported.</summary>
    Task<string> Restore(SettingDrift drift, CancellationToken cancel);

    /// <summary>Starts the server as a replica, and returns when its process exists.</summary>
    Task<string> Launch(CancellationToken cancel);

    /// <summary>Takes back the <see cref="ServerView.HasUntriedSettings"/> of a server that is down.</summary>
    /// <param name="cause">Why it did not start.</param>
    void FallBack(string cause)
    {
    }

    /// <summary>Makes the server replicate from the recorded primary, or keeps it doing so.</summary>
    Task Follow(CancellationToken cancel);

    /// <summary>Makes a replica stop acknowledging, and publishes that. Also called while the server is down.</summary>
    Task Hold(CancellationToken cancel);

    /// <summary>Publishes what other nodes need in maintenance mode, without changing the server.</summary>
    Task Watch(ServerRole role, CancellationToken cancel) => Task.CompletedTask;

    /// <summary>Discards what maintenance mode may have invalidated, such as since when commits have waited for a
    /// replica.</summary>
    void Resume()
    {
    }

    /// <summary>Stops the writes of a server that was not promoted.</summary>
    Task<string> Seal(CancellationToken cancel);

    /// <summary>Stops the server and removes the end of its log, which the primary never had.</summary>
    Task<RepairResult> Rewind(CancellationToken cancel) =>
        Task.FromResult(new RepairResult("this type of database has no equivalent of pg_rewind, so diverged data must be replaced with a new copy of the primary's data"));

    /// <summary>Replaces the data with a copy of the primary, and keeps the old data under the given name (see
    /// <see cref="KeptData"/>).</summary>
    Task<RepairResult> Clone(string keptName, CancellationToken cancel);

    /// <summary>Prepares a running primary for its first record, and returns that record.</summary>
    SyncRecord Adopt(SyncRecord record) => record;

    /// <summary>Maintains the synchronous standbys of a primary. Returns warnings for the administrator.</summary>
    Task<string> Lead(CancellationToken cancel);

    /// <summary>Returns this node's position for a promotion, or null if it is unknown at the moment.</summary>
    Task<DataReport?> GetDataReport(CancellationToken cancel);

    /// <summary>Disconnects the server from its primary. Returns false if it may still be receiving.</summary>
    /// <param name="isCandidate">True if this server is about to be promoted.</param>
    Task<bool> Detach(bool isCandidate, CancellationToken cancel);

    /// <summary>Publishes anything that a candidate needs in addition to this node's report. An error postpones the
    /// answer.</summary>
    Task<string> BeforeAnswer(CancellationToken cancel) => Task.FromResult("");

    /// <summary>Prepares a detached replica for the candidate that it has just answered.</summary>
    void AfterAnswer(string candidate)
    {
    }

    /// <summary>Adds checks that only this kind of database needs to an answer that allows a promotion.</summary>
    PromotionAnswer Confirm(PromotionView view, PromotionAnswer.Yes allowed) => allowed;

    /// <summary>Waits until a candidate has applied most of what it has received.</summary>
    /// <param name="limit">The longest time without progress.</param>
    Task<string> ApplyBacklog(TimeSpan limit, CancellationToken cancel) => Task.FromResult("");

    /// <summary>Writes what a demotion would have to write, while clients are still served. Never fails.</summary>
    Task FlushBuffers() => Task.CompletedTask;

    /// <summary>Catches up with a more advanced node.</summary>
    Task<string> Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel);

    /// <summary>Applies everything that the server has received, and returns the record for its promotion.</summary>
    /// <param name="previous">The record to derive it from; null for the first promotion.</param>
    Task<(SyncRecord? Record, string Error)> PreparePromotion(
        SyncRecord? previous, DataReport own, TimeSpan limit, CancellationToken cancel);

    /// <summary>Makes commits wait for the standbys of the new record. Runs before that record is committed, so it
    /// also does everything else that can fail and that a replica may do.</summary>
    Task<string> RequireStandbys(SyncRecord record, TimeSpan limit, CancellationToken cancel);

    /// <summary>Lets the server accept writes. Called only after the record is committed.</summary>
    Task<string> EnableWrites(SyncRecord record, TimeSpan limit, CancellationToken cancel);

    /// <summary>Makes sure that a failed <see cref="EnableWrites"/> takes no effect later. Returns true only if the
    /// server has accepted no write, and no node has stored anything that the previous record would misread.</summary>
    Task<bool> UndoPromotion(DataReport own, TimeSpan limit) => Task.FromResult(false);

    /// <summary>Returns a counter that increases with each commit, or null if the server does not respond.</summary>
    Task<long?> CountCommits();

    /// <summary>Makes a primary stop accepting writes. The server may or may not keep running.</summary>
    Task<StopOutcome> Demote(TimeSpan limit);

    /// <summary>Stops the server.</summary>
    Task<StopOutcome> Stop(TimeSpan limit);

    /// <summary>Undoes what would keep the server from working without the cluster, whether it runs or not. The last
    /// primary then accepts writes by itself.</summary>
    Task<string> HandBack(CancellationToken cancel) => Task.FromResult("");

    /// <summary>Called on a dedicated thread as soon as the server's main process has exited.</summary>
    void OnExit()
    {
    }
}
