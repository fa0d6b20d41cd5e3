using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>Decides which node completes a reboot that has left a host off, and whether it still should. Pure
/// functions.</summary>
public static class PowerOnRules
{
    // After that, an administrator may be working on the host, and must not be surprised by its power.
    private const long ExpirySeconds = 600;

    /// <summary>Returns the node that switches the host on: the one that switched it off, or else the first member that
    /// may use the devices. If none may, the coordinator removes the record.</summary>
    public static string ExecutorOf(Cib cib, EpochState.Active epoch, PendingPowerOn pending, long now)
    {
        if (epoch.Members.Contains(pending.Executor))
        {
            return pending.Executor;
        }

        return epoch.Members.FirstOrDefault(node => !DevicesFor(cib, node, pending, now).IsEmpty) ?? epoch.Coordinator;
    }

    /// <summary>Returns the record's devices that are still configured, and that a node may use.</summary>
    public static ValueList<Primitive> DevicesFor(Cib cib, string node, PendingPowerOn pending, long now)
    {
        if (Witnesses.Contains(cib.Configuration, node))
        {
            return [];
        }

        var ids = pending.Devices.Split('+');
        return PowerSwitches.LevelsOf(cib.Configuration, pending.Target, FencingFacts.ForbiddenDevices(cib, node, now))
            .SelectMany(level => level).Where(device => ids.Contains(device.Id)).Distinct().ToValueList();
    }

    /// <summary>Returns true if the host's only power supply is evidently on.</summary>
    public static bool IsOn(ReplicaView view, PendingPowerOn pending) =>
        pending.HasOneSupply && PowerStatusRules.IsRunning(view, pending.Target);

    /// <summary>Returns true if the host has since been switched off on purpose or confirmed to be off.</summary>
    public static bool IsMeantToBeOff(Cib cib, PendingPowerOn pending) => cib.Status.Fencing.Any(record =>
        record is { Action: "off", State: FencingState.Succeeded }
        && record.Target == pending.Target && record.CompletedAt >= pending.RequestedAt);

    /// <summary>Returns true if it is too late to take over the record from a daemon that has stopped.</summary>
    public static bool IsExpired(PendingPowerOn pending, long now) => now > pending.DueAt + ExpirySeconds;

    /// <summary>Returns true if another node may be fencing the host. That fencing must not find one power supply on
    /// again while it switches off the other.</summary>
    public static bool MayBeFencedElsewhere(ReplicaView view, string target) => !view.IsActive
        || view.Cib.Status.Fencing.Any(record => record.Target == target && record.State == FencingState.Pending);
}
