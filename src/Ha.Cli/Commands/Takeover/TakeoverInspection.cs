using Ha.Actors.Messaging;
using Ha.Daemon.ClusterTests;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Settings;
using Ha.Health.Facts;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.CrmSimulate;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;
using Ha.Resources.Linux;
using static Ha.Cli.Commands.Takeover.TakeoverFinding;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Implements <c>ha takeover --check</c>. It reads the cluster and this host, and changes nothing.</summary>
internal sealed class TakeoverInspection(NodeSettings settings, CorosyncConfiguration corosync, HostPrograms host)
{
    private readonly PacemakerTools _tools = new(host);
    private readonly HostFencing _fencing = HostFencing.Read(new HostReader(), settings);

    public async Task<TakeoverCheckReply> OfTakeover()
    {
        if (!await host.IsRunning(PacemakerTools.Unit))
        {
            return new(settings.Name, [Required($"Pacemaker is not running on {settings.Name}, so there is nothing to take over")], []);
        }

        var (text, diagnostics) = (await _tools.Query(), new DiagnosticList());
        var cib = PacemakerTools.Parse(text, diagnostics);
        var import = TakeoverImport.Of(cib, _fencing);
        var setsWatchdog = HostFencingRules.NodeLines(cib.Configuration, _fencing).Length > 0;
        var file = await import.Inspect(settings, checksHost: true, host.Cancel);
        List<TakeoverFinding> findings =
        [
            .. TakeoverChecks.OfState(cib, corosync, HostPrograms.Now, isLive: false),
            .. TakeoverChecks.OfPacemaker(cib.Configuration), .. TakeoverChecks.OfImport(import),
            .. TakeoverChecks.OfFile([.. diagnostics.Items, .. file.Diagnostics], setsWatchdog),
            .. HostFencingRules.OfTakeover(cib.Configuration, _fencing), .. OfEngine(), .. await OfUnits(),
            .. PacemakerUsers.Of(new HostReader(), PacemakerTools.AreDiverted),
            .. PacemakerEnvironment.Findings(new HostReader()),
        ];
        if (file.Configuration is { } configuration && findings.TrueForAll(one => one.Kind != UnsupportedKind))
        {
            findings.AddRange(TakeoverChecks.OfBehavior(configuration));
            findings.AddRange(FailoverChecks.OfQuorum(configuration, await ReadQuorum(), HostPrograms.Now));
            var scheduled = HostFencingRules.WithoutUnfencing(import.WithState(configuration));
            findings.AddRange(await OfPlans(text, cib with { Configuration = scheduled }));
            findings.AddRange(configuration.IsFencingEnabled ? await OfFencing(configuration) : []);
        }

        return new(settings.Name, [.. findings.Distinct()], KnownAgents.Of(cib.Configuration));
    }

    public async Task<TakeoverCheckReply> OfReturn(Cib? cib)
    {
        if (cib is null)
        {
            return new(settings.Name, [Required($"ha is not running on {settings.Name}, or has no quorum")], []);
        }

        List<TakeoverFinding> findings =
        [
            .. TakeoverChecks.OfState(cib, corosync, HostPrograms.Now, isLive: true),
            .. TakeoverChecks.OfReturn(cib.Configuration), .. HostFencingRules.OfReturn(cib.Configuration, _fencing),
            .. OfEngine(),
        ];
        if (SettledRules.HasWorkInProgress(cib))
        {
            findings.Add(Required("The cluster is starting, stopping or moving resources", "wait until it is idle"));
        }

        if (!File.Exists("/usr/sbin/pacemakerd"))
        {
            findings.Add(Required($"Pacemaker is not installed on {settings.Name}", "install it, and leave it stopped"));
        }

        if (findings.TrueForAll(one => one.Kind == DifferenceKind))
        {
            // This also proves that Pacemaker accepts the CIB.
            var (_, after) = await _tools.Simulate(ReturnCib.Of(cib, corosync, settings.OpenSecrets(), _fencing));
            findings.AddRange(PacemakerTools.PlacementOf(cib, isLive: true).Except(PacemakerTools.PlacementOf(after))
                .Select(line => Required($"Pacemaker would not leave {line}", "set a resource-stickiness, or move the resource first")));
        }

        return new(settings.Name, findings, []);
    }

    private async Task<CorosyncQuorum> ReadQuorum() =>
        CorosyncQuorum.Parse(corosync.Nodes, await host.Run("/usr/sbin/corosync-cmapctl", ["quorum."]));

