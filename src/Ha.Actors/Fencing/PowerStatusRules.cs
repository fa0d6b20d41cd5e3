using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>What a node has learned from the power switches of one other node.</summary>
/// <param name="Levels">The switches of each fencing level. The record is discarded when they change.</param>
public sealed record PowerRecord(ValueList<ValueList<Primitive>> Levels)
{
    /// <summary>The devices that reported "on" while the target was a member.</summary>
    public ValueList<string> Trusted { get; init; } = [];

    /// <summary>The devices whose last answer was "off" although the target seemed to be a member. It may just have
    /// failed.</summary>
    public ValueList<string> Doubted { get; init; } = [];

    /// <summary>The devices that reported "off" twice in a row while the target was a member.</summary>
    public ValueList<string> Wrong { get; init; } = [];

    /// <summary>The devices whose last verification has failed.</summary>
    public ValueList<string> Failed { get; init; } = [];

    /// <summary>The settings of the devices whose monitor is not turned off. No others are verified.</summary>
    public ValueMap<DeviceMonitor> Monitors { get; init; }

    /// <summary>How long each device took for its last answer about the running target.</summary>
    public ValueMap<TimeSpan> Took { get; init; }

    /// <summary>The devices that the CIB has as a <see cref="WrongDevice"/>, whichever node found them.</summary>
    public ValueList<string> Stored { get; init; } = [];

    /// <summary>The target's incarnation when the devices were last verified.</summary>
    public string Incarnation { get; init; } = "";

    /// <summary>The time of each device's next verification. One without a time is due.</summary>
    public ValueMap<TimeSpan> VerifyAt { get; init; }

    /// <summary>The <see cref="Messaging.PeerSilence.SilentAfter"/> of the current silence, or null.</summary>
    public long? Silence { get; init; }

    /// <summary>The number of times that the devices were asked during this silence.</summary>
    public int Rounds { get; init; }

    /// <summary>The time at which to ask again during this silence; null for never.</summary>
    public TimeSpan? AskAt { get; init; }

    /// <summary>The times of the latest queries, oldest first.</summary>
    public ValueList<TimeSpan> AskedAt { get; init; } = [];
}

/// <summary>Decides who asks fence devices for a node's power status, when, and whether to believe them. Pure
/// functions.</summary>
/// <remarks>
/// <para>A device is believed only if it has reported "on" while the node was a member. It is verified again
/// after each silence, and as its <see cref="DeviceMonitor"/> says. A device that keeps reporting "off" for a member is
/// stored as a <see cref="WrongDevice"/>, and one that keeps failing as an <see cref="UnreadableStatus"/>.</para>
/// <para>fence_virsh and fence_xvm report "off" for a guest that runs on another hypervisor, and a guest can migrate at
/// any time. They are therefore asked together, and a single one never ends the wait for a silent node.</para>
/// <para>A BMC may have only four sessions, and the fencing needs one. One node therefore asks about each target, at
/// most three times in a silence, and less often about a node that keeps falling silent.</para>
/// </remarks>
public static class PowerStatusRules
{
    /// <summary>The least timeout of a query about a silent node. It is short, so that the next fencing level is asked
    /// if a BMC has lost power together with its host.</summary>
    public static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(5);

    private const int MaxRounds = 3;
    private const int MaxQueriesPerWindow = 12;

    private static readonly TimeSpan s_window = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_firstPause = TimeSpan.FromSeconds(1);

    // The monitor operation shows sooner that a device is down, and a PDU is asked once for each of its nodes.
    private static readonly TimeSpan s_shortestInterval = TimeSpan.FromMinutes(5);

    // A BMC frees the session of an agent that timed out after about a minute.
    private static readonly TimeSpan s_verifyRetry = TimeSpan.FromMinutes(1);

    // Only a second failure is reported. Someone who has just changed a device is still watching.
    private static readonly TimeSpan s_firstRetry = TimeSpan.FromSeconds(10);

