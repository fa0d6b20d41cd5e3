using Akka.Actor;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Reports;

/// <summary>Publishes the facts of this host, in the order of their sources. It repeats a proposal that was lost, and
/// one whose attribute a rejoin has cleared. A source that hangs or is rejected delays no other.</summary>
public sealed class ReportActor(IActorRef replica, string incarnation, IReadOnlyList<ReportSource> sources)
    : UntypedActor, IWithTimers
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(5);

    // Each commit causes a new plan.
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();

    // The sources with an observation or an interval in progress.
    private readonly HashSet<string> _polling = new(StringComparer.Ordinal);

    // The source of each proposal by request ID, until the pause after its outcome has ended.
    private readonly Dictionary<string, string> _proposed = new(StringComparer.Ordinal);
    private ValueMap<string?> _observed;
    private ReplicaView? _view;
    private long _requests;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart() => replica.Tell(new ReplicaMessage.Subscribe());

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                _view = changed.View;
                break;
            case Observation result:
                _observed = result.HasFailed ? _observed : _observed.SetItem(result.Source.Name, result.Value);
                StartInterval(result.Source, result.Source.PauseAfter(result.Value));
                break;
            case IntervalOver over:
                _polling.Remove(over.Name);
                break;
            case ChangeAnswer { Request.RequestId: var id } answer:
                Timers.After(id, new PauseOver(id), answer.Outcome is ChangeOutcome.Ok ? s_pause : s_retryPause);
                break;
            case PauseOver over:
                _proposed.Remove(over.RequestId);
                break;
            case ReportsChanged or ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }

        if (_view is { } view)
        {
            foreach (var source in sources)
            {
                Poll(source, view);
                Publish(source, view);
            }
        }
    }

    private void Poll(ReportSource source, ReplicaView view)
    {
        if (source is ReportSource.Observed observed)
        {
            if (observed.IsNeeded(view) && _polling.Add(source.Name))
            {
                Observe(observed, view);
            }
        }
        else if (_polling.Add(source.Name))
        {
            StartInterval(source);
        }
    }

    private void Observe(ReportSource.Observed source, ReplicaView view) => Context.Run(
        () => source.Observe(view), value => new Observation(source, value, HasFailed: false),
        _ => new Observation(source, null, HasFailed: true));

    private void StartInterval(ReportSource source, TimeSpan? pause = null)
    {
        if ((pause ?? source.Interval) is { } interval)
        {
            Timers.After(source.Name, new IntervalOver(source.Name), interval);
        }
    }

    private void Publish(ReportSource source, ReplicaView view)
    {
        if (view.Epoch is not EpochState.Active epoch || ReportRules.ChangeOf(source, view, _observed) is not { } change
            || _proposed.ContainsValue(source.Name))
        {
            return;
        }

        if (source.Describe is { } describe && change is CibChange.SetAttribute { Value: var value })
        {
            _log.Log(value is null ? LogLevel.InfoLevel : LogLevel.WarningLevel, describe(value));
        }

        var id = $"{incarnation}-host{_requests++}";
        _proposed[id] = source.Name;
        replica.Tell(new ReplicaMessage.Propose(id, view.Self, change, view.Scaled(s_deadline))
        {
            OnlyInEpoch = epoch.Number,
        });
    }

    private sealed record Observation(ReportSource.Observed Source, string? Value, bool HasFailed);

    private sealed record IntervalOver(string Name);

    private sealed record PauseOver(string RequestId);
}
