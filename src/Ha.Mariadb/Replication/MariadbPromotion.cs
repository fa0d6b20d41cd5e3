using System.Globalization;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Mariadb.Data;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>The MariaDB and MySQL steps of a promotion: fetching and applying missing transactions, enabling semi-sync,
/// and allowing writes.</summary>
internal sealed class MariadbPromotion(MariadbServer server)
{
    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_reconnectInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(3);

    /// <summary>Applies the relay log, and returns the record for the promotion or an error message.</summary>
    public async Task<(SyncRecord? Record, string Error)> Prepare(
        SyncRecord? previous, DataReport own, TimeSpan limit, CancellationToken cancel)
    {
        // Stop only the I/O thread at first. Stopping the SQL thread too would discard transactions that were received
        // and acknowledged.
        var error = await server.StopReceiving(cancel);
        if (error.Length == 0 && (server.Facts.AcceptedLoss is null || server.LastStatus?.Source?.Applying == "Yes"))
        {
            error = await server.WaitUntilApplied(limit, cancel, countsProgress: true);
        }

        if (error.Length == 0 && (previous is null || server.DataDirectory.Marker is null
            || server.Facts.AcceptedLoss?.Node == server.Facts.Cluster.Self))
        {
            error = await CreateReplicationUser(cancel);
        }

        if (error.Length > 0 || await server.QueryStatus(cancel) is not { } status)
        {
            return (null, error.Length > 0 ? error : server.LastError);
        }

        // If no node has a database yet, this node's fresh installation becomes the cluster's database.
        var identity = own.SystemId != 0 ? own.SystemId : server.DataDirectory.OwnIdentity;
        return (SyncStandbyMachine.AtPromotion(own.Node, previous, identity, status.AppliedNumber), "");
    }

    /// <summary>Ends replication and enables semi-sync. Returns an error message, or empty on success.</summary>
    public async Task<string> RequireStandbys(SyncRecord record, CancellationToken cancel)
    {
        server.DataDirectory.Stage(MarkerOf(record));
        var publishing = server.LastStatus is { } status
            ? server.Lineage.PublishLineage(record, status, cancel) : Task.FromResult("");
        server.GuardedAt = null;
        var error = await server.StopApplying(cancel);
        error = error.Length > 0 ? error : await server.Control(
            sql => $"reset {sql.Replica} all; set global server_id = {MariadbPrograms.PrimaryIdOf(record.Primary)}; "
            + $"set global {sql.SemiSyncReplica} = 0; set global {sql.SemiSyncPrimary} = 1; set global transaction read write",
            cancel);

        // Existing sessions would keep writing under the replica's server_id, so they are disconnected. See
        // MariadbPrograms.ReplicaIdOf.
        await server.DisconnectClients(cancel);
        await publishing;
        return error;
    }

    /// <summary>Allows writes. Returns an error message, or empty on success.</summary>
    public Task<string> EnableWrites(SyncRecord record, CancellationToken cancel)
    {
        server.DataDirectory.CompleteMarker(MarkerOf(record));
        return server.Control(_ => "set global read_only = 0", cancel);
    }

    /// <summary>Replicates from another replica up to its position. Returns an error message, or empty on
    /// success.</summary>
    public async Task<string> Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel)
    {
        var address = server.Facts.Cluster.AddressOf(after.Node);
        server.Recovery.Compare(after.Position);
        if (server.Recovery.Problem is { Length: > 0 } problem)
        {
            return problem;
        }

        if (await server.QueryStatus(cancel) is not { } status)
        {
            return server.LastError;
        }

        if (status.Source?.Host != address || status.Source.Receiving != "Yes")
        {
            var error = await server.WaitUntilApplied(s_fetchTimeout, cancel);
            error = error.Length > 0 ? error : await server.StopApplying(cancel);
            status = await server.QueryStatus(cancel) ?? status;
            error = error.Length > 0 ? error : await server.Control(
                sql => $"{sql.ChangeSourceSql(server.Authority.Next(status), address, status)}; {server.StartSql(sql)}", cancel);
            if (error.Length > 0)
            {
                return $"{after.Node} has newer data, but {server.Facts.Cluster.Self} must first apply its own relay log and connect to {after.Node} to fetch that data. "
                    + $"On {server.Facts.Cluster.Self}, that failed: {error}";
            }
        }

        var began = server.Time.GetTimestamp();
        while (await server.QueryStatus(cancel) is { } now)
        {
            if (now.Number >= after.Position.Lsn)
            {
                if (server.DataDirectory.Marker is { } mark && mark.Era < after.Position.Timeline)
                {
                    // This node has now caught up with the other node's history, so it adopts that node's era
                    // (promotion number).
                    server.DataDirectory.Write(mark with { Era = after.Position.Timeline });
                }

                return "";
            }

            if (server.Time.GetElapsedTime(began) > s_fetchTimeout)
            {
                break;
            }

            if (now.Source is { HasNoPosition: true, Receiving: "No" })
            {
                // The other replica has received this server's position, but has not applied and logged it yet.
                await Task.Delay(s_reconnectInterval, server.Time, cancel);
                await server.Control(sql => $"start {sql.Replica} io_thread", cancel);
            }

            await Task.Delay(s_pollInterval, server.Time, cancel);
        }

        return $"{after.Node} has newer data (up to GTID sequence number {after.Position.Lsn}), but did not send it to this node within {s_fetchTimeout.TotalSeconds:0} s";
    }

    private static MariadbMarker MarkerOf(SyncRecord record) =>
        new(record.SystemId, record.Reached.Timeline, MariadbMarker.Clean, "");

    // Creates the replication user. This must happen before commits start to wait for a replica, because no replica can
    // connect without it.
    private Task<string> CreateReplicationUser(CancellationToken cancel) => server.Control(
        sql => sql.CreateUserSql(server.Settings, MariadbPrograms.PrimaryIdOf(server.Facts.Cluster.Self)), cancel);

    /// <summary>Returns the number of completed commits: those in the binlog, minus those still waiting for a
    /// replica.</summary>
    public async Task<long?> CountCommits() => server.LastStatus is { } status
        && await server.QueryColumn(status.Dialect.CommitCountSql, CancellationToken.None) is [var text]
        && text.Split(' ', 2) is [var waiting, var position]
            ? (long)GtidText.NumberOf(position) - long.Parse(waiting, CultureInfo.InvariantCulture) : null;
}
