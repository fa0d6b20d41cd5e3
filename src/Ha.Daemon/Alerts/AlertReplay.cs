using Ha.Daemon.Events;
using Ha.History;

namespace Ha.Daemon.Alerts;

/// <summary>Rebuilds undelivered alert events that this daemon missed or no longer has in memory, by replaying changes
/// from the node's history.</summary>
/// <param name="read">Queries the history for recorded changes and CIB snapshots.</param>
/// <param name="time">The clock.</param>
internal sealed class AlertReplay(Func<HistoryQuery, CancellationToken, Task<HistoryAnswer>> read, TimeProvider time)
{
    // Retry, because a node that was down receives the missing history from its peers only some seconds after it
    // rejoins.
    private const int MaxAttempts = 12;
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();

    // Reads run one at a time, to limit the load during a failover.
    private Task _reading = Task.CompletedTask;

    /// <summary>Returns the events numbered in the range (above, through]. If the history is still incomplete after
    /// about a minute of retries, returns those that are available.</summary>
    public async Task<AlertBatch> Between(long above, long through, CancellationToken cancel)
    {
        for (var tries = 1; ; tries++)
        {
            Task<AlertBatch> reading;
            lock (_gate)
            {
                _reading = reading = _reading.ContinueWith(
                    _ => Read(above, through, cancel), cancel, TaskContinuationOptions.None, TaskScheduler.Default)
                    .Unwrap();
            }

            var page = await reading;
            if (page.IsComplete || tries == MaxAttempts)
            {
                return page;
            }

            await Task.Delay(s_retryDelay, time, cancel);
        }
    }

    // Replays from the last CIB snapshot before the range. After a gap in the changes, replay resumes at the next
    // snapshot.
    private async Task<AlertBatch> Read(long above, long through, CancellationToken cancel)
    {
        var (first, last) = ((above + 1) / AlertEntry.NumbersPerChange, through / AlertEntry.NumbersPerChange);
        var whole = await read(
            new HistoryQuery { Max = 1, Below = first * 2, IsWanted = item => item is PastStep { IsWhole: true } },
            cancel);
        var steps = await read(
            new HistoryQuery
            {
                Max = int.MaxValue, Above = whole.Items is [var state] ? state.Number - 1 : 0, Below = (last * 2) + 1,
            },
            cancel);
        var (player, entries, played) = (new ChangeReplay(), new List<AlertEntry>(), 0L);
        foreach (var step in steps.Items.OfType<PastStep>())
        {
            var before = player.Cib;
            if (player.Play(step) is { } committed && committed.Index >= first)
            {
                played++;
                entries.AddRange(AlertEntry.Of(committed, before!.Status, player.Cib!, step.At)
                    .Where(entry => entry.Number > above && entry.Number <= through));
            }
        }

        return new AlertBatch(entries, through, IsComplete: played > last - first);
    }
}
