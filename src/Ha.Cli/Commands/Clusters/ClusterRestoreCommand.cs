using System.CommandLine;
using System.Security.Cryptography;
using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Cli.Commands.Backups;
using Ha.Cli.Commands.Service;
using Ha.Daemon.Hosting;
using Ha.Daemon.Hosts;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.Engine.Transport;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The <c>ha cluster restore</c> command, which creates a cluster on empty hosts from a backup.</summary>
/// <remarks>The new cluster has a new key, so no node of the old one can join it by accident. It starts in maintenance
/// mode, so nothing runs until the administrator has restored the data.</remarks>
internal static class ClusterRestoreCommand
{
    public static Command Create()
    {
        var file = new Argument<string>("file") { Description = "An archive that 'ha backup' created" };
        var nodes = new Argument<string[]>("node")
        {
            Description = "NAME=ADDRESS of each node whose address differs from the one in the backup",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var (config, dryRun, yes) = (ClusterCommands.Config(), Arguments.DryRun(), Arguments.Yes());
        var command = new Command("restore", "Recreate a cluster from a backup after all its nodes were lost, with this host as the first node. This host must not be in a cluster")
        {
            file, nodes, config, dryRun, yes,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (code, settings) = RunCommand.ReadSettings(call, parsed.GetValue(config));
            if (settings is null || BackupCommands.Open(call, parsed.GetRequiredValue(file)) is not { } backup)
            {
                return settings is null ? code : ExitCode.BadData;
            }

            var (old, list, self, error) = NodesOf(backup, parsed.GetValue(nodes) ?? []);
            if (error.Length > 0)
            {
                return call.Fail(ExitCode.Usage, error);
            }

            if (await Refusal(call, settings, old, list, cancel) is { Length: > 0 } refusal)
            {
                return call.Fail(ExitCode.Refused, refusal);
            }

            var effect = $"The restore will create a new cluster of {SetupSteps.Describe(list.Nodes)} in maintenance mode, with this host as {self}. "
                + "All hosts of the old cluster must be powered off or reinstalled, because the new cluster does not fence them.";
            return parsed.GetValue(dryRun) ? ClusterCommands.Unchanged(call, list, effect)
                : parsed.GetValue(yes) || SetupSteps.IsConfirmed(call, effect)
                ? await Restore(call, settings, parsed.GetValue(config), backup, list, self, cancel)
                : SetupSteps.NotConfirmed(call, effect);
        });
        return command;
    }

    private static (NodeList Old, NodeList New, string Self, string Error) NodesOf(Backup backup, string[] arguments)
    {
        var saved = backup.Files.FirstOrDefault(file => file is { Place: BackupLocation.Host, Name: "nodes.conf" });
        var old = (saved is null ? null : NodesFile.Read("nodes.conf", saved.Bytes).List)
            ?? new NodeList { LostAfter = LostAfterOption.Default };
        old = MemberList.Of(backup.Change.Configuration) is { } members
            ? old.With(members with
            {
                Members = members.Members.Where(member => !member.IsLeaving)
                    .Select(member => member with { Votes = member.WantedVotes ?? member.Votes }).ToValueList(),
            })
            : old;
        var (changed, error) = NodeArgument.ParseAll(arguments);
        var list = AddressCommand.With(old, changed);
        var own = LocalAddresses.All();

        // On loopback, several nodes match.
        var self = list.Nodes.OrderBy(node => node.Name != backup.Node)
            .FirstOrDefault(node => node.Addresses.Any(own.Contains));
        return (old, list, self?.Name ?? "",
            error.Length > 0 ? error
            : old.Nodes.IsEmpty ? "The backup is of a corosync cluster, which this command cannot recreate. Set up corosync and start ha on all hosts, then run 'ha restore FILE'."
            : changed.Find(node => old.Nodes.All(one => one.Name != node.Name)) is { } unknown
            ? $"The backup has no node '{unknown.Name}'. Its nodes are {SetupSteps.Describe(old.Nodes)}."
            : self is null ? $"This host has none of the addresses of the nodes to restore, which are {SetupSteps.Describe(list.Nodes)}. "
                + "Repeat the command with an argument NAME=ADDRESS for each node whose address has changed since the backup."
            : NodeListChecks.FirstErrorOfNew(list));
    }