    // With a shorter detection time, the node counts as failed before most devices have answered.
    private static readonly TimeSpan s_shortestDetection = TimeSpan.FromSeconds(2);

    /// <summary>Returns the nodes that could ask about the target, in order of precedence. The first one that may use a
    /// power switch does.</summary>
    public static IEnumerable<string> Observers(ReplicaView view, string target) => view.LinkMembers
        .Where(node => node != target && IsRunning(view, node) && !Witnesses.Contains(view.Cib.Configuration, node));

    /// <summary>Returns true if the node has joined and is sending heartbeats.</summary>
    public static bool IsRunning(ReplicaView view, string node) => view.LinkMembers.Contains(node)
        && view.Cib.Status.Find(node) is { IsProcessUp: true, Join: "member" }
        && view.SilenceOf(node) is { SilentAfter: null, ReportedOffBy: "" };

    /// <summary>Returns true if the answer "off" could speed up a failover. In a pause of the whole network every node
    /// is in a minority, and none asks.</summary>
    public static bool IsWorthAsking(ReplicaView view, string target)
    {
        var configuration = view.Cib.Configuration;
        if (view.DetectionTime < s_shortestDetection || view.Cib.Status.Find(target) is { Expected: "down" }
            || configuration.IsInMaintenance)
        {
            return false;
        }

        return configuration.Nodes.Where(node => node.Kind == NodeKind.Member)
            .Sum(node => IsRunning(view, node.Name) ? node.Votes : -node.Votes) >= 0;
    }

    /// <summary>Returns the record after the target has fallen silent, has returned or has joined again.</summary>
    public static PowerRecord Observe(PowerRecord record, ReplicaView view, string target, TimeSpan now)
    {
        if (view.SilenceOf(target).SilentAfter is var silence && silence != record.Silence)
        {
            // A silence also ends when the target counts as failed, which the membership shows a moment later.
            record = record with
            {
                Silence = silence,
                Rounds = 0,
                AskAt = silence is null ? null : now,
                VerifyAt = ValueMap<TimeSpan>.Of(
                    record.Monitors.Keys.Select(id => KeyValuePair.Create(id, now + s_firstPause))),
            };
        }

        // If another node has found a wrong device, this node may be the one that has to notice its repair.
        var stored = WrongDevice.About(view.Cib.Configuration, target);
        var isNews = stored.Except(record.Stored).Except(record.Wrong).Any();
        record = record with { Stored = stored, VerifyAt = isNews ? default : record.VerifyAt };
        var incarnation = view.Cib.Status.Find(target)?.Incarnation ?? "";
        return incarnation == record.Incarnation
            ? record : record with { Incarnation = incarnation, Doubted = [], VerifyAt = default };
    }

    /// <summary>Returns the earliest time for a query that is due at the given time. The first query of a silence may
    /// use the whole budget, and the others only half of it.</summary>
    public static TimeSpan AllowedAt(PowerRecord record, TimeSpan due)
    {
        var budget = record is { Silence: not null, Rounds: 0 } ? MaxQueriesPerWindow : MaxQueriesPerWindow / 2;
        var freeAt = record.AskedAt.Count < budget ? due : record.AskedAt[^budget] + s_window;
        return freeAt > due ? freeAt : due;
    }

    /// <summary>Returns the record after a round of queries has begun.</summary>
    public static PowerRecord Asked(PowerRecord record, TimeSpan now) => record with
    {
        AskedAt = record.AskedAt.Add(now).TakeLast(MaxQueriesPerWindow).ToValueList(),
        Rounds = record.Rounds + 1,
        AskAt = null,
        VerifyAt = DueDevices(record, now).Aggregate(record.VerifyAt, (times, device) => times.SetItem(
            device.Id, now + ((TimeSpan[])[record.Monitors[device.Id].Interval, s_shortestInterval]).Max())),
    };

