using System.Net;
using System.Net.Sockets;
using System.Text;
using Ha.Resources.Linux.Distributions;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>Queries FRR or BIRD through the Unix sockets that vtysh and birdc use. Starting vtysh for every monitor
/// would cost far more than the query.</summary>
internal sealed class RoutingDaemon : IRoutingDaemon
{
    public const string FrrSocket = "/run/frr/bgpd.vty";

    // FRR describes one neighbor in about 5 KB.
    private const int MaxReplyBytes = 4 << 20;

    private static readonly string[] s_birdSockets = ["/run/bird/bird.ctl", "/run/bird.ctl"];
    private static readonly string[] s_programs =
        [.. DistributionTable.All.Select(row => row.FrrDaemon).Distinct(), "/usr/sbin/bird"];

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    // A daemon that has been silent for this long is hung, not busy. The manual configures the same BGP hold time.
    private static readonly TimeSpan s_holdTime = TimeSpan.FromSeconds(30);

    private long _answeredAt = TimeProvider.System.GetTimestamp();

    public bool IsInstalled => s_programs.Any(File.Exists);

    public IReadOnlyList<BgpBacklog> Backlogs() => BgpSockets.Backlogs();

    public Task<BgpState> State(CancellationToken cancel) =>
        OrUnknown(ReadState(cancel), BgpState.Unknown, BgpState.None);

    public Task<Advertisement> AdvertisementOf(BgpState state, IPAddress address, CancellationToken cancel) =>
        OrUnknown(
        state.Daemon == "FRR" ? AdvertisementQueries.OfFrr(state.Sessions, address, command => AskFrr(command, cancel))
            : AdvertisementQueries.OfBird(state.Sessions, address, command => AskBird(command, cancel)),
        Advertisement.Unknown, Advertisement.None);

    private async Task<T> OrUnknown<T>(Task<T> query, T unknown, T hung)
    {
        try
        {
            var answer = await query;
            Volatile.Write(ref _answeredAt, TimeProvider.System.GetTimestamp());
            return answer;
        }
        catch (TimeoutException)
        {
            return TimeProvider.System.GetElapsedTime(Volatile.Read(ref _answeredAt)) < s_holdTime ? unknown : hung;
        }
    }

    private static async Task<BgpState> ReadState(CancellationToken cancel)
    {
        var frr = await AskFrr("show bgp neighbors json", cancel) switch
        {
            null => BgpState.None,
            var neighbors =>
                FrrReplies.IsKnown(neighbors) ? new("FRR", FrrReplies.Sessions(neighbors)) : BgpState.Unknown,
        };

        // A host can run FRR for another purpose beside BIRD.
        return frr.Sessions.Count == 0 && await AskBird("show protocols all", cancel) is { } protocols
            ? new BgpState("BIRD", BirdReplies.Sessions(protocols, await AskBird("show bfd sessions", cancel) ?? ""))
            : frr;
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
        catch (Exception e) when (e is SocketException { SocketErrorCode: SocketError.WouldBlock }
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            throw new TimeoutException();
        }
        catch (SocketException)
        {
            // The socket file of a killed daemon remains.
        }

        return null;
    }
}
