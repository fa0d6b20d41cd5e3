using Ha.History;
using Ha.Node.Events;

namespace Ha.Node.Alerts;

/// <summary>Events that somebody still waits for, and that this program did not see or no longer has in memory: the
/// node's history has the changes that they came of.</summary>
/// <param name="read">Asks the history for steps of the state.</param>
/// <param name="time">The clock.</param>
internal sealed class AlertPast(Func<HistoryQuery, CancellationToken, Task<HistoryAnswer>> read, TimeProvider time)
{
    // A node that was away gets what it missed from the others, some seconds after it has joined them.
    private const int MostTries = 12;
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();

    // One reading at a time is enough beside a takeover.
    private Task _reading = Task.CompletedTask;

    /// <summary>The events above one number and up to another; after a minute those that can be had.</summary>
    public async Task<AlertPage> Between(long above, long through, CancellationToken cancel)
    {
        for (var tries = 1; ; tries++)
        {
            Task<AlertPage> reading;
            lock (_gate)
            {
                _reading = reading = _reading.ContinueWith(
                    _ => Read(above, through, cancel), cancel, TaskContinuationOptions.None, TaskScheduler.Default)
                    .Unwrap();
            }

            var page = await reading.ConfigureAwait(false);
            if (page.IsWhole || tries == MostTries)
            {
                return page;
            }

            await Task.Delay(s_retryDelay, time, cancel).ConfigureAwait(false);
        }
    }

    // From the last whole state before it; where changes are missing, from the next one on.
    private async Task<AlertPage> Read(long above, long through, CancellationToken cancel)
    {
        var (first, last) = ((above + 1) / AlertEntry.NumbersOfChange, through / AlertEntry.NumbersOfChange);
        var whole = await read(
            new HistoryQuery { Max = 1, Below = first * 2, IsWanted = item => item is PastStep { IsWhole: true } },
            cancel).ConfigureAwait(false);
        var steps = await read(
            new HistoryQuery
            {
                Max = int.MaxValue, Above = whole.Items is [var state] ? state.Number - 1 : 0, Below = (last * 2) + 1,
            },
            cancel).ConfigureAwait(false);
        var (player, entries, played) = (new StepPlayer(), new List<AlertEntry>(), 0L);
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

        return new AlertPage(entries, through, IsWhole: played > last - first);
    }
}
