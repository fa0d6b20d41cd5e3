using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.InformationBase.Model;

namespace Ha.Databases.Promotion;

/// <summary>Runs the promotion poll: asks all nodes to detach from the old primary and report their replication
/// positions, and determines when the local server may be promoted safely. Also answers other nodes' polls.</summary>
/// <param name="view">Returns the current cluster state.</param>
internal sealed class PromotionPoll(IDatabaseAdapter adapter, Func<ClusterView> view)
{
    // How long a promotion waits for the other nodes' positions. This timeout plus the maximum age of an early poll
    // must stay well below StandbyPromise.Length, after which those nodes may reconnect to the old primary.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    // The retry delay while a newly started server does not accept connections yet.
    private static readonly TimeSpan s_startingDelay = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan s_answerInterval = TimeSpan.FromMilliseconds(100);

    // The maximum age at which a poll that Prepare started ahead of the promote action is still used.
    private static readonly TimeSpan s_maxEarlyPollAge = TimeSpan.FromSeconds(10);

    private readonly DatabaseServer _server = adapter.Server;
    private readonly HashSet<string> _answered = new(StringComparer.Ordinal);
    private long _pollCount;
    private (string Question, long At)? _prepared;
    private bool _hasFailed;
    private (long At, bool IsRefused)? _startCheck;

    /// <summary>True while a poll that <see cref="Prepare"/> started ahead of the promote action is open. The agent
    /// does not update this node's promotion score during that time, so the node remains the candidate even if another
    /// node is slightly ahead. Fetching the difference is faster than changing the candidate.</summary>
    public bool HasOpenPoll => _prepared is not null && !_hasFailed;

    /// <summary>Starts the poll ahead of the promote action, as soon as the primary's host has left the cluster or its
    /// server has exited. The poll then overlaps with fencing and scheduling.</summary>
    /// <remarks>Nodes disconnect from the primary before they answer, which blocks its clients' commits. So no poll
    /// starts if only the daemon on the primary's host is down, since that daemon will restart.</remarks>
    public async Task Prepare(CancellationToken cancel)
    {
        var (facts, cluster) = (_server.Facts, _server.Facts.Cluster);
        var isLost = facts.Record is { } record && !cluster.Members.IsEmpty
            && ((!cluster.Members.Contains(record.Primary) && !cluster.IsHostUp(record.Primary))
                || HasEnded(record.Primary))
            && record.Primary != cluster.Self && record.SyncStandbys.Contains(cluster.Self)
            && facts.ScoreOf(cluster.Self) > 0 && !facts.IsPaused && !facts.IsPausedOn(record.Primary)
            && PromotionScoreRules.IsNext(cluster.Self, cluster.Members, facts.ScoreOf);
        if (!isLost)
        {
            // Withdraw any poll, including one left by an aborted promotion. A node that returned later would answer it
            // and then stay detached.
            (_prepared, _hasFailed) = (null, false);
            await facts.SetPoll(null, cancel);
            return;
        }

        if (_prepared is null)
        {
            var pollId = NewPollId();
            if ((await StartPoll(pollId, cancel)).Length == 0)
            {
                _prepared = (pollId, _server.Time.GetTimestamp());
            }
        }
    }

    /// <summary>Answers the open polls of other nodes.</summary>
    /// <param name="role">The role that the scheduler has requested for the local server.</param>
    public async Task Answer(ServerRole role, CancellationToken cancel)
    {
        var facts = _server.Facts;
        var open = facts.OpenPolls.ToList();
        _answered.IntersectWith(open);
        foreach (var pollId in open.Where(pollId => !_answered.Contains(pollId)))
        {
            // There is no other primary to detach from if the last primary itself is the candidate.
            var candidate = InstanceFacts.CandidateOf(pollId);
            var detaches = candidate != facts.Record?.Primary;
            if (_server.Process.Find() && detaches && facts.IsPaused)
            {
                // Maintenance mode forbids detaching, and the position of a server that still receives is useless.
                continue;
            }

            if ((!detaches || await adapter.Detach(isCandidate: false, cancel))
                && await Report(cancel) is { } own
                && (await adapter.BeforeAnswer(cancel)).Length == 0
                && (await facts.PublishPosition(pollId, own, cancel)).Length == 0)
            {
                _answered.Add(pollId);
                if (detaches && role == ServerRole.Standby && _server.Process.IsAlive())
                {
                    adapter.AfterAnswer(candidate);
                }
            }
        }
    }

    /// <summary>Returns this node's position, or null if it is unknown at the moment.</summary>
    public async Task<DataReport?> Report(CancellationToken cancel) =>
        await adapter.GetDataReport(cancel) is { } own && !await MayHaveDataElsewhere(own, cancel)
            ? DatabaseMachine.Qualify(own, view()) : null;

    /// <summary>Waits until the server may be promoted. Returns no answer and the reason if it may not be.</summary>
    public async Task<((DataReport Own, PromotionAnswer.Yes Answer)? Allowed, string Error)> WaitUntilAllowed(
        CancellationToken cancel)
    {
        var answer = await Choose(cancel);
        (_prepared, _hasFailed) = (null, true);
        return answer;
    }

