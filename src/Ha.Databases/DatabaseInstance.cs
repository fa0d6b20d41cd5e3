using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.Resources.Agents;
using Ha.Resources.Linux.Processes;
using static Ha.InformationBase.Model.OcfExit;

namespace Ha.Databases;

/// <summary>One database resource on this host. It executes the scheduler's actions, which return an OCF exit code and
/// an exit reason. Between actions, it runs <see cref="DatabaseMachine"/> and has the adapter carry out its
/// decisions.</summary>
internal sealed partial class DatabaseInstance : IDisposable
{
    // The fraction of an operation's timeout that the adapter may use. The rest is reserved for publishing the new
    // state.
    private const double AdapterShare = 0.95;

    private static readonly TimeSpan s_readyInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_publishTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_progressInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_killTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_successorTimeout = TimeSpan.FromSeconds(30);
    private static readonly DatabaseDecision s_joining = new(DatabaseAction.Wait, "the server is being set up as a replica");
    private static readonly DatabaseDecision s_idle = new(DatabaseAction.Wait);

    private readonly DatabaseServer _server;
    private readonly InstanceFacts _facts;
    private readonly PromotionPoll _poll;
    private readonly KeptDataManager _kept;
    private readonly BranchFile _branch;
    private readonly FailoverTimings _timings;
    private readonly ServerLock _serverLock = new();
    private readonly ServerInspection _checks;
    private readonly SwitchoverSteps _switchover;
    private readonly ParameterChanges _parameters;
    private readonly Action _ended;
    private readonly long _origin;

    // Written under the server lock. Monitors read them without it, because a copy can hold the lock for hours.
    private volatile DatabaseState _state = new();
    private volatile DatabaseDecision _last = s_idle;
    private volatile string _failure = "";

    private FinalPosition? _final;
    private TimeSpan _stopTimeout = TimeSpan.FromSeconds(60);
    private long? _promotedAt;
    private long? _busyAt;
    private int _watched;

    // When the record last promised that a replica has every commit.
    private TimeSpan? _synchronousAt;

    // The silence at which a monitor has failed the server.
    private TimeSpan? _failedSilence;

    // True from a start until the next monitor. The result of a start cannot say that the replica is degraded, so the
    // node's note does.
    private volatile bool _awaitsMonitor;

    // True while a server counts as the primary only because of the record, until it first responds.
    private bool _isRoleAssumed;

    // True once the server was told to accept writes. It may do so even after the promotion has failed.
    private bool _isPromotionBegun;

    /// <summary>Creates the instance and starts its reconcile loop.</summary>
    /// <param name="ended">Called when the server exits or fails, so that a monitor runs immediately.</param>
    public DatabaseInstance(IDatabaseAdapter adapter, ParameterChanges parameters, Action ended)
    {
        _parameters = parameters;
        (Adapter, _server, _facts, _ended) = (adapter, adapter.Server, adapter.Server.Facts, ended);
        _origin = _server.Time.GetTimestamp();
        (_checks, _switchover) = (new ServerInspection(adapter, IsExpected), new SwitchoverSteps(adapter));
        _kept = new KeptDataManager(adapter, () => Now, text => Announce(text, _serverLock.Stopping));
        (_branch, _poll) = (new BranchFile(adapter), new PromotionPoll(adapter, View));
        _timings = new FailoverTimings(_facts, _server.Time, _server.Log, adapter.CountCommits);
        _ = Task.Run(() => _serverLock.RunLoop(
            _facts.Cluster, _server.Time, Reconcile, () => IsUrgent ? s_urgentInterval : s_interval, IsExpected,
            _server.Log));
    }

    public IDatabaseAdapter Adapter { get; }

    public ServerRole Role => _state.Role;

    private TimeSpan Now => _server.Time.GetElapsedTime(_origin);

    // The last position of a primary that was restarted or demoted outside the cluster may not be the highest it had.
    private bool IsIntactPrimary =>
        _state.Role == ServerRole.Primary && _last.Failure.Length == 0 && _server.Process.Find();

