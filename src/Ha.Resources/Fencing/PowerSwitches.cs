using Ha.InformationBase.Model;

namespace Ha.Resources.Fencing;

/// <summary>Selects the fence devices whose status is the power of a host. For other devices it is a reservation key,
/// an SBD slot or a switch port. <see cref="FenceAgents"/> also checks each agent's metadata.</summary>
public static class PowerSwitches
{
    // These count a guest as off that they cannot find, or whose hypervisor is offline. fence_kdump only listens.
    private static readonly string[] s_unreliableAgents = ["fence_zvmip", "fence_skalar", "fence_kdump"];

    private static readonly string[] s_unreliableParameters =
        ["missing_as_off", "missing-as-off", "network_fencing", "network-fencing"];

    /// <summary>Returns true unless the configuration shows that the device does not read and switch power.</summary>
    public static bool Includes(Primitive device)
    {
        if (FencingDevices.IsWatchdog(device) || FencingDevices.IsSbd(device) || StorageFencing.IsDevice(device))
        {
            return false;
        }

        var agent = device.Agent!.Type;
        return !StorageFencing.FabricAgents.Contains(agent) && !StorageFencing.NoOpAgents.Contains(agent)
            && !s_unreliableAgents.Contains(agent)
            && !s_unreliableParameters.Any(name => BooleanText.IsTrue(device.Parameters.EffectiveValue(name)));
    }

    /// <summary>True if the cluster checks a device's answer about a running node regularly.</summary>
    public static bool IsAsked(Configuration configuration, string deviceId, string target) =>
        configuration.IsFencingEnabled && configuration.Nodes.Any(node => node.Name == target)
        && LevelsOf(configuration, target, []).SelectMany(level => level)
            .Any(device => device.Id == deviceId && DeviceMonitor.Of(configuration, device) is not null);

    /// <summary>Returns the power switches of each fencing level that has any. A host may have two power supplies, so
    /// it is off only if all switches of one level say so.</summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="target">The node.</param>
    /// <param name="forbidden">The devices that the asking node may not use.</param>
    public static ValueList<ValueList<Primitive>> LevelsOf(
        Configuration configuration, string target, ValueList<string> forbidden) =>
        FencingDevices.ConfiguredAttempts(configuration, target)
            .Where(level => !level.Any(device => forbidden.Contains(device.Id)))
            .Select(level => level.Where(Includes).ToValueList())
            .Where(level => !level.IsEmpty)
            .ToValueList();
}
