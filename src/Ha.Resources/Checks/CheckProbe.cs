using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ha.InformationBase.Checks;
using Ha.Resources.Secrets;

namespace Ha.Resources.Checks;

/// <summary>Runs a <see cref="ServiceCheck"/> once.</summary>
internal static class CheckProbe
{
    private static readonly TimeSpan s_pingTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>Runs the check against a target. A script also gets the given environment variables.</summary>
    public static Task<ProbeResult> Run(
        ServiceCheck check, IPEndPoint target, KeyValuePair<string, string>[] variables, SecretStore secrets,
        CancellationToken cancel)
    {
        if (check.Command.IsEmpty)
        {
            return NetworkProbe.Run(target, check.Http, check.Timeout, cancel, check.IsHalfOpen);
        }

        var environment = new Dictionary<string, string>(NotifyEnvironment.Minimal.Concat(variables))
        {
            ["HA_SERVER_ADDRESS"] = target.Address.ToString(),
            ["HA_SERVER_PORT"] = target.Port.ToString(CultureInfo.InvariantCulture),
        };
        return ScriptProbe.Run(check.Command, check.User, environment, check.Timeout, cancel, secrets);
    }

    /// <summary>Checks a virtual IP that another node has, unless the result would describe only this host.</summary>
    public static async Task<ProbeResult> RunRemote(ServiceCheck check)
    {
        var target = new IPEndPoint(check.Address!, check.Port!.Value);
        if (SourceFor(target) is not { } source || source.Equals(target.Address))
        {
            return new("this host has the address itself, or has no route to it") { IsNotRun = true };
        }

        var result = await NetworkProbe.Run(target, check.Http, check.Timeout, default, check.IsHalfOpen);
        return result.IsUnreachable && await IsCutOff(source, target.Address)
            ? new("this host does not reach its own router either") { IsNotRun = true } : result;
    }

    /// <summary>Returns the source address of this host's connections to a target; null without a route.</summary>
    public static IPAddress? SourceFor(IPEndPoint target)
    {
        try
        {
            // Connecting a UDP socket sends nothing.
            using var socket = new Socket(target.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(target);
            return (socket.LocalEndPoint as IPEndPoint)?.Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    // Of two nodes that cannot reach each other on the clients' network, only the one that reaches the router may
    // judge.
    private static async Task<bool> IsCutOff(IPAddress source, IPAddress target)
    {
        var routers = NetworkInterface.GetAllNetworkInterfaces().Select(one => one.GetIPProperties())
            .Where(one => one.UnicastAddresses.Any(own => own.Address.Equals(source)))
            .SelectMany(one => one.GatewayAddresses).Select(one => one.Address)
            .Where(one => one.AddressFamily == source.AddressFamily && EndpointText.Address($"{one}") is not null)
            .Take(1).ToList();
        return routers.Count > 0 && !(await Task.WhenAll(routers.Append(target).Select(
            address => NetworkProbe.AnswersPing(address, s_pingTimeout, CancellationToken.None)))).Contains(true);
    }
}
