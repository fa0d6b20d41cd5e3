using Akka.Actor;
using Akka.Event;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

// The part of the fencer that deals with hosts that are off. It ends the delay of a fence race, because such a host
// cannot fence this node, and it switches on what a reboot has left off.
public sealed partial class FencerActor
{
    private const int MaxSwitchOnAttempts = 3;

    // The recovery goes first, and a power supply should be off for a moment.
    private static readonly TimeSpan s_offTime = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, SwitchOn> _switchOn = new(StringComparer.Ordinal);

    // Those whose agent is running.
    private readonly SortedDictionary<string, SwitchOn> _switchingOn = new(StringComparer.Ordinal);

    // The last record for each target that this daemon has worked on. It is finished once it is in neither table above.
    private readonly SortedDictionary<string, PendingPowerOn> _powerOnRecords = new(StringComparer.Ordinal);

    // The options whose change has been proposed, until the pause after its outcome has ended.
    private readonly HashSet<string> _storing = new(StringComparer.Ordinal);

    private void OnPowerMessage(object message)
    {
        switch (message)
        {
            case PowerQuestion question when JobInRace(question) is not null:
                power.Tell(question);
                break;
            case PowerAnswer { OffBy.Length: 0 } answer:
                After(s_formationRetryInterval, answer.Question);
                break;
            case PowerAnswer answer when JobInRace(answer.Question) is { } work:
                _log.Info($"Fencing {work.Target} now, without the delay that avoids a fence race, because the fence device {answer.OffBy} reports that {work.Target} is powered off.");

                // The new ID discards the timer of the delay.
                BeginAttempt(work with
                {
                    Id = $"epoch-{_requests++}",
                    Progress = PlanForEpoch(_view!.Cib, work.Target, work.Record.Action, answer.OffBy),
                });
                break;
            case SwitchOnDue due when _switchOn.TryGetValue(due.Target, out var wanted):
                SwitchOnNext(wanted);
                break;
            case ChangeAnswer { Request.Change: CibChange.SetProperty set }:
                After(s_reportInterval, new StorePauseOver(set.Name));
                break;
            case StorePauseOver over:
                _storing.Remove(over.Option);
                break;
            case SwitchedOn done:
                AgentEnded(done.Wanted.Record.Target);
                OnSwitchedOn(done.Wanted, done.Result);
                BeginPending();
                BeginFormationFencing();
                break;
        }
    }

    private FencingJob? JobInRace(PowerQuestion question) =>
        _jobs.GetValueOrDefault(question.Target) is { IsInRace: true } work && work.Id == question.Id ? work : null;

    private void SwitchOnAfterFencing(FencingJob work) => CompleteReboot(work, s_offTime, wasCanceled: false);

    // If the agent did switch the host off, the cluster notices that by then, and its next fencing completes the
    // reboot. Switching it on earlier would let it boot into that fencing, and be reset twice.
    private void SwitchOnAfterCancellation(FencingJob work) =>
        CompleteReboot(work, EngineTiming.ResetNoticedWithin(_view!.DetectionTime), wasCanceled: true);

    private void CompleteReboot(FencingJob work, TimeSpan delay, bool wasCanceled)
    {
        var devices = FencingMachine.LeftOff(work.Progress, isFinished: !wasCanceled);
        if (work.Record.Action != "reboot" || devices.IsEmpty)
        {
            return;
        }

        var (steps, at) = (work.Progress.Steps, work.Progress.At);
        var record = _powerOnRecords[work.Target] = new PendingPowerOn(
            work.Target, string.Join('+', devices.Select(device => device.Id)), _self, work.Record.RequestedAt,
            Now + (long)delay.TotalSeconds, HasOneSupply: steps.Count(step => step.Attempt == steps[at].Attempt) == 1);
        SwitchOnAfter(delay, new SwitchOn(record, devices) { WaitsForOtherFencing = wasCanceled });
    }

