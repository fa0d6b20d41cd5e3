using System.Globalization;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Resources.Agents;

namespace Ha.Databases;

/// <summary>The reconcile loop: observe, decide, act and publish.</summary>
internal sealed partial class DatabaseInstance
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_urgentInterval = TimeSpan.FromMilliseconds(20);

    // A copy does not grow while the primary runs its checkpoint, or while the files are synced or prepared.
    private static readonly TimeSpan s_copyStall = TimeSpan.FromHours(3);

    // The published lag is rounded down to one of these, because each change is a commit to the replicated log.
    private static readonly int[] s_lagSteps = [0, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600];

    // A server that has outlived the daemon is found by the next probe.
    private static readonly TimeSpan s_foreignAfter = TimeSpan.FromSeconds(15);

    private TimeSpan? _foreignSince;
    private bool _hasForeignNote;
    private TimeSpan? _steppedAt;
    private (long Serial, ulong SystemId, DataTrust Trust, bool IsRunning)? _volunteered;
    private long _withoutQuorumAt;
    private string _logged = "";
    private string _restored = "";

    // True while the agent itself stops, rewinds or replaces the server, whose silence is then no failure.
    private volatile bool _isRepairing;

    private volatile Warning? _warning;

    // The note that was last published, and since when there has been one.
    private sealed record Warning(string Text, TimeSpan Since);

    private bool IsUrgent => _state.Role == ServerRole.Standby && _last.Action == DatabaseAction.Follow
        && Adapter.IsUrgent;

    // Returns whether this node has quorum, and records the last time when it did not.
    private bool CheckQuorum()
    {
        var isActive = _facts.Cluster.IsActive;
        if (!isActive)
        {
            Volatile.Write(ref _withoutQuorumAt, _server.Time.GetTimestamp());
        }

        return isActive;
    }

    private TimeSpan ObservedSilence()
    {
        CheckQuorum();
        var (at, silence) = (Volatile.Read(ref _withoutQuorumAt), _server.Silence);

        // A server that has failed stays failed until it responds.
        return silence >= _failedSilence ? silence
            : MonitorRules.ObservedSilence(silence, at == 0 ? null : _server.Time.GetElapsedTime(at));
    }

    // A connection that breaks during this pass must not fail a start, because the loop repeats the pass.
    private async Task ReconcileNow(CancellationToken cancel)
    {
        _steppedAt = null;
        try
        {
            await Reconcile(cancel);
        }
        catch (Exception e) when (Adapter.IsExpected(e))
        {
            _server.Log(SafeText.Of($"the first health check after the start of the database server failed, and will be repeated: {e.Message}"));
        }
    }

    private async Task Reconcile(CancellationToken cancel)
    {
        var role = _state.Role;
        if (!CheckQuorum()
            || (_promotedAt is { } at && _server.Time.GetElapsedTime(at) < Adapter.Policy.ClientGracePeriod))
        {
            return;
        }

        WatchProcess();
        if (role != ServerRole.Standby)
        {
            // The poll of a promotion is withdrawn only now, so that the commit does not delay clients.
            await _facts.SetPoll(null, cancel);
        }

        await _poll.Answer(role, cancel);
        if (role == ServerRole.Standby)
        {
            await _poll.Prepare(cancel);
        }

        if (Now - _steppedAt < s_interval / 2 && !IsUrgent)
        {
            return;
        }

        _steppedAt = Now;
        if (role == ServerRole.Stopped && !_facts.IsConfigured)
        {
            // The data directory and its server may belong to another resource now.
            (_foreignSince, _hasForeignNote) = (null, false);
            await _facts.PublishNote("", cancel);
            return;
        }

        if (role != ServerRole.Stopped && _failure.Length == 0)
        {
            await Step(cancel);
        }
        else if (!_server.Process.Find())
        {
            await Adapter.Hold(cancel);
        }
        else
        {
            await Adapter.ObserveForeign(cancel);
        }

        await ReportForeignServer(cancel);
        await Volunteer(cancel);
        await _kept.Manage(cancel);
    }

    // The server is not stopped, because an administrator may be restoring a backup with it.
    private async Task ReportForeignServer(CancellationToken cancel)
    {
        var isStopped = _state.Role == ServerRole.Stopped;
        _foreignSince = isStopped && _server.Process.IsAlive() ? _foreignSince ?? Now : null;
        var isForeign = Now - _foreignSince > s_foreignAfter;
        if (isStopped && (isForeign || _hasForeignNote))
        {
            const string note = "a database server runs on this node although the cluster has not started it, so clients could write to it unnoticed. Shut it down";
            await _facts.PublishNote(isForeign ? note : "", cancel);
        }

        _hasForeignNote = isForeign;
    }

    // The start action sets ignoresPause, so that entering maintenance mode does not interrupt a start in progress.
    private async Task<(ServerView Server, DatabaseDecision Decision)> Decide(
        CancellationToken cancel, bool ignoresPause = false)
    {
        _server.MarkQueried();
        var observed = await Adapter.Observe(_state.Role, cancel);
        if (_isRoleAssumed && observed.Phase == ServerPhase.Up && (await Adapter.Probe(cancel)).Role is { } found)
        {
            _isRoleAssumed = found != ServerRole.Primary;
            observed = !_isRoleAssumed ? observed
                : observed with { Failure = "the cluster assumed that this unresponsive server was still the primary. It now responds and is not a primary, so it counts as failed and needs recovery" };
        }

        var cluster = ignoresPause ? View() with { IsPaused = false } : View();
        var server = DatabaseMachine.Qualify(await WithParameters(_checks.AddTo(observed), cancel), cluster);
        if (cluster is { IsPrimaryUp: true, IsLastPrimary: false, IsPaused: false }
            && (server.NeedsFirstCopy || server.Divergence is not null
                || cluster.Request == DatabaseNames.RecloneRequest))
        {
            server = server with { HasRoomForCopy = await _kept.HasRoom(cancel) };
        }

        (_state, var decision) = DatabaseMachine.Step(Adapter.Policy, _state, cluster, server, Now);

        _last = MonitorRules.KeepsLastResult(_state, server) && decision.Action == DatabaseAction.Wait
            ? _last : decision;
        return (server, decision);
    }

    private async Task Step(CancellationToken cancel)
    {
        var hadFailed = _last.Failure.Length > 0;
        var (server, decision) = await Decide(cancel);
        if (decision.Failure.Length > 0 && !hadFailed)
        {
            _ended();
        }

        if (decision.IsPaused)
        {
            await Watch(server, decision, cancel);
            return;
        }

        EndPause();
        _synchronousAt = _facts.Record is { Needed: > 0 } ? Now : _synchronousAt;
        if (decision.HasExited && _state.Role == ServerRole.Primary)
        {
            // The monitor publishes the score, which depends on whether a standby can take over.
            return;
        }

        await RestoreSettings(decision, cancel);
        if (server.Phase == ServerPhase.Down || server.Divergence is not null || decision.Action == DatabaseAction.Hold)
        {
            await Adapter.Hold(cancel);
        }

        if (decision.Action is DatabaseAction.Clone or DatabaseAction.Rewind or DatabaseAction.Restart)
        {
            await Publish(server, decision, "", cancel);
            await Act(decision, cancel);
            return;
        }

        var warning = await ActDespiteFullDisk(decision, cancel);
        if (!MonitorRules.KeepsLastResult(_state, server))
        {
            await Publish(server, decision, warning, cancel);
        }
    }

    // The agent's own files fail too, and that must not keep it from publishing the state of the disk.
    private async Task<string> ActDespiteFullDisk(DatabaseDecision decision, CancellationToken cancel)
    {
        try
        {
            return await Act(decision, cancel);
        }
        catch (Exception e) when (IsExpected(e) && _state.UnwritableSince is not null)
        {
            return "";
        }
    }

    // Returns warnings for the administrator.
    private async Task<string> Act(DatabaseDecision decision, CancellationToken cancel)
    {
        if (decision.Action is DatabaseAction.Hold or DatabaseAction.Seal or DatabaseAction.Kill
            or DatabaseAction.Restart && decision.Problem != _logged)
        {
            _server.Log(_logged = decision.Problem);
        }

        switch (decision.Action)
        {
            case DatabaseAction.Lead:
                string[] warnings = [await Adapter.Lead(cancel), await _switchover.Lead(cancel)];
                return string.Join("; ", warnings.Where(text => text.Length > 0));
            case DatabaseAction.Follow:
                await Adapter.Follow(cancel);
                break;
            case DatabaseAction.Launch:
                var error = await LaunchWithParameters(cancel);
                _state = DatabaseMachine.Finish(_state, decision, new RepairResult(error), Now);
                break;
            case DatabaseAction.FallBack:
                _server.Log($"returning to the last settings with which the server started, because {decision.Problem}");
                await FallBack(decision.Problem, cancel);
                _state = DatabaseMachine.Finish(_state, decision, RepairResult.Done, Now);
                break;
            case DatabaseAction.Rewind or DatabaseAction.Clone or DatabaseAction.Restart:
                _isRepairing = true;
                try
                {
                    await Repair(decision, cancel);
                }
                finally
                {
                    _isRepairing = false;
                }

                break;
            case DatabaseAction.MarkChecked:
                await MarkChecked(cancel);
                break;
            case DatabaseAction.Seal:
                _failure = await Adapter.Seal(cancel);
                break;
            case DatabaseAction.Kill:
                await _server.Kill(StopOutcome.Aborted, s_killTimeout);
                break;
            case DatabaseAction.Adopt when await Adapter.GetDataReport(cancel) is { } own:
                await AdoptRunning(own, cancel);
                break;
        }

        return "";
    }

    // The record promises nothing at first. The primary strengthens it as its standbys connect.
    private async Task AdoptRunning(DataReport own, CancellationToken cancel)
    {
        var record = Adapter.Adopt(new SyncRecord(1, own.SystemId, own.Node, [], Needed: 0, own.Position));
        var error = _facts.AcceptedLoss is null ? "" : await MarkUnchecked(own, _facts.Cluster.Nodes, cancel);
        if (error.Length == 0 && (await _facts.CommitRecord(null, record, cancel)).Length == 0)
        {
            await Announce("the cluster now manages the database server that was already running as the primary; the server was not restarted", cancel);
        }
    }

    private async Task<string> MarkUnchecked(DataReport own, IEnumerable<string> nodes, CancellationToken cancel)
    {
        var position = UncheckedNodes.PositionFor(own, View());
        var error = own.HasOwnLog ? await _facts.UpdateOption(DatabaseNames.Origin, _ => own.OwnLog, cancel) : "";
        return error.Length > 0 ? error : await _facts.UpdateOption(
            DatabaseNames.Unchecked,
            list => UncheckedNodes.Without(UncheckedNodes.With(list, nodes, position), own.Node), cancel);
    }

    private async Task Repair(DatabaseDecision decision, CancellationToken cancel)
    {
        var before = _state;
        var isRequested = decision.Action == DatabaseAction.Restart
            || (decision.Action == DatabaseAction.Clone && before.IsRecloning);

        // The monitor must not mistake the agent's own stop of the server for a failure.
        _state = before with { WasUp = false };
        var result = decision.Action switch
        {
            DatabaseAction.Restart => new RepairResult(MonitorRules.OfStop(await Adapter.Stop(_stopTimeout)).Warning),
            DatabaseAction.Rewind => await Adapter.Rewind(cancel),
            _ => await Clone(decision, cancel),
        };
        if (decision.Action != DatabaseAction.Restart && result.Error.Length == 0)
        {
            _branch.Clear();
        }

        cancel.ThrowIfCancellationRequested();
        _state = DatabaseMachine.Finish(before, decision, result, Now);
        if (result.Error.Length > 0 && result.Error != before.LastError)
        {
            _server.Log(result.Error);
        }

        _last = result.Error.Length > 0 ? decision with { Problem = result.Error } : decision;
        var done = decision.Action == DatabaseAction.Restart
            ? DatabaseNames.RestartRequest : DatabaseNames.RecloneRequest;

        // The administrator may have made another request meanwhile.
        if (isRequested && (result.Error.Length == 0 || decision.Action == DatabaseAction.Restart)
            && _facts.Published(_facts.Cluster.Self, DatabaseNames.Request) == done)
        {
            await _facts.Publish(DatabaseNames.Request, null, cancel);
        }
    }

    private async Task<RepairResult> Clone(DatabaseDecision decision, CancellationToken cancel)
    {
        var name = KeptData.NameOf(_server.Time.GetUtcNow(), decision.PinsOldData);
        if (decision.Cause is { } cause && cause.Reason != _logged)
        {
            _server.Log($"this node cannot replicate until its data is replaced with a new copy of the primary's data. The cluster now tries to make that copy. Cause: {_logged = cause.Reason}");
        }

        var earlier = _kept.Paths();
        var result = await CopyWhileAdvancing(name, cancel);
        if (result.Error.Length > 0)
        {
            return result;
        }

        await MarkChecked(cancel);
        if (_kept.Paths().Except(earlier).FirstOrDefault() is { } kept)
        {
            var warning = decision.PinsOldData && !_state.IsRecloning
                ? ". The previous data may have writes that the primary lacks, so it is kept until you run 'ha db purge'" : "";
            await Announce($"this node's data was replaced with a copy of the primary's; the previous data is in {kept}{warning}", cancel);
            await _kept.Remove(RepairRules.Expired(KeptDataManager.NamesOf(earlier), needsRoom: false), cancel);
        }

        _kept.Invalidate();
        _logged = "";
        return result;
    }

    private async Task<RepairResult> CopyWhileAdvancing(string keptName, CancellationToken cancel)
    {
        using var stalled = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var timer = new StallTimer(_server.Time);
        string Describe()
        {
            var bytes = _kept.CopiedBytes();
            if (timer.Add(isWaiting: true, (ulong)bytes) > s_copyStall)
            {
                stalled.Cancel();
            }

            return $"copying the primary's data, {bytes >> 20} MiB so far";
        }

        var copying = WithProgress(Adapter.Clone(keptName, stalled.Token), Describe);
        await Task.WhenAny(copying);
        return stalled.IsCancellationRequested && !cancel.IsCancellationRequested
            ? new RepairResult($"the copy has not grown for {s_copyStall.TotalHours:0} hours") : await copying;
    }

    private Task<string> MarkChecked(CancellationToken cancel) => _facts.UpdateOption(
        DatabaseNames.Unchecked, list => UncheckedNodes.Without(list, _facts.Cluster.Self), cancel);

    private async Task RestoreSettings(DatabaseDecision decision, CancellationToken cancel)
    {
        var problems = string.Join("; ", decision.Restore.Select(drift => drift.Problem));
        foreach (var drift in decision.Restore)
        {
            var error = await Adapter.Restore(drift, cancel);
            if (problems != _restored)
            {
                await Announce(
                    error.Length == 0 ? $"the cluster has corrected {drift.Name}, which resolves the earlier warning \"{drift.Problem}\""
                        : $"the cluster could not correct {drift.Name}, so the warning \"{drift.Problem}\" still applies. Cause: {error}",
                    cancel);
            }
        }

        _restored = problems;
    }

    private async Task Publish(ServerView server, DatabaseDecision decision, string warning, CancellationToken cancel)
    {
        if (!_poll.HasOpenPoll || decision.Score is not > 0)
        {
            await _facts.PublishScore(decision.Score, cancel);
        }

        var restart = server.Phase != ServerPhase.Up ? "" : server.RestartReason.Length > 0 ? server.RestartReason
            : _server.Process.IsOutdated ? "the database server's package was upgraded after the server started" : "";
        var note = NoteOf(decision, warning);
        var restartHelps = decision.Problem.Length + warning.Length == 0 && server.IsRestartEnough(decision.Notes);
        _warning = note.Length == 0 ? null : new Warning(note, _warning?.Since ?? Now);
        await Task.WhenAll(
            _facts.PublishNote(note, cancel), PublishService(decision, restart, cancel),
            _facts.PublishFinding(decision.Finding, cancel),
            _facts.Publish(DatabaseNames.RestartHelps, restartHelps ? "1" : null, cancel),
            _facts.Publish(
                DatabaseNames.RejectedBy, server.RejectedBy.IsEmpty ? null : string.Join(' ', server.RejectedBy),
                cancel),
            _facts.Publish(DatabaseNames.Unready, decision.WhyUnready is [_, ..] why ? SafeText.Of(why) : null, cancel),
            decision.Action == DatabaseAction.Lead && server.Settings is { } digests
                ? _facts.PublishOption(DatabaseNames.Settings, digests, cancel) : Task.CompletedTask,
            decision.DropsRequest ? _facts.Publish(DatabaseNames.Request, null, cancel) : Task.CompletedTask);
    }

    // The problem is normally the result of a monitor, and none runs in maintenance mode.
    private string NoteOf(DatabaseDecision decision, string warning) => string.Join(
        "; ",
        decision.Notes.Prepend(warning).Prepend(_awaitsMonitor || decision.IsPaused ? decision.Problem : "")
            .Where(note => note.Length > 0).Distinct());

    private Task PublishService(DatabaseDecision decision, string restart, CancellationToken cancel) => Task.WhenAll(
        _facts.PublishReadable(decision.IsReadable, cancel),
        _facts.Publish(DatabaseNames.LagBytes, decision.LagBytes?.ToString(CultureInfo.InvariantCulture), cancel),
        _facts.Publish(DatabaseNames.RestartPending, restart.Length > 0 ? SafeText.Of(restart) : null, cancel),
        _facts.Publish(
            DatabaseNames.Lag,
            decision.Lag is { } lag
                ? s_lagSteps.Last(step => step <= lag.TotalSeconds).ToString(CultureInfo.InvariantCulture) : null,
            cancel));

    // Publishes this node's position without being asked, where the scores depend on it: before the first promotion,
    // and when a server may have lost transactions and there is no primary to recover them from.
    private async Task Volunteer(CancellationToken cancel)
    {
        var record = _facts.Record;
        var isNeeded = record is null || (_state.Role == ServerRole.Standby && _last.Score is not > 100
            && _server.Process.IsAlive() && _facts.PrimaryAt(record.Primary) is null);
        if (!isNeeded || _facts.OpenPolls.Any() || await _poll.Report(cancel) is not { } own
            || (record is not null && own.Trust != DataTrust.Partial))
        {
            return;
        }

        var current = (record?.Serial ?? 0, own.SystemId, own.Trust, _server.Process.IsAlive());
        if ((_volunteered != current || _facts.Published(own.Node, "position") is null)
            && (await _facts.PublishPosition("first", own, cancel)).Length == 0)
        {
            _volunteered = current;
        }
    }

    private Task<string> Announce(string text, CancellationToken cancel)
    {
        _server.Log(text);
        return _facts.PublishEvent(text, cancel);
    }
}
