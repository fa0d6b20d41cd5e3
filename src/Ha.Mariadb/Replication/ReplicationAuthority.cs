using Ha.Databases;
using Ha.Databases.Settings;
using Ha.Mariadb.Server;
using Ha.Mariadb.Settings;

namespace Ha.Mariadb.Replication;

/// <summary>Chooses the CA file with which a replica verifies its primary. A new <c>tls_ca</c> applies from the
/// server's next start, so that a wrong one never disconnects all replicas at once.</summary>
internal sealed class ReplicationAuthority(MariadbServer server)
{
    private const string Parameter = "tls_ca";

    // CR_SSL_CONNECTION_ERROR, and ER_HOST_IS_BLOCKED, which follows from a hundred of those.
    private const int TlsError = 2026, BlockedError = 1129;

    // The settings of the last attempt to connect; null if an earlier daemon made it.
    private MariadbSettings? _tried;

    /// <summary>True if TLS keeps the replica out, and it has not tried the configured value yet.</summary>
    public bool MayHelp(ReplicaThreadStatus source) =>
        IsRefused(source) && (_tried is null || _tried.TlsAuthority != server.Settings.TlsAuthority);

    /// <summary>Returns the settings for the next attempt to connect. A replica that is kept out has nothing to lose
    /// by the configured value.</summary>
    public MariadbSettings Next(MariadbStatus status)
    {
        var pending = PendingParameter.Parse(server.Facts.Option(DatabaseNames.Parameters))
            .Find(one => (one.Node, one.Name) == (server.Facts.Cluster.Self, Parameter));
        var isInUse = _tried is not null && _tried.TlsAuthority == server.Settings.TlsAuthority;
        return _tried = pending is null || isInUse || (status.Source is { } source && IsRefused(source))
            ? server.Settings : server.Settings with { TlsAuthority = pending.Used is "" ? null : pending.Used };
    }

    private static bool IsRefused(ReplicaThreadStatus source) =>
        !source.IsConnected && source.ReceiveError.Number is TlsError or BlockedError;
}
