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
        if (SimulatedReservations.IsUsedBy(request))
        {
            return await RunOnDisks(request, now, cancel);
        }

        if (now.ControlsOtherMachine)
        {
            await scheduler.Delay(s_statusTime, CancellationToken.None);
            return new FenceResult(true, request.Action == "status" ? FenceResult.Off : "", "", s_statusTime);
        }

        request = now.Controls is [_, ..] other ? request with { Target = other } : request;
        if (request.Action == "status")
        {
            await scheduler.Delay(s_statusTime + now.StatusDelay, CancellationToken.None);
            var isOn = power.IsOn(request.Target) && now.ReportsOff != request.Target;
            return new FenceResult(!now.IsDead, isOn ? "" : FenceResult.Off, "", s_statusTime + now.StatusDelay);
        }

        if (now.OnlyPretends)
        {
            await scheduler.Delay(s_statusTime, CancellationToken.None);
            return new FenceResult(true, "", "", s_statusTime);
        }

        // The checkers judge the fencer, which does not know that a wrong plug is its own.
        var isCut = request.Action is "off" or "reboot" && now.Controls != host;
        if (isCut)
        {
            power.FencingBegins(host, request);
        }

        // A canceled agent ends at once, whatever its device goes on to do.
        cancel = now.OutlastsCancellation ? CancellationToken.None : cancel;
        var ended = new TaskCompletionSource<FenceResult>();
        using var killed = cancel.Register(() => scheduler.After(
            TimeSpan.Zero, () => ended.TrySetResult(new FenceResult(false, "cancelled", "", now.Delay))));
        _ = Switch(request, now, ended, cancel);
        var result = await ended.Task;
        if (isCut)
        {
            power.FencingEnds(host, request, result);
        }

        return result;
    }

    private async Task Switch(
        FenceRequest request, FencingFaults now, TaskCompletionSource<FenceResult> ended, CancellationToken cancel)
    {
        var fails = random.Next(100) < now.FailPercent || now.IsDead;
        var cutsAllTheSame = random.Next(3) == 0 && !now.IsDead;
        await scheduler.Delay(TimeSpan.FromMilliseconds(50 + random.Next(100)) + now.Delay, CancellationToken.None);
        var isGone = cancel.IsCancellationRequested;
        if (request.Action is "off" or "reboot" && (!isGone || now.IgnoresCancellation) && (!fails || cutsAllTheSame))
        {
            power.Cut(host, request);
        }
        else if (request.Action == "on" && !isGone && !fails)
        {
            power.On(request.Target);
        }

        await scheduler.Delay(now.LateReport * random.NextDouble(), CancellationToken.None);
        if (!cancel.IsCancellationRequested)
        {
            var error = now.IsDead ? "the device is not responding" : "the relay is stuck";
            ended.SetResult(new FenceResult(!fails, fails ? error : "", "", now.Delay));
        }
    }

    // The agent runs on this host, so it outlives the daemon but not the host's power.
    private async Task<FenceResult> RunOnDisks(FenceRequest request, FencingFaults now, CancellationToken cancel)
    {
        if (request.Action == "off")
        {
            power.FencingBegins(host, request);
        }
        else if (request.Action == "on")
        {
            power.UnfencingBegins(host, request);
        }

        var boot = power.BootOf(host);
        var fails = random.Next(100) < now.FailPercent;
        await scheduler.Delay(TimeSpan.FromMilliseconds(50 + random.Next(100)) + now.Delay, CancellationToken.None);
        var result = now.IsDead || power.BootOf(host) != boot
            ? new FenceResult(false, "the device is not responding", "", now.Delay)
            : power.UseDisks(host, request, fails) with { Took = now.Delay };
        await scheduler.Delay(now.LateReport * random.NextDouble(), CancellationToken.None);
        result = cancel.IsCancellationRequested ? new FenceResult(false, "cancelled", "", now.Delay) : result;
        if (request.Action == "off")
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

    void UnfencingBegins(string by, FenceRequest request);

    FenceResult UseDisks(string by, FenceRequest request, bool isInterrupted);

    /// <summary>Returns the number of the host's current boot, or 0 if it is off.</summary>
    int BootOf(string host);

    void On(string target);

    bool IsOn(string target);

    void FencingEnds(string by, FenceRequest request, FenceResult result);
}
