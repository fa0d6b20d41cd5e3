using System.CommandLine;
using System.IO.Compression;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Changes;
using Ha.Cli.Commands.Clusters;
using Ha.Cli.Commands.Service;
using Ha.Daemon.Hosting;
using Ha.Daemon.Hosts;
using Ha.Daemon.Settings;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;

namespace Ha.Cli.Commands.Backups;

/// <summary>The <c>ha backup</c> and <c>ha restore</c> commands.</summary>
internal static class BackupCommands
{
    private const long MaxBytes = 256 * 1024 * 1024;

    public static void AddTo(RootCommand root)
    {
        root.Add(Create());
        root.Add(Restore());
    }

    /// <summary>Reads and verifies an archive. Returns null after printing an error.</summary>
    public static Backup? Open(Invocation call, string path)
    {
        try
        {
            var (backup, error) = BackupFile.Read(BytesOf(path));
            if (backup is null)
            {
                call.Fail(ExitCode.BadData, $"{path} {error}. " + (error == BackupFile.NoBackup
                    ? "If it is a backup that was packed or encrypted later, unpack it first." : "This backup cannot be restored."));
            }
            else if (backup.Node is null)
            {
                call.Note($"{path} is from an older release. It has no checksums, so some damage cannot be detected.");
            }

            return backup;
        }
        catch (Exception e) when (
            e is IOException or UnauthorizedAccessException or ArgumentException or InvalidDataException)
        {
            call.Fail(ExitCode.BadData, $"Cannot read {path}: {e.Message}");
            return null;
        }
    }

    /// <summary>Writes those of the files that do not exist. Returns an error message, or empty on success.</summary>
    public static string WriteMissing(NodeSettings settings, string config, IEnumerable<BackedUpFile> files) => files
        .Select(file => (File: file, Path: PathOf(settings, config, file))).Where(place => !File.Exists(place.Path))
        .Select(place => RestoreFile(place.File, place.Path)).FirstOrDefault(error => error.Length > 0) ?? "";

    private static byte[] BytesOf(string path)
    {
        using var stream = Directory.Exists(path)
            ? throw new IOException("it is a directory. Name the archive in it.") : File.OpenRead(path);
        var bytes = ClusterFileInput.ReadBounded(stream, path, MaxBytes);
        if (bytes is not [0x1f, 0x8b, ..])
        {
            return bytes;
        }

        using var unpacked = new GZipStream(new MemoryStream(bytes), CompressionMode.Decompress);
        return ClusterFileInput.ReadBounded(unpacked, path, MaxBytes);
    }

