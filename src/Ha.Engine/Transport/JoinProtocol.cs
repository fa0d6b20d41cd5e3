using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using Ha.Actors.Replication;
using Ha.Engine.Views;
using Ha.Resources.Network;

namespace Ha.Engine.Transport;

/// <summary>The protocol by which a new host gets the node list and the cluster key over the engine's port. The host
/// authenticates with its join token, and the cluster node with the key that the token names. If the list has node
/// keys, the host answers with its own public key.</summary>
public static class JoinProtocol
{
    /// <summary>The time for sending the join data after the handshake. It is generous, because the token is already
    /// used up by then and the host cannot try again.</summary>
    internal static readonly TimeSpan TransferTimeout = TimeSpan.FromSeconds(30);

    private const byte Ack = 6;
    private const int MaxAttempts = 5;
    private static readonly TimeSpan s_pauseAfterRefusal = TimeSpan.FromSeconds(1);

    /// <summary>Fetches the node list and the cluster key, trying the token's addresses in order. An attempt that runs
    /// into the handshake timeout is retried, because a busy host may be too slow for the first handshakes. So is a
    /// refused connection, because a daemon opens its port shortly after it has started. Any other attempt that fails
    /// quickly is not retried.</summary>
    /// <param name="token">The join token.</param>
    /// <param name="keep">Saves the received data and returns an error message, or an empty string on success.</param>
    /// <param name="ownKey">Returns the public key of this host, after the data has been saved.</param>
    /// <param name="cancel">Cancels the request.</param>
    /// <returns>An error message that includes the fix; empty on success.</returns>
    public static async Task<string> Join(
        JoinToken token, Func<JoinData, string> keep, Func<string> ownKey, CancellationToken cancel)
    {
        for (var tries = 1; ; tries++)
        {
            var began = TimeProvider.System.GetTimestamp();
            var (why, isRefused) = await TryEndpoints(token, keep, ownKey, cancel);
            var wasQuick = TimeProvider.System.GetElapsedTime(began) < Handshake.Timeout * 0.9;
            if (why.Length == 0 || tries == MaxAttempts || (wasQuick && !isRefused))
            {
                return why;
            }

            await Task.Delay(isRefused ? s_pauseAfterRefusal : TimeSpan.Zero, TimeProvider.System, cancel);
        }
    }

    private static async Task<(string Error, bool IsRefused)> TryEndpoints(
        JoinToken token, Func<JoinData, string> keep, Func<string> ownKey, CancellationToken cancel)
    {
        var (why, isRefused) = ("", false);
        foreach (var endpoint in token.Endpoints)
        {
            try
            {
                return (await JoinThrough(token, endpoint, keep, ownKey, cancel), false);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                isRefused |= e is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
                why = $"Cannot connect to {endpoint}. Check that ha is running there and that the firewall allows TCP port {endpoint.Port}. "
                    + $"With firewalld there, {FirewallAdvice.Command(endpoint.Port)}.";
            }
            catch (AuthenticationException)
            {
                return ($"The node at {endpoint} belongs to another cluster (not the one that created this join command), or the cluster key was rotated after the command was created. "
                    + $"In both cases, run 'ha node add {token.Node}' on a node of the cluster that you want to join, and use the new join command that it prints.", false);
            }
            catch (Exception e) when (e is IOException or InvalidDataException)
            {
                return ($"{endpoint} rejected the join token (the secret in the join command), because it was already used, was revoked or is older than an hour. "
                    + $"For a new token, run 'ha node add {token.Node}' on {endpoint.Address}.", false);
            }
        }

        return (why, isRefused);
    }

    /// <summary>Sends the join data to a host that has authenticated with a token, and records its key.</summary>
    /// <remarks>The token is used up first. Otherwise several hosts could fetch the data at the same time, or one could
    /// keep the token valid by never confirming.</remarks>
    internal static async Task Serve(SslStream stream, IInvitations tokens, IPAddress from, CancellationToken cancel)
    {
        if (tokens.ReadJoinData() is not { } data
            || tokens.TryUse(Handshake.PublicKeyOf(stream.RemoteCertificate)!, from) is not { } node)
        {
            return;
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(TransferTimeout);
        var writer = new WireWriter().Text(data.Key).Bytes(EngineCodec.Encode(new EngineMessage.Nodes(data.Nodes)));
        await stream.WriteAsync(Frames.Of(1, writer.Written), limit.Token);
        var answer = new byte[data.Nodes.HasKeys ? NodeKey.TextLength : 1];
        await stream.ReadExactlyAsync(answer, limit.Token);
        var key = Encoding.ASCII.GetString(answer);
        if (NodeKey.IsText(key) && await tokens.RecordKey(node, key, limit.Token))
        {
            await stream.WriteAsync(new[] { Ack }, limit.Token);
        }
    }

    private static async Task<string> SendKey(SslStream stream, string node, string key, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(TransferTimeout);
        try
        {
            await stream.WriteAsync(Encoding.ASCII.GetBytes(key), limit.Token);
            await stream.ReadExactlyAsync(new byte[1], limit.Token);
            return "";
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            return $"The cluster did not confirm this host's key. Run 'ha node add {node}' on a node that has quorum and is not a witness, and run the new join command here.";
        }
    }

    private static async Task<string> JoinThrough(
        JoinToken token, IPEndPoint endpoint, Func<JoinData, string> keep, Func<string> ownKey,
        CancellationToken cancel)
    {
        using var key = ClusterKey.Of(token.Secret) ?? throw new InvalidDataException("no secret");
        using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Handshake.Timeout * 2);
        await socket.ConnectAsync(endpoint, limit.Token);
        await using var stream = new SslStream(new NetworkStream(socket));
        await Handshake.Secure(
            stream, key.Context,
            certificate => Handshake.PublicKeyOf(certificate) is { } shown
                && CryptographicOperations.FixedTimeEquals(JoinToken.FingerprintOf(shown), token.Fingerprint),
            limit.Token);
        JoinData? data = null;
        using var read = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        read.CancelAfter(TransferTimeout);
        try
        {
            await Frames.Read(
                stream,
                (_, message) =>
                {
                    data = Read(message.Span);
                    read.Cancel();
                },
                read.Token);
        }
        catch (OperationCanceledException) when (data is not null)
        {
            // The read was canceled on purpose after the only expected message.
        }

        if (data is null)
        {
            throw new InvalidDataException("no join data");
        }

        if (keep(data) is { Length: > 0 } error)
        {
            return error;
        }

        if (data.Nodes.HasKeys)
        {
            return await SendKey(stream, token.Node, ownKey(), cancel);
        }

        await stream.WriteAsync(new[] { Ack }, cancel);
        return "";
    }

    private static JoinData? Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new WireReader(bytes);
        var key = reader.Text();
        var nodes = reader.Bytes();
        reader.End();
        return reader.Error.Length == 0 && EngineCodec.TryDecode(nodes.Span, out var message, out _)
            && message is EngineMessage.Nodes { List: var list } ? new JoinData(list, key) : null;
    }
}
