using System.Xml.Linq;
using Ha.Actors.Messaging;
using Ha.Api;
using Ha.Api.CrmTools;
using Ha.Api.Replies;
using Ha.Cli.Commands.Clusters;
using Ha.Cli.Commands.Config;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml.Import;
using Ha.Policy;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux;
using static Ha.Cli.Commands.Takeover.HandoverRules;

namespace Ha.Cli.Commands.Takeover;

/// <summary>HaCluster's part in a handover.</summary>
internal sealed class OwnManager(
    Invocation call, NodeSettings settings, CorosyncConfiguration corosync, HostPrograms host)
    : IClusterManager
{
    private const string Unit = UnitDropIn.OwnUnit;
    private const string Reason = "ha takeover";

    private static readonly string[] s_keptFiles = ["secrets", "takeover", "before-takeover", "lost+found"];

    private long _index;

    public async Task<ManagerState> State() => !await host.IsRunning(Unit) ? ManagerState.Stopped
        : await TryRead() is { Revision: > 0 } cib ? StateOf(cib.Configuration.Property(MaintenanceOption))
        : ManagerState.Starting;

    public async Task<bool> IsEnabled() => await host.Property(Unit, "UnitFileState") == "enabled";

    /// <summary>Returns the CIB, or null unless the daemon is a member of a cluster with quorum.</summary>
    public async Task<Cib?> TryRead()
    {
        using var client = new NodeClient(settings.Socket, host.Limit);
        return await client.ReadCib(host.Cancel) is ({ Active: true }, var cib, _) ? cib : null;
    }

    public async Task<Snapshot> Freeze()
    {
        await Commit(new CibChange.SetProperty(MaintenanceOption, Frozen, Reason));
        var cib = await ReadWhenIdle();
        var text = ReturnCib.Of(cib, corosync, settings.OpenSecrets(), ReadFencing());
        return new Snapshot(Manager.HaCluster, text, PacemakerTools.PlacementOf(cib, isLive: true));
    }

    public async Task Stop(Snapshot? snapshot)
    {
        if (snapshot?.Of == Manager.HaCluster
            && (await TryRead())?.Revision > CibEdit.VersionOf(XElement.Parse(snapshot.Cib)).Epoch)
        {
            throw new IOException("The configuration changed after the snapshot. Make no changes during a handover.");
        }

        await host.StopAndMask(this, Unit);
        HostPrograms.Require(UnitGuard.ListFile, await GuardedUnits.FreeAll());
        _index = 0;

        // A PATH that has this directory must lead to Pacemaker's tools again.
        foreach (var path in AgentTools.Names.Select(name => Path.Combine(settings.ToolDirectory, name))
            .Append(settings.Socket).Where(Path.Exists))
        {
            File.Delete(path);
        }
    }

    public Task Prepare(Snapshot snapshot)
    {
        var (file, nodeFile) = (ClusterFileInput.DefaultPath, NodeFile.DefaultPath);
        string[] directories =
            [settings.StateDirectory, Path.GetDirectoryName(NodeClient.DefaultSocket)!, settings.OperationDirectory];
        HostPrograms.MoveAside(directories.Where(Directory.Exists).SelectMany(Directory.GetFileSystemEntries)
            .Where(path => !s_keptFiles.Any(kept => Path.GetFileName(path).StartsWith(kept, StringComparison.Ordinal)))
            .Append(Path.Combine(Path.GetDirectoryName(file)!, "conf.d")));

        var (former, fencing) = (PacemakerTools.Parse(snapshot.Cib), ReadFencing());
        var text = TakeoverImport.Of(former, fencing).Text;
        HostPrograms.Require(file, PrivateFile.WriteKeepingOld(file, text, out _));
        OutdatedFile.Record(call, file, revision: 1);

        var written = AgentInspection.SettingsIn(nodeFile);
        var lines = HostFencingRules.NodeLines(former.Configuration, fencing);
        HostPrograms.Require(
            nodeFile, SetupSteps.SaveSettings(written, nodeFile, settings.Name, isEmbedded: false, lines));
        HostPrograms.Require(settings.EnvironmentFile, PacemakerEnvironment.CopyTo(settings.EnvironmentFile));
        return Task.CompletedTask;
    }

    public async Task Start(Snapshot? snapshot, bool isEnabled)
    {
        foreach (var path in HostPrograms.DropIns(PacemakerManager.DropIn))
        {
            HostPrograms.Require(path, UnitDropIn.Write(
                settings.RunDirectory, Path.GetFileNameWithoutExtension(Path.GetDirectoryName(path)!)));
            File.Delete(path);
        }

        var sbd = new SbdService(host);
        await sbd.AdaptToOwnManager(ReadFencing());
        await host.Systemd("unmask", Unit);
        await (isEnabled ? host.Systemd("enable", Unit, "corosync.service") : Task.CompletedTask);
        await sbd.StartWith(Unit);
        await host.WaitFor("all nodes have joined HaCluster", async () => await TryRead() is { } cib && corosync.Nodes.All(node =>
            cib.Status.Find(node.Name) is { IsProcessUp: true, Join: "member" } state
                && FeatureLevels.PublishedBy(state) is not null));
    }

    // The freeze and the state precede the resources, because agents read the state in their probes.
    public async Task Load(Snapshot snapshot)
    {
        var former = PacemakerTools.Parse(snapshot.Cib);
        var (import, cib) = (TakeoverImport.Of(former, ReadFencing()), await ReadWhenIdle());
        var state = import.State.Append(AdminEpoch.After(former, Reason));
        foreach (var change in state.Where(change => IsMissing(cib, change)))
        {
            await Commit(change);
        }

        if (cib.Revision == 0)
        {
            var file = await import.Inspect(settings, checksHost: false, host.Cancel);
            var configuration = file.Configuration ?? throw new IOException(string.Join('\n', file.Diagnostics));
            configuration = import.WithState(configuration);
            await Commit(CibView.StoreLayout(configuration, XElement.Parse(snapshot.Cib))!);
            await Commit(
                new CibChange.SetConfiguration(configuration, import.Text, 0, EditedConfiguration.TakeoverReason));
        }
    }

    public async Task<(IReadOnlyList<string> Placement, IReadOnlyList<string> Actions)> Observe()
    {
        // A node's probes wait for its unfencing.
        await host.WaitFor("all nodes have tried to unfence themselves", async () => await TryRead() is { } now
            && corosync.Nodes.All(node => UnfencingReport.Of(now, node.Name).State != UnfencingState.Pending));
        var cib = CibChanges.Apply(await ReadWhenIdle(), new CibChange.SetProperty(MaintenanceOption, null, "")).Cib;
        var actions = PolicyEngine.Plan(cib, HostPrograms.Now, withReasons: false).Graph.Actions.Where(action =>
            action.Kind == ActionKind.Fence
            || (action is { Kind: ActionKind.Operation, Agent.IsFencing: false }
                && PacemakerTools.IsDisruptive(action.Task)));
        return (PacemakerTools.PlacementOf(cib, isLive: true), [.. actions.Select(one => $"{one.Task} {one.ResourceId} on {one.Node}")]);
    }

    public async Task Resume(bool staysPaused)
    {
        var before = await ReadWhenIdle();
        await Commit(new CibChange.SetProperty(MaintenanceOption, staysPaused ? "true" : null, Reason));
        if (FailCounts.Of(await ReadWhenIdle()).Except(FailCounts.Of(before))
            .FirstOrDefault() is ({ } node, var resource, _, _))
        {
            throw new IOException($"HaCluster manages the cluster, but {resource} has failed on {node}. Run 'ha why {resource}'.");
        }

        await RequireFencing();
        if (!before.Configuration.Alerts.IsEmpty)
        {
            await CommandTree.Run(["alerts", "test"], call.Error, call.Error);
        }
    }

    private static HostFencing ReadFencing() =>
        HostFencing.Read(new HostReader(), AgentInspection.SettingsIn(NodeFile.DefaultPath));

    private async Task RequireFencing()
    {
        var problems = "";
        async Task<bool> IsReady() => await TryRead() is { } cib
            && (problems = string.Join("; ", HostFencingRules.ProblemsOf(cib))).Length == 0;
        if (!await SetupSteps.WaitUntil(IsReady, host.Limit, host.Cancel))
        {
            throw new IOException($"HaCluster manages the cluster, but its fencing is not ready: {problems}. Run 'ha fence test'.");
        }
    }

    // The overrides of nodes and resources are committed with the configuration.
    private static bool IsMissing(Cib cib, CibChange change) => change switch
    {
        CibChange.SetProperty or CibChange.SetTicket => cib.Revision == 0,
        CibChange.SetAttribute { IsPermanent: false } set =>
            cib.Status.Find(set.Node) is { } state && state.Attributes.FindFirst(set.Name) is null,
        _ => false,
    };

    // A slow cluster may not confirm a change in time. Sending it again is harmless, because a configuration names the
    // revision that it replaces.
    private Task Commit(CibChange change) => host.WaitFor("HaCluster confirms a change", async () =>
    {
        using var client = new NodeClient(settings.Socket, host.Limit);
        var sent = await client.Submit(change, host.Cancel);
        var reply = sent.Value ?? throw new IOException(sent.Error!.Text);
        if (reply.Outcome == "fail" && !AgentTools.IsRevisionConflict(change, reply.Revision))
        {
            throw new IOException(reply.Text);
        }

        _index = Math.Max(_index, reply.Index);
        return reply.Outcome != "unknown";
    });

    private async Task<Cib> ReadWhenIdle()
    {
        using var client = new NodeClient(settings.Socket, ApiLimits.MaxLongPoll + host.Limit);
        var (idle, error) = await IdleWait.Run(client, _index, host.Limit, host.Cancel);
        host.Cancel.ThrowIfCancellationRequested();
        return idle ?? throw new IOException($"HaCluster did not become idle. {error?.Text}");
    }
}
