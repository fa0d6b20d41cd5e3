using Ha.Resources.Agents;

namespace Ha.Simulation.Fakes;

/// <summary>The simulated fence agents of one daemon. They can switch the power of every host.</summary>
internal sealed class SimulatedFencing(
    SimulatedScheduler scheduler, Random random, Func<FenceRequest, FencingFaults> faults, IPowerSwitch power,
        string host)
    : IFenceAgents
{
    private static readonly TimeSpan s_statusTime = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc/>
    public async Task<FenceResult> Run(FenceRequest request, CancellationToken cancel)
    {
        var now = faults(request);
        if (request.Action == "status")
        {
            await scheduler.Delay(s_statusTime, CancellationToken.None);
            return new FenceResult(!now.IsDead, power.IsOn(request.Target) ? "" : "off", "", s_statusTime);
        }

        var isCut = request.Action is "off" or "reboot";
        if (isCut)
        {
            power.FencingBegins(host, request);
        }

        var fails = random.Next(100) < now.FailPercent || now.IsDead;
        var cutsAllTheSame = random.Next(3) == 0 && !now.IsDead;
        await scheduler.Delay(TimeSpan.FromMilliseconds(50 + random.Next(100)) + now.Delay, CancellationToken.None);
        var isGone = cancel.IsCancellationRequested;
        if (isCut && (!isGone || now.IgnoresCancellation) && (!fails || cutsAllTheSame))
        {
            power.Cut(host, request);
        }
        else if (request.Action == "on" && !isGone && !fails)
        {
            power.On(request.Target);
        }

        await scheduler.Delay(now.LateReport * random.NextDouble(), CancellationToken.None);
        var result = cancel.IsCancellationRequested ? new FenceResult(false, "cancelled", "", now.Delay)
            : fails ? new FenceResult(false, now.IsDead ? "the device is not responding" : "the relay is stuck", "", now.Delay)
            : new FenceResult(true, "", "", now.Delay);
        if (isCut)
        {
            power.FencingEnds(host, request, result);
        }

        return result;
    }
}

/// <summary>Lets simulated fence agents switch the power of any host and report their progress.</summary>
internal interface IPowerSwitch
{
    void FencingBegins(string by, FenceRequest request);

    void Cut(string by, FenceRequest request);

    void On(string target);

    bool IsOn(string target);

    void FencingEnds(string by, FenceRequest request, FenceResult result);
}