    private static Command Create()
    {
        var file = new Argument<string>("file")
        {
            Description = "The archive to write, readable only by root, or a directory for it (default: ha-CLUSTER.tar)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var config = ClusterCommands.Config();
        var command = new Command("backup", "Back up the cluster configuration and this node's files and secrets") { file, config };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            if (PeerCredentials.OwnUserId != 0)
            {
                // Other users may receive the configuration with its passwords redacted.
                return call.Fail(ExitCode.NotPermitted, "Only root can create a backup, because it contains all secrets and the cluster key.");
            }

            using var client = call.Connect();
            var (state, cib, error) = await client.ReadCib(cancel);
            if (state is null || cib is null)
            {
                return call.Fail(error!);
            }

            var (code, settings) = RunCommand.ReadSettings(call, parsed.GetValue(config));
            if (settings is null)
            {
                return code;
            }

            if (Witnesses.Contains(cib.Configuration, state.Node))
            {
                return call.Fail(ExitCode.Refused, $"{state.Node} is a witness (a node that only provides a quorum vote), so it has none of the cluster's secrets. Run 'ha backup' on another node.");
            }

            if (!state.Active)
            {
                call.Note($"Warning: {state.Node} has no quorum, so the configuration and secrets in this backup may be out of date.");
            }

            var name = cib.Configuration.ClusterName is { Length: > 0 } cluster ? cluster : "cluster";
            var path = PrivateFile.PathOf(parsed.GetValue(file), $"ha-{name}.tar");
            if (IsOtherFile(path))
            {
                return call.Fail(ExitCode.Refused, $"{path} exists and is not a tar archive, so the backup does not overwrite it. Choose another name, or move the file.");
            }

            await Audit(call, path, cancel);
            var archive = BackupFile.Of(
                cib, DirectoryOf(parsed.GetValue(config)), settings.StateDirectory, TimeProvider.System.GetUtcNow(),
                state.Node);
            if (PrivateFile.Write(path, archive) is { Length: > 0 } why)
            {
                return call.Fail(ExitCode.Failed, $"Cannot write {path}: {why}");
            }

            call.Print(
                new BackupReply { File = Path.GetFullPath(path), Revision = cib.Revision },
                ReplyJson.Default.BackupReply,
                reply => $"Saved configuration revision {reply.Revision} to {path}, with the cluster-wide secrets and {state.Node}'s own secrets and ha files (such as node.conf).\n");
            return ExitCode.Ok;
        });
        return command;
    }

    // A missing audit record must not cost the administrator a backup.
    private static async Task Audit(Invocation call, string path, CancellationToken cancel)
    {
        var request = new HostRequest(HostRequestKind.Backup) { Name = Path.GetFullPath(path) };
        if ((await HostRequests.Send(call, request, cancel)).Error is { } error)
        {
            call.Note($"Warning: this backup may be missing from the audit log. {error.Text}");
        }
    }

    // A backup replaces only an earlier archive or an empty file. A tar header has its magic at offset 257.
    private static bool IsOtherFile(string path)
    {
        if (new FileInfo(path) is not { Exists: true, Length: > 0 })
        {
            return false;
        }

        try
        {
            using var stream = File.OpenRead(path);
            var header = new byte[512];
            stream.ReadAtLeast(header, header.Length, throwOnEndOfStream: false);
            return !header.AsSpan(257).StartsWith("ustar"u8);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    private static Command Restore()
    {
        var file = new Argument<string>("file") { Description = "An archive that 'ha backup' created; it may be compressed with gzip" };
        var host = new Option<bool>("--host")
        {
            Description = "Restore this node's local files (such as node.conf, nodes.conf and the cluster key) and secrets instead of the cluster configuration; works while ha is stopped",
        };
        var (flags, config) = (new ChangeFlags { CanRemove = true }, ClusterCommands.Config());
        var command = new Command("restore", "Restore the configuration of a running cluster from a backup") { file, host, config };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var path = parsed.GetRequiredValue(file);
            return Open(call, path) is not { } backup ? ExitCode.BadData
                : parsed.GetValue(host)
                ? RestoreHostFiles(
                    call, await WithoutMembership(call, backup, cancel), parsed.GetValue(config),
                    parsed.GetValue(flags.Yes), parsed.GetValue(flags.DryRun))
                : await RestoreConfiguration(parsed, flags, backup, path, cancel);
        });
        return command;
    }

    // A node with quorum has the current key and node list. With older ones it could not rejoin after its next restart.
    // It also has the current cluster-wide secrets and web UI tokens, which old ones must not replace.
    private static async Task<Backup> WithoutMembership(Invocation call, Backup backup, CancellationToken cancel)
    {
        using var client = call.Connect();
        var shared = backup.Files
            .Where(file => file is { Place: BackupLocation.State, Name: SharedSecretFile.FileName })
            .SelectMany(file => SharedSecretFile.NamesIn(file.Bytes)).ToList();
        var kept = backup.Files
            .Where(file => file is not { Place: BackupLocation.Host, Name: "cluster.key" or "nodes.conf" }
                && file.Name != NodeKeyFile.NameOf(backup.Node ?? "") && file.Place != BackupLocation.State
                && !(file.Place == BackupLocation.Secrets && shared.Contains(file.Name))).ToList();
        if (kept.Count == backup.Files.Count || !File.Exists(call.Socket)
            || (await client.ReadCib(cancel)).State is not { Active: true })
        {
            return backup;
        }

        call.Note("This node is in a running cluster with quorum, so cluster.key, its own key, nodes.conf, the cluster-wide secrets and the web UI's access tokens are not restored. To restore them too, stop ha first.");
        return backup with { Files = kept };
    }

    private static async Task<int> RestoreConfiguration(
        ParseResult parsed, ChangeFlags flags, Backup backup, string path, CancellationToken cancel)
    {
        var call = CommandRoot.InvocationOf(parsed);
        using var client = call.ConnectForChange();
        var (state, cib, error) = await client.ReadCib(cancel);
        if (state is null || cib is null)
        {
            return call.Fail(error!.Code != ExitCode.Unreachable ? error : error with
            {
                Text = $"{error.Text}\nTo recreate the cluster on empty hosts, run 'ha cluster restore {path}'.",
            });
        }

        // Until all nodes of the membership have reported, the scheduler plans nothing, so a preview would be wrong.
        if (!state.Active || cib.Status.Nodes.Any(node => node is { IsMember: true, Join: "pending" }))
        {
            return call.Fail(
                state.Quorate ? ExitCode.NoCoordinator : ExitCode.NoQuorum,
                "The cluster has no quorum or a node is still joining, so the effect of the restore cannot be predicted. Check 'ha status' and try again.");
        }

        var restored = EditedConfiguration.RolledBack(cib.Configuration, backup.Change.Configuration);
        var reason = parsed.GetValue(flags.Reason) is { Length: > 0 } given ? given : $"from the backup {Path.GetFileName(path)}";
        var change = new CibChange.SetConfiguration(restored, backup.Change.SourceText, cib.Revision, reason);
        var now = state.Now ?? TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        return await ChangeRun.Send(call, client, parsed, flags, state, cib, change, null, now, cancel);
    }

    private static int RestoreHostFiles(Invocation call, Backup backup, string? config, bool isForced, bool isDryRun)
    {
        var (code, settings) = RunCommand.ReadSettings(call, config);
        if (settings is null)
        {
            return code;
        }

        // An empty host has no node name yet, so the addresses decide too.
        var listed = backup.Files.Where(file => file is { Place: BackupLocation.Host, Name: "nodes.conf" })
            .SelectMany(file => NodesFile.Read(file.Name, file.Bytes).List?.Nodes ?? []);
        if (backup.Node is { } node && node != settings.Name && !isForced && (File.Exists(settings.NodesFile)
            || !listed.Any(one => one.Name == node && Engine.LocalAddresses.Missing(one).Length == 0)))
        {
            return call.Fail(
                ExitCode.Refused, $"The backup was made on {node}, but this host is {settings.Name}. "
                    + $"Nothing was restored, because the backup's files would make this host act as node {node}, and two hosts must never have the same node name. If this host replaces {node}, add --yes.");
        }

        var places = backup.Files.Select(file => (File: file, Path: PathOf(settings, config, file)))
            .Where(place => !File.Exists(place.Path)
                || !File.ReadAllBytes(place.Path).AsSpan().SequenceEqual(place.File.Bytes)).ToList();
        var differing = places.Select(place => place.Path).Where(File.Exists).ToList();
        if (differing.Count > 0 && !isForced && !isDryRun)
        {
            return call.Fail(ExitCode.Refused, $"These files differ from the backup: {string.Join(", ", differing)}. Nothing was restored. To overwrite them with the backup's versions, add --yes.");
        }

        foreach (var (file, path) in isDryRun ? [] : places)
        {
            if (RestoreFile(file, path) is { Length: > 0 } error)
            {
                return call.Fail(ExitCode.Failed, $"Cannot write {path}: {error}");
            }
        }

        call.Print(
            new RestoreReply
            {
                Node = backup.Node,
                Files = [.. places.Select(place => place.Path)],
                Changed = !isDryRun && places.Count > 0,
            },
            ReplyJson.Default.RestoreReply,
            reply => string.Concat(reply.Files.Select(path => differing.Contains(path)
                ? $"{(isDryRun ? "With --yes, would replace" : "Replaced")} {path}\n"
                : $"{(isDryRun ? "Would create" : "Created")} {path}\n")) + (reply.Changed ? "" : "Nothing was changed.\n"));
        return ExitCode.Ok;
    }

    private static string DirectoryOf(string? config) =>
        Path.GetDirectoryName(Path.GetFullPath(config ?? NodeFile.DefaultPath))!;

    private static string PathOf(NodeSettings settings, string? config, BackedUpFile file) => Path.Combine(
        file.Place switch
        {
            BackupLocation.Secrets => Path.Combine(settings.StateDirectory, "secrets"),
            BackupLocation.State => settings.StateDirectory,
            _ => DirectoryOf(config),
        },
        file.Name);

    private static string RestoreFile(BackedUpFile file, string path)
    {
        try
        {
            var directory = Path.GetDirectoryName(path)!;
            if (!Directory.Exists(directory))
            {
                Directory.CreateDirectory(
                    directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            }

            // The replaced file is kept beside it, under a hidden name.
            var kept = Path.Combine(
                directory, $".{Path.GetFileName(path)}.replaced-{TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()}");
            var error = File.Exists(path) ? PrivateFile.Write(kept, File.ReadAllBytes(path)) : "";
            error = error.Length > 0 ? error : PrivateFile.Write(path, file.Bytes);
            if (error.Length == 0 && file is { Place: BackupLocation.Host, Name: "node.conf" or "nodes.conf" })
            {
                SettingsFile.Share(path, file.Mode & UnixFileMode.OtherRead);
            }
            else if (error.Length == 0)
            {
                File.SetUnixFileMode(path, file.Mode & (UnixFileMode)0x1FF);
            }

            return error;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }
}