    /// <summary>True if the exception is an expected failure rather than a bug.</summary>
    public bool IsExpected(Exception failure) => failure is UnauthorizedAccessException || Adapter.IsExpected(failure);

    /// <summary>Starts the server as a replica. Waits only for a normal startup: a copy, a long recovery or the wait
    /// for a primary continues in the background, so that it does not block a promotion on another node.</summary>
    public async Task<(int Code, string Reason)> Start(TimeSpan limit, CancellationToken cancel)
    {
        var missing = await Adapter.CheckInstalled(cancel);
        if ((missing.Length > 0 ? missing : await Adapter.CheckBeforeStart(cancel)) is { Length: > 0 } refusal)
        {
            return (NotInstalled, refusal);
        }

        var began = Now;
        using var locked = await _serverLock.Interrupt();
        _stopTimeout = limit > _stopTimeout ? limit : _stopTimeout;
        if (_server.Process.Find() && await Adapter.Probe(cancel) is var found
            && found is not (ServerRole.Standby or null, ""))
        {
            _server.Log("stopping the database server that is already running, because "
                + (found.Failure.Length > 0 ? found.Failure : "that server is a primary, and the resource must start as a replica"));
            if (await Adapter.Stop(limit / 2) == StopOutcome.Stuck)
            {
                return (Failed, "a database server is already running on this node, and even SIGKILL did not stop it");
            }
        }

        _branch.Load();
        Enter(ServerRole.Standby);
        _awaitsMonitor = true;
        var (_, decision) = await Decide(cancel, ignoresPause: true);
        if (decision.Action == DatabaseAction.Launch)
        {
            (var server, decision) = await Launch(decision, began + (limit / 2), cancel);

            // A full disk or unusable data is not a failed start, because the reconcile loop deals with both.
            if (server is { Phase: ServerPhase.Down, DiskWarning: "", Divergence: null })
            {
                Enter(ServerRole.Stopped);
                return (Failed, decision.Problem);
            }
        }

        if (decision.Action is not (DatabaseAction.Clone or DatabaseAction.Rewind))
        {
            await ReconcileNow(cancel);
        }

        await WithDeadline(later => _awaitsMonitor && _last.Problem.Length > 0
            ? _facts.PublishNote(NoteOf(_last, ""), later) : Task.CompletedTask);
        return (Ok, "");
    }

    /// <summary>Stops the server.</summary>
    public async Task<(int Code, string Reason)> Stop(TimeSpan limit)
    {
        var began = Now;
        var interrupting = _serverLock.Interrupt();
        var wasKilled = await KillUnlessRepairEnds(interrupting, limit);
        using var locked = await interrupting;
        var wasPrimary = IsIntactPrimary;
        _stopTimeout = limit;
        Enter(ServerRole.Stopped);
        var publishing = PublishDemotion(score: null);
        var outcome = await OrKill(Adapter.Stop((limit - (Now - began)) * AdapterShare));
        var (code, reason, warning) = MonitorRules.OfStop(
            wasKilled && outcome != StopOutcome.Stuck ? StopOutcome.TimedOut : outcome);
        if (wasPrimary && outcome == StopOutcome.Clean)
        {
            await RecordFinalPosition();
        }

        await publishing;
        await WithDeadline(cancel => Task.WhenAll(
            Adapter.Hold(cancel), _facts.PublishNote(warning, cancel), PublishService(s_idle, "", cancel),
            _facts.PublishFinding(null, cancel), _facts.Publish(DatabaseNames.Unready, null, cancel),
            _facts.Publish(DatabaseNames.Change, null, cancel),
            _facts.Publish(DatabaseNames.RestartHelps, null, cancel),
            warning.Length == 0 ? Task.CompletedTask : Announce(warning, cancel),
            _final is { } final && final.Serial == _facts.Record?.Serial && _facts.Cluster.IsActive
                ? _facts.UpdateOption(DatabaseNames.Stopped, _ => final.Text, cancel) : Task.CompletedTask));
        return (code, reason);
    }

