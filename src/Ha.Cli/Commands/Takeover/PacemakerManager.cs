using System.Xml.Linq;
using Ha.Api.CrmTools;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;
using Ha.Policy.Scheduling.CrmMon;
using Ha.Resources.Agents.Systemd;
using static Ha.Daemon.Hosting.PacemakerFiles;
using static Ha.Cli.Commands.Takeover.HandoverRules;
using static Ha.Cli.Commands.Takeover.PacemakerTools;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Pacemaker's part in a handover. Source: Pacemaker Administration, "Detach and Reattach".</summary>
internal sealed class PacemakerManager(string self, HostPrograms host) : IClusterManager
{
    public const string DropIn = "50-pacemaker.conf";

    private readonly PacemakerTools _tools = new(host);
    private readonly SbdService _sbd = new(host);

    public async Task<ManagerState> State() => !await host.IsRunning(Unit) ? ManagerState.Stopped
        : await TryQuery() is { } cib ? StateOf(cib.Configuration.Property(MaintenanceOption)) : ManagerState.Starting;

    public async Task<bool> IsEnabled() => await host.Property(Unit, "UnitFileState") == "enabled";

    public async Task<Snapshot> Freeze()
    {
        await _tools.Run("crm_attribute", "--name", MaintenanceOption, "--update", Frozen);
        var text = await QueryWhenIdle();
        var cib = Parse(text);
        return new Snapshot(Manager.Pacemaker, await WithPrivateAttributes(text, cib), PlacementOf(cib));
    }

    public async Task Stop(Snapshot? snapshot)
    {
        await host.StopAndMask(this, Unit, StopWithSbd);
        if (snapshot?.Of == Manager.Pacemaker
            && SnapshotChanges.Between(snapshot.Cib, await File.ReadAllTextAsync(CibFile)) is [_, ..] sections)
        {
            throw new IOException($"Pacemaker's configuration ({string.Join(", ", sections)}) changed after the snapshot. Make no changes during a handover.");
        }
    }

    public async Task Prepare(Snapshot snapshot)
    {
        var cib = XElement.Parse(snapshot.Cib);
        cib.Elements("status").Elements().Remove();
        cib.Attributes().Where(one => one.Name.LocalName is "dc-uuid" or "have-quorum").Remove();

        MoveCibAside();
        HostPrograms.Write(CibFile, cib.ToString());
        await host.Run("/bin/chown", ["hacluster:haclient", CibFile]);
    }

    public async Task Start(Snapshot? snapshot, bool isEnabled)
    {
        // Pacemaker writes its drop-in only when it starts a unit itself.
        foreach (var own in HostPrograms.DropIns(UnitDropIn.FileName))
        {
            var settings = (await File.ReadAllLinesAsync(own)).Where(line => !line.StartsWith('#'));
            await File.WriteAllLinesAsync(
                Path.Combine(Path.GetDirectoryName(own)!, DropIn),
                settings.Select(line => line.Replace(UnitDropIn.ResourcesTarget, Unit, StringComparison.Ordinal)));
            File.Delete(own);
        }

        await _sbd.Restore();
        await host.Systemd("unmask", Unit);
        await (isEnabled ? host.Systemd("enable", Unit) : Task.CompletedTask);
        await host.Systemd("reset-failed", "pacemaker*");
        await _sbd.StartWith(Unit);

        // Agents read the attributes in their probes, which begin when the nodes have elected a DC.
        await host.WaitFor(
            "Pacemaker accepts attributes",
            async () => (await _tools.Try("attrd_updater", "--delete", "--private", "--name", "ha-takeover"))
                .ExitCode == 0);
        await (snapshot is null ? Task.CompletedTask : SetMissingAttributes(snapshot, node => node == self));
        await host.WaitFor("all nodes have joined Pacemaker", async () => await TryQuery() is { } cib
            && cib.FindCoordinator() is not null
                && !new MonitorStatus(cib, HostPrograms.Now, isLive: false).UnavailableNodes.Any());
    }

