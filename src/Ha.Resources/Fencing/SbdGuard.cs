using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Linux;

namespace Ha.Resources.Fencing;

/// <summary>Refuses to start or promote resources on a node that <c>fence_sbd</c> could not reset. The scheduler
/// normally avoids such a node (<see cref="SbdReport"/>). This class covers the time before the report is committed,
/// and a coordinator that runs an older release.</summary>
/// <param name="agents">The agents that run all permitted operations.</param>
/// <param name="host">This host.</param>
/// <param name="configuration">Returns the committed configuration.</param>
internal sealed class SbdGuard(IResourceAgents agents, IHostReader host, Func<Configuration> configuration)
    : IResourceAgents
{
    private volatile Verified? _verified;

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        if (request.Action is not (OperationName.Start or OperationName.Promote or OperationName.MigrateFrom)
            || request.Agent.IsFencing)
        {
            return await agents.Run(request, cancel);
        }

        // A start does not wait for another attempt to read the slots, which hangs together with the disk.
        var devices = FencingDevices.SbdDevicesFor(configuration(), request.Node);
        var problem = StillVerified(devices) is null ? await Problem(devices, request.Node, cancel) : "";
        return problem.Length > 0
            ? AgentResult.NotRun(1, $"this node is not allowed to start or promote resources: fence_sbd would be unable to reset the node, because {problem}")
            : await agents.Run(request, cancel);
    }

    /// <summary>Returns why one of the devices could not reset this host, or an empty string if all could.</summary>
    /// <param name="devices">The devices that fence this node.</param>
    /// <param name="self">The name of this node.</param>
    /// <param name="cancel">Cancels the reading of the disks.</param>
    public async Task<string> Problem(ValueList<Primitive> devices, string self, CancellationToken cancel)
    {
        // A watcher exits when its disk fails, and sbd then resets the host by itself. That must not be reported,
        // because the other nodes would refuse to take over. A daemon is therefore verified only once.
        var known = StillVerified(devices);
        if (devices.IsEmpty || known is { HasKnownSlots: true })
        {
            return "";
        }

        var daemon = known?.Daemon ?? SbdDaemon.Find(host);
        if (known is null && ProblemOfDaemon(daemon, devices) is { Length: > 0 } problem)
        {
            return problem;
        }

        var slots = await WatchedSlots(daemon!, devices, self, cancel);
        if (slots.Find(slot => slot.Watched != slot.Written) is { } wrong)
        {
            _verified = null;
            return $"the sbd daemon watches the slot of {SafeText.Of(wrong.Watched)} instead of {wrong.Written} on the disk {wrong.Disk}";
        }

        _verified = new Verified(daemon!, devices, HasKnownSlots: slots.Count > 0);
        return "";
    }

    private Verified? StillVerified(ValueList<Primitive> devices) =>
        _verified is { } known && known.Devices == devices && known.Daemon.IsRunning(host) ? known : null;

    private string ProblemOfDaemon(SbdDaemon? daemon, ValueList<Primitive> devices) =>
        devices.Select(device => SbdDaemon.ProblemOf(daemon, device, host)).FirstOrDefault(text => text.Length > 0)
        ?? (daemon!.HasWatchdog(host) ? "" : "the sbd daemon uses no watchdog");

    // Leaves out the disks that cannot be read.
    private async Task<List<Slot>> WatchedSlots(
        SbdDaemon daemon, ValueList<Primitive> devices, string self, CancellationToken cancel)
    {
        var slots = new List<Slot>();
        foreach (var device in devices)
        {
            var written = FencingDevices.PlugOf(self, FencingDevices.ParametersOf(device));
            foreach (var disk in SbdDaemon.DisksOf(device))
            {
                if (daemon.WatchedName(disk, await SbdDaemon.SlotsOn(disk, host, cancel), host) is { } watched)
                {
                    slots.Add(new Slot(disk, watched, written));
                }
            }
        }

        return slots;
    }

    private sealed record Verified(SbdDaemon Daemon, ValueList<Primitive> Devices, bool HasKnownSlots);

    // The names of the slot that the daemon watches on a disk, and of the slot that a device writes to.
    private sealed record Slot(string Disk, string Watched, string Written);
}
