using System.CommandLine;
using System.Globalization;
using System.Text;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Commands.Changes;
using Ha.Cli.Commands.Clusters;
using Ha.Cli.Commands.Service;
using Ha.Cli.Text;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Daemon.WitnessStore;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;
using Ha.Resources.Secrets;
using Ha.Resources.Watchdog;

namespace Ha.Cli.Commands.Config;

/// <summary>The commands that take a configuration file: apply, diff and check. The CLI parses the file and sends the
/// result, with source locations, to the daemon.</summary>
internal static class FileCommands
{
    private const string DefaultFile = ClusterFileInput.DefaultPath;

    public static void AddTo(RootCommand root)
    {
        root.Add(Check());
        root.Add(Diff());
        root.Add(Apply());
        RunCommand.AddTo(root);
    }

    private static Argument<string> FileArgument() => new("file")
    {
        Description = $"The configuration file (default: {DefaultFile})",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static Option<string[]> AllowEnvironment() => new("--allow-env")
    {
        Description = "Allow the configuration file to read these environment variables",
        AllowMultipleArgumentsPerToken = true,
    };

    private static Option<bool> NoAgents() => new("--no-agents")
    {
        Description = "Do not check the file against the resource agents, fence agents, secrets and services on this host",
    };

    private static Command Check()
    {
        var file = FileArgument();
        var strict = new Option<bool>("--strict") { Description = "Treat warnings as errors" };
        var allow = AllowEnvironment();
        var noAgents = NoAgents();
        var node = new Option<bool>("--node") { Description = $"Check a node.conf file instead of a cluster configuration (default: {NodeFile.DefaultPath})" };
        var accept = Arguments.Accept();
        var command = new Command("check", "Validate a configuration file, with or without a running cluster")
        {
            file, strict, allow, noAgents, node, accept,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            if (parsed.GetValue(node))
            {
                return CheckNode(call, parsed.GetValue(file) ?? NodeFile.DefaultPath);
            }

            var path = parsed.GetValue(file) ?? DefaultFile;
            var cib = await ReadCib(call, cancel);
            var input = Read(call, path, parsed.GetValue(allow), cib);
            if (input.File is not { } read)
            {
                return call.Fail(ExitCode.BadData, input.Error);
            }

            if (!parsed.GetValue(noAgents))
            {
                read = await AgentInspection.Of(
                    read, AgentInspection.SettingsIn(NodeFile.DefaultPath), checksHost: true, cancel);
                read = read with { Diagnostics = [.. read.Diagnostics, .. await CheckSelinux(call, read, cancel)] };
            }

            read = UnsafeSettings.AsErrors(read, (cib ?? Cib.Empty).Configuration, parsed.GetValue(accept) ?? []);
            if (read is { HasErrors: false, Configuration: { } configuration } && !call.Json)
            {
                var settings = AgentInspection.SettingsIn(NodeFile.DefaultPath);
                LostAfterSetting.Advice(configuration, settings)
                    .Concat(FencingAdvice.Of(configuration))
                    .ToList().ForEach(advice => call.Note($"Advice: {advice}"));
            }

            Report(call, path, read, always: true);
            return read.HasErrors || (parsed.GetValue(strict) && read.Diagnostics.Count > 0)
                ? ExitCode.BadConfiguration
                : ExitCode.Ok;
        });
        return command;
    }

    private static Task<IReadOnlyList<Hocon.Diagnostic>> CheckSelinux(
        Invocation call, ClusterFile file, CancellationToken cancel)
    {
        if (!call.Json && SelinuxInspection.Mode(new HostReader()) is { } mode)
        {
            call.Note(mode);
        }

        var agents = (file.Configuration?.Resources ?? []).SelectMany(ResourceTree.Of).OfType<Primitive>()
            .Select(one => one.Agent);
        return SelinuxInspection.OfHost(agents.Where(one => one?.Class == "systemd").Select(one => one!.Type), cancel);
    }

    private static int CheckNode(Invocation call, string path)
    {
        var (bytes, error) = ClusterFileInput.ReadBytes(path);
        if (bytes is null)
        {
            return call.Fail(ExitCode.BadData, error);
        }

        var (settings, diagnostics) = NodeFile.Read(Path.GetFileName(path), bytes, new NodeSettings());
        if (settings is { IsEmbedded: true } && EngineFiles.Of(settings).ReadNodes(out _)?.Nodes
            .FirstOrDefault(node => node.Name == settings.Name) is { } own
            && Engine.LocalAddresses.Missing(own) is { Length: > 0 } missing)
        {
            var at = new Hocon.Position(settings.NodesFile, 1, 1);
            diagnostics = [.. diagnostics, new Hocon.Diagnostic(Hocon.Severity.Warning, "HA3103", at, missing, "")];
        }

        if (settings is not null)
        {
            var ofListeners = ListenerInspection.Of(settings, path, Engine.LocalAddresses.All());
            diagnostics = [.. diagnostics, .. ofListeners];
        }

        var ofWatchdog = HostWatchdog.CheckDevice(settings, path, WatchdogDrivers.OfHost);
        diagnostics = [.. diagnostics, .. ofWatchdog, .. settings?.CheckEnvironment() ?? []];
        if (!call.Json && HostWatchdog.Describe(settings, WatchdogDrivers.OfHost) is [_, ..] watchdog)
        {
            call.Note(watchdog);
        }

        DiagnosticsText.Print(call, path, diagnostics, withSummary: true, "Changes to node.conf take effect after 'systemctl restart ha'.");
        return settings is null || ofWatchdog.Count > 0 ? ExitCode.BadConfiguration : ExitCode.Ok;
    }

