using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli;
using Ha.Cli.Commands.Changes;

namespace Ha.Node.Commands;

/// <summary>The <c>ha backup</c> and <c>ha restore</c> commands.</summary>
internal static class BackupCommands
{
    private const string ConfigDirectory = "/etc/ha";
    private const long MaxBytes = 256 * 1024 * 1024;

    public static void AddTo(RootCommand root)
    {
        root.Add(Backup());
        root.Add(Restore());
    }

    private static Command Backup()
    {
        var file = new Argument<string>("file")
        {
            Description = "The archive that is written, for root alone (default: ha-CLUSTER.tar)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("backup", "Keep the cluster's configuration, and this host's files and secrets") { file };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            if (PeerCredentials.OwnUserId != 0)
            {
                // Other users may receive the configuration with its passwords redacted.
                return call.Fail(ExitCode.NotPermitted, "a backup holds every password: it needs root");
            }

            using var client = call.Connect();
            var (state, cib, error) = await client.ReadCib(cancel);
            if (state is null || cib is null)
            {
                return call.Fail(error!);
            }

            var (code, settings) = RunCommand.ReadSettings(call, null);
            if (settings is null)
            {
                return code;
            }

            var name = cib.Configuration.ClusterName is { Length: > 0 } cluster ? cluster : "cluster";
            var path = parsed.GetValue(file) ?? $"ha-{name}.tar";
            var archive = BackupFile.Of(cib, ConfigDirectory, settings.StateDirectory, TimeProvider.System.GetUtcNow());
            if (PrivateFile.Write(path, archive) is { Length: > 0 } why)
            {
                return call.Fail(ExitCode.Failed, $"{path} cannot be written: {why}");
            }

            call.Print(
                new BackupReply { File = Path.GetFullPath(path), Revision = cib.Revision },
                ReplyJson.Default.BackupReply,
                reply => $"{path}: revision {reply.Revision}, and the files and secrets of this host; back with: ha restore {path}\n");
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command Restore()
    {
        var file = new Argument<string>("file") { Description = "An archive of ha backup" };
        var host = new Option<bool>("--host")
        {
            Description = "Put this host's files and secrets back, and leave the cluster alone; needs no running node",
        };
        var flags = new ChangeFlags();
        var command = new Command("restore", "Make the configuration of a backup the cluster's") { file, host };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var path = parsed.GetRequiredValue(file);
            byte[] bytes;
            try
            {
                using var stream = File.OpenRead(path);
                bytes = ClusterFileInput.ReadBounded(stream, path, MaxBytes);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return call.Fail(ExitCode.BadData, $"{path} cannot be read: {e.Message}");
            }

            if (BackupFile.Read(bytes, out var change, out var files) is { Length: > 0 } error)
            {
                return call.Fail(ExitCode.BadData, $"{path}: {error}");
            }

            return parsed.GetValue(host)
                ? RestoreHostFiles(call, files, parsed.GetValue(flags.Yes), parsed.GetValue(flags.DryRun))
                : await ChangeRun.Submit(
                    parsed, flags, cancel, null, static _ => null,
                    (reason, _) => change! with { Reason = reason.Length > 0 ? reason : $"from the backup {Path.GetFileName(path)}" });
        });
        return command;
    }

    private static int RestoreHostFiles(
        Invocation call, IReadOnlyList<BackedUpFile> files, bool isForced, bool isDryRun)
    {
        var (code, settings) = RunCommand.ReadSettings(call, null);
        if (settings is null)
        {
            return code;
        }

        var places = files.Select(file => (File: file, Path: Path.Combine(
            file.Place switch
            {
                BackupLocation.Secrets => Path.Combine(settings.StateDirectory, "secrets"),
                BackupLocation.State => settings.StateDirectory,
                _ => ConfigDirectory,
            },
            file.Name))).ToList();
        var others = places
            .Where(place => File.Exists(place.Path)
                && !File.ReadAllBytes(place.Path).AsSpan().SequenceEqual(place.File.Bytes))
            .Select(place => place.Path)
            .ToList();
        if (others.Count > 0 && !isForced)
        {
            return call.Fail(ExitCode.Refused, $"{string.Join(", ", others)}: there is another one; to replace it: --yes");
        }

        foreach (var (file, path) in places)
        {
            if (!isDryRun && RestoreFile(file, path) is { Length: > 0 } error)
            {
                return call.Fail(ExitCode.Failed, $"{path} cannot be written: {error}");
            }

            call.Note(path);
        }

        return ExitCode.Ok;
    }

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

            if (PrivateFile.Write(path, file.Bytes) is { Length: > 0 } error)
            {
                return error;
            }

            File.SetUnixFileMode(path, file.Mode & (UnixFileMode)0x1FF);
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }
}