    /// <summary>Records that the promotion succeeded.</summary>
    public void Succeeded() => _hasFailed = false;

    // A node whose server configuration points to another directory must not count as empty at the first promotion.
    private async Task<bool> MayHaveDataElsewhere(DataReport own, CancellationToken cancel)
    {
        if (own.SystemId != 0 || _server.Facts.Record is not null || _server.Process.IsAlive())
        {
            return false;
        }

        if (_startCheck is not { } last || _server.Time.GetElapsedTime(last.At) > s_timeout)
        {
            var isRefused = await adapter.CheckInstalled(cancel) is ""
                && await adapter.CheckBeforeStart(cancel) is not "";
            _startCheck = last = (_server.Time.GetTimestamp(), isRefused);
        }

        return last.IsRefused;
    }

    // Every node detaches from the old primary before it answers, so the candidate detaches as well.
    private async Task<string> StartPoll(string pollId, CancellationToken cancel)
    {
        var asking = _server.Facts.SetPoll(pollId, cancel);
        var isFree = await adapter.Detach(isCandidate: true, cancel);
        var refused = await asking;
        return isFree ? refused : "the agent could not disconnect this server from the old primary, so the old primary might still get commits acknowledged. Check the database server's log";
    }

    // True if the primary's server has exited, which its Unfit score shows. Demoting the failed primary can clear that
    // score. The result then stays true while a poll is open, so that the poll need not be repeated.
    private bool HasEnded(string primary) => _server.Facts.ScoreOf(primary) is { } score
        ? score == PromotionScoreRules.Unfit
        : _prepared is not null && _server.Facts.PrimaryAt(primary) is null;

    private string NewPollId() => InstanceFacts.PollIdOf(
        _server.Facts.Cluster.Self, _server.Time.GetUtcNow().ToUnixTimeMilliseconds(), _pollCount++,
        _server.Facts.Record?.Primary);

    private async Task<((DataReport, PromotionAnswer.Yes)? Allowed, string Error)> Choose(CancellationToken cancel)
    {
        var time = _server.Time;
        var began = time.GetTimestamp();
        var isAsked = _prepared is { } early && _server.MustStayDetached
            && time.GetElapsedTime(early.At) < s_maxEarlyPollAge;
        var pollId = isAsked ? _prepared!.Value.Question : NewPollId();
        var unreachable = new List<string>();
        while (true)
        {
            var next = _server.Facts.Cluster.NextChange(cancel);
            var isOver = time.GetElapsedTime(began) >= s_timeout;
            if (await Report(cancel) is not { } own)
            {
                if (isOver || !_server.Process.Find())
                {
                    return (null, _server.LastError);
                }

                await Task.Delay(s_startingDelay, time, cancel);
                continue;
            }

            var reports = _server.Facts.Answers(pollId).Where(one => !unreachable.Contains(one.Node)).ToValueList();
            switch (Decide(new PromotionView(view() with { Reports = reports }, own, adapter.Policy)
            {
                IsPollOver = isOver,
                MissingData = adapter.MissingData,
            }))
            {
                case PromotionAnswer.Yes yes:
                    _server.Log($"the promotion can proceed: {yes.Reason}");
                    return ((own, yes), "");
                case PromotionAnswer.AfterCatchUp after:
                    _server.Log($"fetching newer data from {after.Node}, up to replication position {after.Position.Describe()}, before the promotion of this node");
                    if (await adapter.Fetch(after, cancel) is not { Length: > 0 } error)
                    {
                        await Task.Delay(isOver ? s_answerInterval : TimeSpan.Zero, time, cancel);
                        if (time.GetElapsedTime(began) > s_maxEarlyPollAge)
                        {
                            // After a long fetch, the other nodes may no longer be detached.
                            (began, pollId, isAsked) = (time.GetTimestamp(), NewPollId(), false);
                        }

                        continue;
                    }

                    if (_server.Facts.AcceptedLoss is null)
                    {
                        var advice = _server.DiskWarning() is [_, ..] shortage ? $"On this node, {shortage}"
                            : PromotionChecks.ProblemOfLastPrimary(view())
                                ?? $"If this persists, run '{view().AcceptLossCommand}' to promote without the newer data of {after.Node}. That data is then lost";
                        return (null, $"{error}. {advice}");
                    }

                    unreachable.Add(after.Node);
                    continue;
                case PromotionAnswer.No no when isOver:
                    return (null, no.Text);
            }

            if (isAsked)
            {
                await Task.WhenAny(next, Task.Delay(s_answerInterval, time, cancel));
            }
            else if (await StartPoll(pollId, cancel) is { Length: > 0 } refused)
            {
                return (null, refused);
            }

            isAsked = true;
        }
    }

    private PromotionAnswer Decide(PromotionView promotion) => PromotionChecks.Decide(promotion) is var answer
        && answer is PromotionAnswer.Yes yes ? adapter.Confirm(promotion, yes) : answer;
}
