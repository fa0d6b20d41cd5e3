using Akka.Actor;
using Akka.Event;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>The fencer's question whether a node that it waits to fence is powered off.</summary>
/// <param name="Target">The node.</param>
/// <param name="Id">The ID of the waiting job.</param>
public sealed record PowerQuestion(string Target, string Id);

/// <summary>The answer to a <see cref="PowerQuestion"/>.</summary>
/// <param name="Question">The question.</param>
/// <param name="OffBy">The devices that report the node as off, joined with "+"; empty if it is on or unknown.</param>
public sealed record PowerAnswer(PowerQuestion Question, string OffBy);

/// <summary>Asks fence devices for the power status of other nodes, as <see cref="PowerStatusRules"/> decide. "Off"
/// ends the engine's wait for a silent node, and the fencer's delay in a fence race. It never replaces the fencing.
/// "On" and no answer change nothing. The actor also stores which devices are wrong about a running node.</summary>
public sealed class PowerStatusActor(IActorRef replica, NodePorts ports) : UntypedActor, IWithTimers
{
    private const string StatusAction = "status";

    private static readonly TimeSpan s_changeDeadline = TimeSpan.FromSeconds(30);

    // A guest that is being migrated is first "on" and then "off" on its old hypervisor. Its heartbeats get this long
    // to arrive from the new one.
    private static readonly TimeSpan s_migrationTime = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly string _self = ports.Config.Self;
    private readonly SortedDictionary<string, PowerRecord> _records = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, (PowerQuestion Question, IActorRef Asker)> _questions =
        new(StringComparer.Ordinal);

    // The rounds in progress, by target. Invariant: at most one verifies, and at most one has another purpose.
    private readonly Dictionary<string, Round> _running = new(StringComparer.Ordinal);

    // The devices that each node may not use, for the configuration in _view.
    private readonly Dictionary<string, ValueList<string>> _forbidden = new(StringComparer.Ordinal);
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
                var before = _view;
                _view = changed.View;
                if (!IsRelevant(changed))
                {
                    return;
                }

