using System.Net.Sockets;
using Ha.Databases.Server;
using MySqlConnector;

namespace Ha.Mariadb.Server;

/// <summary>Finds out what a new client of the local server gets.</summary>
internal static class MariadbConnectionCheck
{
    // An administrator gets one connection above the limit. The check's own connection is counted too.
    private const string IsFullSql = "select concat(count(*) > @@max_connections) from information_schema.processlist "
        + "where user not in ('system user', 'event_scheduler')";

    private static readonly ConnectionResult s_full = new(ConnectionOutcome.Full, "it has reached max_connections");

    public static async Task<ConnectionResult> Run(MariadbServer server)
    {
        try
        {
            using var session = await MariadbSession.Open(server.Settings, server.Account);
            return await session.QueryRows(IsFullSql, CancellationToken.None) is [["1"]] ? s_full : default;
        }
        catch (MySqlException e) when (e.ErrorCode == MySqlErrorCode.ConnectionCountError)
        {
            return s_full;
        }
        catch (MySqlException e) when (IsRefusedLogin(e))
        {
            return new(ConnectionOutcome.NoLogin, e.Message);
        }
        catch (Exception e) when (MariadbServer.IsExpected(e))
        {
            return new(
                await GreetsOverTcp(server) ? ConnectionOutcome.NoSocket : ConnectionOutcome.NoAnswer, e.Message);
        }
    }

    /// <summary>True if a server has answered a login with an error that is about the account or its host.</summary>
    /// <remarks>The numbers are: a blocked and an unknown host, a limit of the user, an expired password (2), and a
    /// locked account in MySQL and in MariaDB.</remarks>
    public static bool IsRefusedLogin(MySqlException e) =>
        e.SqlState == "28000" || e.Number is 1045 or 1698 or 1129 or 1130 or 1226 or 1820 or 1862 or 3118 or 4151;

    private static async Task<bool> GreetsOverTcp(MariadbServer server)
    {
        var cluster = server.Facts.Cluster;
        using var deadline = new CancellationTokenSource(server.Settings.SilenceTimeout, server.Time);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(cluster.AddressOf(cluster.Self), server.Settings.Port, deadline.Token);
            return await client.Client.ReceiveAsync(new byte[1], deadline.Token) > 0;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return false;
        }
    }
}
