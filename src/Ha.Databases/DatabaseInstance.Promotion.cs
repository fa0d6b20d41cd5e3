using static Ha.InformationBase.Model.OcfExit;

namespace Ha.Databases;

/// <summary>The promote action.</summary>
internal sealed partial class DatabaseInstance
{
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
        var error = await WithProgress(TakeOver(limit / 2, cancel), Describe);
        _server.MarkReplied();
        if (error.Length > 0)
        {
            _server.Log($"promotion failed: {error}");
            return (Failed, error);
        }

        Enter(ServerRole.Primary, isPromoted: true);
        WatchProcess();
        return (Ok, "");
    }

    private async Task<string> TakeOver(TimeSpan limit, CancellationToken cancel)
    {
        _timings.Begin();

        // This comes before the poll, because the other nodes' answers expire.
        if (await Adapter.ApplyBacklog(limit, cancel) is { Length: > 0 } stalled)
        {
            return stalled;
        }

        var (allowed, error) = await _poll.WaitUntilAllowed(cancel);
        if (allowed is not var (own, answer))
        {
            return error;
        }

        var seen = _facts.Record;
        (var record, error) = await Adapter.PreparePromotion(
            DatabaseMachine.BaseRecord(seen, own, answer), own, limit, cancel);
        error = record is null ? error : await MarkUnchecked(own, answer.Unchecked, cancel);
        if (error.Length == 0 && seen is not null && DatabaseMachine.IsLossy(Adapter.Policy, own, answer))
        {
            error = await _facts.UpdateOption(
                DatabaseNames.LossyEra, _ => FormattableString.Invariant($"{seen.Reached.Timeline}"), cancel);
        }

        if (record is null || error.Length > 0)
        {
            return error;
        }

        _timings.Chosen();
        var committing = _facts.CommitRecord(seen, record, cancel);
        error = await Adapter.RequireStandbys(record, limit, cancel);
        var refused = await committing;
        if (refused.Length > 0 || error.Length > 0)
        {
            return refused.Length > 0 ? "the server was not promoted, because the agent could not make sure that the CIB records this node as the new primary. "
                + $"Cause: {refused}" : error;
        }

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
        error = await Adapter.EnableWrites(record, limit, cancel);
        await publishing;
        if (error.Length == 0)
        {
            _timings.Promoted();
            _poll.Succeeded();
        }

        return error;
    }

    // Publishes how far long work has got, until it ends.
    private async Task<T> WithProgress<T>(Task<T> work, Func<string> describe)
    {
        while (await Task.WhenAny(work, Task.Delay(s_progressInterval, _server.Time)) != work)
        {
            await WithDeadline(cancel => _facts.Publish(DatabaseNames.Progress, describe(), cancel));
        }

        _ = WithDeadline(cancel => _facts.Publish(DatabaseNames.Progress, null, cancel));
        return await work;
    }
}
