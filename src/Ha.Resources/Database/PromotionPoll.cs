namespace Ha.Resources.Database;

/// <summary>A database server that may be promoted, as <see cref="PromotionPoll"/> uses it.</summary>
internal interface ICandidate
{
    /// <summary>The resource's node attributes and sync record.</summary>
    InstanceFacts Facts { get; }

    TimeProvider Time { get; }

    Action<string> Log { get; }

    /// <summary>True while the server must stay disconnected from the old primary, because it has reported its position
    /// for a promotion (see <see cref="StandbyPromise"/>).</summary>
    bool MustStayDetached { get; }

    /// <summary>The number of bytes that may be lost under asynchronous replication; null if no loss is
    /// allowed.</summary>
    ulong? MaxLoss { get; }

    /// <summary>True if the server process exists.</summary>
    bool IsRunning { get; }

    /// <summary>The reason why the most recent failed request to the server failed.</summary>
    string LastError { get; }

    /// <summary>Returns the server's replication position, or null if it cannot be determined at the moment.</summary>
    Task<DataReport?> GetDataReport(CancellationToken cancel);

    /// <summary>Disconnects the server from its primary and prepares it for replicas of its own. Returns false if it
    /// may still be receiving.</summary>
    Task<bool> Detach(CancellationToken cancel);

    /// <summary>Decides whether the server may be promoted, based on the positions that the other nodes have reported
    /// so far.</summary>
    PromotionAnswer Decide(PromotionView view) => PromotionChecks.Decide(view);

    /// <summary>Catches up with a more advanced node. Returns an error message, or empty on success.</summary>
    Task<string> Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel);
}

/// <summary>Runs the promotion poll: asks all nodes to detach from the old primary and report their replication
/// positions, and determines when the local server may be promoted safely.</summary>
internal sealed class PromotionPoll(ICandidate server)
{
    // How long a promotion waits for the other nodes' positions. This timeout plus the maximum age of an early poll
    // must stay well below StandbyPromise.Length, after which those nodes may reconnect to the old primary.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    // The retry delay while a newly started server does not accept connections yet.
    private static readonly TimeSpan s_startingDelay = TimeSpan.FromMilliseconds(10);

    // The maximum age at which a poll that Prepare started ahead of the promote action is still used. It must be far
    // below StandbyPromise.Length, after which the other nodes may reconnect to the old primary.
    private static readonly TimeSpan s_maxEarlyPollAge = TimeSpan.FromSeconds(10);

    private long _pollCount;
    private (string Question, long At)? _prepared;
    private bool _hasFailed;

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
        var (facts, cluster) = (server.Facts, server.Facts.Cluster);
        var isLost = facts.Record is { } record && !cluster.Members.IsEmpty
            && ((!cluster.Members.Contains(record.Primary) && !cluster.IsHostUp(record.Primary))
                || HasEnded(record.Primary))
            && record.Primary != cluster.Self && record.SyncStandbys.Contains(cluster.Self)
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
                _prepared = (pollId, server.Time.GetTimestamp());
            }
        }
    }

    /// <summary>Waits until the server may be promoted and returns its position. Returns null and the reason if it may
    /// not be promoted.</summary>
    public async Task<(DataReport? Own, string Error)> WaitUntilAllowed(CancellationToken cancel)
    {
        var answer = await Choose(cancel);
        (_prepared, _hasFailed) = (null, true);
        return answer;
    }

    /// <summary>Records that the promotion succeeded.</summary>
    public void Succeeded() => _hasFailed = false;

    // Every node detaches from the old primary before it answers, so the candidate detaches as well.
    private async Task<string> StartPoll(string pollId, CancellationToken cancel)
    {
        var asking = server.Facts.SetPoll(pollId, cancel);
        var isFree = await server.Detach(cancel);
        var refused = await asking;
        return isFree ? refused : "the server does not let go of its primary";
    }

    // True if the primary's server has exited, which its Unfit score shows. Demoting the failed primary can clear that
    // score. The result then stays true while a poll is open, so that the poll need not be repeated.
    private bool HasEnded(string primary) => server.Facts.ScoreOf(primary) is { } score
        ? score == PromotionScoreRules.Unfit
        : _prepared is not null && server.Facts.PrimaryAt(primary) is null;

    private string NewPollId() => InstanceFacts.PollIdOf(
        server.Facts.Cluster.Self, server.Time.GetUtcNow().ToUnixTimeMilliseconds(), _pollCount++,
        server.Facts.Record?.Primary);

    private async Task<(DataReport? Own, string Error)> Choose(CancellationToken cancel)
    {
        var (facts, cluster) = (server.Facts, server.Facts.Cluster);
        var began = server.Time.GetTimestamp();
        var isAsked = _prepared is { } early && server.MustStayDetached
            && server.Time.GetElapsedTime(early.At) < s_maxEarlyPollAge;
        var pollId = isAsked ? _prepared!.Value.Question : NewPollId();
        var last = "";
        while (server.Time.GetElapsedTime(began) < s_timeout)
        {
            var next = cluster.NextChange(cancel);
            if (await server.GetDataReport(cancel) is not { } own)
            {
                last = server.LastError;
                if (!server.IsRunning)
                {
                    return (null, last);
                }

                await Task.Delay(s_startingDelay, server.Time, cancel);
                continue;
            }

            var answer = server.Decide(new PromotionView(
                cluster.Self, facts.Record, own, facts.Answers(pollId), cluster.Members, server.MaxLoss,
                facts.AcceptedLoss) { AcceptLossOption = facts.AcceptLossOption });
            switch (answer)
            {
                case PromotionAnswer.Yes yes:
                    server.Log($"may be promoted: {yes.Reason}");
                    return (own, "");
                case PromotionAnswer.AfterCatchUp after:
                    server.Log($"fetches what {after.Node} has more, up to {after.Position}");
                    if (await server.Fetch(after, cancel) is { Length: > 0 } error)
                    {
                        return (null, error);
                    }

                    continue;
                case PromotionAnswer.No no:
                    last = $"{no.Reason}; {no.Advice}";
                    break;
            }

            if (!isAsked)
            {
                isAsked = true;
                if (await StartPoll(pollId, cancel) is { Length: > 0 } refused)
                {
                    return (null, refused);
                }

                continue;
            }

            await Task.WhenAny(next, Task.Delay(TimeSpan.FromMilliseconds(100), server.Time,
                cancel));
        }

        return (null, last);
    }
}
