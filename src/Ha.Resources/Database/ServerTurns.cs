using Ha.Resources.Agents;

namespace Ha.Resources.Database;

/// <summary>Who works on a server: one at a time. Between the orders of the policy engine somebody looks after it,
/// round after round, and gives way to an order that interrupts.</summary>
internal sealed class ServerTurns : IDisposable
{
    private static readonly TimeSpan s_restAfterTrouble = TimeSpan.FromMilliseconds(200);

    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly CancellationTokenSource _end = new();
    private CancellationTokenSource _round = new();

    /// <summary>Nobody looks after the server any more.</summary>
    public CancellationToken End => _end.Token;

    /// <summary>Waits for the turn, which is over when the result is disposed.</summary>
    public async Task<IDisposable> Take(CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel).ConfigureAwait(false);
        return new Release(_gate);
    }

    /// <summary>The same at once: the round that is under way ends. It may be a copy that takes hours.</summary>
    public async Task<IDisposable> Interrupt()
    {
        await _round.CancelAsync().ConfigureAwait(false);
        await _gate.WaitAsync().ConfigureAwait(false);
        _round = new CancellationTokenSource();
        return new Release(_gate);
    }

    /// <summary>Looks after the server until the end.</summary>
    /// <param name="cluster">A change there is a reason for the next round.</param>
    /// <param name="time">The clock.</param>
    /// <param name="round">One round.</param>
    /// <param name="rest">How long to rest after it at most.</param>
    /// <param name="isExpected">What may go wrong with a server.</param>
    /// <param name="log">Where that is told.</param>
    public async Task Watch(
        IClusterFacts cluster, TimeProvider time, Func<CancellationToken, Task> round, Func<TimeSpan> rest,
        Func<Exception, bool> isExpected, Action<string> log)
    {
        while (!End.IsCancellationRequested)
        {
            try
            {
                var next = cluster.NextChange(End);
                using (await Take(End).ConfigureAwait(false))
                {
                    using var both = CancellationTokenSource.CreateLinkedTokenSource(End, _round.Token);
                    await round(both.Token).ConfigureAwait(false);
                }

                await Task.WhenAny(next, Task.Delay(rest(), time, End)).ConfigureAwait(false);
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
