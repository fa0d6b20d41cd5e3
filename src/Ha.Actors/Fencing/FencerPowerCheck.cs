using Akka.Event;
using Ha.Actors.Runtime;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

// The part of the fencer that ends the delay of a fence race early. A target that is powered off cannot fence this
// node. It is still fenced, so a wrong answer from a device is harmless.
public sealed partial class FencerActor
{
    private const string StatusAction = "status";

    // Short, so that the next fencing level is queried if a BMC has lost power together with its host.
    private static readonly TimeSpan s_statusTimeout = TimeSpan.FromSeconds(5);

    private void CheckPower(string target, string id, FencingNext next)
    {
        if (!_jobs.TryGetValue(target, out var work) || work.Id != id || !work.IsInRace)
        {
            return;
        }

        switch (next)
        {
            case FencingNext.Do step:
                var parameters = FencingDevices.ParametersOf(step.Step.Device);
                var request = new FenceRequest
                {
                    DeviceId = step.Step.Device.Id,
                    Agent = step.Step.Device.Agent!,
                    Action = StatusAction,
                    Target = target,
                    Parameters = parameters,
                    Timeout = FencingDevices.TimeoutOf(StatusAction, parameters, s_statusTimeout),
                };
                Context.Run(
                    () => ports.FenceAgents.Run(request, ports.End),
                    result => new PowerCheck(target, id, step.Progress, result is { Succeeded: true, Text: "off" }),
                    _ => new PowerCheck(target, id, step.Progress));
                break;
            case FencingNext.Succeeded off:
                _log.Info($"Fencing {target} now, without the delay that avoids a fence race, because the fence device {off.Devices} reports that {target} is powered off.");

                // The new ID discards the timer of the delay.
                BeginAttempt(work with { Id = $"epoch-{_requests++}" });
                break;
            default:
                After(s_formationRetryInterval, new PowerCheck(target, id));
                break;
        }
    }

    private void OnPowerCheck(PowerCheck check) => CheckPower(
        check.Target, check.Id,
        check.Progress is { } progress ? FencingMachine.After(progress, check.IsOff, "", isTimeOver: true)
            : FencingMachine.Begin(PlanForEpoch(_view!.Cib, check.Target, StatusAction)));

    // A device's answer or, without Progress, the request to begin a round of queries.
    private sealed record PowerCheck(string Target, string Id, FencingProgress? Progress = null, bool IsOff = false);
}
