using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using System.Net.Sockets;
using System.Security.Cryptography;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Service;
using Ha.Daemon.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Hosting;

namespace Ha.Cli.Commands.Access;

/// <summary>The <c>ha web</c> command: serves the web UI on 127.0.0.1 until Ctrl-C, for a user with access to the
/// daemon's socket. This process is the web server and forwards API requests to that socket.</summary>
internal static class WebCommand
{
    public static void AddTo(RootCommand root)
    {
        var port = new Option<int>("--port") { Description = "Listen on this port of 127.0.0.1 (default: any free port)" };
        port.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var text }, ..] && int.TryParse(text, out var number)
                && number is < 0 or > ushort.MaxValue)
            {
                result.AddError("--port must be a number from 1 to 65535");
            }
        });
        var noBrowser = new Option<bool>("--no-browser") { Description = "Print the URL without opening a browser" };
        var fingerprint = new Option<bool>("--fingerprint")
        {
            Description = "Print the fingerprint of this node's TLS certificate and exit",
        };
        var command = new Command("web", "Open the web UI in a browser, and serve it until Ctrl-C") { port, noBrowser, fingerprint };
        command.SetAction((parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            return parsed.GetValue(fingerprint)
                ? Task.FromResult(PrintFingerprint(call))
                : Serve(call, parsed.GetValue(port), parsed.GetValue(noBrowser), cancel);
        });
        root.Add(AdminRelay.Wrap(command, parsed => parsed.GetValue(fingerprint)));
    }

    private static int PrintFingerprint(Invocation call)
    {
        var (code, settings) = RunCommand.ReadSettings(call, null);
        if (settings is null)
        {
            return code;
        }

        try
        {
            if (new WebCertificate(settings, TimeProvider.System).Fingerprint() is not { } found)
            {
                return call.Fail(
                    ExitCode.NoSuchObject,
                    "This node has no certificate yet for the web UI. The ha daemon creates one when it first serves the web UI. Set page.listen in node.conf to the address and port to listen on, and restart ha.");
            }

            call.Print(new WebReply { Fingerprint = found }, ReplyJson.Default.WebReply, reply => reply.Fingerprint + "\n");
            return ExitCode.Ok;
        }
        catch (Exception e) when (e is IOException or CryptographicException or UnauthorizedAccessException)
        {
            return call.Fail(ExitCode.Failed, $"Cannot read the certificate of the web UI: {e.Message}");
        }
    }

    private static async Task<int> Serve(Invocation call, int port, bool noBrowser, CancellationToken cancel)
    {
        using var client = call.ConnectForWait();
        var who = await client.Get("v1/access", ReplyJson.Default.AccessReply, cancel);
        if (who.Value is not { } access)
        {
            return call.Fail(who.Error!);
        }

        WebApplication app;
        OneTimeLinkAuth entrance;
        try
        {
            (app, entrance) = await WebUiApp.StartOnLoopback(client, port, TimeProvider.System, cancel);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return call.Fail(ExitCode.Failed, $"Cannot listen on 127.0.0.1:{port} ({e.Message}). Omit --port to use a free port.");
        }

        await using var ending = app;
        call.PrintNext(
            new WebReply { Address = entrance.Address }, ReplyJson.Default.WebReply, reply => reply.Address + "\n");
        if (!call.Json)
        {
            call.Note($"Your role is {access.Role} in the web UI. The URL works once, and expires in {WebLimits.KeyTimeout.TotalMinutes:0} minutes. Press Ctrl-C to stop the web UI.");
            if (Environment.GetEnvironmentVariable("SSH_CONNECTION") is { Length: > 0 })
            {
                port = entrance.Port;
                call.Note($"To reach the web UI from your workstation, first run 'ssh -N -L {port}:127.0.0.1:{port} {Environment.MachineName}' there.");
            }
        }

        if (call.Interactive && !noBrowser)
        {
            OpenBrowser(entrance.Address);
        }

        await app.WaitForShutdownAsync(cancel);
        return ExitCode.Ok;
    }

    // Opens a browser only in a graphical session. The URL has already been printed.
    private static void OpenBrowser(string address)
    {
        if (string.IsNullOrEmpty(Environment.GetEnvironmentVariable("DISPLAY"))
            && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("WAYLAND_DISPLAY")))
        {
            return;
        }

        try
        {
            _ = Process.StartAndForget("xdg-open", [address]);
        }
        catch (Win32Exception)
        {
            // xdg-open is not installed.
        }
    }
}
