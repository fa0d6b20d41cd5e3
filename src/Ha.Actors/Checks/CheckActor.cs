using Akka.Actor;
using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Checks;

namespace Ha.Actors.Checks;

/// <summary>An agent's result that the resource's check must confirm. The executor receives the final result.</summary>
internal sealed record UnconfirmedResult(string OperationId, AgentRequest Request, AgentResult Result);

/// <summary>Runs the checks of the resources on this node, as <see cref="CheckRules"/> and
/// <see cref="StartRules"/> decide.</summary>
/// <remarks>A check repeats on its own, so that a slow one delays no stop. A monitor only reads its state, and runs at
/// once when that changes.</remarks>
public sealed class CheckActor(IActorRef replica, IActorRef executor, NodePorts ports) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan s_monitorInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<string, Watch> _watches = new(StringComparer.Ordinal);

    // The resources whose check has changed, and has neither passed nor taken part in a start since.
    private readonly HashSet<string> _changed = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StartMemory> _memories = new(StringComparer.Ordinal);

    // The resources whose record is being committed, by request ID.
    private readonly Dictionary<string, string> _proposed = new(StringComparer.Ordinal);
    private ReplicaView? _view;
    private Cib _cib = Cib.Empty;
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
                Follow(changed.View.Cib);
                break;
            case ChangeAnswer answer:
                _proposed.Remove(answer.Request.RequestId);
                break;
            case UnconfirmedResult { Request.Action: OperationName.Start } start:
                Begin(start);
                break;
            case UnconfirmedResult monitor:
                End(monitor, _watches.GetValueOrDefault(IdOf(monitor))?.Run is { } run
                    ? CheckRules.OfMonitor(monitor.Result, VerdictOf(run), run.Streak.Last) : monitor.Result);
                break;
            case Start start:
                Continue(start);
                break;
            case StartChecked result:
                OnStartChecked(result.Start, result.Check);
                break;
            case StartMonitored monitored:
                OnStartMonitored(monitored.Start, monitored.Result);
                break;
            case Watch watch when IsCurrent(watch):
                Run(watch);
                break;
            case Checked result when IsCurrent(result.Watch):
                OnChecked(result.Watch, result.Result, Context.Now - result.BeganAt);
                break;
            case Watch or Checked or ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static string IdOf(UnconfirmedResult one) => InstanceId.ResourceOf(one.Request.ResourceId);

    private bool IsCurrent(Watch watch) => _watches.GetValueOrDefault(watch.Id) == watch;

    private void Follow(Cib cib)
    {
        var (checks, before) = (CheckAttributes.Of(cib.Configuration), CheckAttributes.Of(_cib.Configuration));
        if (_cib.Revision > 0 && _cib.Revision != cib.Revision)
        {
            _changed.UnionWith(checks.Keys.Where(id => checks[id] != before.GetValueOrDefault(id)));
            _changed.IntersectWith(checks.Keys);
        }

        _cib = cib;
        _memories.Keys.Except(checks.Keys).ToList().ForEach(id => _memories.Remove(id));
        foreach (var id in checks.Keys.Where(id => checks[id].Http is { DoubtsClientErrors: true }))
        {
            if (StartRules.IsDegraded(cib, id) is { } isDegraded && isDegraded != MemoryOf(id).WasDegraded)
            {
                _memories[id] = MemoryOf(id) with { WasDegraded = isDegraded };
            }
        }

        var running = (checks.IsEmpty ? [] : cib.Status.Find(ports.Config.Self)?.History ?? [])
            .Where(one =>
                RemoteChecks.IsMonitored(one) && ActivityChecks.Of(one) is Activity.Started or Activity.Promoted)
            .Select(one => InstanceId.ResourceOf(one.ResourceId)).Where(checks.ContainsKey).ToList();
        var outdated = _watches.Values.Where(one => one.Run.Check != checks.GetValueOrDefault(one.Id))
            .Select(one => one.Id);
        _watches.Keys.Except(running).Union(outdated).ToList().ForEach(id => _watches.Remove(id));
        foreach (var id in running.Where(id => !_watches.ContainsKey(id)))
        {
            Run(_watches[id] = new Watch(FirstOf(id, checks[id]), Context.Now));
        }
    }

    // Only the record can show a daemon that the check has changed before its time.
    private CheckedRun FirstOf(string id, ServiceCheck check)
    {
        var memory = MemoryOf(id);
        _memories[id] = memory with { Confirmed = null };
        var isNew = _changed.Contains(id) || (!memory.HasStarted && CheckRecord.Of(_cib, id) is not null);
        return memory.Confirmed is { } started && started.Check == check
            ? started : new CheckedRun(id, check, CheckStreak.None, HasPassed: false, isNew);
    }

    private void Run(Watch watch)
    {
        var now = Context.Now;
        Probe(watch.Id, result => new Checked(watch, result, now));
    }

    private void Probe(string id, Func<ProbeResult, object> message)
    {
        var check = CheckRules.On(_cib, ports.Config.Self, id)!;
        Context.Run(
            () => ports.Probes!.Check(id, check, isRemote: false), message,
            fault => message(new ProbeResult(fault.Message) { IsNotRun = true }));
    }

    private void OnChecked(Watch watch, ProbeResult result, TimeSpan took)
    {
        var before = watch.Verdict ?? VerdictOf(watch.Run);
        watch.Run = watch.Run.After(result);
        watch.Verdict = VerdictOf(watch.Run);
        if ((result.IsGood && _changed.Remove(watch.Id)) || watch.Verdict != before)
        {
            executor.Tell(new ExecutorMessage.MonitorNow(watch.Id));
        }

        var isProgramDue = result.IsGood && Context.Now >= watch.ProgramDueAt;
        if (Record(watch.Run, isProgramDue) && isProgramDue)
        {
            watch.ProgramDueAt = null;
        }

        Timers.After(watch.Id, watch, CheckRules.PauseAfter(watch.Run.Check, result, took));
    }

    private CheckVerdict VerdictOf(CheckedRun run) => CheckRules.VerdictOf(_cib, ports.Config.Self, run);

    // Returns true if the record is up to date. The next result repeats a proposal that is lost.
    private bool Record(CheckedRun run, bool isProgramDue)
    {
        var view = _view!;
        var next = CheckRecordRules.Next(
            _cib, view.Self, run, isProgramDue, view.Seconds(Context.Now, Context.WallClock));
        if (next is null || next == CheckRecord.Of(_cib, run.Id))
        {
            return true;
        }

        if (view.Epoch is EpochState.Active epoch && !_proposed.ContainsValue(run.Id))
        {
            var id = $"{ports.Config.Incarnation}-check{_requests++}";
            _proposed[id] = run.Id;
            replica.Tell(new ReplicaMessage.Propose(id, view.Self, next.Store(_cib, run.Id), view.Scaled(s_deadline))
            {
                OnlyInEpoch = epoch.Number,
            });
        }

        return false;
    }

    private StartMemory MemoryOf(string id) => _memories.GetValueOrDefault(id) ?? new();

    private void Begin(UnconfirmedResult start)
    {
        var (id, failure) = (IdOf(start), StartRules.FailureBefore(_cib, ports.Config.Self, start.Request.ResourceId));
        var isRestart = failure is not null && failure != MemoryOf(id).Answered;
        _memories[id] = MemoryOf(id) with { Answered = failure, HasStarted = true, Confirmed = null };
        _changed.Remove(id);
        _watches.Remove(id);
        Continue(new Start(start, _cib.Configuration, Context.Now, Context.Now, CheckStreak.None, isRestart));
    }

    // The administrator may correct or remove the check while a start waits.
    private void Continue(Start start)
    {
        var id = IdOf(start.Of);
        if (CheckAttributes.Of(_cib.Configuration).GetValueOrDefault(id) is not { } check
            || StartRules.IsSuperseded(start.Configuration, _cib, ports.Config.Self, id))
        {
            End(start.Of, start.Of.Result);
            return;
        }

        Probe(id, result => new StartChecked(start with { Streak = start.Streak.After(result) }, check));
    }

    private void OnStartChecked(Start start, ServiceCheck check)
    {
        var (id, waited) = (IdOf(start.Of), Context.Now - start.BeganAt);
        var waiting = new WaitingStart(start.Of.Request, start.Of.Result, start.Streak, waited, start.IsRestart);
        if (StartRules.Judge(waiting, check, MemoryOf(id), _cib, ports.Config.Self) is { } result)
        {
            var run = new CheckedRun(id, check, start.Streak, start.Streak.IsPassing, IsNew: false);
            var memory = MemoryOf(id) with { Confirmed = CheckRules.IsRunning(result) ? run : null };
            _memories[id] = run.HasPassed ? memory.AfterPassed(result.Took) : memory;
            End(start.Of, result);
            _ = CheckRules.IsRunning(result) && Record(run, isProgramDue: false);
            return;
        }

        if (Context.Now - start.MonitoredAt < s_monitorInterval)
        {
            Timers.After(start.Of.OperationId, start, CheckRules.StartPause(waited));
            return;
        }

        // A service that has exited must not use up the timeout.
        var monitor = start.Of.Request with { Action = OperationName.Monitor, Interval = s_monitorInterval };
        Context.Run(
            () => ports.Agents.Run(monitor, ports.End), found => new StartMonitored(start, found),
            fault => new StartMonitored(start, AgentResult.NotRun(OcfExit.Failed, fault.Message)));
    }

    private void OnStartMonitored(Start start, AgentResult found)
    {
        var waited = Context.Now - start.BeganAt;
        if (CheckRules.IsRunning(found))
        {
            Timers.After(start.Of.OperationId, start with { MonitoredAt = Context.Now }, CheckRules.StartPause(waited));
            return;
        }

        var reason = $"it stopped before its check had passed{(found.ExitReason.Length > 0 ? ": " : "")}{found.ExitReason}";
        End(start.Of, new AgentResult(OperationStatus.Done, OcfExit.Failed, reason, start.Of.Result.Took + waited));
    }

    private void End(UnconfirmedResult of, AgentResult result) =>
        executor.Tell(new ExecutorMessage.Ended(of.OperationId, result));

    private sealed class Watch(CheckedRun run, TimeSpan beganAt)
    {
        public string Id => Run.Id;

        public CheckedRun Run { get; set; } = run;

        public CheckVerdict? Verdict { get; set; }

        public TimeSpan? ProgramDueAt { get; set; } = beganAt + CheckRecordRules.ProgramKnownAfter;
    }

    private sealed record Checked(Watch Watch, ProbeResult Result, TimeSpan BeganAt);

    private sealed record Start(
        UnconfirmedResult Of, Configuration Configuration, TimeSpan BeganAt, TimeSpan MonitoredAt, CheckStreak Streak,
        bool IsRestart);

    private sealed record StartChecked(Start Start, ServiceCheck Check);

    private sealed record StartMonitored(Start Start, AgentResult Result);
}
