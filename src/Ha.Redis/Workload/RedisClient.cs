using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Resources.Workload;

namespace Ha.Redis.Workload;

/// <summary>One Redis client of the failover test. It issues WAIT after each write, as any client must that needs
/// the write to survive a failover.</summary>
/// <param name="histories">Maps replication IDs to timeline numbers.</param>
/// <param name="now">Returns the time since the start of the test.</param>
internal sealed class RedisClient(
    WorkloadPlan plan, RedisConnector connector, RedisTimelines histories, TimeProvider time, Func<TimeSpan> now)
    : IWorkloadClient<WorkloadAttempt, WorkloadRead>
{
    // A hash field that is not a row. It is incremented on every attempt, so that WAIT has a write to wait for even if
    // the row already exists.
    private const string Attempts = "0";

    // Added to the client's timeout, so that the server's WAIT times out first and reports that no replica has the
    // write.
    private static readonly TimeSpan s_margin = TimeSpan.FromMilliseconds(100);

    private RedisSession? _session;
    private int _attempts;

    /// <inheritdoc/>
    public async Task<(WorkloadAttempt, AttemptOutcome)> Write(int writer, int number, CancellationToken cancel)
    {
        var beganAt = now();
        var (isSent, replies, error) = await Query(
            cancel,
            ["multi"],
            ["hsetnx", connector.KeyOf(writer), TextOf(number), TextOf(_attempts++)],
            ["hincrby", connector.KeyOf(writer), Attempts, "1"],
            ["info", "replication"],
            ["exec"],
            ["wait", "1", TextOf((int)plan.AttemptTimeout.TotalMilliseconds)]);
        var (outcome, timeline, isNew, why) = Classify(isSent, replies, error);
        return (new WorkloadAttempt(writer, number, beganAt, now(), outcome, timeline, isNew, why), outcome);
    }

    /// <inheritdoc/>
    public async Task<WorkloadRead?> Read(CancellationToken cancel)
    {
        string[][] commands =
        [
            ["multi"], ["info", "replication"], .. Enumerable.Range(1, plan.Writers).Select(writer => (string[])["hlen", connector.KeyOf(writer)]), ["exec"],
        ];
        var beganAt = now();
        var (_, replies, _) = await Query(cancel, commands);
        if (replies is [.., RespReply.Items { Values: [RespReply.Text info, ..] } all])
        {
            if (histories.TimelineOf(info.Value) is var timeline and > 0)
            {
                var highest = all.Values.OfType<RespReply.Number>().Select((length, index) =>
                    KeyValuePair.Create(TextOf(index + 1), Math.Max(0, (int)length.Value - 1)));
                return new WorkloadRead(beganAt, now(), timeline, ValueMap<int>.Of(highest));
            }

            CloseSession();
        }

        return null;
    }

    /// <inheritdoc/>
    public void Dispose() => CloseSession();

    private static string TextOf(int number) => number.ToString(CultureInfo.InvariantCulture);

    private (AttemptOutcome Outcome, int Timeline, bool IsNew, string Error) Classify(
        bool isSent, RespReply[] replies, string error)
    {
        if (replies is not [.., RespReply.Items { Values: [RespReply.Number made, _, RespReply.Text info] },
            var waited])
        {
            // The transaction returned no result: either the server rejected it, or its outcome is unknown.
            var refusal = replies.OfType<RespReply.Error>().FirstOrDefault();
            CloseSession();
            var isOpen = isSent && refusal is null;
            return (isOpen ? AttemptOutcome.Unknown : AttemptOutcome.Failed, 0, false, refusal?.Reason ?? error);
        }

        if (waited is RespReply.Number { Value: > 0 })
        {
            return (AttemptOutcome.Acknowledged, histories.TimelineOf(info.Value), made.Value > 0, "");
        }

        CloseSession();
        return (AttemptOutcome.Unknown, 0, false, waited is RespReply.Error waitError ? waitError.Reason : "no replica acknowledged the write in time");
    }

    private async Task<(bool IsSent, RespReply[] Replies, string Error)> Query(
        CancellationToken cancel, params IReadOnlyList<string[]> commands)
    {
        var isSent = false;
        try
        {
            if (_session is null)
            {
                using var deadline = new CancellationTokenSource(plan.ConnectTimeout, time);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancel);
                _session = await connector.Open(either.Token);
            }

            isSent = true;
            return (true, await _session.SendAll(plan.AttemptTimeout + s_margin, CancellationToken.None, commands), "");
        }
        catch (Exception e) when (RedisServer.IsExpected(e) || e is OperationCanceledException)
        {
            CloseSession();
            return (isSent, [], e is TimeoutException ? "timed out waiting for a reply from the Redis server" : isSent ? "the connection to the Redis server was lost" : "cannot connect");
        }
    }

    private void CloseSession()
    {
        _session?.Dispose();
        _session = null;
    }
}
