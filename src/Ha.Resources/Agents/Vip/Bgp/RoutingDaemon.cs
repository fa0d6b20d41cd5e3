using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>Queries FRR or BIRD through the Unix sockets that vtysh and birdc use. Starting vtysh for every monitor
/// would cost far more than the query.</summary>
internal sealed class RoutingDaemon : IRoutingDaemon
{
    public const string FrrSocket = "/run/frr/bgpd.vty";

    // FRR describes one neighbor in about 5 KB.
    private const int MaxReplyBytes = 4 << 20;

    private static readonly string[] s_birdSockets = ["/run/bird/bird.ctl", "/run/bird.ctl"];
    private static readonly string[] s_programs = ["/usr/lib/frr/bgpd", "/usr/libexec/frr/bgpd", "/usr/sbin/bird"];
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    public bool IsInstalled => s_programs.Any(File.Exists);

    public async Task<BgpState> State(CancellationToken cancel)
    {
        var frr = await AskFrr("show bgp neighbors json", cancel) is { } neighbors
            ? new BgpState("FRR", FrrReplies.Sessions(neighbors)) : BgpState.None;

        // A host can run FRR for another purpose beside BIRD.
        return frr.Sessions.Count == 0 && await AskBird("show protocols all", cancel) is { } protocols
            ? new BgpState("BIRD", BirdReplies.Sessions(protocols, await AskBird("show bfd sessions", cancel) ?? ""))
            : frr;
    }

    public async Task<Advertisement> AdvertisementOf(BgpState state, IPAddress address, CancellationToken cancel)
    {
        var (family, prefix) = address.AddressFamily == AddressFamily.InterNetwork
            ? ("ipv4", $"{address}/32") : ("ipv6", $"{address}/128");
        if (state.Daemon == "FRR")
        {
            return await OfFrr(state.Sessions, family, prefix, cancel);
        }

        foreach (var session in state.Sessions.Where(one => one.Families.Contains(address.AddressFamily)))
        {
            if (await IsSentByBird(session, address.AddressFamily, prefix, cancel))
            {
                return Advertisement.Sent;
            }
        }

        return Advertisement.None;
    }

    private static async Task<Advertisement> OfFrr(
        IReadOnlyList<BgpSession> sessions, string family, string prefix, CancellationToken cancel)
    {
        var route = await AskFrr($"show bgp {family} unicast {prefix} json", cancel) ?? "";
        var result = Advertisement.None;
        foreach (var session in sessions.Where(one => FrrReplies.IsAdvertised(route, [one])))
        {
            // A list that is too long to read is no evidence of a delay.
            var command = $"show bgp {family} unicast neighbors {session.Name} advertised-routes json";
            if (!session.DelaysUpdates || await AskFrr(command, cancel) is not { } sent
                || FrrReplies.IsSent(sent, prefix))
            {
                return Advertisement.Sent;
            }

            result = Advertisement.Queued;
        }

        return result;
    }

    // "exported" lists what BIRD has passed to the session. "export" only runs the filter, and ignores export limits.
    private static async Task<bool> IsSentByBird(
        BgpSession session, AddressFamily family, string prefix, CancellationToken cancel)
    {
        async Task<string> Show(string mode) => await AskBird($"show route {prefix} {mode} '{session.Name}' all", cancel) ?? "";
        var (exported, filtered) = (await Show("exported"), await Show("export"));
        return BirdReplies.HasOwnRoute(BirdReplies.IsSyntaxError(exported) ? filtered : exported)
            && BirdReplies.HasNextHop(filtered, session, family);
    }

    // A command ends with a zero byte, and a reply with three zero bytes and a status byte.
    private static async Task<string?> AskFrr(string command, CancellationToken cancel) =>
        await Ask(FrrSocket, $"{command}\0", reply => reply is [.., '\0', '\0', '\0', _], cancel) is { } text
            ? text[..^4] : null;

    private static Task<string?> AskBird(string command, CancellationToken cancel) =>
        Ask(Array.Find(s_birdSockets, Path.Exists) ?? s_birdSockets[0], $"{command}\n", BirdReplies.IsComplete, cancel);

    private static async Task<string?> Ask(
        string path, string command, Func<string, bool> isComplete, CancellationToken cancel)
    {
        if (!Path.Exists(path))
        {
            return null;
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_timeout);
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), limit.Token);
            await socket.SendAsync(Encoding.ASCII.GetBytes(command), limit.Token);
            var reply = new StringBuilder();
            var buffer = new byte[16384];
            while (reply.Length < MaxReplyBytes && await socket.ReceiveAsync(buffer, limit.Token) is > 0 and var count)
            {
                reply.Append(Encoding.Latin1.GetString(buffer, 0, count));
                var tail = Math.Min(reply.Length, 1024);
                if (isComplete(reply.ToString(reply.Length - tail, tail)))
                {
                    return reply.ToString();
                }
            }
        }
        catch (Exception e) when (e is SocketException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            // The socket file of a killed daemon remains.
        }

        return null;
    }
}