    /// <summary>Returns the time of the next verification, or null if no device is verified.</summary>
    public static TimeSpan? NextVerification(PowerRecord record) =>
        record.Monitors.Keys.Min(id => (TimeSpan?)record.VerifyAt.GetValueOrDefault(id));

    /// <summary>Returns the devices whose verification is due.</summary>
    public static IEnumerable<Primitive> DueDevices(PowerRecord record, TimeSpan now) =>
        record.Levels.SelectMany(level => level).Distinct().Where(device =>
            record.Monitors.ContainsKey(device.Id) && record.VerifyAt.GetValueOrDefault(device.Id) <= now);

    /// <summary>Returns the settings for <see cref="PowerRecord.Monitors"/>.</summary>
    public static ValueMap<DeviceMonitor> MonitorsOf(Configuration configuration, PowerRecord record) =>
        ValueMap<DeviceMonitor>.Of(
            from device in record.Levels.SelectMany(level => level).Distinct()
            let monitor = DeviceMonitor.Of(configuration, device)
            where monitor is not null
            select KeyValuePair.Create(device.Id, monitor));

    /// <summary>Returns the timeout of a query about a node that does not respond. A slow device gets twice its usual
    /// time, because an agent that is killed leaves its session open.</summary>
    public static TimeSpan UrgentTimeout(PowerRecord? record, string device) =>
        ((TimeSpan[])[2 * (record?.Took.GetValueOrDefault(device) ?? default), QueryTimeout]).Max();

    /// <summary>Returns the record after a device has reported a silent target as on. A host that is shutting down
    /// loses its power a little later.</summary>
    public static PowerRecord StillOn(PowerRecord record, TimeSpan now) =>
        record with { AskAt = record.Rounds < MaxRounds ? now + (s_firstPause * record.Rounds) : null };

    /// <summary>Returns the record after a device was asked about a running target.</summary>
    /// <param name="record">The record.</param>
    /// <param name="device">The device.</param>
    /// <param name="result">Its answer.</param>
    /// <param name="noticedWithin">The time within which a target that has just failed is noticed.</param>
    /// <param name="now">The time on the monotonic clock.</param>
    public static PowerRecord Verified(
        PowerRecord record, string device, FenceResult result, TimeSpan noticedWithin, TimeSpan now)
    {
        ValueList<string> Without(ValueList<string> devices) => devices.Where(one => one != device).ToValueList();
        PowerRecord Again(TimeSpan pause) => record.VerifyAt.GetValueOrDefault(device) < now + pause
            ? record : record with { VerifyAt = record.VerifyAt.SetItem(device, now + pause) };

        if (!result.Succeeded)
        {
            var isNew = !record.Took.ContainsKey(device) && !record.Failed.Contains(device);
            return result.IsUnsupported ? record
                : Again(isNew ? s_firstRetry : s_verifyRetry) with { Failed = Without(record.Failed).Add(device) };
        }

        record = record with { Failed = Without(record.Failed), Took = record.Took.SetItem(device, result.Took) };
        if (!result.IsOff)
        {
            return record with
            {
                Trusted = Without(record.Trusted).Add(device),
                Doubted = Without(record.Doubted),
                Wrong = Without(record.Wrong),
            };
        }

        return record.Doubted.Contains(device)
            ? Again(s_verifyRetry) with { Trusted = Without(record.Trusted), Wrong = Without(record.Wrong).Add(device) }
            : Again(noticedWithin) with { Doubted = record.Doubted.Add(device) };
    }

    /// <summary>Returns the change that a verification calls for, or null. If it is lost, the next verification repeats
    /// it.</summary>
    /// <param name="configuration">The committed configuration.</param>
    /// <param name="record">The result of <see cref="Verified"/>.</param>
    /// <param name="asked">The device and its target.</param>
    /// <param name="result">The device's answer.</param>
    public static CibChange? ChangeAfter(
        Configuration configuration, PowerRecord record, WrongDevice asked, FenceResult result)
    {
        if (record.Stored.Contains(asked.Device))
        {
            return result is { Succeeded: true, IsOff: false }
                && !WrongDevice.IsMiswired(configuration, asked.Device, asked.Target)
                ? asked.Remove(configuration) : null;
        }

        return result.IsOff && record.Wrong.Contains(asked.Device) ? asked.Store() : null;
    }