    private static async Task<string> Refusal(
        Invocation call, NodeSettings settings, NodeList old, NodeList list, CancellationToken cancel) =>
        SetupSteps.Refusal(settings) is { Length: > 0 } refusal ? refusal
        : await SetupSteps.IsDaemonRunning(call, settings, cancel) ? "ha is running on this host. Run 'systemctl stop ha' first."
        : await SetupSteps.Listening(list, old.Nodes.Union(list.Nodes), cancel) is { Count: > 0 } running
        ? $"ha is still running on {string.Join(", ", running)}, so restoring the backup would create a second cluster and could cause split brain. "
            + "Nothing was restored. To rebuild only this host, run 'ha node replace NAME' in the running cluster, where NAME is this host's node name."
        : "";

    private static async Task<int> Restore(
        Invocation call, NodeSettings settings, string? givenConfig, Backup backup, NodeList list, string self,
        CancellationToken cancel)
    {
        var config = givenConfig ?? NodeFile.DefaultPath;

        // The node's settings, its own secrets and its certificate belong to the host on which the backup was made.
        var isSameHost = (backup.Node ?? self) == self;
        var files = backup.Files.Where(file => file switch
        {
            { Place: BackupLocation.Host, Name: "nodes.conf" or "cluster.key" } => false,
            { Place: BackupLocation.Host } when file.Name == NodeKeyFile.NameOf(backup.Node ?? "") => false,
            { Place: BackupLocation.Host, Name: "node.conf" } => backup.Node == self,
            { Place: BackupLocation.Host } or { Name: SharedSecretFile.FileName or "page-tokens.json" } => true,
            _ => isSameHost,
        }).ToList();
        var error = BackupCommands.WriteMissing(
            settings, config, files.Where(file => file.Place == BackupLocation.Host));
        var (code, restored) = RunCommand.ReadSettings(call, givenConfig);
        if (restored is null)
        {
            return code;
        }

        error = error.Length > 0 || !File.Exists(StoredLog.PathOf(restored)) ? error
            : StoredLog.SaveCopy(restored, "before-restore", isMoved: true).Error;
        error = error.Length > 0 ? error
            : BackupCommands.WriteMissing(restored, config, files.Where(file => file.Place != BackupLocation.Host));
        if (error.Length == 0)
        {
            list = list.With(await WriteLog(restored, backup, list, self, cancel));
            error = SetupSteps.SaveFiles(restored, config, self, list, ClusterKey.Write(ClusterKey.Generate()));
        }

        if (error.Length > 0)
        {
            return call.Fail(ExitCode.Failed, $"The restore failed ({error}). Fix that and repeat the command.");
        }

        call.Note($"Restored the cluster in maintenance mode. This host is {self}. {await SetupSteps.StartDaemon(call, config, cancel)}");
        if (files.Exists(file => file is { Place: BackupLocation.Host, Name: "cluster.conf" }
            && Hocon.BomText.Of(file.Bytes) != backup.Change.SourceText))
        {
            call.Note("The restored cluster uses the configuration that was active when the backup was made. The backup's copy of cluster.conf differs from that configuration. "
                + "That copy was restored too, unless this host already had a cluster.conf. "
                + "Before you edit /etc/ha/cluster.conf, save any unapplied edits in it, and overwrite it with the active configuration by running 'ha config show --out /etc/ha/cluster.conf'.");
        }

        call.Note("Run the join commands on the other hosts, and restore the data of your services. On those hosts, also recreate node.conf and any secrets that were set with 'ha secret set --local'. "
            + "Then run 'ha resume' to leave maintenance mode and start the resources.");
        return ClusterCommands.Invite(
            call, restored with { Name = self }, list,
            list.Nodes.Where(node => node.Name != self).Select(node => (node, 0)));
    }

    private static async Task<MemberList> WriteLog(
        NodeSettings settings, Backup backup, NodeList list, string self, CancellationToken cancel)
    {
        Directory.CreateDirectory(
            settings.StateDirectory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        using var store = new SqliteLogStore(StoredLog.PathOf(settings));
        var (empty, _) = ReplicaLog.Read(await store.Open(cancel));
        var (log, members) = RecoveryRules.Restore(
            empty, backup.Change, list.ToMembers(), self, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)),
            Environment.UserName);
        await RecoveryRules.Install(store, log, cancel);
        return members;
    }
}
