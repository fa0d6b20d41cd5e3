using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Finds the fence devices whose success cannot mean that their target has stopped. It covers the certain
/// cases of HA2135 to HA2137, because a node cannot fail over without a device.</summary>
public static class FalseDevices
{
    private static readonly string[] s_harmlessActions =
        ["on", "status", "monitor", "list", "list-status", "metadata", "validate-all"];

    // Their address belongs to one machine.
    private static readonly string[] s_bmcAgents =
        ["fence_ipmilan", "fence_idrac", "fence_imm", "fence_ilo3", "fence_ilo4", "fence_ilo5", "fence_redfish"];

    private static readonly ResourceCache<HashSet<string>> s_sharingBmc = new(configuration =>
    [
        .. FencingChecks.WithSameAddress([.. DeviceTargets.Enabled(configuration)])
            .Where(pair => s_bmcAgents.Contains(pair.First.Agent!.Type))
            .SelectMany(pair => (string[])[pair.First.Id, pair.Other.Id]),
    ]);

    /// <summary>True if a fencing level switches nothing off, or may switch off another node instead.</summary>
    public static bool Spoil(Configuration configuration, ValueList<Primitive> level, string target) =>
        level.All(SwitchesNothing) || level.Any(device =>
            s_sharingBmc.Of(configuration).Contains(device.Id) || SharesPlug(configuration, device, target));

    private static bool SwitchesNothing(Primitive device) => StorageFencing.NoOpAgents.Contains(device.Agent!.Type)
        || s_harmlessActions.Contains(device.Parameters.EffectiveValue("pcmk_off_action"))
        || s_harmlessActions.Contains(device.Parameters.EffectiveValue("pcmk_reboot_action"));

    private static bool SharesPlug(Configuration configuration, Primitive device, string target) =>
        !StorageFencing.UsesKeys(device) && device.Parameters.EffectiveValues() is var parameters
        && DeviceTargets.MappedValue(parameters, target) is { } plug
        && configuration.Nodes.Any(
            node => node.Name != target && DeviceTargets.MappedValue(parameters, node.Name) == plug);
}