    /// <summary>Returns the change that stores the second failed verification in a row, or that removes it; or
    /// null.</summary>
    /// <param name="view">The committed state.</param>
    /// <param name="before">The record before the verification.</param>
    /// <param name="failure">What to store.</param>
    /// <param name="result">The device's answer.</param>
    public static CibChange? FailureAfter(
        ReplicaView view, PowerRecord before, UnreadableStatus failure, FenceResult result)
    {
        var configuration = view.Cib.Configuration;
        var isStored = UnreadableStatus.AllOf(configuration)
            .Any(one => (one.Device, one.Target) == (failure.Device, failure.Target));
        if (result.Succeeded || result.IsUnsupported)
        {
            return isStored ? failure.Remove(configuration) : null;
        }

        return !isStored && before.Failed.Contains(failure.Device) && !IsFencingFailing(view) ? failure.Store() : null;
    }

    // A failed fencing is reported with the device's error, so an alert for each other node would only repeat it.
    private static bool IsFencingFailing(ReplicaView view) => view.Cib.Status.Fencing
        .Where(one => one.State != FencingState.Pending && !IsRunning(view, one.Target))
        .GroupBy(one => one.Target)
        .Any(ofNode => ofNode.Last().State == FencingState.Failed);

    /// <summary>Returns the changes that remove the records of devices and nodes that are gone.</summary>
    public static IEnumerable<CibChange> Removals(Configuration configuration) =>
    [
        .. from one in WrongDevice.AllOf(configuration)
           where !WrongDeviceRules.IsCurrent(configuration, one)
           select one.Remove(configuration),
        .. from one in UnreadableStatus.AllOf(configuration)
           where !PowerSwitches.IsAsked(configuration, one.Device, one.Target)
           select one.Remove(configuration),
        .. from one in PowerOffTime.AllOf(configuration)
           where configuration.Nodes.All(node => node.Name != one.Target)
           select one.Remove(configuration),
    ];

    /// <summary>Returns the changes with which the cleanup of a device clears what a test has found. New cables change
    /// no setting.</summary>
    public static IEnumerable<CibChange> RemovalsAfter(Configuration configuration, CibChange change) =>
        from one in change is CibChange.Cleanup ? WrongDevice.AllOf(configuration) : []
        where one.ResetsOther && one.Device == ((CibChange.Cleanup)change).ResourceId
        select one.Remove(configuration);

    /// <summary>Returns the levels whose answer may end the wait for a silent node.</summary>
    public static ValueList<ValueList<Primitive>> TrustedLevels(PowerRecord record) =>
    [
        .. from level in PlausibleLevels(record)
           let hypervisors = level.Where(WrongDeviceRules.IsHypervisor).ToList()
           where level.Except(hypervisors).All(device => record.Trusted.Contains(device.Id))
           where hypervisors is []
               || (hypervisors.Count > 1 && hypervisors.Exists(device => record.Trusted.Contains(device.Id)))
           select level,
    ];

    /// <summary>Returns the levels whose answer may end the delay of a fence race. The node that verified them may be
    /// in the other half, so it is enough that they are not known to be wrong.</summary>
    public static ValueList<ValueList<Primitive>> PlausibleLevels(PowerRecord record)
    {
        var hypervisors = record.Levels.SelectMany(level => level).Where(WrongDeviceRules.IsHypervisor).ToList();
        return
        [
            .. record.Levels
                .Select(level => level.Any(WrongDeviceRules.IsHypervisor) ? [.. hypervisors.Union(level)] : level)
                .Distinct()
                .Where(level => WrongDeviceRules.WrongIn(level, [.. record.Wrong, .. record.Stored]).IsEmpty),
        ];
    }
}
