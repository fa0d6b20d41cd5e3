using System.Security.Cryptography;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>Detects that the primary's data was changed by a server that was started by hand without a binlog, as
/// Debian's systemd unit does. The GTID position does not show such changes, and no replica can ever get
/// them.</summary>
internal static class UnloggedWrites
{
    private const string ChangesSql =
        "select variable_name from information_schema.global_status where variable_value <> '0' and variable_name regexp "
        + "'^(HANDLER_(WRITE|UPDATE|DELETE)|COM_(CREATE|ALTER|DROP|RENAME|TRUNCATE|GRANT|REVOKE).*)$' limit 1";

    /// <summary>Gives such data an identity of its own. The cluster then neither replaces it nor treats it as equal to
    /// the replicas' data, until the administrator has chosen one of them.</summary>
    /// <returns>True if such changes were found now.</returns>
    public static async Task<bool> Check(MariadbServer server, MariadbStatus? status, CancellationToken cancel)
    {
        if (status is not { IsOurs: false, Sets: null } || server.Facts.Record is not { } record
            || record.Primary != server.Facts.Cluster.Self
            || server.DataDirectory.Marker is not { } marker || marker.Identity != record.SystemId
            || await server.QueryColumn("select 1 from dual where not @@global.log_bin", cancel) is not [_]
            || await server.QueryColumn(ChangesSql, cancel) is not [_])
        {
            return false;
        }

        var identity = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;
        server.DataDirectory.Write(marker with { Identity = identity });
        var text = $"the server on {record.Primary}, the last primary, was started outside the cluster without a binary log, and has changes that no replica can get. "
            + "The cluster promotes no replica until you choose which data to keep. "
            + $"To keep these changes, stop the server and run 'ha db adopt {server.Facts.Resource} {record.Primary}', which makes {record.Primary} the primary with its current data. "
            + "Then rebuild the replicas with 'ha db reclone'";
        server.Log(text);
        _ = server.Facts.PublishEvent(text, CancellationToken.None);
        return true;
    }
}
