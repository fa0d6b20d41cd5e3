using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Warns about packaged fence agents, and their parameters, that report success while the target can still be
/// running. Source: the agents and manual pages of fence-agents 4.12.1.</summary>
internal static class FalseSuccessChecks
{
    public static void Check(Primitive device, DiagnosticList diagnostics)
    {
        var agent = device.Agent?.Type;
        if (StorageFencing.FabricAgents.Contains(agent ?? "") && !StorageFencing.IsDevice(device))
        {
            Warn(
                device.Origin, $"{agent} only disables a switch port, so the node keeps running and can still use any IP addresses and disks that do not depend on that port",
                $"add a power fence device to the same fencing level as '{device.Id}'. Alternatively, set up watchdog fencing and set meta.provides = unfencing on '{device.Id}'. "
                + "With that setting, ha (unlike Pacemaker) counts the node as fenced only after its watchdog has also had time to reset it");
        }

        if (WeaknessOf(agent) is var (weakness, remedy))
        {
            Warn(device.Origin, $"{agent} {weakness}", remedy);
        }

        if (Enabled(device, "missing_as_off") is { } missing)
        {
            Warn(
                missing.Origin,
                $"because {missing.Name} is set, a node that the device cannot find (wrong plug name, or a virtual machine that has moved to another hypervisor) counts as fenced even if that node is running",
                $"remove {missing.Name}");
        }

        if (Enabled(device, "network_fencing") is { } network)
        {
            Warn(
                network.Origin, $"because the parameter {network.Name} is set, the node counts as fenced once its network is blocked, while it can still write to its disks",
                $"remove {network.Name} if the nodes share a disk");
        }

        foreach (var name in (string[])["pcmk_off_action", "pcmk_reboot_action"])
        {
            if (device.Parameters.FindFirst(name) is { Value: "diag" } diag)
            {
                Warn(
                    diag.Origin, $"{name}=diag only sends a diagnostic interrupt (NMI) to the node, and the agent cannot verify that the kernel has stopped, so a running node could count as fenced",
                    $"set {name} = off, and use fence_kdump in an earlier fencing level to get a crash dump");
            }
        }

        void Warn(Origin at, string text, string fix) =>
            diagnostics.Warning("HA2192", PlaceOf(at), $"'{device.Id}': {text}", fix);
    }

    private static (string Text, string Fix)? WeaknessOf(string? agent) => agent switch
    {
        "fence_rcd_serial" => (
            "cannot verify that the node was reset, and reports success even if its serial cable is unplugged",
            "use a fence device that can report whether the node is powered off"),
        "fence_zvmip" => (
            "cannot tell a guest that is logged off from one that does not exist, so a node with a wrong guest name counts as fenced while it still runs",
            "run 'ha fence test' after each change of a guest's name or z/VM host"),
        "fence_skalar" => (
            "counts a virtual machine as off if it is suspended or in an error state, or if its hypervisor is offline, so a node that is still running, or resumes later, could count as fenced",
            "put a second fence device in the same fencing level, so that both must succeed"),
        _ => null,
    };

    // The agents accept a dash in place of an underscore.
    private static NameValue? Enabled(Primitive device, string name) =>
        (device.Parameters.FindFirst(name) ?? device.Parameters.FindFirst(name.Replace('_', '-'))) is { } pair
        && BooleanText.IsTrue(pair.Value) ? pair : null;

    private static Position PlaceOf(Origin at) => new(at.File ?? "", at.Line, at.Column);
}
