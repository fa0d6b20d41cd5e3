using System.CommandLine;
using System.Security.Cryptography;
using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The <c>ha cluster recover</c> command, which makes this node a cluster of its own after quorum is
/// permanently lost.</summary>
internal static class RecoverCommand
{
    public static Command Create()
    {
        var nodes = new Argument<string[]>("node")
        {
            Description = "The names of all other nodes. They are removed from the cluster. Each must be powered off, or have the ha daemon and all cluster resources stopped",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var (config, dryRun, yes) = (ClusterCommands.Config(), Arguments.DryRun(), Arguments.Yes());
        var command = new Command("recover", "Make this node the cluster's only node after quorum is permanently lost. You must stop ha on this node first")
        {
            nodes, config, dryRun, yes,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (code, settings, list) = ClusterCommands.ReadCluster(call, parsed.GetValue(config));
            if (settings is null || list is null)
            {
                return code;
            }

            var named = parsed.GetValue(nodes) ?? [];
            if (await Refusal(call, settings, list, named, cancel) is { Length: > 0 } refusal)
            {
                return call.Fail(ExitCode.Refused, refusal);
            }

            var effect = $"This permanently removes all other nodes from the cluster. {settings.Name} becomes the only node, and will start all resources without fencing. "
                + "Configuration changes that have not reached this node will be lost. If another node still runs a resource, data can be corrupted.";
            if (parsed.GetValue(dryRun))
            {
                call.Note($"Dry run. {effect}");
                return ClusterCommands.PrintMembership(call, list, [], isChanged: false);
            }

            return parsed.GetValue(yes) || SetupSteps.IsConfirmed(call, effect)
                ? await Recover(call, settings, list, cancel)
                : SetupSteps.NotConfirmed(call, effect);
        });
        return command;
    }

    private static async Task<string> Refusal(
        Invocation call, NodeSettings settings, NodeList list, string[] named, CancellationToken cancel)
    {
        var others = list.Nodes.Where(node => node.Name != settings.Name).ToList();
        if (!others.Select(node => node.Name).ToHashSet(StringComparer.Ordinal).SetEquals(named))
        {
            return $"'ha cluster recover' permanently removes every node except {settings.Name} from the cluster, so you must name exactly those nodes. "
                + $"If they are permanently lost, run 'ha cluster recover {string.Join(' ', others.Select(node => node.Name))}'.";
        }

        if (await SetupSteps.IsDaemonRunning(call, settings, cancel))
        {
            return "ha is running on this node. Run 'systemctl stop ha' first.";
        }

        var running = await SetupSteps.Listening(list, list.Nodes, cancel);
        return running.Count == 0 ? ""
            : $"The ha daemon is still running on {string.Join(", ", running)}. Stop it there first. A one-node cluster on the local host could otherwise cause split brain.";
    }

    // The log is written before nodes.conf. After a crash in between, the node has no quorum and the command can be run
    // again.
    private static async Task<int> Recover(
        Invocation call, NodeSettings settings, NodeList list, CancellationToken cancel)
    {
        var (copy, error) = StoredLog.SaveCopy(settings, "before-recovery", isMoved: false);
        if (error.Length > 0)
        {
            return call.Fail(ExitCode.Failed, $"Nothing was changed, because the cluster state (CIB) on this node cannot be backed up: {error}");
        }

        using var store = new SqliteLogStore(StoredLog.PathOf(settings));
        var (log, damage) = ReplicaLog.Read(await store.Open(cancel));
        if (damage.Length > 0 || log.Meta.LogEpoch == 0)
        {
            return call.Fail(
                ExitCode.Refused, $"This node has no usable copy of the cluster state{(damage.Length > 0 ? $" ({damage})" : "")}. "
                    + "Run 'ha cluster recover' on another node instead, or run 'ha cluster restore' with a backup.");
        }

        var (recovered, members) = RecoveryRules.Recover(
            log, list.ToMembers(), settings.Name, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)),
            Environment.UserName,
            ClockCorrection.ToCluster(log.Cib, TimeProvider.System.GetUtcNow().ToUnixTimeSeconds()));
        await RecoveryRules.Install(store, recovered, cancel);
        error = EngineFiles.Of(settings).WriteNodes(list.With(members));
        if (error.Length > 0)
        {
            return call.Fail(ExitCode.Failed, $"{settings.NodesFile} cannot be written ({error}). Fix that and run the command again.");
        }

        call.Note($"{settings.Name} is now the only node. The previous cluster state (CIB) and nodes.conf are saved in {copy}. "
            + "Run 'systemctl start ha', then add nodes with 'ha node add NAME=ADDRESS'.");
        return ClusterCommands.PrintMembership(call, list.With(members), []);
    }
}

/// <summary>Accesses this node's log while the daemon is stopped or is in no cluster.</summary>
internal static class StoredLog
{
    public static string PathOf(NodeSettings settings) => Path.Combine(settings.StateDirectory, "log.db");

    /// <summary>Returns the configuration at the end of the log; empty if there is no readable log.</summary>
    public static async Task<Configuration> ReadConfiguration(NodeSettings settings, CancellationToken cancel)
    {
        if (!File.Exists(PathOf(settings)))
        {
            return Configuration.Empty;
        }

        using var store = new SqliteLogStore(PathOf(settings));
        var (log, _) = ReplicaLog.Read(await store.Open(cancel));
        return log.CommitTo(log.LastIndex, out _).Cib.Configuration;
    }

    /// <summary>Copies or moves the log, with a copy of nodes.conf, to a new directory beside it.</summary>
    /// <returns>The directory, or an error.</returns>
    public static (string Directory, string Error) SaveCopy(NodeSettings settings, string prefix, bool isMoved)
    {
        var directory = Path.Combine(
            settings.StateDirectory, FormattableString.Invariant($"{prefix}-{TimeProvider.System.GetUtcNow():yyyyMMdd'T'HHmmss.fff'Z'}"));
        try
        {
            Directory.CreateDirectory(
                directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            string[] logs = [PathOf(settings), PathOf(settings) + "-wal", PathOf(settings) + "-shm"];
            foreach (var path in logs.Append(settings.NodesFile).Where(File.Exists))
            {
                var target = Path.Combine(directory, Path.GetFileName(path));
                File.Copy(path, target);
                using var copy = new FileStream(target, FileMode.Open, FileAccess.ReadWrite);
                copy.Flush(flushToDisk: true);
            }

            foreach (var path in isMoved ? logs : [])
            {
                File.Delete(path);
            }

            return (directory, "");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (directory, e.Message);
        }
    }
}
