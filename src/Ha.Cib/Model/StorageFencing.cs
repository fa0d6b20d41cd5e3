using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>The rules for fence devices that cut a node off from shared storage and leave it running. A node must
/// register with such a device (unfencing) before it can write to the storage.</summary>
public static class StorageFencing
{
    /// <summary>The agent for SCSI persistent reservations.</summary>
    public const string ScsiAgent = "fence_scsi";

    /// <summary>The agent for SCSI persistent reservations on multipath devices.</summary>
    public const string MultipathAgent = "fence_mpath";

    /// <summary>The parameter that lists the disks of both agents.</summary>
    public const string DisksParameter = "devices";

    private const string KeyParameter = "key";

    /// <summary>The agents that report success without acting on the host.</summary>
    public static ValueList<string> NoOpAgents { get; } =
        ["fence_heuristics_ping", "fence_dummy", "fence_compute", "fence_evacuate", "fence_crosslink"];

    /// <summary>The agents that disable a switch port.</summary>
    public static ValueList<string> FabricAgents { get; } =
        ["fence_brocade", "fence_cisco_mds", "fence_ifmib", "fence_sanbox2"];

    /// <summary>True if nodes must be unfenced with this device.</summary>
    public static bool IsDevice(Primitive device) => device.IsFencingDevice && (UsesKeys(device)
        || (device.Parameters.FindFirst("provides") ?? device.Meta.FindFirst("provides")) is { Value: "unfencing" });

    /// <summary>True if the device identifies each node by a reservation key.</summary>
    public static bool UsesKeys(Primitive device) => device.Agent?.Type is ScsiAgent or MultipathAgent;

    /// <summary>True if a fencing level has a storage device, and no device that stops the host. The target then keeps
    /// its addresses and processes until its watchdog resets it.</summary>
    public static bool NeedsWatchdog(ValueList<Primitive> level) => level.Any(IsDevice) && level.All(device =>
        IsDevice(device) || NoOpAgents.Contains(device.Agent!.Type) || FabricAgents.Contains(device.Agent.Type));

    /// <summary>Returns the devices that a node must be unfenced with, sorted by ID.</summary>
    public static ValueList<Primitive> DevicesOf(Configuration configuration, string node) =>
        DevicesOf(configuration, DeviceTargets.Enabled(configuration).Where(IsDevice), node);

    /// <summary>Returns those of the given storage devices that a node must be unfenced with, sorted by ID.</summary>
    public static ValueList<Primitive> DevicesOf(
        Configuration configuration, IEnumerable<Primitive> devices, string node) =>
        !configuration.IsFencingEnabled || Witnesses.Contains(configuration, node) ? [] : devices
            .Where(device => DeviceTargets.Contains(device, node) || configuration.FencingLevels.Any(
                level => level.Target == node && level.Devices.Contains(device.Id)))
            .OrderBy(device => device.Id, StringComparer.Ordinal).ToValueList();

    /// <summary>Returns the parameters for a call of any fence device that acts on a node. <c>fence_scsi</c> is given
    /// the node's key, which it would otherwise derive from corosync's node list.</summary>
    public static ValueMap<string> ParametersFor(Configuration configuration, Primitive device, string node)
    {
        var parameters = AgentDefaults.AddTo(device.Agent, device.Parameters.EffectiveValues());
        return device.Agent?.Type == ScsiAgent && KeyOf(configuration, device, node) is { } key
            ? parameters.SetItem(KeyParameter, key.ToLowerInvariant()) : parameters;
    }

    /// <summary>Returns a node's reservation key, or null if it has none. By default, a key for <c>fence_scsi</c>
    /// depends only on the names of the cluster and the node, so it stays the same when other nodes are
    /// removed.</summary>
    public static string? KeyOf(Configuration configuration, Primitive device, string node)
    {
        var parameters = device.Parameters.EffectiveValues();
        string? Given(string name) => parameters.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;
        var mapped = DeviceTargets.MappedValue(parameters, node);
        if (device.Agent?.Type != ScsiAgent)
        {
            return Given(KeyParameter) ?? Given("plug") ?? Given("port") ?? mapped;
        }

        var id = configuration.Nodes.FirstOrDefault(one => one.Name == node)?.Id;
        return Given(KeyParameter) ?? mapped
            ?? (Given("key_value") == "id" && int.TryParse(id, CultureInfo.InvariantCulture, out var number)
                ? KeyByPosition(configuration.ClusterName, number - 1) : KeyByName(configuration.ClusterName, node));
    }

    /// <summary>Returns the key that <c>fence_scsi</c> derives with <c>key_value=hash</c>.</summary>
    public static string KeyByName(string? cluster, string node) => ShortHash(cluster) + ShortHash(node);

    /// <summary>Returns the key that <c>fence_scsi</c> derives by default, from a node's position in corosync's node
    /// list. The first position is 0.</summary>
    public static string KeyByPosition(string? cluster, int position) =>
        ShortHash(cluster) + position.ToString("0000", CultureInfo.InvariantCulture);

    /// <summary>Returns the disks that a device lists.</summary>
    public static ValueList<string> DisksOf(ValueMap<string> parameters) =>
        (parameters.GetValueOrDefault(DisksParameter) ?? "")
            .Split([',', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries).ToValueList();

    /// <summary>Returns a digest of everything that the agents receive when they unfence a node.</summary>
    public static string DigestOf(Configuration configuration, ValueList<Primitive> devices, string node) =>
        Md5Text.Of(string.Join('\n', devices.SelectMany(device => ParametersFor(configuration, device, node)
            .Where(pair => !pair.Key.StartsWith("pcmk_", StringComparison.Ordinal))
            .Select(pair => $"{pair.Key}={pair.Value}")
            .Append($"{device.Agent} {DeviceTargets.MappedValue(device.Parameters.EffectiveValues(), node)}"))))[..12];

    private static string ShortHash(string? text) => Md5Text.Of(text ?? "")[..4];
}
