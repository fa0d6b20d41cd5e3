using System.Text;
using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Ha.Daemon.Api;

/// <summary>Authorizes connections to the API socket by their peer credentials, before reading any data. Rejected
/// clients receive an error message.</summary>
/// <param name="accounts">This host's users and groups.</param>
/// <param name="ownUserId">The daemon's user, who is always allowed.</param>
/// <param name="log">Logs denials; may be null.</param>
internal sealed class SocketAuthorizer(IAccounts accounts, int ownUserId, AccessLog? log = null)
{
    /// <summary>The key in the connection's <c>Items</c> under which the <see cref="PeerCredentials"/> are
    /// stored.</summary>
    public const string PeerItem = "peer";

    /// <summary>The key in the connection's <c>Items</c> under which a function is stored that returns the client's
    /// role for a given configuration.</summary>
    public const string RoleItem = "role";

    /// <summary>The key in the connection's <c>Items</c> under which the socket path is stored.</summary>
    public const string SocketItem = "socket";

    private static readonly TimeSpan s_refusalTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<int, int> _open = [];

    /// <summary>Creates an authorizer that allows root, the daemon's user and members of haclient.</summary>
    public static SocketAuthorizer OfHost(AccessLog? log = null) =>
        new(new HostAccounts(), PeerCredentials.OwnUserId, log);

    /// <summary>Accepts a connection, or sends an error and closes it.</summary>
    public async Task Admit(ConnectionContext connection, ConnectionDelegate next)
    {
        var socket = connection.Features.Get<IConnectionSocketFeature>()?.Socket;
        var peer = socket is null ? null : PeerCredentials.Of(socket);
        if (peer is null || !peer.MayUseApi(ownUserId, accounts))
        {
            var principal = peer?.Principal(accounts) ?? "An unknown user";
            await Refuse(connection, peer, 403, "Forbidden", ExitCode.NotPermitted,
                $"{principal} may not use the ha daemon. "
                + $"Run the command as root or as a member of the group {PeerCredentials.ClientGroup}."
                + PeerCredentials.AdviceFor(principal));
            return;
        }

        if (!Enter(peer.UserId))
        {
            await Refuse(connection, peer, 503, "Service Unavailable", ExitCode.Unreachable,
                $"{peer.Principal(accounts)} already has {ApiLimits.MaxConnectionsOfUser} open connections to the ha daemon. "
                + "Close some and try again.");
            return;
        }

        try
        {
            connection.Items["principal"] = peer.AuthorOf(accounts).Text;
            connection.Items[PeerItem] = peer;
            connection.Items[SocketItem] = connection.LocalEndPoint?.ToString();
            connection.Items[RoleItem] = (Configuration configuration) =>
                AccessRoles.Of(configuration, peer, ownUserId, accounts);
            await next(connection);
        }
        finally
        {
            Leave(peer.UserId);
        }
    }

    private bool Enter(int userId)
    {
        lock (_gate)
        {
            var open = _open.GetValueOrDefault(userId);
            if (open >= ApiLimits.MaxConnectionsOfUser && userId != 0)
            {
                return false;
            }

            _open[userId] = open + 1;
            return true;
        }
    }

    private void Leave(int userId)
    {
        lock (_gate)
        {
            if (--_open[userId] == 0)
            {
                _open.Remove(userId);
            }
        }
    }

    private async Task Refuse(
        ConnectionContext connection, PeerCredentials? peer, int status, string word, int code, string text)
    {
        log?.LogDenial($"{peer?.UserId}", $"Refused an API connection from process {peer?.ProcessId} of user {peer?.UserId}: {text}");
        var body = JsonSerializer.SerializeToUtf8Bytes(
            new ErrorReply { Code = code, Text = text }, ReplyJson.Default.ErrorReply);
        var head = $"HTTP/1.1 {status} {word}\r\nContent-Type: application/json\r\nConnection: close\r\n"
            + $"Content-Length: {body.Length}\r\n\r\n";
        await connection.Transport.Output.WriteAsync(Encoding.ASCII.GetBytes(head));
        await connection.Transport.Output.WriteAsync(body);

        // If the socket were closed before the client has written its request, the client would see only a broken pipe.
        using var limit = new CancellationTokenSource(s_refusalTimeout);
        try
        {
            var read = await connection.Transport.Input.ReadAsync(limit.Token);
            connection.Transport.Input.AdvanceTo(read.Buffer.End);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            // The client sent nothing.
        }

        await connection.Transport.Output.CompleteAsync();
    }
}