    /// <summary>Demotes the primary. If that stops the server, the reconcile loop restarts it as a replica.</summary>
    /// <param name="hasSuccessor">False if no promotion follows, which would undo what the first hook does.</param>
    public async Task<(int Code, string Reason)> Demote(TimeSpan limit, bool hasSuccessor = true)
    {
        if (_state.Role != ServerRole.Primary && !_isPromotionBegun && !Adapter.WasWritable && _server.Process.Find())
        {
            return (Ok, "");
        }

        await (hasSuccessor ? WaitForSuccessor() : Task.CompletedTask);
        var began = Now;
        using var locked = await _serverLock.Interrupt();
        var wasPrimary = IsIntactPrimary;
        if (wasPrimary && _facts.Cluster.IsActive && !_server.HasStoppedResponding(Adapter.Policy.SilenceTimeout))
        {
            await (hasSuccessor ? _switchover.BeforeDemotion() : Adapter.FlushBuffers());
            _server.RestartTimeout?.Invoke();
            began = Now;
        }

        Enter(ServerRole.Standby);

        // Keep the Unfit score that a monitor published when the server exited. Changing it would cost another commit
        // while clients wait for the failover.
        var isUnfit = _facts.ScoreOf(_facts.Cluster.Self) == PromotionScoreRules.Unfit;
        var publishing = PublishDemotion(isUnfit ? PromotionScoreRules.Unfit : null);
        var outcome = await OrKill(Adapter.Demote((limit - (Now - began)) * AdapterShare));
        if (wasPrimary && outcome == StopOutcome.Clean)
        {
            await RecordFinalPosition();
        }

        await publishing;
        Enter(ServerRole.Standby);
        return MonitorRules.OfDemotion(outcome);
    }

    /// <summary>Returns the OCF status, based on whether the process exists and on the latest decision. This normally
    /// takes microseconds.</summary>
    /// <param name="isProbe">True to omit a primary's warning. A probe's exit code stays in the history as the
    /// record of the role.</param>
    /// <param name="cancel">Cancels the operation.</param>
    public async Task<(int Code, string Reason)> Monitor(bool isProbe, CancellationToken cancel)
    {
        _awaitsMonitor = false;
        if (_server.Process.IsAlive() || _server.Process.Find())
        {
            if (_state.Role == ServerRole.Stopped)
            {
                await Attach(cancel);
            }

            var silence = _isRepairing ? TimeSpan.Zero : ObservedSilence();
            if (silence > Adapter.Policy.SilenceTimeout && Adapter.RefusesLogin && _failure.Length == 0)
            {
                return MonitorRules.OfRefusedLogin(_state.Role, isProbe, _server.LastError);
            }

            _busyAt = silence > TimeSpan.FromSeconds(1) && Adapter.IsBusy ? _server.Time.GetTimestamp() : _busyAt;
            var running = MonitorRules.OfRunning(
                Adapter.Policy, _state.Role, _failure.Length > 0 ? _last with { Failure = _failure } : _last, silence,
                isBusy: _server.Unanswered <= Adapter.Policy.SilenceTimeout
                    || (_busyAt is { } at && _server.Time.GetElapsedTime(at) < Adapter.Policy.SilenceTimeout),
                isDiskFull: silence > Adapter.Policy.SilenceTimeout && _server.DiskWarning().Length > 0,
                lastError: _server.LastError);
            _failedSilence = running.Code is Failed or FailedPromoted && silence > Adapter.Policy.SilenceTimeout
                ? _server.Silence : null;
            return !isProbe && _warning is { } warning
                ? MonitorRules.WithWarning(running, warning.Text, Now - warning.Since) : running;
        }

        var state = _state;
        var result = MonitorRules.OfStopped(
            state, _last, isDiskFull: state.Role == ServerRole.Standby && _server.DiskWarning().Length > 0);
        if (state.Role == ServerRole.Primary)
        {
            await HandleExitOfPrimary();
        }
        else if (state.Role == ServerRole.Standby && result.Code == NotRunning)
        {
            // The scheduler now considers the server stopped, so the reconcile loop must not start it again.
            using var locked = await _serverLock.Interrupt();
            Enter(ServerRole.Stopped);
            _server.ClearStatus();
            _ = WithDeadline(later => Task.WhenAll(
                _facts.PublishScore(null, later), PublishService(s_idle, "", later)));
        }

        return result;
    }

