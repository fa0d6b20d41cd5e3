using Ha.Resources.Agents;

namespace Ha.Resources.Database;

/// <summary>Serializes all work on one database server. Between the scheduler's actions it runs the background
/// reconcile loop, whose current pass an action can cancel.</summary>
internal sealed class ServerTurns : IDisposable
{
    private static readonly TimeSpan s_restAfterTrouble = TimeSpan.FromMilliseconds(200);

    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly CancellationTokenSource _end = new();
    private CancellationTokenSource _round = new();

    /// <summary>A token that is canceled when this object is disposed and the reconcile loop ends.</summary>
    public CancellationToken End => _end.Token;

    /// <summary>Waits for the lock. Dispose the result to release it.</summary>
    public async Task<IDisposable> Take(CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        return new Release(_gate);
    }

    /// <summary>Cancels the current reconcile pass, which may be a data copy that takes hours, and then acquires the
    /// lock.</summary>
    public async Task<IDisposable> Interrupt()
    {
        await _round.CancelAsync();
        await _gate.WaitAsync();
        _round = new CancellationTokenSource();
        return new Release(_gate);
    }

    /// <summary>Runs the reconcile loop until disposal.</summary>
    /// <param name="cluster">Any change of the cluster state triggers the next pass.</param>
    /// <param name="round">Runs one reconcile pass.</param>
    /// <param name="rest">Returns the maximum delay until the next pass.</param>
    /// <param name="isExpected">Selects the exceptions that are logged without ending the loop.</param>
    public async Task Watch(
        IClusterFacts cluster, TimeProvider time, Func<CancellationToken, Task> round, Func<TimeSpan> rest,
        Func<Exception, bool> isExpected, Action<string> log)
    {
        while (!End.IsCancellationRequested)
        {
            try
            {
                var next = cluster.NextChange(End);
                using (await Take(End))
                {
                    using var both = CancellationTokenSource.CreateLinkedTokenSource(End, _round.Token);
                    await round(both.Token);
                }

                await Task.WhenAny(next, Task.Delay(rest(), time, End));
            }
            catch (Exception e) when (e is OperationCanceledException || isExpected(e))
            {
                if (e is not OperationCanceledException)
                {
                    log(SafeText.Of(e.Message));
                }

                await Task.Delay(s_restAfterTrouble, time, End).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _end.Cancel();
        _round.Cancel();
    }
}
