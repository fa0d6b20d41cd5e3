using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>One call of a fence device.</summary>
/// <param name="Device">The fence device.</param>
/// <param name="Action">The action: reboot, off, on or status.</param>
/// <param name="Attempt">The index of the fencing level, or of the alternative device, that the step belongs
/// to.</param>
/// <param name="MayFail">True if a failure does not fail the level, as when power is restored after a successful
/// off.</param>
/// <param name="WithFullTimeout">For a status query with the short timeout, the device for repeating it.</param>
public sealed record FencingStep(
    Primitive Device, string Action, int Attempt, bool MayFail, Primitive? WithFullTimeout = null)
{
    /// <summary>See <see cref="FenceRequest.IsForReboot"/>.</summary>
    public bool IsForReboot { get; init; }
}

/// <summary>The progress of one fencing request.</summary>
/// <param name="Target">The node to fence.</param>
/// <param name="Steps">The steps of all levels. Invariant: they are sorted by level.</param>
/// <param name="At">The index of the current step. Invariant: it never decreases, and it is a valid index unless there
/// are no steps.</param>
/// <param name="Tries">The number of times that the current step has failed.</param>
/// <param name="Errors">The errors so far.</param>
public sealed record FencingProgress(
    string Target, ValueList<FencingStep> Steps, int At, int Tries, ValueList<string> Errors);

/// <summary>What the fencer does next.</summary>
public closed record FencingNext
{
    /// <summary>Run this step.</summary>
    public sealed record Do(FencingStep Step, FencingProgress Progress) : FencingNext;

    /// <summary>The target is fenced, by the listed devices.</summary>
    public sealed record Succeeded(string Devices) : FencingNext;

    /// <summary>All levels have failed.</summary>
    public sealed record Failed(string Error) : FencingNext;
}

/// <summary>Steps through the fencing topology of a target: levels, devices and retries. Pure functions.</summary>
/// <remarks>
/// <para>A level succeeds only if all its devices succeed. A node with redundant power supplies keeps running if only
/// one is cut, and its resources would then be started twice.</para>
/// <para>A reboot with several devices first turns all of them off and then all of them on. Rebooting them one after
/// another would never cut the power completely.</para>
/// <para>A host that is off already is rebooted with "off" alone. That returns at once, whereas "reboot" also waits for
/// the power to come on. <see cref="LeftOff"/> names the devices to switch on afterwards. The level that has found it
/// off comes first, because fence_kdump, for example, would wait in vain.</para>
/// <para>A failure to turn the power back on does not fail the level, because the node is already fenced.</para>
/// <para>Storage devices come first in their level, and are only turned off. The target must unfence itself; see
/// <see cref="UnfencingRules"/>.</para>
/// <para>A device is retried until its retries or its timeout are used up, and then the next level is tried, so one
/// broken device does not block a failover.</para>
/// <para>Where <see cref="WrongDeviceRules"/> doubt a device's "off", its level begins with a status query, and fails
/// unless the answer is "on". Once a hypervisor has reported the guest as on, no other hypervisor is tried, because it
/// would report success for a guest that it does not run. The query has a short timeout, so that a device that is down
/// delays the other queries only briefly. A device that needs longer is asked again after them.</para>
/// <para>If no level succeeds, or no device can reach the target, the request fails. Fencing is never assumed to have
/// worked.</para>
/// </remarks>
public static class FencingMachine
{
    private const string Status = "status";
    private const string StatusTimeout = "pcmk_status_timeout";

