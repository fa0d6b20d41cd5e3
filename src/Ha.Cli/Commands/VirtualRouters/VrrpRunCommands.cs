using System.CommandLine;
using System.Net.Sockets;
using System.Text.Json;
using Akka.Event;
using Ha.Api;
using Ha.Balancing;
using Ha.Cli.Text;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;
using Ha.Vrrp.Config;
using Ha.Vrrp.Daemon;
using Ha.Vrrp.Network;
using Ha.Vrrp.Track;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>The <c>ha vrrp</c> commands that run and control virtual routers on this host, without a cluster.</summary>
internal static class VrrpRunCommands
{
    private const string DefaultControl = "/run/ha/vrrp.sock";

    public static void AddTo(Command vrrp)
    {
        vrrp.Add(Run());
        vrrp.Add(Member());
        vrrp.Add(Check());
        vrrp.Add(List());
        vrrp.Add(Show());
        vrrp.Add(RouterRequest("yield", "Give up the active (master) role now, so that a backup takes over without waiting for a timeout"));
        vrrp.Add(RouterRequest("take", "Make this host the active (master) router now"));
    }

    public static Option<string> Control() => new("--control")
    {
        Description = $"Control socket of the VRRP process (default: {DefaultControl})",
        DefaultValueFactory = _ => DefaultControl,
    };

    private static Option<string> Name() =>
        Arguments.NameOption("--name", "The name under which the configuration file lists this host, in the 'members' section of each virtual router (default: the hostname)");

    private static Argument<string> File() => new("file") { Description = "Configuration file with a vrrp section" };

