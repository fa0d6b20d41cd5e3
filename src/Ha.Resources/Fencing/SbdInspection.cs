using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Distributions;

namespace Ha.Resources.Fencing;

/// <summary>Verifies a <c>fence_sbd</c> device from one host: its daemon, the nodes' slots and the timeouts. It only
/// reads the disks. Source: sbd(8) and fence_sbd(8).</summary>
internal static class SbdInspection
{
    private const int DefaultPowerTimeoutSeconds = 30;

    /// <summary>Returns the problems of a device, as seen from the node <paramref name="self"/>.</summary>
    public static async Task<List<HostFinding>> Of(
        Configuration configuration, Primitive device, string self, IHostReader host, CancellationToken cancel)
    {
        var parameters = FencingDevices.ParametersOf(device);
        var targets = Witnesses.OtherNodes(configuration).Select(node => node.Name)
            .Where(node => FencingDevices.SbdDevicesFor(configuration, node).Any(one => one.Id == device.Id)).ToList();
        var daemon = targets.Contains(self) ? SbdDaemon.Find(host) : null;
        var findings = targets.Contains(self) ? OfDaemon(daemon, device, host).ToList() : [];
        foreach (var disk in SbdDaemon.DisksOf(device))
        {
            var header = await host.Query("sbd", ["-d", disk, "dump"], cancel) ?? "";
            if (Timeout(header, "watchdog") is not { } watchdog || Timeout(header, "msgwait") is not { } wait)
            {
                findings.Add(new HostFinding(
                    "HA2190", $"the SBD header of {disk} cannot be read, so fencing through this disk may not work",
                    $"{Distribution.Host.Install(Distribution.Host.Packages.Sbd)}, and check that the disk is attached and was initialized with sbd's create command"));
                continue;
            }

            findings.AddRange(OfTimeouts(configuration, parameters, disk, watchdog, wait));
            var slots = await SbdDaemon.SlotsOn(disk, host, cancel);
            findings.AddRange(targets.Select(node => FencingDevices.PlugOf(node, parameters))
                .Where(name => !slots.ContainsValue(name))
                .Select(name => new HostFinding(
                    "HA2190", $"{disk} has no slot for {name}, so that node cannot be fenced",
                    $"start sbd on {name}. If that node's host name differs from its node name, map the node name to the host name in the fence device's target-map")));
            var own = FencingDevices.PlugOf(self, parameters);
            if (daemon?.WatchedName(disk, slots, host) is { } watched && watched != own)
            {
                findings.Add(new HostFinding(
                    "HA2179", $"the sbd daemon watches the slot of {watched} on {disk}, but the fence device writes to the slot of {own}, so fencing would not reset this node",
                    $"write target-map {{ {self} = {watched} }} in the fence device's definition"));
            }
        }

        return findings;
    }

    private static IEnumerable<HostFinding> OfDaemon(SbdDaemon? daemon, Primitive device, IHostReader host)
    {
        if (SbdDaemon.ProblemOf(daemon, device, host) is { Length: > 0 } problem)
        {
            yield return new HostFinding(
                "HA2179", $"{problem}, so this node cannot be fenced and starts no resources",
                $"add the disks to SBD_DEVICE in {Distribution.Host.SbdSettings}, enable sbd.service if it is disabled, and reboot");
        }

        if (daemon is { WaitsForPacemaker: true })
        {
            yield return new HostFinding(
                "HA2179", "the sbd daemon waits for Pacemaker, so it may keep this host running after the loss of its disks, and then miss a fencing",
                $"set SBD_PACEMAKER=no and SBD_SYNC_RESOURCE_STARTUP=no in {Distribution.Host.SbdSettings}, remove -P from SBD_OPTS, and reboot");
        }

        if (daemon?.HasWatchdog(host) is false)
        {
            yield return new HostFinding(
                "HA2179", "the sbd daemon uses no watchdog, so a host that hangs would count as fenced without being reset. This node therefore starts no resources",
                "load a watchdog driver, set SBD_WATCHDOG_DEV=/dev/watchdog, and reboot");
        }
    }

    private static IEnumerable<HostFinding> OfTimeouts(
        Configuration configuration, ValueMap<string> parameters, string disk, int watchdog, int wait)
    {
        if (wait < watchdog * 2L)
        {
            yield return new HostFinding(
                "HA2191", $"msgwait on {disk} is {wait} s, less than twice the watchdog timeout of {watchdog} s, so a node can count as fenced before it has reset",
                $"stop the cluster and create the SBD header again, with a msgwait of at least {watchdog * 2L} s");
        }

        // The margin covers starting the agent and writing the message.
        var needed = wait + Math.Max(2, wait / 5);
        var power = Number(parameters.GetValueOrDefault("power_timeout")) ?? DefaultPowerTimeoutSeconds;
        var hasOwnTimeouts = BooleanText.IsFalse(parameters.GetValueOrDefault("disable_timeout"));
        if (hasOwnTimeouts && power > 0 && power <= wait)
        {
            yield return new HostFinding(
                "HA2191", $"the fence device's power_timeout is {power} s, so the fence agent gives up before the msgwait of {wait} s on {disk} has passed",
                $"write params.power_timeout = {needed} in the fence device's definition");
        }

        var limit = ((string[])["reboot", "off"]).Min(action => FencingDevices.TimeoutOf(action, parameters, configuration));
        if (limit.TotalSeconds < needed)
        {
            yield return new HostFinding(
                "HA2191", $"fencing times out after {limit.TotalSeconds:0} s, which is too short for the msgwait of {wait} s on {disk}",
                $"set fencing-timeout, and any pcmk_reboot_timeout or pcmk_off_timeout, to at least {needed}s");
        }
    }

    // Reads a line such as "Timeout (msgwait)  : 30".
    private static int? Timeout(string header, string name) => Number(header.Split('\n')
        .FirstOrDefault(line => line.StartsWith($"Timeout ({name})", StringComparison.Ordinal))?.Split(':')[^1]);

    private static int? Number(string? text) =>
        int.TryParse(text?.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