    private IEnumerable<TakeoverFinding> OfEngine()
    {
        if (settings.IsEmbedded)
        {
            yield return Required($"{NodeFile.DefaultPath} selects the embedded engine, but a handover needs corosync", "change the engine first");
        }

        if (!corosync.IsEncrypted && !settings.AllowPlaintextRing)
        {
            yield return Required(
                "corosync's traffic is not encrypted, so anyone on its network could control the cluster",
                $"to accept that, set 'allow-plaintext-ring = true' in {NodeFile.DefaultPath} on all nodes. Otherwise, set 'transport: knet' (udp and udpu cannot encrypt), "
                + "crypto_cipher and crypto_hash in corosync.conf, distribute an authkey, and restart the whole cluster in maintenance mode");
        }
    }

    private async Task<List<TakeoverFinding>> OfUnits()
    {
        const string Unit = PacemakerTools.Unit;
        var findings = new List<TakeoverFinding>();
        if (!_fencing.IsSbdEnabled && await host.IsRunning(SbdService.Unit))
        {
            findings.Add(Required($"{SbdService.Unit} is running, but would not start again", "run 'systemctl enable sbd'"));
        }

        if (File.Exists(settings.Socket) && await host.IsRunning("ha.service"))
        {
            findings.Add(Required("ha is already running beside Pacemaker", "run 'ha status'"));
        }

        if (await host.Property(Unit, "KillMode") != "process")
        {
            findings.Add(Required($"Stopping {Unit} would kill the services that it has started", "unmask it if necessary, and set KillMode=process"));
        }

        if ((await host.Property(Unit, "ExecStopPost")).Contains("corosync", StringComparison.Ordinal)
            || await host.Property("corosync.service", "StopWhenUnneeded") == "yes")
        {
            findings.Add(Required($"Stopping {Unit} would also stop corosync", "remove its ExecStopPost, or StopWhenUnneeded from corosync.service"));
        }

        if (await host.Property(Unit, "FragmentPath") == $"/etc/systemd/system/{Unit}")
        {
            findings.Add(Required($"{Unit} cannot be masked, because its file is in /etc/systemd/system", "replace that file with a drop-in"));
        }

        var dependents = await host.Property(Unit, "RequiredBy,BoundBy,ConsistsOf");
        findings.AddRange(
            dependents.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Where(unit => unit != SbdService.Unit)
            .Select(unit => Required($"{unit} would stop together with {Unit}", "remove that dependency")));
        return findings;
    }

    private async Task<List<TakeoverFinding>> OfPlans(string original, Cib imported)
    {
        SimulationResult Simulate(params SimulationEvent[] events) => PolicySimulation.Run(
            PacemakerView.Of(imported),
            new SimulationRequest { Now = HostPrograms.Now, WithGraph = true, Events = [.. events] });

        if ((await _tools.Simulate(original)).Actions is [_, ..] pending)
        {
            return [Required($"Pacemaker is not idle, and plans to run: {string.Join(", ", pending)}", "wait with 'crm_resource --wait'")];
        }

        if (PacemakerTools.ActionsIn(Simulate().Graph) is [_, ..] actions)
        {
            return [Required($"HaCluster would run: {string.Join(", ", actions)}", "to keep resources where they are, set a default resource-stickiness in Pacemaker")];
        }

        var findings = new List<TakeoverFinding>();
        foreach (var node in imported.Configuration.Nodes.Select(node => node.Name))
        {
            var theirs = PacemakerTools.PlacedIn((await _tools.Simulate(original, "--node-fail", node)).After);
            var ours = PacemakerTools.PlacedIn(Simulate(new SimulationEvent.NodeFailed(node)).After);
            findings.AddRange(FailoverChecks.OfPlacement(node, theirs, ours));
        }

        return findings;
    }

    // A host often cannot reach its own BMC, and does not need to.
    private async Task<List<TakeoverFinding>> OfFencing(Configuration configuration)
    {
        var site = new AgentEnvironment(settings.EnvironmentFile)
        {
            Defaults = [.. PacemakerEnvironment.ForAgents(new HostReader())],
        };
        var test = new FenceTest(
            new FenceAgents(settings.FenceDirectory, settings.OpenSecrets()) { Site = site },
            AgentInspection.DescriptionsOf(settings));
        var (nodes, findings) = (configuration.Nodes.Select(node => node.Name).ToList(), new List<TakeoverFinding>());
        foreach (var node in nodes.Where(node => node != settings.Name))
        {
            var reply = await test.Run(configuration, node, settings.Name, nodes, host.Cancel);
            var errors = string.Concat(reply.Probes.Where(one => one.State == "failed").Select(one => $" {one.Device}: {one.Text}").Distinct());
            findings.AddRange(reply.Findings.Select(text => Required(text + errors)));
        }

        return findings;
    }
}
