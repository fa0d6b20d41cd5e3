using Akka.Actor;
using Akka.Event;
using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.Actors.Runtime;
using Ha.Resources.Agents;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>Runs <see cref="FencerMachine"/> and carries out its effects. It corresponds to Pacemaker's fencer
/// (pacemaker-fenced).</summary>
public sealed class FencerActor(IActorRef replica, IActorRef executor, IActorRef power, NodePorts ports)
    : UntypedActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();

    // Ends the running agent of each target.
    private readonly Dictionary<string, CancellationTokenSource> _agents = new(StringComparer.Ordinal);
    private FencerState _state = new() { Inherited = ports.Reboot.Inherited };

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart() => replica.Tell(new ReplicaMessage.Subscribe());

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        if (InputOf(message) is not { } input)
        {
            Unhandled(message);
            return;
        }

        if (input is FencerInput.AgentEnded ended && _agents.Remove(ended.Target, out var end))
        {
            end.Dispose();
        }

        var context = new FencerContext(
            ports.Config.Self, ports.Config.Incarnation, Context.Now, Context.WallClock, ports.HasCarrier,
            ports.Random.NextDouble);
        var before = InterruptedReboots.Open(_state);
        (_state, var effects) = FencerMachine.Step(context, _state, input);
        if (InterruptedReboots.Open(_state) is var open && open != before)
        {
            ports.Reboot.Store(open);
        }

        foreach (var effect in effects)
        {
            CarryOut(effect);
        }
    }

    private static FencerInput? InputOf(object message) => message switch
    {
        ReplicaEvent.StateChanged changed => new FencerInput.Committed(changed),
        ReplicaEvent.NeedsFencing needs => new FencerInput.FencingNeeded(needs.View, needs.Nodes),
        ChangeAnswer answer => new FencerInput.Answered(answer.Request.Change, answer.Outcome),
        PowerAnswer answer => new FencerInput.PowerAnswered(answer.Question, answer.OffBy),
        _ => message as FencerInput,
    };

    private void CarryOut(FencerEffect effect)
    {
        switch (effect)
        {
            case FencerEffect.RunAgent run:
                RunAgent(run.Request, run.MustSilence);
                break;
            case FencerEffect.EndAgent end:
                _agents[end.Target].Cancel();
                break;
            case FencerEffect.StartTimer timer:
                Timers.After(timer.Input, timer.Input, timer.Delay);
                break;
            case FencerEffect.ToReplica send:
                replica.Tell(send.Message);
                break;
            case FencerEffect.AskPower ask:
                power.Tell(ask.Question);
                break;
            case FencerEffect.AskNetwork ask:
                Context.Run(
                    () => NetworkInquiry.Run(ports.Network!, ask.Cib, ports.Config.Self, ask.WatchTime),
                    answer => new FencerInput.NetworkAnswered(answer),
                    _ => new FencerInput.NetworkAnswered(NetworkAnswer.Sound));
                break;
            case FencerEffect.ProbeLink probe:
                Context.Run(
                    () => NetworkInquiry.Probe(ports.Network!, probe.Link, probe.Acknowledges),
                    round => new FencerInput.LinkProbed(round),
                    _ => new FencerInput.LinkProbed(new(false, false, false)));
                break;
            case FencerEffect.KeepRunning keep:
                executor.Tell(new ExecutorMessage.KeepRunning(keep.Time));
                break;
            case FencerEffect.StopEverything stop:
                ports.Mark.Close();
                executor.Tell(new ExecutorMessage.StopEverything(stop.Reason));
                break;
            case FencerEffect.ReportUnlogged report:
                ports.Watcher.Tell(new ReplicaEvent.Observed(new LocalEvent.FencingEnded(report.Record)));
                break;
            case FencerEffect.Log line:
                _log.Log(line.IsWarning ? LogLevel.WarningLevel : LogLevel.InfoLevel, line.Text);
                break;
        }
    }

    private void RunAgent(FenceRequest request, string? mustSilence)
    {
        var end = CancellationTokenSource.CreateLinkedTokenSource(ports.End);
        _agents.Add(request.Target, end);
        Context.Run(
            () => PowerOffCheck.Run(ports, request, mustSilence, end.Token),
            result => new FencerInput.AgentEnded(request.Target, result),
            fault => new FencerInput.AgentEnded(request.Target, new(false, fault.Message, "", TimeSpan.Zero)));
    }
}