    /// <summary>Returns the steps that fence a target. A reboot with several devices in one level becomes all off, then
    /// all on.</summary>
    /// <param name="configuration">The configuration with the devices and levels.</param>
    /// <param name="target">The node to fence.</param>
    /// <param name="action">The action: reboot, off or on.</param>
    /// <param name="forbidden">The devices that this node may not use. Levels that contain one are skipped.</param>
    /// <param name="offBy">The devices that report the target as powered off, joined with "+".</param>
    /// <param name="isRunning">True if the target is known to run, as in a test.</param>
    /// <param name="splits">True to reboot with "off" alone also a host that may be on.</param>
    public static FencingProgress Plan(
        Configuration configuration, string target, string action, ValueList<string> forbidden = default,
        string offBy = "", bool isRunning = false, bool splits = false)
    {
        var steps = new List<FencingStep>();
        var all = WrongDeviceRules.AttemptsFor(configuration, target);
        var attempts = (isRunning ? WrongDeviceRules.ForRunningGuest(all) : all)
            .Where(one => action != "on" || one.MustBeOn.IsEmpty)
            .OrderBy(one => !one.Devices.Any(device => offBy.Split('+').Contains(device.Id)));
        foreach (var (attempt, (devices, mustBeOn)) in attempts.Index())
        {
            if (devices.Any(device => forbidden.Contains(device.Id)))
            {
                continue;
            }

            steps.AddRange(mustBeOn.Select(one => QueryOf(one, attempt)));
            var others = devices.Where(device => !StorageFencing.IsDevice(device)).ToList();
            if (others.Count < devices.Count && action == "on")
            {
                others.RemoveAll(FencingDevices.IsWatchdog);
            }
            else
            {
                steps.AddRange(devices.Where(StorageFencing.IsDevice)
                    .Select(device => new FencingStep(device, "off", attempt, MayFail: false)));
            }

            if (action == "reboot" && others.TrueForAll(device => MaySplitReboot(device, offBy)))
            {
                steps.AddRange(others.Select(device => new FencingStep(device, "off", attempt, MayFail: false)));
            }
            else if (action == "reboot" && splits && others is [var only] && IsPlainSwitch(only))
            {
                steps.Add(new FencingStep(only, "off", attempt, MayFail: false) { IsForReboot = true });
            }
            else if (others.Count > 1 && action == "reboot")
            {
                steps.AddRange(others.Select(device => new FencingStep(device, "off", attempt, MayFail: false)));
                steps.AddRange(others.Select(device => new FencingStep(device, "on", attempt, MayFail: true)));
            }
            else
            {
                steps.AddRange(others.Select(device => new FencingStep(device, action, attempt, MayFail: false)));
            }
        }

        return new FencingProgress(target, steps.ToValueList(), 0, 0, []);
    }

    /// <summary>Like <see cref="Plan"/>, for fencing that must precede a new epoch. Watchdog devices are excluded,
    /// because each side of a partition would assume that the other had lost quorum and reset itself.</summary>
    public static FencingProgress PlanForEpoch(
        Configuration configuration, string target, string action, ValueList<string> forbidden, string offBy = "",
        bool splits = false)
    {
        var watchdogs = FencingDevices.ConfiguredAttempts(configuration, target).SelectMany(devices => devices)
            .Where(FencingDevices.IsWatchdog).Select(device => device.Id);
        return Plan(configuration, target, action, forbidden.AddRange(watchdogs), offBy, splits: splits);
    }

    // A query gets one try and no delay. A configured pcmk_status_timeout replaces both of its timeouts.
    private static FencingStep QueryOf(Primitive device, int attempt)
    {
        var once = FencingDevices.ParametersOf(device).Remove("pcmk_delay_base").Remove("pcmk_delay_max")
            .SetItem("pcmk_status_retries", "1");
        if (once.ContainsKey(StatusTimeout))
        {
            return new(WithParameters(device, once), Status, attempt, MayFail: false);
        }

        var brief = once.SetItem(StatusTimeout, $"{(long)PowerStatusRules.QueryTimeout.TotalMilliseconds}ms");
        return new(WithParameters(device, brief), Status, attempt, MayFail: false, WithParameters(device, once));
    }

    private static Primitive WithParameters(Primitive device, ValueMap<string> values) => device with
    {
        Parameters = [AttributeSet.Of("query", [.. values.Select(pair => new NameValue(pair.Key, pair.Value))])],
    };

    /// <summary>Returns the power switches that a reboot may have left off when it ended at its current step.</summary>
    /// <param name="progress">The progress.</param>
    /// <param name="isFinished">True if the current step has succeeded, and false if its result is unknown.</param>
    public static ValueList<Primitive> LeftOff(FencingProgress progress, bool isFinished)
    {
        var begun = progress.Steps.Take(progress.At + 1)
            .Where(step => step.Attempt == progress.Steps[progress.At].Attempt && step.Action != Status).ToList();
        var finished = isFinished ? begun : begun.SkipLast(1);
        return begun.Where(step => step.Action != "on").Select(step => step.Device)
            .Except(finished.Where(step => step.Action != "off").Select(step => step.Device))
            .Where(device => PowerSwitches.Includes(device) && !HasOwnReboot(device))
            .ToValueList();
    }

    /// <summary>True if the current step takes the last power from the target.</summary>
    public static bool CutsPower(FencingProgress progress) =>
        progress.Steps[progress.At] is { Action: "off" or "reboot" } current && PowerSwitches.Includes(current.Device)
        && progress.Steps.Skip(progress.At + 1).All(later => later.Attempt != current.Attempt || later.Action == "on");

    private static bool MaySplitReboot(Primitive device, string offBy) =>
        offBy.Split('+').Contains(device.Id) && !HasOwnReboot(device);

    private static bool IsPlainSwitch(Primitive device) => PowerSwitches.Includes(device) && !HasOwnReboot(device)
        && !"cycle".Equals(device.Parameters.EffectiveValue("method"), StringComparison.OrdinalIgnoreCase);

