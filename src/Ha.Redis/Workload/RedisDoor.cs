using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Database.Workload;

namespace Ha.Redis.Workload;

/// <summary>The way of clients to the server that accepts writes.</summary>
/// <param name="plan">What the run does.</param>
/// <param name="time">The clock of the run.</param>
internal sealed class RedisDoor(WorkloadPlan plan, TimeProvider time)
{
    // The address may move between the knock and the connection, which then is asked for where nobody is.
    private static readonly TimeSpan s_firstPatience = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan s_longestPatience = TimeSpan.FromSeconds(2);

    private readonly WorkloadKnock _knock = new(plan, time);

    /// <summary>Where a writer's rows are.</summary>
    public string KeyOf(int writer) => string.Create(CultureInfo.InvariantCulture, $"{plan.Table}:{writer}");

    /// <summary>Connects: where the plan names one host, to that; of several to the one that is primary.</summary>
    /// <exception cref="OperationCanceledException">Its time was over.</exception>
    /// <exception cref="IOException">The server does not let us in.</exception>
    public async Task<RedisSession> Open(CancellationToken cancel)
    {
        var hosts = plan.Host.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(text => WorkloadKnock.PlaceOf(text, plan.Port)).ToList();
        var patience = s_firstPatience;
        for (var index = 0; ; index = (index + 1) % hosts.Count)
        {
            cancel.ThrowIfCancellationRequested();
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(hosts.Count > 1 ? s_firstPatience : TimeSpan.FromMinutes(1));
            RedisSession? session = null;
            var isRight = false;
            try
            {
                await _knock.At(hosts[index], limit.Token).ConfigureAwait(false);
                session = await RedisSession.Open(
                    hosts[index].Host, hosts[index].Port, plan.Password, patience, time, cancel, plan.User)
                    .ConfigureAwait(false);
                if (plan.Database != "0" && await session.Ask(patience, cancel, "select", plan.Database).ConfigureAwait(false) is RespReply.Refusal no)
                {
                    throw new IOException($"there is no database {SafeText.Of(plan.Database)}: {SafeText.Of(no.Reason)}");
                }

                isRight = hosts.Count == 1 || (await session.Ask(patience, cancel, "info", "replication").ConfigureAwait(false)
                    is RespReply.Text info && info.Value.Contains("role:master", StringComparison.Ordinal));
                if (isRight)
                {
                    return session;
                }
            }
            catch (Exception e) when (e is TimeoutException or System.Net.Sockets.SocketException
                || (e is OperationCanceledException && !cancel.IsCancellationRequested))
            {
                // Once more, where it is now. A server that is only slow gets more time.
                patience = patience < s_longestPatience ? patience * 1.5 : patience;
            }
            finally
            {
                if (!isRight)
                {
                    session?.Dispose();
                }
            }
        }
    }
}
