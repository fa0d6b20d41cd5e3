using System.CommandLine;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Ha.Api;
using Ha.Cli.Text;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Processes;
using Ha.Resources.Watchdog;

namespace Ha.Cli.Commands.Service;

/// <summary>The <c>ha run</c> command, which runs the daemon.</summary>
internal static class RunCommand
{
    private static readonly TimeSpan s_failedStartPause = TimeSpan.FromSeconds(3);

    public static void AddTo(RootCommand root)
    {
        var config = new Option<string>("--config") { Description = $"Read this node's settings from this file (default: {NodeFile.DefaultPath}, if it exists)" };
        var name = Arguments.NameOption("--name", "Use this node name, as listed in nodes.conf or corosync.conf (default: the entry that matches this host)");
        var state = new Option<string>("--state") { Description = "Store the cluster's state in this directory (default: /var/lib/ha)" };
        var tools = new Option<string>("--tools") { Description = "Install ha's versions of the Pacemaker tools that agents call, such as crm_attribute, as symlinks in this directory" };
        var plaintext = new Option<bool>("--allow-plaintext-ring") { Description = "Start the ha daemon even if corosync's traffic is not encrypted" };
        var debug = new Option<bool>("--debug") { Description = "Enable debug logging" };
        var command = new ServiceCommand("run", "Run the ha daemon in the foreground, as ha.service does")
        {
            config, name, state, tools, plaintext, debug,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (code, read) = ReadSettings(call, parsed.GetValue(config));
            if (read is not { } file)
            {
                return await AfterPause(code);
            }

            // Command line options override node.conf.
            var settings = file with
            {
                Name = parsed.GetValue(name) ?? file.Name,
                StateDirectory = parsed.GetValue(state) ?? file.StateDirectory,
                ToolDirectory = parsed.GetValue(tools) ?? file.ToolDirectory,
                AllowPlaintextRing = parsed.GetValue(plaintext) || file.AllowPlaintextRing,
                Debug = parsed.GetValue(debug) || file.Debug,
                Socket = call.IsSocketGiven ? call.Socket : file.Socket,
            };
            return await Run(call, settings, parsed.GetValue(config) ?? NodeFile.DefaultPath, parsed.GetValue(name));
        });
        root.Add(command);
    }

    /// <summary>Reads node.conf. If no path is given, a missing file yields the default settings.</summary>
    /// <returns>The settings, or null and an exit code after printing the errors.</returns>
    public static (int Code, NodeSettings? Settings) ReadSettings(Invocation call, string? path)
    {
        var defaults = new NodeSettings();
        var name = path ?? NodeFile.DefaultPath;
        if (path is null && !File.Exists(name))
        {
            return (ExitCode.Ok, NodeName.Resolve(defaults));
        }

        var (bytes, error) = ClusterFileInput.ReadBytes(name);
        if (bytes is null)
        {
            return (call.Fail(ExitCode.BadData, error), null);
        }

        var (settings, diagnostics) = NodeFile.Read(Path.GetFileName(name), bytes, defaults);
        DiagnosticsText.Print(call, name, diagnostics, settings is null);
        return (settings is null ? ExitCode.BadConfiguration : ExitCode.Ok, settings);
    }

    private static async Task<int> Run(Invocation call, NodeSettings settings, string nodeFile, string? givenName)
    {
        try
        {
            DiagnosticsText.Print(call, settings.EnvironmentFile, settings.CheckEnvironment(), withSummary: false);
            NativeProcess.RequirePidfds();
            var systemd = ReadyNotice.TakeSocket();
            await WatchdogDrivers.OfHost.Load(settings.Watchdog, call.Note);
            await using var host = new NodeHost(settings)
            {
                NodeFilePath = nodeFile, GivenName = givenName, Commands = new DaemonCommands(),
            };
            using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context => Leave(context, host));
            using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, context => Leave(context, host));
            await host.Start(CancellationToken.None);
            await StartupWaits.Rejoined(host, host.End);
            ReadyNotice.Send(systemd);
            return await host.End;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SocketException)
        {
            return await AfterPause(call.Fail(
                ExitCode.Failed,
                $"The ha daemon cannot start: {e.Message.TrimEnd('.')}."
                + (e is IOException ? "" : $" Check that it runs as root, with access to {settings.StateDirectory} and {settings.Socket}.")));
        }
    }

    private static void Leave(PosixSignalContext context, NodeHost host)
    {
        context.Cancel = true;
        _ = host.Leave();
    }

    // systemd restarts a failed daemon at once and without limit, because a missing device may appear later. The pause
    // keeps an error that lasts from flooding the journal.
    private static async Task<int> AfterPause(int code)
    {
        if (Environment.GetEnvironmentVariable("INVOCATION_ID") is not null)
        {
            await Task.Delay(s_failedStartPause, TimeProvider.System);
        }

        return code;
    }
}
