using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Fencing;

namespace Ha.Health.Sources;

/// <summary>Fencing that has failed, or would fail.</summary>
internal static class FencingConditions
{
    public static readonly ConditionKind Failed = new(
        "fencing-failed", Severity.Warning, "A node could not be fenced, so its resources cannot fail over.",
        "Repair the fence device. If you have verified that the node is off, confirm that.");

    public static readonly ConditionKind RequestFailed = new(
        "fence-request-failed", Severity.Warning, "A requested fencing of a running node has failed, so a failover may fail too.",
        "Repair the fence device, and fence the node again. A restart of ha on that node also ends the warning.");

    public static readonly ConditionKind NoWatchdog = new(
        "watchdog-missing", Severity.Warning, "A node has neither a fence device nor a working watchdog.",
        "Run `ha check` on that node.");

    public static readonly ConditionKind UnprovenWatchdog = new(
        "watchdog-unproven", Severity.Info, "The cluster relies on a watchdog that has not been seen to reset its host.",
        "Run `ha test cluster`.");

    public static readonly ConditionKind NoDevice = new(
        "fence-device-missing", Severity.Warning, "No device can fence a node.",
        "Add the node to a device's targets.");

    public static readonly ConditionKind Wrong = new(
        "fence-device-wrong", Severity.Warning, "A device has reported a running node as off, and is not trusted.",
        "Correct its address or plug, and run `ha fence test`.");

    public static readonly ConditionKind Unreadable = new(
        "fence-status-failed", Severity.Warning, "A device cannot read a node's power status, so it may not fence that node.",
        "Run `ha fence test` on the node that has asked.");

    public static readonly ConditionKind GuestElsewhere = new(
        "guest-on-other-hypervisor", Severity.Info, "A node does not run on the hypervisor of one of its fence devices.",
        "Nothing, if the guest was migrated.");

    public static readonly ConditionKind Sbd = new(
        "sbd-failed", Severity.Warning, "sbd could not reset a node, which therefore starts no resources.",
        "Run `ha check` on that node.");

    public static readonly ConditionKind NotUnfenced = new(
        "node-not-unfenced", Severity.Warning, "A node has no access to the shared storage, and starts no resources.",
        "Run `ha fence test` on that node.");

    public static readonly ConditionKind AboutToReset = new(
        "node-about-to-reset", Severity.Warning, "A slow fence device may still reset a node that has rejoined.",
        "Wait. If it happens often, check the device's speed.");

    /// <summary>Returns the failed fencing of nodes that have not returned.</summary>
    public static IEnumerable<Condition> Failures(HealthInput input) =>
        from failed in HealthRules.FailedFencing(input.View, input.Plan)
        let error = StoreConditions.WhyNotFenced(input.Cib.Configuration, failed.Target) ?? failed.Error
        select Failed.Of(failed.Target, $"Fencing of {failed.Target} failed: {error}", Advice(input, failed.Target));

    /// <summary>Returns what would keep a node from being fenced or unfenced.</summary>
    public static IEnumerable<Condition> Readiness(HealthInput input) =>
    [
        .. from node in input.Plan.Nodes
           where node is { IsOnline: true, IsUnclean: false } && LacksWatchdog(input.Cib, node.Name)
           select NoWatchdog.Of(
               node.Name,
               $"{node.Name} cannot be fenced. It has no fence device and has not reported a working watchdog. If it fails, no resource fails over until you confirm that it is powered off.",
               $"ha check  (on {node.Name})"),
        .. from failed in HealthRules.FailedRequests(input.Cib, input.Plan)
           select RequestFailed.Of(
               failed.Target, $"The last attempt to fence {failed.Target} failed, so its resources may be unable to fail over: {failed.Error}",
               $"ha node fence {failed.Target}  (run this after you have repaired the device; it reboots {failed.Target})"),
        .. Unproven(input.Cib),
        .. Uncovered(input.Cib),
        .. from record in WrongDevice.AllOf(input.Cib.Configuration)
           where input.Cib.Configuration.IsFencingEnabled && WrongDeviceRules.IsCurrent(input.Cib.Configuration, record)
           select OfWrongDevice(input.Cib.Configuration, record) with { Part = record.Target },
        .. UnreadableStatuses(input.Cib),
        .. input.Cib.Status.Nodes.Where(state => state.IsMember == true)
            .SelectMany(state => Reported(input.Cib, state)),
        .. from reset in LateFencing.ImminentResets(input.Cib.Status)
           let target = reset.Target
           where input.Cib.Status.Find(target) is { IsMember: true }
           select AboutToReset.Of(
               target,
               $"{target} has rejoined, but a fence agent that {reset.Executor} started earlier may still reset {target}. No resource starts on {target} until that risk has passed.",
               "ha fence history"),
    ];

    private static string Advice(HealthInput input, string target)
    {
        if (NodeExplanations.IsInMinority(input.View))
        {
            return "";
        }

        return input.Cib.Status.Find(target) is { Expected: "down" } && !HealthRules.IsLost(input.Plan, target)
            ? $"{target} has shut down cleanly, so it needs no fencing now. 'ha fence history' shows when the attempt was made."
            : $"Power off {target}, verify that it is off, then run 'ha node confirm-off {target}'.";
    }

