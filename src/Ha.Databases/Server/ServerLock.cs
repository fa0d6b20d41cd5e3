using Ha.Resources.Agents;

namespace Ha.Databases.Server;

/// <summary>Serializes all work on one database server. Between the scheduler's actions it runs the background
/// reconcile loop, whose current pass an action can cancel.</summary>
internal sealed class ServerLock : IDisposable
{
    private static readonly TimeSpan s_errorDelay = TimeSpan.FromMilliseconds(200);

    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly CancellationTokenSource _end = new();
    private CancellationTokenSource _pass = new();

    /// <summary>A token that is canceled when this object is disposed and the reconcile loop ends.</summary>
    public CancellationToken Stopping => _end.Token;

    /// <summary>Waits for the lock. Dispose the result to release it.</summary>
    public async Task<IDisposable> Acquire(CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        return new SemaphoreReleaser(_gate);
    }

    /// <summary>Cancels the current reconcile pass, which may be a data copy that takes hours, and then acquires the
    /// lock.</summary>
    public async Task<IDisposable> Interrupt()
    {
        await _pass.CancelAsync();
        await _gate.WaitAsync();
        _pass = new CancellationTokenSource();
        return new SemaphoreReleaser(_gate);
    }

    /// <summary>Runs the reconcile loop until disposal.</summary>
    /// <param name="cluster">Any change of the cluster state triggers the next pass.</param>
    /// <param name="reconcile">Runs one reconcile pass.</param>
    /// <param name="interval">Returns the maximum delay until the next pass.</param>
    /// <param name="isExpected">Selects the exceptions that are not bugs, and are logged without a stack trace.</param>
    /// <remarks>No exception ends the loop. Nothing awaits it, so the monitors would keep reporting its last decision
    /// while the server is neither checked nor repaired.</remarks>
    public async Task RunLoop(
        IClusterFacts cluster, TimeProvider time, Func<CancellationToken, Task> reconcile, Func<TimeSpan> interval,
        Func<Exception, bool> isExpected, Action<string> log)
    {
        var logged = "";
        while (!Stopping.IsCancellationRequested)
        {
            try
            {
                var next = cluster.NextChange(Stopping);
                using (await Acquire(Stopping))
                {
                    using var both = CancellationTokenSource.CreateLinkedTokenSource(Stopping, _pass.Token);
                    await reconcile(both.Token);
                }

                await Task.WhenAny(next, Task.Delay(interval(), time, Stopping));
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                if (e is not OperationCanceledException && e.Message != logged)
                {
                    logged = e.Message;
                    log(SafeText.Of(isExpected(e) ? e.Message : $"a health check of the database server failed unexpectedly, and will be repeated: {e}"));
                }

                await Task.Delay(s_errorDelay, time, Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _end.Cancel();
        _pass.Cancel();
    }
}
