using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Metadata;
using Ha.Resources.Fencing;
using Ha.Resources.Linux;

namespace Ha.Daemon.ClusterTests;

/// <summary>Implements <c>ha fence test</c>: runs monitor on each fence device and queries the power state of each of
/// its targets. A device that reports a running node as off is misconfigured, and would fence the wrong machine or
/// none.</summary>
/// <param name="agents">This host's fence agents.</param>
/// <param name="descriptions">The agents' metadata.</param>
internal sealed class FenceTest(IFenceAgents agents, AgentDescriptions descriptions)
{
    /// <summary>The number of devices queried in parallel. Each device receives one query at a time.</summary>
    private const int MaxConcurrentDevices = 4;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);

    /// <summary>This host, whose sbd daemon and disks are verified.</summary>
    public IHostReader Host { get; init; } = new HostReader();

    /// <summary>The cluster's status, with the problems that the other nodes report about their sbd daemons.</summary>
    public Status Status { get; init; } = Status.Empty;

    /// <summary>Runs the test.</summary>
    /// <param name="configuration">The devices, levels and nodes.</param>
    /// <param name="only">The target node to test, or null for all.</param>
    /// <param name="self">This host's node name, which always counts as powered on.</param>
    /// <param name="online">The nodes known to be powered on.</param>
    /// <param name="cancel">Cancels the test.</param>
    public async Task<FenceTestReply> Run(
        Configuration configuration, string? only, string self, IReadOnlyList<string> online, CancellationToken cancel)
    {
        var nodes = Witnesses.OtherNodes(configuration).Select(node => node.Name)
            .Where(name => only is null || name == only).ToList();
        var uses = nodes.ToDictionary(
            name => name, name => FencingDevices.ConfiguredAttempts(configuration, name), StringComparer.Ordinal);
        var devices = uses.Values.SelectMany(attempts => attempts).SelectMany(devices => devices)
            .Concat(only is null ? FencingDevices.All(configuration) : [])
            .DistinctBy(device => device.Id).OrderBy(device => device.Id, StringComparer.Ordinal).ToList();
        var probes = new List<FenceProbeReply>();
        foreach (var chunk in devices.Chunk(MaxConcurrentDevices))
        {
            var answers = await Task.WhenAll(chunk.Select(device => ProbeDevice(
                configuration, device,
                [.. nodes.Where(name => uses[name].Any(attempt => attempt.Any(one => one.Id == device.Id)))],
                cancel)));
            probes.AddRange(answers.SelectMany(answer => answer));
        }

        var findings = Findings(configuration, uses, probes, [.. online.Append(self).Distinct()]);
        foreach (var device in devices.Where(FencingDevices.IsSbd))
        {
            findings.AddRange((await SbdInspection.Of(configuration, device, self, Host, cancel))
                .Select(finding => $"{device.Id} on {self}: {finding.Text}. To correct this, {finding.Fix}."));
        }

        findings.AddRange(
            from node in nodes
            let problem = SbdReport.ProblemOf(Status.Find(node))
            where node != self && problem is not null
            select $"{node} reports that {problem}. Only {node} can inspect its own sbd setup, so run 'ha fence test' on {node} to see how to correct this.");
        return new FenceTestReply
        {
            From = self,
            Probes = probes,
            Findings = findings,
            Good = findings.Count == 0 && probes.Count > 0 && probes.All(probe => probe.State != "failed"),
        };
    }

    private async Task<List<FenceProbeReply>> ProbeDevice(
        Configuration configuration, Primitive device, string[] nodes, CancellationToken cancel)
    {
        if (FencingDevices.IsWatchdog(device))
        {
            return [.. nodes.Select(node => Status.Find(node) is { IsProcessUp: true } state
                && WatchdogPromise.Of(state) is null
                ? Reply(device, node, "failed", TimeSpan.Zero, $"{node} has not reported a working watchdog; set 'watchdog' in its node.conf, and restart ha there")
                : Reply(device, node, "unasked", TimeSpan.Zero, "watchdog fencing has no device to query, because a failed node resets itself"))];
        }

        var probes = new List<FenceProbeReply> { await RunAction(configuration, device, "monitor", "", cancel) };
        var description = await descriptions.Describe(device.Agent!, AgentDescriptions.DefaultTimeout, cancel);
        var supportsStatus = description is not AgentDescription.Known { Metadata.Actions: { IsEmpty: false } actions }
            || actions.Any(action => action.Name == "status");
        foreach (var node in nodes)
        {
            probes.Add(supportsStatus
                ? await RunAction(configuration, device, "status", node, cancel)
                : Reply(device, node, "unasked", TimeSpan.Zero, "the fence agent has no status action"));
        }

        return probes;
    }

    private async Task<FenceProbeReply> RunAction(
        Configuration configuration, Primitive device, string action, string node, CancellationToken cancel)
    {
        var parameters = node.Length == 0
            ? FencingDevices.ParametersOf(device) : StorageFencing.ParametersFor(configuration, device, node);
        var result = await agents.Run(
            new FenceRequest
            {
                DeviceId = device.Id,
                Agent = device.Agent!,
                Action = action,
                Target = node,
                Parameters = parameters,
                Timeout = FencingDevices.TimeoutOf(action, parameters, s_timeout),
            },
            cancel);
        var state = !result.Succeeded ? "failed" : node.Length == 0 ? "ok" : result.Text == "off" ? "off" : "on";
        var reply = Reply(device, node, state, result.Took, result.Text);
        return node.Length == 0 ? reply : reply with { Plug = FencingDevices.PlugOf(configuration, device, node) };
    }

    private static FenceProbeReply Reply(
        Primitive device, string node, string state, TimeSpan took, string text) => new()
    {
        Device = device.Id,
        Agent = device.Agent!.Type,
        Node = node,
        Plug = node.Length == 0 ? "" : FencingDevices.PlugOf(node, FencingDevices.ParametersOf(device)),
        State = state,
        Ms = Math.Round(took.TotalMilliseconds, 1),
        Text = text,
    };

    private static List<string> Findings(
        Configuration configuration, Dictionary<string, ValueList<ValueList<Primitive>>> uses,
        List<FenceProbeReply> probes, string[] online)
    {
        var findings = new List<string>();
        if (!configuration.IsFencingEnabled)
        {
            findings.Add("Fencing is disabled (fencing-enabled = false), so a failed node is never fenced.");
        }

        var broken = probes.Where(probe => probe.State == "failed")
            .Select(probe => (probe.Device, probe.Node)).ToHashSet();
        foreach (var (node, attempts) in uses)
        {
            if (attempts.IsEmpty)
            {
                findings.Add($"No fence device targets {node}. Add {node} to a fence device's 'targets' list in cluster.conf.");
            }
            else if (attempts.All(attempt => attempt.Any(device =>
                broken.Contains((device.Id, "")) || broken.Contains((device.Id, node)))))
            {
                findings.Add($"No working fence device targets {node}. If {node} fails, its resources cannot fail over.");
            }
        }

        // A guest runs on one of its hypervisors, so the others rightly report it as off.
        var ofHypervisors = probes.FindAll(probe => FencingDevices.All(configuration)
            .Any(device => device.Id == probe.Device && WrongDeviceRules.IsHypervisor(device)));
        var elsewhere = ofHypervisors.Where(
            probe => ofHypervisors.Exists(other => other.Node == probe.Node && other.State == "on"));
        findings.AddRange(probes.Except(elsewhere)
            .Where(probe => probe.State == "off" && online.Contains(probe.Node, StringComparer.Ordinal))
            .Select(probe => StorageFencing.DevicesOf(configuration, probe.Node).Any(one => one.Id == probe.Device)
                ? $"{probe.Node} is running, but its reservation key is not registered on the disks of fence device '{probe.Device}', so it cannot write to them. "
                    + "Unfencing registers the key. Run 'ha status' to see what prevents that."
                : $"Fence device {probe.Device} reports that {probe.Node} is off, but the node is running. "
                    + $"The device is therefore checking another machine, and would fence that machine instead of {probe.Node}. "
                    + $"In cluster.conf, correct the device's address, or the plug (outlet or virtual machine name) that it uses for {probe.Node}. The configured plug is '{probe.Plug}'."));
        return findings;
    }
}