    // The administrator has chosen what a reboot does, for example that the host stays off.
    private static bool HasOwnReboot(Primitive device) =>
        FencingDevices.AgentAction("reboot", FencingDevices.ParametersOf(device)) != "reboot";

    /// <summary>Returns the first step, or a failure if there are no steps.</summary>
    public static FencingNext Begin(FencingProgress progress) => progress.Steps.IsEmpty
        ? new FencingNext.Failed($"the node that was to perform the fencing has no usable fence device for {progress.Target}")
        : new FencingNext.Do(progress.Steps[0], progress);

    /// <summary>Returns what follows the result of the current step.</summary>
    /// <param name="progress">The progress so far.</param>
    /// <param name="succeeded">True if the device reported success.</param>
    /// <param name="text">The device's error message, or its answer to a status query.</param>
    /// <param name="isTimeOver">True if the device's timeout, which all its retries share, is used up.</param>
    public static FencingNext After(FencingProgress progress, bool succeeded, string text, bool isTimeOver = false)
    {
        var step = progress.Steps[progress.At];
        if (!succeeded && !step.MayFail)
        {
            return AfterFailure(isTimeOver ? WithRepeatedQuery(progress, step) : progress, step, text, isTimeOver);
        }

        if (step.Action == Status && text == FenceResult.Off)
        {
            return AfterFailure(progress, step, WhyOffIsRefused(step.Device, progress.Target), isTimeOver: true);
        }

        if (step.Action == Status && WrongDeviceRules.IsHypervisor(step.Device))
        {
            progress = WithoutOtherHypervisors(progress, step.Attempt);
        }

        var next = progress.At + 1;
        return next < progress.Steps.Count && progress.Steps[next].Attempt == step.Attempt
            ? Go(progress with { At = next, Tries = 0 })
            : new FencingNext.Succeeded(string.Join(
                '+', progress.Steps.Where(done => done.Attempt == step.Attempt).Select(done => done.Device.Id)
                    .Distinct(StringComparer.Ordinal)));
    }

    private static string WhyOffIsRefused(Primitive device, string target) => WrongDeviceRules.IsHypervisor(device)
        ? $"{target} does not run on this hypervisor, but may run on another"
        : $"its answer that {target} is off is not accepted, because it gave the same answer while {target} was running";

    private static FencingProgress WithoutOtherHypervisors(FencingProgress progress, int attempt)
    {
        var others = progress.Steps.Where(step => step.Attempt > attempt && WrongDeviceRules.IsHypervisor(step.Device))
            .Select(step => step.Attempt).ToHashSet();
        return progress with { Steps = [.. progress.Steps.Where(step => !others.Contains(step.Attempt))] };
    }

    // Repeats the level of a query that has run out of its short timeout, unless the device is used later anyway. That
    // comes before the next level without a query, where another hypervisor could report success for this one's guest.
    private static FencingProgress WithRepeatedQuery(FencingProgress progress, FencingStep query)
    {
        var later = progress.Steps.Where(step => step.Attempt > query.Attempt).ToList();
        if (query.WithFullTimeout is null || later.Exists(step => step.Device.Id == query.Device.Id))
        {
            return progress;
        }

        var lastQueried = later.GroupBy(step => step.Attempt)
            .TakeWhile(level => level.Any(step => step.WithFullTimeout is not null))
            .Select(level => level.Key).LastOrDefault(query.Attempt);
        var before = progress.Steps.Where(step => step.Attempt <= lastQueried);
        var repeated = progress.Steps.Where(step => step.Attempt == query.Attempt).Select(step =>
            new FencingStep(step.WithFullTimeout ?? step.Device, step.Action, lastQueried + 1, step.MayFail));
        var after = later.Where(step => step.Attempt > lastQueried)
            .Select(step => step with { Attempt = step.Attempt + 1 });
        return progress with { Steps = [.. before, .. repeated, .. after] };
    }

    private static FencingNext AfterFailure(
        FencingProgress progress, FencingStep step, string text, bool isTimeOver)
    {
        var tries = progress.Tries + 1;
        var errors = progress.Errors.Add($"{step.Device.Id}: {text}");
        if (!isTimeOver && tries < FencingDevices.RetriesOf(step.Action, FencingDevices.ParametersOf(step.Device)))
        {
            return Go(progress with { Tries = tries, Errors = errors });
        }

        for (var next = progress.At + 1; next < progress.Steps.Count; next++)
        {
            if (progress.Steps[next].Attempt > step.Attempt)
            {
                return Go(progress with { At = next, Tries = 0, Errors = errors });
            }
        }

        return new FencingNext.Failed(string.Join("; ", errors.Distinct(StringComparer.Ordinal)));
    }

    private static FencingNext.Do Go(FencingProgress progress) => new(progress.Steps[progress.At], progress);
}
