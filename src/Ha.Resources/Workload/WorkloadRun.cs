namespace Ha.Resources.Workload;

/// <summary>One client of a failover test. It has its own connection, and reconnects whenever that breaks.</summary>
internal interface IWorkloadClient<TAttempt, TRead> : IDisposable
    where TRead : class
{
    /// <summary>Tries once to write a row.</summary>
    Task<(TAttempt Attempt, AttemptOutcome Outcome)> Write(int writer, int number, CancellationToken cancel);

    /// <summary>Tries once to read each writer's highest row number. Returns null on failure.</summary>
    Task<TRead?> Read(CancellationToken cancel);
}

/// <summary>The part of a failover test that is the same for every database.</summary>
internal static class WorkloadRun
{
    private static readonly TimeSpan s_readInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs the writers and readers. A writer retries each row until it is acknowledged.</summary>
    /// <param name="newClient">Makes a client, given a clock that shows the time since the start of the test.</param>
    /// <param name="during">Runs concurrently with the clients and injects the faults.</param>
    /// <returns>The attempts of each writer, all reads, and the length of the test.</returns>
    public static async Task<(List<TAttempt>[] Attempts, List<TRead> Reads, TimeSpan Length)> Clients<TAttempt, TRead>(
        WorkloadPlan plan, Func<Func<TimeSpan>, IWorkloadClient<TAttempt, TRead>> newClient,
        Func<CancellationToken, Task> during, TimeProvider time, CancellationToken cancel)
        where TRead : class
    {
        using var limit = new CancellationTokenSource(plan.Length, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancel);
        var (began, stop) = (time.GetTimestamp(), end.Token);
        var clients = Enumerable.Range(0, plan.Writers + plan.Readers)
            .Select(_ => newClient(() => time.GetElapsedTime(began))).ToList();
        var writing = Task.WhenAll(clients.Take(plan.Writers).Select((client, index) => Write(client, index + 1)));
        var reading = Task.WhenAll(clients.Skip(plan.Writers).Select(Read));
        await during(stop);
        var result = (await writing, (await reading).SelectMany(each => each).ToList(), time.GetElapsedTime(began));
        clients.ForEach(client => client.Dispose());
        return result;

        async Task<List<TAttempt>> Write(IWorkloadClient<TAttempt, TRead> client, int writer)
        {
            var attempts = new List<TAttempt>();
            for (var number = 1; !stop.IsCancellationRequested;)
            {
                var (attempt, outcome) = await client.Write(writer, number, stop);
                attempts.Add(attempt);
                number += outcome == AttemptOutcome.Acknowledged ? 1 : 0;
                await Pause(outcome == AttemptOutcome.Acknowledged ? plan.Pause : plan.ReconnectDelay);
            }

            return attempts;
        }

        async Task<List<TRead>> Read(IWorkloadClient<TAttempt, TRead> client)
        {
            var reads = new List<TRead>();
            for (; !stop.IsCancellationRequested; await Pause(s_readInterval))
            {
                if (await client.Read(stop) is { } read)
                {
                    reads.Add(read);
                }
            }

            return reads;
        }

        Task Pause(TimeSpan pause) => pause > TimeSpan.Zero && !stop.IsCancellationRequested
            ? Task.Delay(pause, time, CancellationToken.None) : Task.CompletedTask;
    }

    /// <summary>Retries until the limit, with a timeout on each attempt, because a server can fail or hang in the
    /// middle of a request.</summary>
    /// <param name="isExpected">Selects the failures, besides timeouts, that are retried.</param>
    /// <param name="timedOut">Makes the exception for a last attempt that timed out.</param>
    public static async Task<T> Retry<T>(
        Func<CancellationToken, Task<T>> act, Func<Exception, bool> isExpected, Func<Exception, Exception> timedOut,
        TimeSpan each, TimeSpan limit, TimeProvider time)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                using var deadline = new CancellationTokenSource(each, time);
                return await act(deadline.Token);
            }
            catch (Exception e) when ((e is OperationCanceledException || isExpected(e))
                && time.GetElapsedTime(began) < limit)
            {
                await Task.Delay(s_retryInterval, time, CancellationToken.None);
            }
            catch (OperationCanceledException e)
            {
                throw timedOut(e);
            }
        }
    }
}
