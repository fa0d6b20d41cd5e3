using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Resources.Agents;
using static Ha.InformationBase.Model.OcfExit;

namespace Ha.Databases;

/// <summary>The promote action. Until the record is committed, a failure changes nothing for the other nodes. After
/// that, the previous record is restored if the server has accepted no write.</summary>
internal sealed partial class DatabaseInstance
{
    // How long a candidate may apply its log although the last primary is ready.
    private static readonly TimeSpan s_backlogPatience = TimeSpan.FromSeconds(10);

    // True while an error would be this node's own, and not a refusal that any candidate would get.
    private bool _isOwnStep;

    /// <summary>Promotes the server: compares its data with the other nodes', commits the new record, and only then
    /// enables writes.</summary>
    public async Task<(int Code, string Reason)> Promote(TimeSpan limit, CancellationToken cancel)
    {
        using var locked = await _serverLock.Acquire(cancel);
        if (_state.Role == ServerRole.Primary && _last.Failure.Length == 0 && _server.Process.IsAlive())
        {
            return (Ok, "");
        }

        if (!_server.Process.Find())
        {
            return (Failed, _last.Problem.Length > 0 ? _last.Problem : "the server is not running");
        }

        string Describe() => $"applying its log before the promotion{(Adapter.Backlog is [_, ..] left ? $", {left} left" : "")}";
        var error = await WithProgress(OrError(() => TakeOver(limit / 2, cancel)), Describe);
        _server.MarkReplied();
        if (error.Length > 0)
        {
            _server.Log($"promotion failed: {error}");
            await (_isOwnStep ? GiveUpScore() : Task.CompletedTask);
            return (Failed, error);
        }

        Enter(ServerRole.Primary, isPromoted: true);
        WatchProcess();
        return (Ok, "");
    }

    private async Task<string> TakeOver(TimeSpan limit, CancellationToken cancel)
    {
        _timings.Begin();
        _isOwnStep = true;

        // This comes before the poll, because the other nodes' answers expire.
        if (await ApplyBacklog(limit, cancel) is { Length: > 0 } stalled)
        {
            return stalled;
        }

        var (allowed, error) = await _poll.WaitUntilAllowed(cancel);
        if (allowed is not var (own, answer))
        {
            _isOwnStep = false;
            return error;
        }

        var cluster = View();
        var seen = cluster.Record;
        (var record, error) = await Adapter.PreparePromotion(
            DatabaseMachine.BaseRecord(cluster, own, answer), own, limit, cancel);
        error = record is null ? error : await RecordRisks(cluster, own, answer, cancel);
        if (record is null || error.Length > 0)
        {
            return error;
        }

        _timings.Chosen();
        if (await Adapter.RequireStandbys(record, limit, cancel) is { Length: > 0 } unprepared)
        {
            return unprepared;
        }

        if (await _facts.CommitRecord(seen, record, cancel) is { Length: > 0 } refused)
        {
            _isOwnStep = false;
            return "the server was not promoted, because the agent could not make sure that the CIB records this node as the new primary. "
                + $"Cause: {refused}";
        }

        error = await EnableWrites(seen, record, answer, limit, cancel);
        if (error.Length > 0 && DatabaseMachine.RestoredRecord(cluster, record, answer) is { } previous)
        {
            await TakeBack(record, previous, own, limit, cancel);
        }

        return error;
    }

    private async Task<string> ApplyBacklog(TimeSpan limit, CancellationToken cancel)
    {
        using var overtaken = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var (applying, began) = (Adapter.ApplyBacklog(limit, overtaken.Token), Now);
        while (!applying.IsCompleted && !(Now - began > s_backlogPatience && ReadinessRules.IsLastPrimaryReady(View())))
        {
            await applying.EndsWithin(s_interval, _server.Time);
        }

        if (applying.IsCompleted)
        {
            return await applying;
        }

        await overtaken.CancelAsync();
        await ((Task)applying).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return $"the server is still applying its log, and the last primary {_facts.Record?.Primary} is ready first. That node takes its role back";
    }

    private async Task<string> RecordRisks(
        ClusterView cluster, DataReport own, PromotionAnswer.Yes answer, CancellationToken cancel)
    {
        var error = await MarkUnchecked(own, answer.Unchecked, cancel);
        error = error.Length > 0 ? error : await _branch.BeforePromotion(cluster, cancel);
        var isLossy = DatabaseMachine.IsLossy(Adapter.Policy, own, answer);
        return error.Length > 0 || !isLossy || cluster.Record is not { } seen ? error
            : await _facts.UpdateOption(
                DatabaseNames.LossyEra, _ => FormattableString.Invariant($"{seen.Reached.Timeline}"), cancel);
    }

    private async Task<string> EnableWrites(
        SyncRecord? seen, SyncRecord record, PromotionAnswer.Yes answer, TimeSpan limit, CancellationToken cancel)
    {
        // Publish the primary's score before the promotion is reported. Otherwise the scheduler would move the role to
        // a standby with a higher score. A new database is degraded from the start, because it has no standby yet.
        _timings.Committed();
        var publishing = Task.WhenAll(
            _facts.PublishScore(PromotionScoreRules.Primary, cancel),
            seen is null || answer.IsLossAccepted
                ? _facts.PublishNote(ReadinessRules.FailoverRisk(View() with { Scores = [] }), cancel)
                : Task.FromResult(""),
            answer.IsLossAccepted ? _facts.ClearSharedAcceptLoss(seen?.Serial ?? 0, cancel) : Task.FromResult(""));
        _isPromotionBegun = true;
        var error = await OrError(() => Adapter.EnableWrites(record, limit, cancel));
        await publishing;
        if (error.Length == 0)
        {
            _timings.Promoted();
            _poll.Succeeded();
        }

        return error;
    }

    private async Task TakeBack(
        SyncRecord record, SyncRecord previous, DataReport own, TimeSpan limit, CancellationToken cancel)
    {
        _server.RestartTimeout?.Invoke();
        if (!await Adapter.UndoPromotion(own, limit))
        {
            return;
        }

        // The server is down, and the reconcile loop starts it again as a replica.
        Enter(ServerRole.Standby);
        if ((await _facts.CommitRecord(record, previous, cancel)).Length == 0)
        {
            await Announce($"the promotion was taken back before the server accepted a write, so {previous.Primary} counts as the last primary again", cancel);
        }
    }

    // The scheduler plans again as soon as it has the result, so the score cannot wait for the reconcile loop.
    private Task GiveUpScore()
    {
        _state = _state with { PromotionFailedAt = Now };
        var score = _server.Process.IsAlive() ? ReadinessRules.AfterFailure(_facts.ScoreOf(_facts.Cluster.Self)) : null;
        return WithDeadline(cancel => _facts.PublishScore(score, cancel));
    }

    private async Task<string> OrError(Func<Task<string>> step)
    {
        try
        {
            return await step();
        }
        catch (Exception e) when (IsExpected(e))
        {
            return SafeText.Of(e.Message);
        }
    }

    // Publishes how far long work has got, until it ends.
    private async Task<T> WithProgress<T>(Task<T> work, Func<string> describe)
    {
        while (!await work.EndsWithin(s_progressInterval, _server.Time))
        {
            await WithDeadline(cancel => _facts.Publish(DatabaseNames.Progress, describe(), cancel));
        }

        _ = WithDeadline(cancel => _facts.Publish(DatabaseNames.Progress, null, cancel));
        return await work;
    }
}
