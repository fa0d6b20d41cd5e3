namespace Ha.Resources.Database;

/// <summary>A server that may take its primary's place.</summary>
internal interface ICandidate
{
    /// <summary>What its resource's instances tell each other.</summary>
    InstanceFacts Facts { get; }

    /// <summary>The clock.</summary>
    TimeProvider Time { get; }

    /// <summary>Where it tells what it does.</summary>
    Action<string> Log { get; }

    /// <summary>It keeps away from its primary for a promotion.</summary>
    bool IsPromised { get; }

    /// <summary>Bytes that may be lost where commits wait for nobody; null for none.</summary>
    ulong? MaxLoss { get; }

    /// <summary>Its process is there.</summary>
    bool IsThere { get; }

    /// <summary>Why it said nothing the last time.</summary>
    string Refusal { get; }

    /// <summary>How far its data reaches; null where that cannot be said now.</summary>
    Task<DataReport?> Report(CancellationToken cancel);

    /// <summary>Lets go of its primary, and is ready for those who will follow it. False where it still
    /// receives.</summary>
    Task<bool> LetGo(CancellationToken cancel);

    /// <summary>Whether it may be promoted, by what is known.</summary>
    PromotionAnswer May(PromotionView view) => PromotionChecks.May(view);

    /// <summary>Gets what another node has more. Empty, or why it could not.</summary>
    Task<string> Fetch(PromotionAnswer.After after, CancellationToken cancel);
}

/// <summary>Asks everybody how far they are, and says when a server may be promoted.</summary>
internal sealed class PromotionTalk(ICandidate server)
{
    // Together well within the time for which those who answer keep away from the old primary.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    // One that was started a moment ago is on its way.
    private static readonly TimeSpan s_startingDelay = TimeSpan.FromMilliseconds(10);

    // Younger than the time for which those who answered keep away from the old primary, by far.
    private static readonly TimeSpan s_preparedFor = TimeSpan.FromSeconds(10);

    private long _questions;
    private (string Question, long At)? _prepared;
    private bool _hasFailed;

    /// <summary>The others answer this node: it stays the one to be promoted, also where another has a little more. It
    /// fetches that, and a change of mind would take longer.</summary>
    public bool IsSettled => _prepared is not null && !_hasFailed;

    /// <summary>Asks the others how far they are as soon as the primary's host left the cluster or its server ended,
    /// beside the fencing and the planning: the answers are there when the promotion is asked for. Whoever answers lets
    /// go of the primary, and its clients wait: so not where this program alone is gone there, which comes back.
    /// </summary>
    public async Task Prepare(CancellationToken cancel)
    {
        var (facts, cluster) = (server.Facts, server.Facts.Cluster);
        var isLost = facts.Record is { } record && !cluster.Members.IsEmpty
            && ((!cluster.Members.Contains(record.Primary) && !cluster.HasHost(record.Primary))
                || HasEnded(record.Primary))
            && record.Primary != cluster.Self && record.Voters.Contains(cluster.Self)
            && PromotionScoreMachine.IsNext(cluster.Self, cluster.Members, facts.ScoreOf);
        if (!isLost)
        {
            // Also one of a promotion that was undone: whoever comes back later would answer it, and follow nobody.
            (_prepared, _hasFailed) = (null, false);
            await facts.Ask(null, cancel).ConfigureAwait(false);
            return;
        }

        if (_prepared is null)
        {
            var question = NewQuestion();
            if ((await AskAll(question, cancel).ConfigureAwait(false)).Length == 0)
            {
                _prepared = (question, server.Time.GetTimestamp());
            }
        }
    }

    /// <summary>How far this server is, once it may be promoted; null, with the reason, where it may not.</summary>
    public async Task<(DataReport? Own, string Error)> Allowed(CancellationToken cancel)
    {
        var answer = await Choose(cancel).ConfigureAwait(false);
        (_prepared, _hasFailed) = (null, true);
        return answer;
    }

    /// <summary>The server was promoted.</summary>
    public void Succeeded() => _hasFailed = false;

    // Whoever answers lets go of the old primary first, and so do we.
    private async Task<string> AskAll(string question, CancellationToken cancel)
    {
        var asking = server.Facts.Ask(question, cancel);
        var isFree = await server.LetGo(cancel).ConfigureAwait(false);
        var refused = await asking.ConfigureAwait(false);
        return isFree ? refused : "the server does not let go of its primary";
    }

    // Its demotion takes back the word that its server ended: who has asked already need not ask anew for that.
    private bool HasEnded(string primary) => server.Facts.ScoreOf(primary) is { } score
        ? score == PromotionScoreMachine.Unfit
        : _prepared is not null && server.Facts.PrimaryAt(primary) is null;

    private string NewQuestion() => InstanceFacts.QuestionOf(
        server.Facts.Cluster.Self, server.Time.GetUtcNow().ToUnixTimeMilliseconds(), _questions++,
        server.Facts.Record?.Primary);

    private async Task<(DataReport? Own, string Error)> Choose(CancellationToken cancel)
    {
        var (facts, cluster) = (server.Facts, server.Facts.Cluster);
        var began = server.Time.GetTimestamp();
        var isAsked = _prepared is { } early && server.IsPromised
            && server.Time.GetElapsedTime(early.At) < s_preparedFor;
        var question = isAsked ? _prepared!.Value.Question : NewQuestion();
        var last = "";
        while (server.Time.GetElapsedTime(began) < s_patience)
        {
            var next = cluster.NextChange(cancel);
            if (await server.Report(cancel).ConfigureAwait(false) is not { } own)
            {
                last = server.Refusal;
                if (!server.IsThere)
                {
                    return (null, last);
                }

                await Task.Delay(s_startingDelay, server.Time, cancel).ConfigureAwait(false);
                continue;
            }

            var answer = server.May(new PromotionView(
                cluster.Self, facts.Record, own, facts.Answers(question), cluster.Members, server.MaxLoss,
                facts.AcceptedLoss) { AcceptanceName = facts.AcceptanceName });
            switch (answer)
            {
                case PromotionAnswer.Yes yes:
                    server.Log($"may be promoted: {yes.Reason}");
                    return (own, "");
                case PromotionAnswer.After after:
                    server.Log($"fetches what {after.Node} has more, up to {after.Position}");
                    if (await server.Fetch(after, cancel).ConfigureAwait(false) is { Length: > 0 } error)
                    {
                        return (null, error);
                    }

                    continue;
                case PromotionAnswer.No no:
                    last = $"{no.Reason}; {no.Next}";
                    break;
            }

            if (!isAsked)
            {
                isAsked = true;
                if (await AskAll(question, cancel).ConfigureAwait(false) is { Length: > 0 } refused)
                {
                    return (null, refused);
                }

                continue;
            }

            await Task.WhenAny(next, Task.Delay(TimeSpan.FromMilliseconds(100), server.Time,
                cancel)).ConfigureAwait(false);
        }

        return (null, last);
    }
}
