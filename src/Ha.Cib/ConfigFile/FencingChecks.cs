using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Fencing that is reported as done, and after which the host may still work. Each is a warning that says
/// why.</summary>
internal static class FencingChecks
{
    // Agents that look, wait or pretend. In a level with one that switches they have their place.
    private static readonly string[] s_harmless = ["fence_heuristics_ping", "fence_dummy"];

    // They take a host's key off the disks that all share, and each host must have put its own there before.
    private static readonly string[] s_unfencing = ["fence_scsi", "fence_mpath"];

    private static readonly string[] s_switching = ["off", "reboot", "cycle", "diag"];

    /// <summary>Checks all devices.</summary>
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var devices = configuration.Resources
            .SelectMany(resource => resource is Group group ? group.Members : (IEnumerable<Resource>)[resource])
            .OfType<Primitive>().Where(primitive => primitive.IsFencingDevice).ToList();
        foreach (var device in devices)
        {
            Unfencing(device, diagnostics);
            Actions(device, diagnostics);
            Plugs(device, diagnostics);
            if (s_harmless.Contains(device.Agent?.Type) && IsAlone(configuration, device))
            {
                Warn(
                    "HA2136", device.Origin, $"'{device.Id}': {device.Agent!.Type} says that it has fenced, and switches nothing",
                    "put it into one level with a device that does", diagnostics);
            }
        }

        SameMachine(devices, diagnostics);
        foreach (var sets in configuration.Resources.SelectMany(ResourceTree.Of).Select(resource => resource.Meta)
            .Append(configuration.ResourceDefaults))
        {
            if (sets.Written("requires") is { Value: "unfencing" } requires)
            {
                Warn(
                    "HA2139", requires.Origin, "requires = unfencing is taken as requires = fencing: nothing is unfenced here",
                    "write requires = fencing", diagnostics);
            }
        }
    }

    /// <summary>True for a device that can take from a host only what the host was given by it.</summary>
    public static bool NeedsUnfencing(Primitive device) => device.IsFencingDevice
        && (s_unfencing.Contains(device.Agent?.Type)
            || (device.Parameters.Written("provides") ?? device.Meta.Written("provides")) is { Value: "unfencing" });

    /// <summary>What a person reads of a device that needs unfencing.</summary>
    /// <param name="device">Its id and agent.</param>
    public static string CannotUnfence(Primitive device) =>
        $"'{device.Id}': {device.Agent?.Type} can fence nobody here: it needs unfencing (each host puts its key on the shared "
        + "disks before it uses them), which this version does not do";

    /// <summary>What to do about it.</summary>
    public const string InsteadOfUnfencing = "take a device that switches the host off, or fence_sbd on a shared disk";

    private static void Unfencing(Primitive device, DiagnosticList diagnostics)
    {
        if (NeedsUnfencing(device))
        {
            diagnostics.Error("HA2138", PlaceOf(device.Origin), CannotUnfence(device), InsteadOfUnfencing);
        }
    }

    private static void Actions(Primitive device, DiagnosticList diagnostics)
    {
        foreach (var action in (string[])["off", "reboot"])
        {
            if (device.Parameters.Written($"pcmk_{action}_action") is { Value: { } done } pair && !s_switching.Contains(done))
            {
                Warn(
                    "HA2135", pair.Origin, $"'{device.Id}': {pair.Name}={done} switches nothing off, and counts as fencing",
                    $"write {pair.Name} = off", diagnostics);
            }
        }

        // A message on a shared disk is nothing else: its sender waits until the reader must have obeyed.
        if (device.Agent?.Type != "fence_sbd" && device.Parameters.Written("method") is { Value: "cycle" } method)
        {
            Warn(
                "HA2130", method.Origin, $"'{device.Id}': method=cycle is reported as done also where the host stays "
                + "on: two hosts may then write the same data", "write method = onoff", diagnostics);
        }
    }

    // One plug of a device for two nodes: who fences the one fences the other.
    private static void Plugs(Primitive device, DiagnosticList diagnostics)
    {
        if (device.Parameters.Written("pcmk_host_map") is not { Value: { } text } map)
        {
            return;
        }

        foreach (var same in HostMap.Read(text).GroupBy(pair => pair.Value, StringComparer.Ordinal)
            .Where(group => group.Select(pair => pair.Key).Distinct(StringComparer.Ordinal).Count() > 1))
        {
            Warn(
                "HA2137", map.Origin, $"'{device.Id}': plug {same.Key} is {string.Join("'s and ", same.Select(pair => pair.Key))}'s: "
                + "who fences one of them fences another", "give each node its own plug in pcmk_host_map", diagnostics);
        }
    }

    // Two devices for two nodes, and one address: one of them is somebody else's.
    private static void SameMachine(List<Primitive> devices, DiagnosticList diagnostics)
    {
        var alike = devices
            .Where(device => device.Parameters.Written("pcmk_host_map") is null
                && device.Parameters.Written("ip") is { Value.Length: > 0 })
            .Select(device => (Device: device, Place: string.Join(' ', ((string[])["ip", "ipport", "port", "plug"])
                .Select(name => device.Parameters.Written(name)?.Value ?? "-").Prepend(device.Agent?.Type ?? ""))))
            .GroupBy(one => one.Place, one => one.Device, StringComparer.Ordinal);
        foreach (var (first, others) in alike.Select(group => (group.First(), group.Skip(1))))
        {
            // A switch with many plugs is told the node's name; a board that is one machine's is not.
            foreach (var other in others.Where(other =>
                Targets(first) is [var one] && Targets(other) is [var two] && one != two))
            {
                Warn(
                    "HA2137", other.Origin, $"'{other.Id}' is at the same address as '{first.Id}', for another node",
                    "each node has a board of its own: correct ip", diagnostics);
            }
        }
    }

    private static bool IsAlone(Configuration configuration, Primitive device)
    {
        var levels = configuration.FencingLevels.Where(level => level.Devices.Contains(device.Id)).ToList();
        bool Pretends(string id) => configuration.Resources.OfType<Primitive>().Any(one =>
            one.Id == id && s_harmless.Contains(one.Agent?.Type));
        return levels.Count == 0 || levels.Any(level => level.Devices.All(Pretends));
    }

    private static string[] Targets(Primitive device) => (device.Parameters.Written("pcmk_host_list")?.Value ?? "")
        .Split([' ', ',', ';', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static void Warn(string code, Origin at, string text, string fix, DiagnosticList diagnostics) =>
        diagnostics.Warning(code, PlaceOf(at), text, fix);

    private static Position PlaceOf(Origin at) => new(at.File ?? "", at.Line, at.Column);
}
