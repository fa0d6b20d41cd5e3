using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Detects fencing configurations that can report success while the target node is still running.
/// </summary>
internal static class FencingChecks
{
    private static readonly string[] s_powerActions = ["off", "reboot", "cycle", "diag"];

    // The parameters with which agents select one machine behind an address.
    private static readonly string[] s_selectors =
    [
        "ip", "ipport", "port", "plug", "systems_uri", "systems-uri", "target", "managed", "suborg",
    ];

    // Power strips, chassis, switches and hypervisors. Without a plug, their agents select the machine by node name.
    private static readonly string[] s_sharedFamilies =
    [
        "apc", "bladecenter", "brocade", "cdu", "cisco_", "cyberpower", "docker", "eaton", "emerson", "eps", "hds_cb",
        "hpblade", "ibmblade", "ibmz", "ifmib", "ilo_moonshot", "intelmodular", "ipdu", "ldom", "lindypdu", "lpar",
        "netio", "nutanix", "powerman", "pve", "raritan", "rhevm", "sanbox2", "skalar", "tripplite", "vbox", "virsh",
        "vmware", "wti", "xenapi", "zvm",
    ];

    /// <summary>Checks all fence devices, and all uses of requires = unfencing.</summary>
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var devices = configuration.Resources.SelectMany(ResourceTree.Of)
            .OfType<Primitive>().Where(primitive => primitive.IsFencingDevice).ToList();
        foreach (var device in devices)
        {
            CheckActions(device, diagnostics);
            CheckSharedPlugs(device, diagnostics);
            FalseSuccessChecks.Check(device, diagnostics);
            if (StorageFencing.NoOpAgents.Contains(device.Agent?.Type ?? "") && LacksRealDevice(configuration, device))
            {
                Warn(
                    "HA2136", device.Origin, $"'{device.Id}': {device.Agent!.Type} reports success without powering off or isolating the node, so two nodes could write to the same data",
                    "use this device only in a fencing level that also has a real fence device", diagnostics);
            }
        }

        CheckSharedAddresses(devices, diagnostics);
        StorageFencingChecks.Check(configuration, diagnostics);
    }

    private static void CheckActions(Primitive device, DiagnosticList diagnostics)
    {
        foreach (var action in (string[])["off", "reboot"])
        {
            if (device.Parameters.FindFirst($"pcmk_{action}_action") is { Value: { } done } pair && !s_powerActions.Contains(done))
            {
                Warn(
                    "HA2135", pair.Origin, $"'{device.Id}': {pair.Name}={done} does not power off the node, but the node would be considered fenced",
                    $"write {pair.Name} = off", diagnostics);
            }
        }

        // method=cycle is safe for fence_sbd: the sender of the poison pill waits until the target must have reset
        // itself.
        if (device.Agent?.Type != "fence_sbd" && device.Parameters.FindFirst("method") is { Value: "cycle" } method)
        {
            Warn(
                "HA2130", method.Origin, $"'{device.Id}': method=cycle can report success while the node is still "
                + "running, so two nodes could write to the same data", "write method = onoff", diagnostics);
        }
    }

    // Warns if two nodes map to the same plug, because fencing one node would also fence the other.
    private static void CheckSharedPlugs(Primitive device, DiagnosticList diagnostics)
    {
        if (StorageFencing.UsesKeys(device)
            || device.Parameters.FindFirst("pcmk_host_map") is not { Value: { } text } map)
        {
            return;
        }

        foreach (var same in HostMap.Read(text).GroupBy(pair => pair.Value, StringComparer.Ordinal)
            .Where(group => group.Select(pair => pair.Key).Distinct(StringComparer.Ordinal).Count() > 1))
        {
            Warn(
                "HA2137", map.Origin, $"'{device.Id}': plug {same.Key} is assigned to {string.Join(" and ", same.Select(pair => pair.Key))}, "
                + "so fencing one of these nodes would power off another", "give each node its own plug in the device's target-map (or pcmk_host_map)", diagnostics);
        }
    }

    /// <summary>Returns the devices for different nodes that have the same address.</summary>
    /// <remarks>Only devices that list exactly one target are compared. A PDU with many plugs selects the plug by node
    /// name and can share its address, but a BMC controls one machine.</remarks>
    public static IEnumerable<(Primitive First, Primitive Other)> WithSameAddress(List<Primitive> devices) =>
        devices
            .Where(device => device.Parameters.FindFirst("pcmk_host_map") is null
                && device.Parameters.FindFirst("ip") is { Value.Length: > 0 } && !SelectsByNodeName(device))
            .Select(device => (Device: device, Place: string.Join(' ', s_selectors
                .Select(name => device.Parameters.FindFirst(name)?.Value ?? "-").Prepend(device.Agent?.Type ?? ""))))
            .GroupBy(one => one.Place, one => one.Device, StringComparer.Ordinal)
            .SelectMany(group => group.Skip(1).Select(other => (First: group.First(), Other: other)))
            .Where(pair => Targets(pair.First) is [var one] && Targets(pair.Other) is [var two] && one != two);

    private static void CheckSharedAddresses(List<Primitive> devices, DiagnosticList diagnostics)
    {
        foreach (var (first, other) in WithSameAddress(devices))
        {
            Warn(
                "HA2137", other.Origin, $"fence device '{other.Id}' has the same address ('ip' parameter) as '{first.Id}', but fences a different node, so one of the two devices may power off the wrong host",
                "set each device's 'ip' parameter to the BMC address of the node that it fences", diagnostics);
        }
    }

    private static bool SelectsByNodeName(Primitive device) =>
        (device.Parameters.FindFirst("plug") ?? device.Parameters.FindFirst("port")) is null
        && s_sharedFamilies.Any(name => device.Agent?.Type.StartsWith($"fence_{name}", StringComparison.Ordinal) == true);

    private static bool LacksRealDevice(Configuration configuration, Primitive device)
    {
        var levels = configuration.FencingLevels.Where(level => level.Devices.Contains(device.Id)).ToList();
        bool IsNoOpDevice(string id) => configuration.Resources.OfType<Primitive>().Any(one =>
            one.Id == id && StorageFencing.NoOpAgents.Contains(one.Agent?.Type ?? ""));
        return levels.Count == 0 || levels.Any(level => level.Devices.All(IsNoOpDevice));
    }

    private static string[] Targets(Primitive device) => (device.Parameters.FindFirst("pcmk_host_list")?.Value ?? "")
        .Split([' ', ',', ';', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static void Warn(string code, Origin at, string text, string fix, DiagnosticList diagnostics) =>
        diagnostics.Warning(code, PlaceOf(at), text, fix);

    private static Position PlaceOf(Origin at) => new(at.File ?? "", at.Line, at.Column);
}