                UpdateRecords(changed.View, before?.Cib.Configuration);
                changed.Changes.Where(one => changed.View.IsCoordinator && one.Refusal.Length == 0)
                    .SelectMany(one => PowerStatusRules.RemovalsAfter(changed.View.Cib.Configuration, one.Change))
                    .ToList().ForEach(Propose);
                break;
            case PowerQuestion question:
                _questions[question.Target] = (question, Sender);
                break;
            case Answered answered:
                OnAnswered(_running[answered.Target], answered.Result);
                break;
            case ReportDue due:
                Report(due.Target, due.Silence, due.Devices);
                return;
            case QueryDue:
                break;
            case ReplicaEvent.NeedsFencing or ChangeAnswer:
                return;
            default:
                Unhandled(message);
                return;
        }

        StartDueRounds();
    }

    // Operations, transient attributes and conditions are most of the log, and affect no member or device.
    private static bool IsRelevant(ReplicaEvent.StateChanged changed) =>
        changed.Changes.IsEmpty || changed.Changes.Any(committed => !OperationResults.IsIntentOrResult(committed.Change)
            && committed.Change is not CibChange.SetAttribute { IsPermanent: false }
            && !ConditionRecord.IsSetBy(committed.Change));

    private void UpdateRecords(ReplicaView view, Configuration? before)
    {
        var configuration = view.Cib.Configuration;
        if (!ReferenceEquals(before, configuration))
        {
            _forbidden.Clear();
            var known = _records.ToList();
            _records.Clear();
            var targets = configuration.IsFencingEnabled ? configuration.Nodes : [];
            foreach (var node in targets.Where(node => node.Name != _self))
            {
                var levels = LevelsOf(_self, node.Name);
                var record = known.Find(pair => pair.Key == node.Name && pair.Value.Levels == levels).Value
                    ?? new PowerRecord(levels);
                _records[node.Name] = record with { Monitors = PowerStatusRules.MonitorsOf(configuration, record) };
            }

            foreach (var change in view.IsCoordinator ? PowerStatusRules.Removals(configuration) : [])
            {
                Propose(change);
            }
        }

        foreach (var (target, record) in _records.ToList())
        {
            _records[target] = PowerStatusRules.Observe(record, view, target, Context.Now);
        }
    }

    private ValueList<ValueList<Primitive>> LevelsOf(string asker, string target)
    {
        if (!_forbidden.TryGetValue(asker, out var forbidden))
        {
            var now = _view!.Seconds(Context.Now, Context.WallClock);
            _forbidden[asker] = forbidden = FencingFacts.ForbiddenDevices(_view.Cib, asker, now);
        }

        return PowerSwitches.LevelsOf(_view!.Cib.Configuration, target, forbidden);
    }

    private void StartDueRounds()
    {
        if (_view is not { } view)
        {
            return;
        }

        foreach (var (target, (question, asker)) in _questions.ToList())
        {
            if (MayStart(target, isVerification: false) && _questions.Remove(target))
            {
                var levels = _records.TryGetValue(target, out var known) ? PowerStatusRules.PlausibleLevels(known) : [];
                Continue(new Round(target, levels) { Question = question, Asker = asker });
            }
        }

        TimeSpan? next = null;
        foreach (var (target, record) in _records.OrderBy(pair => pair.Value.Silence is null).ToList())
        {
            if (DueAt(view, target, record) is not { } due || !MayStart(target, record.Silence is null))
            {
                continue;
            }

            if (due > Context.Now)
            {
                next = next < due ? next : due;
                continue;
            }

            _records[target] = PowerStatusRules.Asked(record, Context.Now);
            Continue(record.Silence is null
                ? new Round(target, [.. PowerStatusRules.DueDevices(record, Context.Now).Select(Alone)])
                : new Round(target, PowerStatusRules.TrustedLevels(record)) { Silence = record.Silence });
        }

        if (next is { } at)
        {
            Timers.After("query", new QueryDue(), at - Context.Now);
        }

        static ValueList<Primitive> Alone(Primitive device) => [device];
    }

    private bool MayStart(string target, bool isVerification) =>
        isVerification ? _running.Count == 0
            : !_running.ContainsKey(target) && _running.Values.All(round => round.IsVerification);

    // Returns when this node should next ask about the target, or null if it has no reason to.
    private TimeSpan? DueAt(ReplicaView view, string target, PowerRecord record)
    {
        if (record.Levels.IsEmpty
            || PowerStatusRules.Observers(view, target).FirstOrDefault(node => !LevelsOf(node, target).IsEmpty) != _self
            || view.Cib.Status.Fencing.Any(one => one.Target == target && one.State == FencingState.Pending))
        {
            return null;
        }

        if (record.Silence is null)
        {
            return view.IsActive && PowerStatusRules.IsRunning(view, target)
                && PowerStatusRules.NextVerification(record) is { } next
                ? PowerStatusRules.AllowedAt(record, next) : null;
        }

        return record.AskAt is { } at && PowerStatusRules.IsWorthAsking(view, target)
            && !PowerStatusRules.TrustedLevels(record).IsEmpty ? PowerStatusRules.AllowedAt(record, at) : null;
    }

    // Asks the round's next device, or ends the round without a result if none is left.
    private void Continue(Round round)
    {
        if (round.Levels.IsEmpty)
        {
            End(round, offBy: "");
            return;
        }

        _running[round.Target] = round;
        var parameters = FencingDevices.ParametersOf(round.Device);
        var record = _records.GetValueOrDefault(round.Target);
        var monitor = round.IsVerification ? record?.Monitors.GetValueOrDefault(round.Device.Id) : null;
        var timeout = monitor?.Timeout ?? PowerStatusRules.UrgentTimeout(record, round.Device.Id);
        var request = new FenceRequest
        {
            DeviceId = round.Device.Id,
            Agent = round.Device.Agent!,
            Action = StatusAction,
            Target = round.Target,
            Parameters = parameters,
            Timeout = FencingDevices.TimeoutOf(StatusAction, parameters, timeout),
            Tries = monitor?.Tries ?? 1,
            NeedsPowerSwitch = true,
        };
        var isDecisive = !round.IsVerification && round.At + 1 == round.Levels[0].Count;
        var address = isDecisive ? PowerOffCheck.AddressOf(_view!.Cib, _self, round.Target, round.Device) : null;
        Context.Run(
            () => PowerOffCheck.Run(ports, request, address, ports.End),
            result => new Answered(round.Target, result),
            fault => new Answered(round.Target, new FenceResult(false, fault.Message, "", TimeSpan.Zero)));
    }

    private void OnAnswered(Round round, FenceResult result)
    {
        if (round.IsVerification)
        {
            OnVerified(round, result);
        }

        if (round.IsVerification || !result.Succeeded)
        {
            Continue(round with { Levels = round.Levels.Skip(1).ToValueList(), At = 0 });
        }
        else if (!result.IsOff)
        {
            End(round, offBy: "");
            if (round.Silence is not null && _records.GetValueOrDefault(round.Target) is { } record
                && record.Silence == round.Silence)
            {
                _records[round.Target] = PowerStatusRules.StillOn(record, Context.Now);
            }
        }
        else if (round.At + 1 < round.Levels[0].Count)
        {
            Continue(round with { At = round.At + 1 });
        }
        else
        {
            End(round, string.Join('+', round.Levels[0].Select(device => device.Id)));
        }
    }

    private void OnVerified(Round round, FenceResult result)
    {
        var (target, device) = (round.Target, round.Device);
        if (_records.GetValueOrDefault(target) is not { } record || !record.Levels.Any(level => level.Contains(device)))
        {
            return;
        }

        // The target may have lost its power during the query.
        if (result.IsOff && !PowerStatusRules.IsRunning(_view!, target))
        {
            return;
        }

        // The embedded engine reports a silence long before it counts the node as failed.
        var noticedWithin = EngineTiming.ResetNoticedWithin(ports.Members?.SuspectAfter ?? _view!.DetectionTime);
        var next = _records[target] = PowerStatusRules.Verified(record, device.Id, result, noticedWithin, Context.Now);
        if (next.Wrong.Count > record.Wrong.Count)
        {
            _log.Warning($"The fence device {device.Id} reports that {target} is powered off, but {target} is running. "
                + $"The cluster no longer accepts that answer from this device. Unless {target} is a guest on another hypervisor, check the device's address and plug, then run 'ha fence test'.");
        }

        var asked = WrongDevice.Of(device, target);
        var failure = new UnreadableStatus(device.Id, target, _self, result.Text);
        var configuration = _view!.Cib.Configuration;
        CibChange?[] changes =
        [
            PowerStatusRules.ChangeAfter(configuration, next, asked, result),
            PowerStatusRules.FailureAfter(_view, record, failure, result),
        ];
        changes.OfType<CibChange>().ToList().ForEach(Propose);
    }

    // The change holds only in this epoch, because the target may have failed by the next.
    private void Propose(CibChange change)
    {
        if (_view?.Epoch is EpochState.Active epoch)
        {
            var id = $"{ports.Config.Incarnation}-power{_requests++}";
            replica.Tell(
                new ReplicaMessage.Propose(id, _self, change, s_changeDeadline) { OnlyInEpoch = epoch.Number });
        }
    }

    private void End(Round round, string offBy)
    {
        _running.Remove(round.Target);
        if (round.Question is { } question)
        {
            round.Asker!.Tell(new PowerAnswer(question, offBy));
        }

        if (round.Silence is not { } silence || offBy.Length == 0)
        {
            return;
        }

        if (_records.GetValueOrDefault(round.Target) is { Rounds: > 1 })
        {
            var due = new ReportDue(round.Target, silence, offBy);
            Timers.After(due, due, s_migrationTime);
            return;
        }

        Report(round.Target, silence, offBy);
    }

    private void Report(string target, long silence, string devices)
    {
        if (_view!.SilenceOf(target).SilentAfter == silence)
        {
            _log.Warning($"{target} has fallen silent, and the fence device {devices} reports that it is powered off. The cluster does not wait for lost-after.");
            ports.Link.ReportPoweredOff(target, silence, devices);
        }
    }

    // The queries for one answer. Levels has those that are left, and At is the index of a device in the first.
    private sealed record Round(string Target, ValueList<ValueList<Primitive>> Levels)
    {
        public int At { get; init; }

        public long? Silence { get; init; }

        public PowerQuestion? Question { get; init; }

        public IActorRef? Asker { get; init; }

        public bool IsVerification => Silence is null && Question is null;

        public Primitive Device => Levels[0][At];
    }

    private sealed record Answered(string Target, FenceResult Result);

    private sealed record ReportDue(string Target, long Silence, string Devices);

    private sealed record QueryDue;
}
