using Akka.Actor;
using Akka.Event;
using Ha.Actors.Messaging;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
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
    private readonly Dictionary<string, SwitchOn> _switchingOn = new(StringComparer.Ordinal);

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

    private void SwitchOnAfterFencing(FencingJob work) =>
        SwitchOnAfter(s_offTime, SwitchOn.After(work, wasCanceled: false));

    // If the agent did switch the host off, the cluster notices that by then, and its next fencing completes the
    // reboot. Switching it on earlier would let it boot into that fencing, and be reset twice.
    private void SwitchOnAfterCancellation(FencingJob work) => SwitchOnAfter(
        EngineTiming.ResetNoticedWithin(_view!.DetectionTime), SwitchOn.After(work, wasCanceled: true));

    // A slow agent would delay the next fencing of a host that is running again.
    private void EndNeedlessSwitchOn()
    {
        foreach (var (target, _) in _switchingOn.Where(pair => IsOn(pair.Value)).ToList())
        {
            _switchingOn.Remove(target);
            _busy[target].Cancel();
        }
    }

    private bool IsOn(SwitchOn wanted) =>
        wanted.HasOneSupply && PowerStatusRules.IsRunning(_view!, wanted.Record.Target);

    private void SwitchOnAfter(TimeSpan delay, SwitchOn wanted)
    {
        if (wanted.Record.Action == "reboot" && !wanted.Devices.IsEmpty)
        {
            _switchOn[wanted.Record.Target] = wanted;
            After(delay, new SwitchOnDue(wanted.Record.Target));
        }
    }

    private void SwitchOnNext(SwitchOn wanted)
    {
        var (view, target, device) = (_view!, wanted.Record.Target, wanted.Devices[0]);
        var records = view.Cib.Status.Fencing.Where(record => record.Target == target).ToList();
        var isMeantToBeOff = records.Exists(record =>
            record is { Action: "off", State: FencingState.Succeeded } && record.CompletedAt >= wanted.Record.RequestedAt);
        if (isMeantToBeOff || IsOn(wanted))
        {
            _switchOn.Remove(target);
            return;
        }

        // Another fencing must not find one power supply on again while it switches off the other.
        var mayBeFencedElsewhere = !view.IsActive || records.Exists(record => record.State == FencingState.Pending);
        if (_jobs.ContainsKey(target) || _busy.ContainsKey(target) || (wanted.WasCanceled && mayBeFencedElsewhere))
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
    private sealed record SwitchOn(FencingRecord Record, ValueList<Primitive> Devices)
    {
        public bool WasCanceled { get; init; }

        // True if a running target shows that its only device is on.
        public bool HasOneSupply { get; init; }

        public int Failures { get; init; }

        public static SwitchOn After(FencingJob work, bool wasCanceled)
        {
            var (steps, at) = (work.Progress.Steps, work.Progress.At);
            return new SwitchOn(work.Record, FencingMachine.LeftOff(work.Progress, isFinished: !wasCanceled))
            {
                WasCanceled = wasCanceled,
                HasOneSupply = steps.Count(step => step.Attempt == steps[at].Attempt) == 1,
            };
        }
    }

    private sealed record SwitchOnDue(string Target);

    private sealed record SwitchedOn(SwitchOn Wanted, FenceResult Result);
}
