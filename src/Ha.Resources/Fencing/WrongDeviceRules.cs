using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Resources.Fencing;

/// <summary>One attempt to fence a node.</summary>
/// <param name="Devices">The devices, which must all succeed.</param>
/// <param name="MustBeOn">Those among them that must first report the node as on.</param>
public sealed record FencingAttempt(ValueList<Primitive> Devices, ValueList<Primitive> MustBeOn);

/// <summary>Decides what follows from a device that reports a running node as off. Pure functions.</summary>
/// <remarks>
/// <para>A level with a <see cref="WrongDevice"/> does not count. That includes a level with two power supplies, where
/// an outlet that is switched off looks the same as the outlet of another host. Such a level is tried last, and only if
/// the device then reports the node as on, as it does after a repair. A level that has reset another node is not
/// tried at all.</para>
/// <para>A device for a single hypervisor rightly reports "off" for a guest that runs on another one. A level that has
/// the other hypervisor too therefore still counts. With one level for each hypervisor, the guest may have moved since
/// the devices were last asked, so the fencing first looks for the hypervisor that runs it.</para>
/// </remarks>
public static class WrongDeviceRules
{
    /// <summary>True if the device may see only the guests that run on one hypervisor.</summary>
    public static bool IsHypervisor(Primitive device) =>
        device.Agent?.Type is "fence_virsh" or "fence_xvm" or "fence_virt";

    /// <summary>Returns the devices because of which a level could report success without stopping the node.</summary>
    /// <param name="level">The level's devices.</param>
    /// <param name="wrong">The IDs of the devices that are wrong about the node.</param>
    public static ValueList<Primitive> WrongIn(ValueList<Primitive> level, ValueList<string> wrong)
    {
        var hasGuest = level.Any(device => IsHypervisor(device) && !wrong.Contains(device.Id));
        return [.. level.Where(device => wrong.Contains(device.Id) && !(hasGuest && IsHypervisor(device)))];
    }

    /// <summary>True if the device's answer only means that the node is a guest on another hypervisor, whose device can
    /// fence it.</summary>
    public static bool IsGuestElsewhere(Configuration configuration, WrongDevice record) =>
        FencingDevices.All(configuration).Any(device => device.Id == record.Device && IsHypervisor(device))
        && FencingDevices.Attempts(configuration, record.Target).Any(level => level.Any(IsHypervisor));

    /// <summary>True while the record's device is one of its node's power switches, which are the only devices that are
    /// asked again.</summary>
    public static bool IsCurrent(Configuration configuration, WrongDevice record) =>
        configuration.Nodes.Any(node => node.Name == record.Target) && record.HasSameOutlet(configuration)
        && PowerSwitches.LevelsOf(configuration, record.Target, [])
            .Any(level => level.Any(device => device.Id == record.Device));

    /// <summary>Returns the attempts to switch a node off or to reboot it, in order.</summary>
    public static ValueList<FencingAttempt> AttemptsFor(Configuration configuration, string target)
    {
        var wrong = WrongDevice.About(configuration, target);
        var levels = FencingDevices.ConfiguredAttempts(configuration, target).Where(level =>
            wrong.IsEmpty || !level.Any(device => WrongDevice.IsMiswired(configuration, device.Id, target))).ToList();
        var searched = levels.Where(level => level.Count(IsHypervisor) == 1).ToList() is [_, _, ..] several
            ? several : [];
        List<FencingAttempt> attempts = [], last = [];
        foreach (var level in levels)
        {
            if (searched.Count > 0 && level == searched[0])
            {
                attempts.AddRange(searched.Select(one => new FencingAttempt(
                    one, [.. one.Where(device => IsHypervisor(device) || wrong.Contains(device.Id))])));
            }

            if (WrongIn(level, wrong) is not { IsEmpty: false } doubted)
            {
                attempts.Add(new FencingAttempt(level, []));
            }
            else if (!searched.Contains(level))
            {
                last.Add(new FencingAttempt(level, doubted));
            }
        }

        return [.. attempts, .. last];
    }

    /// <summary>Returns the attempts for a node that is known to run. A hypervisor that reports it as off has lost it
    /// to a migration, and a reboot there would start a second copy on the same disks.</summary>
    public static ValueList<FencingAttempt> ForRunningGuest(ValueList<FencingAttempt> attempts) =>
    [
        .. attempts.DistinctBy(one => one.Devices).Select(one =>
            one.Devices.Where(IsHypervisor).ToList() is [var only]
                ? one with { MustBeOn = [.. one.MustBeOn.Append(only).Distinct()] } : one),
    ];
}
