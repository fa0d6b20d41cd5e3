using System.CommandLine;
using System.Text.Json;
using Ha.Actors.Messaging;
using Ha.Api;
using Ha.Cli.Commands.Service;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Resources.Agents.Systemd;

namespace Ha.Cli.Commands.Takeover;

/// <summary>The <c>ha takeover</c> command.</summary>
internal sealed class TakeoverCommand(
    Invocation call, NodeSettings settings, CorosyncConfiguration corosync, HostPrograms host)
{
    private static readonly TimeSpan s_defaultLimit = TimeSpan.FromMinutes(5);

    private readonly string _recordPath = PacemakerFiles.TakeoverRecordIn(settings.StateDirectory);

    public static Command Create()
    {
        var check = new Option<bool>("--check") { Description = "Only report whether the cluster and this host are ready, and what would change" };
        var undo = new Option<bool>("--undo") { Description = "Give the cluster back to Pacemaker" };
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask for confirmation" };
        var command = new Command("takeover", "Take over a running Pacemaker cluster, or give it back") { check, undo, yes };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (code, takeover) = Open(call, cancel);
            var wanted = parsed.GetValue(undo) ? Manager.Pacemaker : Manager.HaCluster;
            return takeover is null ? code : await takeover.Run(wanted, parsed.GetValue(check), parsed.GetValue(yes));
        });
        return command;
    }

    private static (int Code, TakeoverCommand? Command) Open(Invocation call, CancellationToken cancel)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            return (call.Fail(ExitCode.NotPermitted, "Only root can run 'ha takeover'."), null);
        }

        if (ReadCorosync() is not { } corosync)
        {
            return (call.Fail(ExitCode.Unreachable, "corosync 3 is not running on this host. A handover in either direction needs it, and does not work with the embedded engine."), null);
        }

        if (corosync.LocalName.Length == 0 || corosync.Nodes.Any(node => node.Name.Length == 0))
        {
            return (call.Fail(ExitCode.Degraded, "corosync.conf lacks the names of the nodes. Give each entry of its nodelist the 'name' that 'crm_node -l' shows, and run 'corosync-cfgtool -R'."), null);
        }

        var (code, settings) = RunCommand.ReadSettings(call, null);
        var host = new HostPrograms(call.Timeout ?? s_defaultLimit, cancel);
        return (code, settings is null
            ? null : new TakeoverCommand(call, settings with { Name = corosync.LocalName }, corosync, host));
    }

    private static CorosyncConfiguration? ReadCorosync()
    {
        try
        {
            return CorosyncConfiguration.Read(out _);
        }
        catch (TypeLoadException)
        {
            return null;
        }
    }

    private async Task<int> Run(Manager wanted, bool onlyChecks, bool isConfirmed)
    {
        HandoverRecord? record = null;
        using var group = new HandoverGroup(corosync, call.Note, host.Cancel);
        try
        {
            if (onlyChecks)
            {
                var reply = await Inspect(wanted);
                call.Print(reply, TakeoverJson.Default.TakeoverCheckReply, one => one.ToString());
                return reply.Code;
            }

            Directory.CreateDirectory(settings.StateDirectory);
            await using var onlyOne = new FileStream($"{_recordPath}.lock", FileMode.Create, FileAccess.Write, FileShare.None);
            record = ReadRecord();
            await group.Join(host.Limit);
            var inGroup = host with { Cancel = group.Broken };
            var own = new OwnManager(call, settings, corosync, inGroup);
            var handover = new Handover(settings.Name, new PacemakerManager(settings.Name, inGroup), own)
            {
                Exchange = group.Exchange,
                Check = () => Check(wanted, isConfirmed),
                Save = next => HostPrograms.Write(
                    _recordPath, JsonSerializer.Serialize(record = next, TakeoverJson.Default.HandoverRecord)),
                Report = call.Note,
            };
            var (code, text) = await handover.Run(wanted, record);
            if (code != ExitCode.Ok)
            {
                return call.Fail(code, text);
            }

            if (wanted == Manager.HaCluster && !await host.IsRunning(PacemakerTools.Unit))
            {
                PacemakerTools.MoveCibAside();
            }

            call.Print(new TakeoverReply(wanted, text), TakeoverJson.Default.TakeoverReply, one => one.Text + "\n");
            return code;
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or OperationCanceledException or JsonException)
        {
            return call.Fail(ExitCode.Failed, (e is OperationCanceledException ? group.Failure : e.Message)
                + (record is null or { Phase: HandoverPhase.Done } ? "\nThis node changed nothing."
                    : "\nThe handover is unfinished, so the cluster may not recover from failures. On all nodes, run 'ha takeover' to end with HaCluster, or 'ha takeover --undo' to end with Pacemaker."));
        }
    }

    private HandoverRecord? ReadRecord()
    {
        try
        {
            return !File.Exists(_recordPath) ? null
                : JsonSerializer.Deserialize(File.ReadAllText(_recordPath), TakeoverJson.Default.HandoverRecord);
        }
        catch (JsonException)
        {
            throw new IOException($"{_recordPath} is damaged. Move it away, so that the copies of the other nodes count.");
        }
    }

    private async Task<TakeoverCheckReply> Inspect(Manager wanted)
    {
        var inspection = new TakeoverInspection(settings, corosync, host);
        return wanted == Manager.HaCluster ? await inspection.OfTakeover()
            : await inspection.OfReturn(await new OwnManager(call, settings, corosync, host).TryRead());
    }

    private async Task<string> Check(Manager wanted, bool isConfirmed)
    {
        if (await host.Property(UnitDropIn.OwnUnit, "LoadState") == "not-found")
        {
            return "ha.service is missing. Install the package.";
        }

        var reply = await Inspect(wanted);
        call.Note(reply.ToString());
        return reply.Code != ExitCode.Ok
            ? string.Join(' ', reply.Findings.Where(one => one.Kind != TakeoverFinding.DifferenceKind))
            : !call.Interactive || isConfirmed || call.Confirm($"{wanted} will manage this cluster. ") ? ""
            : "The handover was not confirmed.";
    }
}