    /// <summary>Ends the reconcile loop. The server keeps running.</summary>
    public void Dispose()
    {
        _serverLock.Dispose();
        _server.Dispose();
    }

    // Returns when the server responds, has exited even with its last settings, or is still starting at the deadline.
    private async Task<(ServerView Server, DatabaseDecision Decision)> Launch(
        DatabaseDecision launch, TimeSpan deadline, CancellationToken cancel)
    {
        await Act(launch, cancel);
        var (server, decision) = await Decide(cancel);
        while (server is { Phase: ServerPhase.Silent, WhyStuck: "" } && Now < deadline)
        {
            await Task.Delay(s_readyInterval, _server.Time, cancel);
            (server, decision) = await Decide(cancel);
        }

        if (decision.Action != DatabaseAction.FallBack)
        {
            return (server, decision);
        }

        await Act(decision, cancel);
        return await Launch(launch, deadline, cancel);
    }

    // Runs without the server lock, because the reconcile loop makes the replica synchronous again. Clients are served
    // meanwhile. A replica that has been away for long would not catch up in time.
    private async Task WaitForSuccessor()
    {
        var began = Now;
        while (began - _synchronousAt < s_successorTimeout && Now - began < s_successorTimeout && IsIntactPrimary
            && _facts.Cluster.IsActive && _state.UnwritableSince is null
            && ReadinessRules.AwaitsSuccessor(Adapter.Policy, View()))
        {
            _server.RestartTimeout?.Invoke();
            await Task.Delay(s_interval, _server.Time);
        }
    }

    // A failed stop would get the node fenced, so an error such as a full disk must not end it.
    private async Task<StopOutcome> OrKill(Task<StopOutcome> stopping)
    {
        try
        {
            return await stopping;
        }
        catch (Exception e) when (IsExpected(e))
        {
            _server.Log(SafeText.Of($"the orderly shutdown failed, so any remaining server process is killed: {e.Message}"));
            return await _server.Kill(StopOutcome.Aborted, s_killTimeout);
        }
    }

    // A restart or a re-clone may be waiting for a shutdown with a longer time limit than that of the stop.
    private async Task<bool> KillUnlessRepairEnds(Task interrupting, TimeSpan limit)
    {
        if (!_isRepairing || await interrupting.EndsWithin(MonitorRules.GraceOf(limit), _server.Time))
        {
            return false;
        }

        await _server.Kill(StopOutcome.TimedOut, TimeSpan.Zero);
        return true;
    }

    private ClusterView View() => _facts.View(_final) with { HasUnlistedBranch = _branch.IsUnlisted };

    private void Enter(ServerRole role, bool isPromoted = false)
    {
        (_state, _failure) = (DatabaseMachine.Enter(_state, role, Now), "");
        _last = role == ServerRole.Standby ? s_joining : s_idle;
        (_isRoleAssumed, _isPromotionBegun, _warning) = (false, false, null);
        _promotedAt = isPromoted ? _server.Time.GetTimestamp() : null;
        Adapter.Reset(isPromoted);
        _switchover.Reset(isPromoted);
    }