    private static Command Diff()
    {
        var file = FileArgument();
        var allow = AllowEnvironment();
        var command = new Command("diff", "Show how a configuration file differs from the cluster's configuration") { file, allow };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var path = parsed.GetValue(file) ?? DefaultFile;
            var input = Read(call, path, parsed.GetValue(allow), await ReadCib(call, cancel));
            var (code, read) = await Load(call, path, input, agents: false, cancel);
            if (read?.Configuration is not { } configuration)
            {
                return code;
            }

            using var client = call.Connect();
            var (_, cib, error) = await client.ReadCib(cancel);
            if (cib is null)
            {
                return call.Fail(error!);
            }

            var lines = ConfigurationDiff.Of(
                cib.Configuration, Comparable(call, cib.Configuration, Completed(cib.Configuration, configuration)));
            call.Print(
                new PlanReply
                {
                    Changes = [.. lines],
                    Actions = [],
                    Summary = ChangeText.Summary(lines),
                    Revision = cib.Revision,
                },
                ReplyJson.Default.PlanReply,
                reply => string.Join("", reply.Changes.Select(line => line + "\n"))
                    + $"{reply.Summary}{(reply.Changes.Count > 0 ? $" Run 'ha apply {path} --dry-run' to see the effects." : "")}\n");
            return lines.IsEmpty ? ExitCode.Ok : ExitCode.Differs;
        });
        return command;
    }

    private static Command Apply()
    {
        var file = FileArgument();
        var allow = AllowEnvironment();
        var expected = new Option<long?>("--expect-rev") { Description = "Apply only if the cluster's configuration has this revision number (see 'ha history'); otherwise exit with status 103" };
        var exitCode = new Option<bool>("--exit-code") { Description = "With --dry-run, exit with status 10 if the file differs from the cluster's configuration" };
        var noAgents = NoAgents();
        var flags = new ChangeFlags { CanRemove = true };
        var command = new Command("apply", "Apply a configuration file to the cluster")
        {
            file, allow, expected, exitCode, noAgents,
        };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var path = parsed.GetValue(file) ?? DefaultFile;
            var input = Read(call, path, parsed.GetValue(allow), await ReadCib(call, cancel));
            var (code, read) = await Load(call, path, input, !parsed.GetValue(noAgents), cancel);
            if (read?.Configuration is not { } configuration)
            {
                return code;
            }

            using var client = call.ConnectForChange();
            var (state, cib, error) = await client.ReadCib(cancel);
            if (state is null || cib is null)
            {
                return call.Fail(error!);
            }

#pragma warning disable RS0030 // The command line's time is the time of day.
            var now = state.Now ?? DateTimeOffset.UtcNow.ToUnixTimeSeconds();
#pragma warning restore RS0030
            configuration = Completed(cib.Configuration, configuration);
            var change = new CibChange.SetConfiguration(
                configuration, input.Text, parsed.GetValue(expected), parsed.GetValue(flags.Reason) ?? "");
            code = await ChangeRun.Send(call, client, parsed, flags, state, cib, change, null, now, cancel, file: path);
            return code == ExitCode.Ok && parsed.GetValue(flags.DryRun) && parsed.GetValue(exitCode)
                && !ConfigurationDiff.WithDefaults(
                    cib.Configuration, Comparable(call, cib.Configuration, configuration)).IsEmpty
                ? ExitCode.Differs : code;
        });
        return command;
    }

    // Returns null if no daemon answers.
    private static async Task<Cib?> ReadCib(Invocation call, CancellationToken cancel)
    {
        using var client = call.Connect();
        return File.Exists(call.Socket) ? (await client.ReadCib(cancel)).Cib : null;
    }

    // Reads the file with the nodes of this host's cluster, or alone if there is none.
    private static ClusterFileInput Read(Invocation call, string path, string[]? allow, Cib? cib)
    {
        var input = ClusterFileInput.Read(
            path, allow, call.Root.Agents, cib is null ? null : ClusterNodes.Of(cib.Configuration), cib?.Configuration);
        return cib is null || input.File is not { Configuration: { } file } read ? input : input with
        {
            File = read with { Configuration = GeneratedPasswords.AddExistingTo(cib.Configuration, file) },
        };
    }

    // Adds what the cluster keeps although the file lacks it. With corosync, that includes an omitted nodes section.
    private static Configuration Completed(Configuration committed, Configuration file) =>
        FileCompletion.Of(committed, file.Nodes.IsEmpty ? ClusterNodes.OfConfigured(committed).Complete(file) : file);

    // A password in the file equals the secret that the cluster has made of it. Only root can read that.
    private static Configuration Comparable(Invocation call, Configuration committed, Configuration file) =>
        PlainSecrets.WithStored(
            committed, new CibChange.SetConfiguration(file, "", null, ""),
            new SecretStore(Path.Combine(call.StateDirectory, "secrets"), null).ValueOf).Configuration;

    private static async Task<(int Code, ClusterFile? File)> Load(
        Invocation call, string path, ClusterFileInput input, bool agents, CancellationToken cancel)
    {
        if (input.File is not { } read)
        {
            return (call.Fail(ExitCode.BadData, input.Error), null);
        }

        if (agents)
        {
            read = await AgentInspection.Of(
                read, AgentInspection.SettingsIn(NodeFile.DefaultPath), checksHost: true, cancel);
        }

        if (read.HasErrors || read.Diagnostics.Count > 0)
        {
            Report(call, path, read, always: read.HasErrors);
        }

        return read.HasErrors ? (ExitCode.BadConfiguration, null) : (ExitCode.Ok, read);
    }

    private static void Report(Invocation call, string path, ClusterFile read, bool always) =>
        DiagnosticsText.Print(call, path, read.Diagnostics, always, $"Run 'ha apply {path} --dry-run' to preview the changes.");
}
