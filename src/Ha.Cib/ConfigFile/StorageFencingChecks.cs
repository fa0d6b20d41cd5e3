using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Checks the fence devices that cut a node off from shared storage; see <see cref="StorageFencing"/>.
/// </summary>
internal static class StorageFencingChecks
{
    private const string WatchdogFix =
        "set up watchdog fencing so that the node also resets itself (fencing-watchdog-timeout; needs at least three voting nodes), "
        + "or list this device together with a power fence device in one level of fencing-levels";

    private const int MaxKeyDigits = 16;

    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var devices = DeviceTargets.Enabled(configuration).Where(StorageFencing.IsDevice).ToList();
        foreach (var device in devices)
        {
            if (LacksWatchdog(configuration, device))
            {
                diagnostics.Error(
                    "HA2138", PlaceOf(device.Origin),
                    $"'{device.Id}': {device.Agent!.Type} only cuts a node off from the storage, so the node would keep its IP addresses and processes after a failover",
                    WatchdogFix);
            }

            if (StorageFencing.UsesKeys(device))
            {
                CheckDisks(device, diagnostics);
                CheckKeys(configuration, device, diagnostics);
            }
        }

        foreach (var sets in configuration.Resources.SelectMany(ResourceTree.Of).Select(resource => resource.Meta)
            .Append(configuration.ResourceDefaults))
        {
            if (devices.Count == 0 && sets.FindFirst("requires") is { Value: "unfencing" } requires)
            {
                diagnostics.Warning(
                    "HA2139", PlaceOf(requires.Origin), "requires = unfencing is treated as requires = fencing, because no fence device provides unfencing",
                    "add a fence_scsi or fence_mpath device, or write requires = fencing");
            }
        }
    }

    // True if nothing would stop a node after the device has cut it off.
    private static bool LacksWatchdog(Configuration configuration, Primitive device)
    {
        if (!configuration.IsFencingEnabled || WatchdogPromise.IsUsable(configuration))
        {
            return false;
        }

        var all = DeviceTargets.Enabled(configuration).ToList();
        return configuration.FencingLevels.Where(level => level.Devices.Contains(device.Id)).ToList() is var levels
            && (levels.Count == 0 || levels.Exists(level => StorageFencing.NeedsWatchdog(
                all.Where(one => level.Devices.Contains(one.Id)).ToValueList())));
    }

    private static void CheckDisks(Primitive device, DiagnosticList diagnostics)
    {
        var parameters = device.Parameters.EffectiveValues();
        if (StorageFencing.DisksOf(parameters).IsEmpty)
        {
            diagnostics.Error(
                "HA2210", PlaceOf(device.Origin), $"fence device '{device.Id}' does not list the disks that it protects",
                "write params.devices = \"/dev/disk/by-id/DISK\", with commas between several disks");
        }
    }

    private static void CheckKeys(Configuration configuration, Primitive device, DiagnosticList diagnostics)
    {
        var owners = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var node in configuration.Nodes.Select(node => node.Name)
            .Where(node => !StorageFencing.DevicesOf(configuration, [device], node).IsEmpty))
        {
            var key = StorageFencing.KeyOf(configuration, device, node);
            var problem = key is null ? $"{node} has no reservation key"
                : !IsKey(key, device) ? $"the reservation key '{key}' of {node} is not valid"
                : !owners.TryAdd(key.TrimStart('0'), node)
                    ? $"{owners[key.TrimStart('0')]} and {node} have the same reservation key, so fencing one would cut off both"
                : null;
            if (problem is not null)
            {
                diagnostics.Error(
                    "HA2211", PlaceOf(device.Origin), $"'{device.Id}': {problem}",
                    $"give each node its own SCSI reservation key in the device's target-map (NODE = KEY), as up to {MaxKeyDigits} lowercase hexadecimal digits without 0x or leading zeros");
                return;
            }
        }
    }

    // fence_mpath compares the key as text with the output of mpathpersist.
    private static bool IsKey(string key, Primitive device) =>
        key.Length <= MaxKeyDigits && key.TrimStart('0').Length > 0 && (device.Agent!.Type == StorageFencing.ScsiAgent
            ? key.All(char.IsAsciiHexDigit) : key.All(char.IsAsciiHexDigitLower) && key[0] != '0');

    private static Position PlaceOf(Origin at) => new(at.File ?? "", at.Line, at.Column);
}