    // Takes over a server that was already running when this daemon started.
    private async Task Attach(CancellationToken cancel)
    {
        using var locked = await _serverLock.Acquire(cancel);
        if (_state.Role != ServerRole.Stopped || !_server.Process.Find())
        {
            return;
        }

        _branch.Load();
        var (found, failure) = await Adapter.Probe(cancel);
        if (found is { } role)
        {
            _server.Log($"found a running {(role == ServerRole.Primary ? "primary" : "replica")} database server on this node");
            Enter(role);
            if (failure.Length == 0)
            {
                await Decide(cancel);
            }

            var (self, isSound) = (_facts.Cluster.Self, failure.Length == 0 && _last.Failure.Length == 0);
            if (role == ServerRole.Primary && (_facts.Record is not { } last
                || (last.Primary == self && isSound && _facts.ScoreOf(self) is null)))
            {
                // Without a score, the scheduler would demote a primary that can be adopted as it is.
                await _facts.PublishScore(PromotionScoreRules.Primary, cancel);
            }
        }
        else if (failure.Length == 0 && _facts.Record is { } record)
        {
            await AttachSilent(record.Primary == _facts.Cluster.Self && Adapter.MayBePrimary, cancel);
        }

        _failure = failure;
    }

    // A busy primary must not be reported as a replica, or the scheduler would promote another server without demoting
    // this one. It gets the usual time to respond.
    private async Task AttachSilent(bool isPrimary, CancellationToken cancel)
    {
        _server.Log($"found a running database server that does not respond. Based on its last known role, the cluster treats it as {(isPrimary ? "the primary" : "a replica")}");
        Enter(isPrimary ? ServerRole.Primary : ServerRole.Standby);
        if (isPrimary)
        {
            (_state, _isRoleAssumed) = (_state with { WasUp = true }, true);
            _server.MarkReplied();
            await _facts.PublishScore(PromotionScoreRules.Primary, cancel);
        }
    }

    // Lowers the promotion score before the scheduler runs, so that a standby is promoted. If no standby can take over,
    // the score is only removed, and this node is later restarted as the primary.
    private async Task HandleExitOfPrimary()
    {
        _server.Log("the server process has exited");
        using var locked = await _serverLock.Interrupt();
        if (_state.Role == ServerRole.Primary)
        {
            var score = ReadinessRules.HasSuccessors(Adapter.Policy, View()) ? PromotionScoreRules.Unfit : (int?)null;
            Enter(ServerRole.Stopped);

            // The changes are proposed before the monitor's result, so there is no need to wait for their commit.
            _ = PublishDemotion(score);
            Adapter.OnExit();
            _server.ClearStatus();
        }
    }

    // Starts publishing the final position before the action's result is reported, so that the next candidate has it.
    private Task RecordFinalPosition() => WithDeadline(async cancel =>
    {
        if (_facts.Record is { } record && record.Primary == _facts.Cluster.Self
            && await Adapter.GetDataReport(cancel) is { IsAtRest: true, Trust: DataTrust.Complete } own
            && own.SystemId == record.SystemId)
        {
            _final = new FinalPosition(record.Serial, own.Position);
            _ = WithDeadline(later => _facts.PublishFinalPosition(record, own, later));
        }
    });

    private Task PublishDemotion(int? score) =>
        WithDeadline(cancel => Task.WhenAll(_facts.PublishScore(score, cancel), _facts.ClearPrimary(cancel)));

    private async Task WithDeadline(Func<CancellationToken, Task> publish)
    {
        using var deadline = new CancellationTokenSource(s_publishTimeout, _server.Time);
        try
        {
            await publish(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            // The cluster is unavailable. The reconcile loop publishes the attributes again later.
        }
    }

    /// <summary>Kills the server's main process for a test. Returns false if none runs.</summary>
    public bool Kill()
    {
        var isAlive = _server.Process.IsAlive();
        _server.Process.Signal(NativeProcess.Kill);
        return isAlive;
    }

    private void WatchProcess()
    {
        if (_server.Process.IsAlive() && _server.Process.Id != _watched)
        {
            _watched = _server.Process.Id;
            ServerProcess.NotifyOnExit(
                _watched,
                () =>
                {
                    Adapter.OnExit();
                    _ended();
                },
                _serverLock.Stopping);
        }
    }
}
