using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Workload;

namespace Ha.Redis.Workload;

/// <summary>The <c>ha test failover</c> workload for Redis. A write counts as acknowledged once <c>WAIT 1</c> confirms
/// that a replica has it.</summary>
public static class RedisWorkload
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    /// <inheritdoc cref="WorkloadRunner"/>
    /// <exception cref="IOException">No server was reachable at the start, or none accepted writes within the settle
    /// timeout after the end.</exception>
    public static async Task<WorkloadHistory> Run(
        WorkloadPlan plan, Func<CancellationToken, Task> during, TimeProvider time, CancellationToken cancel)
    {
        var (connector, histories) = (new RedisConnector(plan, time), new RedisTimelines());
        await WithRetry(connector, plan, DeleteKeys, TimeSpan.Zero, time);
        var (attempts, reads, length) = await WorkloadRun.Clients(
            plan, now => new RedisClient(plan, connector, histories, time, now), during, time, cancel);
        var rows = await WithRetry(connector, plan, Rows, plan.SettleTimeout, time);
        return new WorkloadHistory(
            attempts.SelectMany(each => each).ToValueList(), [.. reads],
            rows.Select(row => new WorkloadRow(
                row.Writer, row.Number, attempts[row.Writer - 1].ElementAtOrDefault(row.Attempt)?.Timeline ?? 0))
                .ToValueList(),
            length);
    }

    /// <summary>Deletes the test's keys.</summary>
    public static Task Clean(WorkloadPlan plan, TimeProvider time) =>
        WithRetry(new RedisConnector(plan, time), plan, DeleteKeys, TimeSpan.Zero, time);

    private static async Task<bool> DeleteKeys(RedisSession session, RedisConnector connector, WorkloadPlan plan) =>
        Checked(await session.Send(s_timeout, CancellationToken.None, ["del", .. Enumerable.Range(0, plan.Writers + 1).Select(connector.KeyOf)])) is RespReply.Number;

    // Confirms one write with WAIT first, so that the final rows are read from a working primary that has a replica.
    private static async Task<List<(int Writer, int Number, int Attempt)>> Rows(
        RedisSession session, RedisConnector connector, WorkloadPlan plan)
    {
        var settled = await session.SendAll(
            s_timeout, CancellationToken.None, ["set", connector.KeyOf(0), "settled"], ["wait", "1", "2000"]);
        if (Array.ConvertAll(settled, Checked)[1] is not RespReply.Number { Value: > 0 })
        {
            throw new IOException("no replica acknowledged the write");
        }

        var rows = new List<(int, int, int)>();
        for (var writer = 1; writer <= plan.Writers; writer++)
        {
            if (Checked(await session.Send(s_timeout, CancellationToken.None, "hgetall", connector.KeyOf(writer)))
                is RespReply.Items items)
            {
                var numbers = items.Values.OfType<RespReply.Text>()
                    .Select(text => int.Parse(text.Value, CultureInfo.InvariantCulture));
                rows.AddRange(numbers.Chunk(2).Where(pair => pair[0] > 0).Select(pair => (writer, pair[0], pair[1])));
            }
        }

        return rows;
    }

    private static RespReply Checked(RespReply reply) =>
        reply is RespReply.Error refusal ? throw new IOException(SafeText.Of(refusal.Reason)) : reply;

    private static async Task<T> WithRetry<T>(
        RedisConnector connector, WorkloadPlan plan, Func<RedisSession, RedisConnector, WorkloadPlan, Task<T>> act,
        TimeSpan limit, TimeProvider time)
    {
        try
        {
            return await WorkloadRun.Retry(
                async deadline =>
                {
                    using var session = await connector.Open(deadline);
                    return await act(session, connector, plan);
                },
                RedisServer.IsExpected, e => new IOException("no primary responded before the timeout", e), s_timeout,
                limit, time);
        }
        catch (Exception e) when (RedisServer.IsExpected(e))
        {
            throw new IOException(e.Message, e);
        }
    }
}
