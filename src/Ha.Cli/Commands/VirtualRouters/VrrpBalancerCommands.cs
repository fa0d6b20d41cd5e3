using System.CommandLine;
using System.Text.Json;
using Ha.Api;
using Ha.Balancing;
using Ha.Cli.Text;
using Ha.Vrrp.Balancers;
using Ha.Vrrp.Daemon;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>The <c>ha vrrp</c> commands for the load balancers of <c>ha vrrp run</c> on this host.</summary>
internal static class VrrpBalancerCommands
{
    public static void AddTo(Command vrrp)
    {
        vrrp.Add(List());
        vrrp.Add(Drain("drain", "Stop a load balancer on this host from forwarding new connections to one backend server", "is drained"));
        vrrp.Add(Drain("undrain", "Let a load balancer on this host forward new connections to a drained backend server again", "is no longer drained"));
    }

    private static Command List()
    {
        var control = VrrpRunCommands.Control();
        var command = new Command("balancers", "List the load balancers on this host, with the state of each backend server") { control };
        command.SetAction(parsed =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            if (Send(call, parsed.GetValue(control)!, new VrrpRequest { Do = "show" }, out var code) is { } line)
            {
                var reply = JsonSerializer.Deserialize(line, VrrpJson.Default.BalancersReply)!;
                call.Print(reply, VrrpJson.Default.BalancersReply, item => BalancerText.Of(item.Balancers));
            }

            return code;
        });
        return command;
    }

    private static Command Drain(string verb, string description, string outcome)
    {
        var control = VrrpRunCommands.Control();
        var (balancer, server) = (Arguments.Name("balancer", "The load balancer"), Arguments.Name("server", "The server"));
        var command = new Command(verb, description) { balancer, server, control };
        command.SetAction(parsed =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var request = new VrrpRequest
            {
                Do = verb, Balancer = parsed.GetRequiredValue(balancer), Server = parsed.GetRequiredValue(server),
            };
            if (Send(call, parsed.GetValue(control)!, request, out var code) is not { } line)
            {
                return code;
            }

            if (JsonSerializer.Deserialize(line, VrrpJson.Default.VrrpAnswer) is { Ok: false } refusal)
            {
                return call.Fail(ExitCode.Refused, refusal.Error);
            }

            call.Note($"Server {request.Server} {outcome} in this host's load balancer {request.Balancer}. Run the same command on the other hosts that run this balancer.");
            if (verb == "drain" && Send(call, parsed.GetValue(control)!, new() { Do = "show" }, out _) is { } shown
                && JsonSerializer.Deserialize(shown, VrrpJson.Default.BalancersReply)!.Balancers
                    .Any(one => one.Id == request.Balancer && one.HasNoServer()))
            {
                call.Note($"Warning: load balancer {request.Balancer} now has no server in service on this host, so it refuses new connections.");
            }

            return ExitCode.Ok;
        });
        return command;
    }

    private static string? Send(Invocation call, string control, VrrpRequest request, out int code)
    {
        var socket = StandaloneBalancers.SocketOf(control);
        if (File.Exists(socket))
        {
            return VrrpRunCommands.SendRequest(call, socket, request, out code);
        }

        code = call.Fail(
            ExitCode.Unreachable, $"No standalone load balancer is running on this host (the control socket {socket} does not exist). Either 'ha vrrp run' is not running, or its file defines no load balancer. "
                + "For a cluster's balancers, use 'ha status' and 'ha balancer'.");
        return null;
    }
}
