using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Workload;

namespace Ha.Redis.Workload;

/// <summary>Connects the failover test's clients to the writable Redis server.</summary>
internal sealed class RedisConnector(WorkloadPlan plan, TimeProvider time)
{
    // The initial connection timeout. It is short because the virtual IP may move between the port probe and the
    // connection.
    private static readonly TimeSpan s_firstTimeout = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan s_maxTimeout = TimeSpan.FromSeconds(2);

    private readonly PortProbe _probe = new(plan, time);

    /// <summary>Returns the key of the hash that holds a writer's rows.</summary>
    public string KeyOf(int writer) => string.Create(CultureInfo.InvariantCulture, $"{plan.Table}:{writer}");

    /// <summary>Connects to the primary among the hosts in <see cref="WorkloadPlan.Host"/>. A single host is used even
    /// if it is a replica.</summary>
    /// <exception cref="OperationCanceledException">The time limit expired.</exception>
    /// <exception cref="IOException">The server rejects the login or the database number.</exception>
    public async Task<RedisSession> Open(CancellationToken cancel)
    {
        var hosts = plan.Host.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(text => PortProbe.ParseEndpoint(text, plan.Port)).ToList();
        var timeout = s_firstTimeout;
        for (var index = 0; ; index = (index + 1) % hosts.Count)
        {
            cancel.ThrowIfCancellationRequested();
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(hosts.Count > 1 ? s_firstTimeout : TimeSpan.FromMinutes(1));
            RedisSession? session = null;
            var isRight = false;
            try
            {
                await _probe.WaitUntilOpen(hosts[index], limit.Token);
                session = await RedisSession.Open(
                    hosts[index].Host, hosts[index].Port, plan.Password, timeout, time, cancel, plan.User);
                if (plan.Database != "0" && await session.Send(timeout, cancel, "select", plan.Database) is RespReply.Error no)
                {
                    throw new IOException($"cannot select database {SafeText.Of(plan.Database)}: {SafeText.Of(no.Reason)}");
                }

                isRight = hosts.Count == 1 || (await session.Send(timeout, cancel, "info", "replication")
                    is RespReply.Text info && info.Value.Contains("role:master", StringComparison.Ordinal));
                if (isRight)
                {
                    return session;
                }
            }
            catch (Exception e) when (e is TimeoutException or System.Net.Sockets.SocketException
                || (e is OperationCanceledException && !cancel.IsCancellationRequested))
            {
                // Retry, because the virtual IP may have moved. The timeout grows in case the server is merely slow.
                timeout = timeout < s_maxTimeout ? timeout * 1.5 : timeout;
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