    // True if the node's only fencing method is its own watchdog, and it has not published that the watchdog works.
    private static bool LacksWatchdog(Cib cib, string node) => WatchdogPromise.IsUsable(cib.Configuration)
        && (!StoreWitness.IsOn(cib.Configuration) || StoreInUse.Of(cib.Configuration) is not null)
        && cib.Status.Find(node) is { Join: "member" } state && WatchdogPromise.Of(state) is null
        && FencingDevices.Attempts(cib.Configuration, node).All(devices => devices.Any(FencingDevices.IsWatchdog));

    // A node that is down has no attributes, so it is named only while it runs.
    private static IEnumerable<Condition> Unproven(Cib cib) =>
        from state in WatchdogPromise.IsUsable(cib.Configuration) ? cib.Status.Nodes : []
        let driver = WatchdogProof.DriverOf(state)
        where driver is not null && WatchdogPromise.Of(state) is not null && !WatchdogProof.Covers(cib, state)
            && FencingDevices.Attempts(cib.Configuration, state.Name).Any(level => level.Any(FencingDevices.IsWatchdog))
        select UnprovenWatchdog.Of(
            state.Name,
            $"Watchdog fencing of {state.Name} is unproven, because its watchdog ({driver}) has not been seen to reset it. If that does not work, a service can run twice.",
            "ha test cluster");

    private static Condition OfWrongDevice(Configuration configuration, WrongDevice record)
    {
        var (device, target, _) = record;
        if (WrongDeviceRules.IsGuestElsewhere(configuration, record))
        {
            return GuestElsewhere.Of(device, $"{target} does not run on the hypervisor of the fence device {device}, so the cluster relies on another hypervisor's device to fence it.");
        }

        var effect = FencingDevices.Attempts(configuration, target).IsEmpty
            ? $"No other device can fence {target}. If it fails, no resource fails over until you confirm that it is powered off."
            : $"The cluster fences {target} with its other devices.";
        if (record.ResetsOther)
        {
            return Wrong.Of(
                device, $"The fence device {device} reset another node when it was to fence {target}, so it is not used for {target}. {effect}",
                $"Correct the device's address or plug for each node. If you change only cables, run 'ha cleanup {device}'. Then repeat 'ha test cluster'.");
        }

        return Wrong.Of(
            device, $"The fence device {device} reported {target} as powered off while it was running, so its answer is not accepted. {effect}",
            $"Correct the device's address or its plug for {target}, then run 'ha fence test'.");
    }

    // A device whose monitor fails too has a condition already.
    private static IEnumerable<Condition> UnreadableStatuses(Cib cib) =>
        from record in UnreadableStatus.AllOf(cib.Configuration)
        where PowerSwitches.IsAsked(cib.Configuration, record.Device, record.Target)
            && FailCounts.Of(cib).All(one => one.Resource != record.Device)
        select Unreadable.Of(
            record.Device,
            $"The fence device {record.Device} may be unable to fence {record.Target}, because {record.Asker} cannot read that host's power status from it: {record.Error}",
            $"ha fence test  (on {record.Asker})") with
        { Part = record.Target };

    private static IEnumerable<Condition> Uncovered(Cib cib)
    {
        if (cib.Configuration is { IsFencingEnabled: true, Nodes.Count: > 1, Resources.IsEmpty: false }
            && Witnesses.OtherNodes(cib.Configuration).Select(node => node.Name)
                .Where(name => FencingDevices.ConfiguredAttempts(cib.Configuration, name).IsEmpty).ToList()
                is [_, ..] uncovered)
        {
            var isWatchdogOff = WatchdogPromise.ConfiguredTimeout(cib.Configuration) is not null
                && !WatchdogPromise.ToleratesOneFailure(WatchdogPromise.VotesOf(cib));
            yield return NoDevice.Of(
                "",
                $"No fence device covers {string.Join(", ", uncovered)}. If such a node fails, no resource fails over until you confirm that it is powered off."
                    + (isWatchdogOff ? " Watchdog fencing is off, because the votes are distributed so that the failure of one node can cost quorum." : ""),
                "ha fence targets");
        }
    }

    private static IEnumerable<Condition> Reported(Cib cib, NodeState state)
    {
        if (SbdReport.ProblemOf(state) is { } problem)
        {
            yield return Sbd.Of(
                state.Name,
                $"{state.Name} starts no resources and cannot be fenced by fence_sbd, because {problem} on that node.",
                $"ha check  (on {state.Name})");
        }

        if (UnfencingReport.Of(cib, state.Name) is { Problem.Length: > 0 } report)
        {
            yield return NotUnfenced.Of(
                state.Name,
                report.State == UnfencingState.CutOff
                    ? $"{state.Name} cannot write to the shared storage, because {report.Problem}. It will be unfenced (given access again) once its resources have stopped."
                    : $"{state.Name} is not unfenced (has not been given access to the shared storage) and starts no resources. Unfencing has not succeeded on {state.Name}, because {report.Problem}.",
                $"ha fence test  (run on {state.Name} to check its access to the storage; the test fences no node)");
        }
    }
}