    public async Task Load(Snapshot snapshot)
    {
        await SetMissingAttributes(snapshot, _ => true);
        await _tools.Run("attrd_updater", "--refresh");
        foreach (var tickets in XElement.Parse(snapshot.Cib).Elements("status").Elements("tickets"))
        {
            await _tools.Run("cibadmin", "--modify", "--allow-create", "--scope", "status", "--xml-text", tickets.ToString());
        }
    }

    public async Task<(IReadOnlyList<string> Placement, IReadOnlyList<string> Actions)> Observe()
    {
        var cib = XElement.Parse(await QueryWhenIdle());
        cib.Descendants("crm_config").Descendants("nvpair")
            .Where(pair => pair.Attribute("name")?.Value == MaintenanceOption).Remove();
        return (PlacementOf(Parse(cib.ToString())), (await _tools.Simulate(cib.ToString())).Actions);
    }

    public async Task Resume(bool staysPaused)
    {
        await _tools.Run("crm_attribute", "--name", MaintenanceOption, staysPaused ? "--update=true" : "--delete");
        await QueryWhenIdle();
    }

    // With SBD_SYNC_RESOURCE_STARTUP, pacemakerd exits only when a client named sbd has seen its shutdown.
    private async Task StopWithSbd()
    {
        if (!await host.IsRunning(Unit))
        {
            return;
        }

        await _sbd.End();
        await host.Systemd("stop", "--no-block", Unit);
        await host.WaitFor("Pacemaker has stopped", async () =>
        {
            await _tools.Try("crmadmin", "--pacemakerd", "--ipc-name", "sbd");
            return !await host.IsRunning(Unit);
        });
    }

    private async Task<Cib?> TryQuery() =>
        await _tools.Try("cibadmin", "--query") is { ExitCode: 0, Output: { Length: > 0 } text } ? Parse(text) : null;

    // In maintenance mode, crm_resource does not wait for operations that are already running.
    private async Task<string> QueryWhenIdle()
    {
        await _tools.Run("crm_resource", "--wait");
        await host.WaitFor("Pacemaker is idle", async () => (await TryQuery())?.FindCoordinator() is { } dc
            && (await _tools.Try("crmadmin", "--status", dc.Name)).Output.Contains("S_IDLE", StringComparison.Ordinal));
        return await _tools.Query();
    }

    private async Task<string?> Attribute(string node, string name) =>
        await _tools.Try("attrd_updater", "--query", "--node", node, "--name", name) is { ExitCode: 0 } found
        && found.Output.TrimEnd().Split(" value=\"", 2) is [_, [_, .., '"'] value] ? value[..^1] : null;

    private async Task SetMissingAttributes(Snapshot snapshot, Func<string, bool> isChosen)
    {
        var cib = Parse(snapshot.Cib);
        var privateNames = KnownAgents.PrivateAttributes(cib.Configuration).ToList();
        foreach (var set in ImportedState.Of(cib).Changes.Select(one => one.Change).OfType<CibChange.SetAttribute>())
        {
            if (!set.IsPermanent && isChosen(set.Node) && await Attribute(set.Node, set.Name) is null)
            {
                string[] arguments = ["--node", set.Node, "--name", set.Name, $"--update={set.Value}"];
                await _tools.Run(
                    "attrd_updater", privateNames.Contains(set.Name) ? [.. arguments, "--private"] : arguments);
            }
        }
    }

    // Private attributes are not in the CIB, and can be queried only by name.
    private async Task<string> WithPrivateAttributes(string text, Cib cib)
    {
        var root = XElement.Parse(text);
        foreach (var set in root.Descendants("transient_attributes").Elements("instance_attributes").ToList())
        {
            foreach (var name in KnownAgents.PrivateAttributes(cib.Configuration))
            {
                if (await Attribute(set.Parent!.Parent!.Attribute("uname")?.Value ?? "", name) is { } value)
                {
                    set.Add(new XElement(
                        "nvpair", new XAttribute("id", $"{CibEdit.IdOf(set)}-private-{name}"), new XAttribute("name", name),
                        new XAttribute("value", value)));
                }
            }
        }

        return root.ToString();
    }
}