    // Stores this daemon's unfinished reboots, takes over those of daemons that have stopped, and removes finished
    // ones.
    private void UpdatePowerOnRecords()
    {
        if (_view is not { Epoch: EpochState.Active epoch, Cib: var cib })
        {
            return;
        }

        var stored = PendingPowerOn.AllOf(cib.Configuration);
        foreach (var own in _powerOnRecords.Values.Where(own => IsSwitchingOn(own.Target)))
        {
            if (!stored.Any(other => other.Target == own.Target && other.RequestedAt >= own.RequestedAt))
            {
                Store(own.Store(), epoch);
            }
        }

        foreach (var record in stored.Where(record => !IsSwitchingOn(record.Target)
            && PowerOnRules.ExecutorOf(cib, epoch, record, Now) == _self))
        {
            var devices = PowerOnRules.DevicesFor(cib, _self, record, Now);
            var isFinished = _powerOnRecords.GetValueOrDefault(record.Target)?.RequestedAt >= record.RequestedAt;
            if (isFinished || devices.IsEmpty || PowerOnRules.IsExpired(record, Now))
            {
                Store(record.Remove(cib.Configuration), epoch);
                continue;
            }

            _powerOnRecords[record.Target] = record;
            SwitchOnAfter(
                s_offTime + TimeSpan.FromSeconds(Math.Max(0, record.DueAt - Now)),
                new SwitchOn(record, devices) { WaitsForOtherFencing = true });
        }
    }

    private bool IsSwitchingOn(string target) => _switchOn.ContainsKey(target) || _switchingOn.ContainsKey(target);

    private void Store(CibChange.SetProperty change, EpochState.Active epoch)
    {
        if (_storing.Add(change.Name))
        {
            replica.Tell(new ReplicaMessage.Propose($"{_incarnation}-f{_requests++}", _self, change, s_changeDeadline)
            {
                OnlyInEpoch = epoch.Number,
            });
        }
    }

    // A slow agent would delay the next fencing of a host that is running again.
    private void EndNeedlessSwitchOn()
    {
        foreach (var (target, _) in _switchingOn.Where(pair => PowerOnRules.IsOn(_view!, pair.Value.Record)).ToList())
        {
            _switchingOn.Remove(target);
            _busy[target].Cancel();
        }
    }

    private void SwitchOnAfter(TimeSpan delay, SwitchOn wanted)
    {
        if (!wanted.Devices.IsEmpty)
        {
            _switchOn[wanted.Record.Target] = wanted;
            After(delay, new SwitchOnDue(wanted.Record.Target));
        }
    }

    private void SwitchOnNext(SwitchOn wanted)
    {
        var (view, target, device) = (_view!, wanted.Record.Target, wanted.Devices[0]);
        if (PowerOnRules.IsMeantToBeOff(view.Cib, wanted.Record) || PowerOnRules.IsOn(view, wanted.Record))
        {
            _switchOn.Remove(target);
            return;
        }

        if (_jobs.ContainsKey(target) || _busy.ContainsKey(target)
            || (wanted.WaitsForOtherFencing && PowerOnRules.MayBeFencedElsewhere(view, target)))
        {
            After(s_formationRetryInterval, new SwitchOnDue(target));
            return;
        }

        var parameters = FencingDevices.ParametersOf(device);
        _switchOn.Remove(target);
        _switchingOn[target] = wanted;
        RunAgent(
            new FenceRequest
            {
                DeviceId = device.Id,
                Agent = device.Agent!,
                Action = "on",
                Target = target,
                Parameters = parameters,
                Timeout = FencingDevices.TimeoutOf("on", parameters, view.Cib.Configuration),
                NeedsPowerSwitch = true,
            },
            result => new SwitchedOn(wanted, result));
    }

    private void OnSwitchedOn(SwitchOn wanted, FenceResult result)
    {
        var (target, device) = (wanted.Record.Target, wanted.Devices[0].Id);
        if (!_switchingOn.Remove(target))
        {
            return;
        }

        if (!result.Succeeded && wanted.Failures + 1 < MaxSwitchOnAttempts)
        {
            SwitchOnAfter(s_formationRetryInterval, wanted with { Failures = wanted.Failures + 1 });
            return;
        }

        if (result.Succeeded)
        {
            _log.Info($"Switched {target} on with the fence device {device}, to complete its reboot.");
        }
        else
        {
            _log.Warning($"Cannot switch {target} on with the fence device {device}: {result.Text.TrimEnd('.')}. If {target} is off, power it on yourself.");
        }

        SwitchOnAfter(TimeSpan.Zero, wanted with { Devices = wanted.Devices.Skip(1).ToValueList(), Failures = 0 });
    }

    // The second half of a reboot. Devices has those that are left.
    private sealed record SwitchOn(PendingPowerOn Record, ValueList<Primitive> Devices)
    {
        // False right after this node's own successful fencing, which leaves no reason for another.
        public bool WaitsForOtherFencing { get; init; }

        public int Failures { get; init; }
    }

    private sealed record StorePauseOver(string Option);

    private sealed record SwitchOnDue(string Target);

    private sealed record SwitchedOn(SwitchOn Wanted, FenceResult Result);
}
