using System.Net.Sockets;
using Ha.Databases;
using MySqlConnector;

namespace Ha.Mariadb;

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
        catch (MySqlException e) when (e.SqlState == "28000" || e.Number is 3118 or 4151)
        {
            // The numbers are ER_ACCOUNT_HAS_BEEN_LOCKED of MySQL and of MariaDB.
            return new(ConnectionOutcome.NoLogin, e.Message);
        }
        catch (Exception e) when (MariadbServer.IsExpected(e))
        {
            return new(
                await GreetsOverTcp(server) ? ConnectionOutcome.NoSocket : ConnectionOutcome.NoAnswer, e.Message);
        }
    }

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