    private static Command Run()
    {
        var (file, name, control) = (File(), Name(), Control());
        var debug = new Option<bool>("--debug") { Description = "Enable debug logging" };
        var guarded = new Option<string?>("--guarded") { Hidden = true };
        var command = new ServiceCommand("run", "Run the virtual routers and load balancers that a file defines, without a cluster. SIGHUP reloads the file, and SIGTERM stops the process")
        {
            file, name, control, debug, guarded,
        };
        command.SetAction(async (parsed, _) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (path, isNamed) = (parsed.GetValue(file)!, parsed.GetValue(name) is not null);
            var host = parsed.GetValue(name) ?? VrrpMemberName.In(path);
            var log = new ConsoleLog(parsed.GetValue(debug) ? LogLevel.DebugLevel : LogLevel.InfoLevel);
            var service = new VrrpService(call, path, host, parsed.GetValue(control)!, log) { IsNamed = isNamed };
            return parsed.GetValue(guarded) is { } guard ? await service.RunGuarded(guard) : service.RunGuard();
        });
        return command;
    }

    // The daemon starts this command for each virtual router that the cluster manages.
    private static Command Member()
    {
        var (file, control) = (new Argument<string>("file") { Description = "The file with the virtual router's settings. The ha daemon writes it and passes it to this internal command" }, Control());
        var command = new ServiceCommand("member", "Run a virtual router that is configured as a cluster resource. Only the ha daemon uses this command")
        {
            file, control,
        };
        command.SetAction(async (parsed, _) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var path = parsed.GetValue(file)!;
            try
            {
                var text = await System.IO.File.ReadAllTextAsync(path, CancellationToken.None);
                var member = JsonSerializer.Deserialize(text, VrrpJson.Default.VrrpMemberFile)
                    ?? throw new JsonException("this file contains no virtual router settings. The ha daemon writes the file when it starts the VRRP resource, so restart that resource.");
                var (plan, error) = RouterChild.ResolveConfig(
                    member.Resource, member.Node, ValueMap<string>.Of(member.Parameters));
                var socket = parsed.GetValue(control)!;
                await System.IO.File.WriteAllTextAsync($"{socket}.pid", $"{Environment.ProcessId}", CancellationToken.None);
                return plan is null
                    ? call.Fail(ExitCode.BadConfiguration, $"{path}: {error}")
                    : await RunMember(call, member.Node, plan, socket);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
            {
                return call.Fail(ExitCode.BadData, $"{path}: {e.Message}");
            }
        });
        return command;
    }

    // Runs a cluster-managed virtual router. It needs no guard process, because the cluster daemon supervises it. If
    // this process is killed, the kernel removes its addresses when their lifetimes expire.
    private static Task<int> RunMember(Invocation call, string host, ResolvedVrrpConfig plan, string control) =>
        VrrpService.RunUntilSignaled(
            call, () => new VrrpProcess(host, plan, control, new ConsoleLog(LogLevel.InfoLevel)));

    private static Command Check()
    {
        var (file, name) = (File(), Name());
        var allow = new Option<bool>("--allow-waiting") { Description = "Report a missing network interface or IP address as a warning instead of an error, because 'ha vrrp run' waits until it appears" };
        var command = new Command("check", "Check a VRRP configuration file against this host, without changing anything") { file, name, allow };
        command.SetAction(parsed =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var path = parsed.GetValue(file)!;
            var host = parsed.GetValue(name) ?? VrrpMemberName.In(path);
            var (code, plan, _) = Load(call, path, host, parsed.GetValue(allow) ? null : InterfaceAddresses.Of);
            if (plan is { Balancers.Count: > 0 } && Nftables.Program is null)
            {
                return call.Fail(ExitCode.BadConfiguration, $"{path}: {Nftables.Missing}");
            }

            if (plan is not null)
            {
                var errors = InputFirewall.Errors(plan.Balancers, Restriction.OfHost).GetAwaiter().GetResult();
                var waiting = VrrpConfigResolver.Waiting(plan, host, InterfaceAddresses.Of, errors);
                if (errors.Count > 0)
                {
                    return call.Fail(ExitCode.BadConfiguration, string.Join("\nha: ", errors));
                }

                foreach (var (router, reason) in waiting)
                {
                    call.Note($"warning: router '{router}' would wait instead of starting if you ran this file now. {reason}");
                }

                foreach (var balancer in plan.BalancersWithoutRouter)
                {
                    call.Note($"warning: no virtual router on this host has the address {balancer.Listen.Address}, on which the balancer '{balancer.Id}' listens. Correct 'listen', unless that is intended.");
                }

                plan = plan.Without([.. waiting.Select(pair => pair.Key)]);
                foreach (var problem in ScriptChecks.Of(plan))
                {
                    call.Note($"warning {path}: {problem}");
                }

                call.Note($"{path} is valid. Virtual routers that can run on this host ({plan.Routers.Count}): "
                    + string.Join(", ", plan.Routers.Select(router => router.Settings.Id))
                    + (plan.Balancers.Count == 0 ? "" : $"{(plan.Routers.Count == 0 ? "none" : "")}. Load balancers: {string.Join(", ", plan.Balancers.Select(one => one.Id))}"));
            }

            return code;
        });
        return command;
    }

    /// <summary>Reads and resolves a file, and prints its errors and warnings.</summary>
    /// <param name="addressesOf">Returns an interface's addresses; null to skip the checks against this host.</param>
    public static (int Code, ResolvedVrrpConfig? Plan, byte[] Bytes) Load(
        Invocation call, string path, string host, Func<string, IReadOnlyList<InterfaceAddress>?>? addressesOf)
    {
        var (bytes, error) = ClusterFileInput.ReadBytes(path);
        if (bytes is null)
        {
            return (call.Fail(ExitCode.BadData, error), null, []);
        }

        var (section, diagnostics) = VrrpReader.ReadFile(Path.GetFileName(path), bytes, isClusterFile: true);
        if (section is null || diagnostics.Count > 0)
        {
            DiagnosticsText.Print(call, path, diagnostics, section is null);
        }

        if (section is null)
        {
            return (ExitCode.BadConfiguration, null, bytes);
        }

        var (plan, errors) = VrrpConfigResolver.Of(section, host, addressesOf);
        return (plan is null ? call.Fail(ExitCode.BadConfiguration, string.Join("\nha: ", errors)) : ExitCode.Ok, plan, bytes);
    }

    private static Command List()
    {
        var control = Control();
        var command = new Command("ls", "List the virtual routers on this host") { control };
        command.SetAction(parsed =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            if (QueryRouters(call, parsed.GetValue(control)!, out var code) is not { } reply)
            {
                return code;
            }

            call.Print(reply, VrrpJson.Default.VrrpReply, VrrpView.Table);
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command Show()
    {
        var control = Control();
        var router = new Argument<string?>("router") { Description = "Router to show (default: all)", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("show", "Show the state, counters and health check results of the virtual routers on this host") { router, control };
        command.SetAction(parsed =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            if (QueryRouters(call, parsed.GetValue(control)!, out var code) is not { } reply)
            {
                return code;
            }

            var id = parsed.GetValue(router);
            var shown = reply.Routers.Where(one => id is null || one.Id == id).ToList();
            if (shown.Count == 0)
            {
                return call.Fail(
                    ExitCode.NoSuchObject, $"There is no virtual router '{id}'. "
                        + (Suggestion.Nearest(id ?? "", reply.Routers.Select(one => one.Id)) is { } nearest
                        ? $"Did you mean {nearest}?" : "Run 'ha vrrp ls' to list the routers."));
            }

            call.Print(
                reply with { Routers = shown }, VrrpJson.Default.VrrpReply,
                item => string.Join('\n', item.Routers.Select(one => VrrpView.Details(item, one))));
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command RouterRequest(string what, string description)
    {
        var control = Control();
        var router = new Argument<string>("router") { Description = "Name of the virtual router" };
        var command = new Command(what, description) { router, control };
        command.SetAction(parsed =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var request = new VrrpRequest { Do = what, Router = parsed.GetValue(router)! };
            if (SendRequest(call, parsed.GetValue(control)!, request, out var code) is not { } line)
            {
                return code;
            }

            var answer = JsonSerializer.Deserialize(line, VrrpJson.Default.VrrpAnswer)!;
            return answer.Ok ? ExitCode.Ok : call.Fail(ExitCode.Refused, answer.Error);
        });
        return command;
    }

    private static VrrpReply? QueryRouters(Invocation call, string control, out int code) =>
        SendRequest(call, control, new VrrpRequest { Do = "show" }, out code) is { } line
            ? JsonSerializer.Deserialize(line, VrrpJson.Default.VrrpReply)
            : null;

    public static string? SendRequest(Invocation call, string control, VrrpRequest request, out int code)
    {
        code = ExitCode.Ok;
        try
        {
            // The server waits only briefly for the request, and the first serialization is slow on a busy host.
            var text = JsonSerializer.Serialize(request, VrrpJson.Default.VrrpRequest);
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.ReceiveTimeout = (int)(call.Timeout ?? TimeSpan.FromSeconds(10)).TotalMilliseconds;
            socket.Connect(new UnixDomainSocketEndPoint(control));
            using var stream = new NetworkStream(socket);
            using var writer = new StreamWriter(stream) { AutoFlush = true, NewLine = "\n" };
            using var reader = new StreamReader(stream);
            writer.WriteLine(text);
            if (reader.ReadLine() is { } line)
            {
                return line;
            }

            code = call.Fail(ExitCode.ConnectionLost, $"The VRRP process (control socket {control}) closed the connection without replying. It may have exited. Wait a few seconds, then check with 'ha vrrp ls'.");
        }
        catch (Exception e) when (e is SocketException or IOException or ArgumentException)
        {
            code = call.Fail(
                ExitCode.Unreachable, $"Cannot reach the VRRP process at {control}{(Path.Exists(control) ? $" ({e.Message})" : "")}. "
                    + "If ha-vrrp.service has just been started, try again in a moment. Otherwise run 'systemctl start ha-vrrp'.");
        }

        return null;
    }
}
