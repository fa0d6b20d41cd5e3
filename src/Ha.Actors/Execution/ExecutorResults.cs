using Akka.Event;
using Ha.Actors.Runtime;
using Ha.Actors.Transition;
using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>The part of the executor that decides whether and when a result is proposed for the log.</summary>
public sealed partial class ExecutorActor
{
    // How long a probe's result waits for each other unfinished probe, so that they share a log entry.
    private static readonly TimeSpan s_waitPerProbe = TimeSpan.FromMilliseconds(50);

    private void SubmitResult(OperationIntent intent, CibChange.RecordResult change)
    {
        const string timer = "results";
        _results.Submit(intent, change);
        var awaited = RunningProbes + _waitingProbes.Count;
        if (awaited == 0)
        {
            Timers.Cancel(timer);
            _results.ProposeHeld();
        }
        else if (_results.CanBatch(change) && !Timers.IsTimerActive(timer))
        {
            var wait = s_waitPerProbe * Math.Min(awaited, MaxProbes);
            Timers.After(timer, new ExecutorMessage.ResultsDue(), wait);
        }
    }

    // Records the result of a recurring monitor if it differs from the previous one, and schedules the next run.
    private void OnRecurringResult(OperationIntent intent, CibChange.RecordResult change)
    {
        if (_recurring.FindByIntent(intent) is not { } recurring)
        {
            // The monitor was canceled while it ran, possibly because the cluster is already recovering from this
            // failure. Record the failure anyway, so that it is counted.
            if (!_recurring.ShouldDiscard(intent) && change.Failure is not null && _localCib is null
                && _view is { IsActive: true })
            {
                _results.Submit(intent, change with { IsLate = true });
            }

            return;
        }

        if (!ResultRules.IsSame(recurring.Last, change.Entry))
        {
            change = change with { Entry = ResultRules.Distinguished(change.Entry, recurring.Last) };
            recurring.Last = change.Entry;
            _log.Info(
                $"{intent.Entry.Operation} of {intent.ResourceId}: {ResultRules.ExitText(change.Entry.ExitCode)}"
                + (change.Entry.ExitReason.Length > 0 ? $" ({change.Entry.ExitReason})" : ""));
            _results.Submit(intent, change);
        }

        _recurring.RunAfter(intent, recurring.IsOutdated ? TimeSpan.Zero : intent.Entry.Interval);
        recurring.IsOutdated = false;
    }
}
