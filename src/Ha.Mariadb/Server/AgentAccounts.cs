using Ha.Databases;
using Ha.Databases.Server;

namespace Ha.Mariadb.Server;

/// <summary>Creates the agent's accounts again when they have vanished, as they do when a dump of another server is
/// loaded. An account that exists is never changed, because the administrator may be changing its password.</summary>
/// <remarks>Each server repairs itself without its binlog. A logged statement would wait for a replica, which cannot
/// connect until that statement has ended.</remarks>
internal sealed class AgentAccounts(MariadbServer server)
{
    public const string Replication = "the replication user", Local = "the agent's own user";

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(3);

    // A dump drops the table of accounts before it fills it, and would fail on a row that was added in between.
    private static readonly TimeSpan s_missingFor = TimeSpan.FromSeconds(5);

    private readonly PeriodicCheck<IReadOnlyList<string>?> _users =
        new(server.Time, s_interval, null, MariadbServer.IsExpected);

    private readonly StallTimer _missing = new(server.Time);

    /// <summary>Returns a drift for each account that is missing.</summary>
    public List<SettingDrift> Drifts(MariadbStatus status)
    {
        // The first promotion creates the replication user, and a replica may not have applied that yet.
        var isDue = status.IsOurs && server.IsComplete && server.Facts.Record is { } record
            && status.AppliedNumber >= record.Reached.Lsn;
        if (!isDue)
        {
            _users.Reset();
        }

        var users = isDue ? _users.Poll(ReadUsers) : null;
        (string Name, string User)[] accounts =
            [(Replication, server.Settings.ReplicationUser), (Local, server.Settings.User)];
        var missing = accounts.Where(one => users?.Contains(one.User) == false).ToList();
        return _missing.Add(missing.Count > 0) < s_missingFor ? [] : missing.ConvertAll(one =>
            new SettingDrift(one.Name, $"the database user {one.User} does not exist, so new logins fail", CanRestore: true));
    }

    /// <summary>Creates an account. Returns an error message, or empty on success.</summary>
    public async Task<string> Restore(SettingDrift drift, CancellationToken cancel)
    {
        var (settings, isSealed) = (server.Settings, server.LastStatus is { IsQuiesced: true });
        var error = await server.Execute(
            sql => "set session sql_log_bin = 0; " + (isSealed ? "set global super_read_only = 0; " : "")
                + (drift.Name == Local ? sql.ReplaceLocalUserSql(settings) : sql.ReplaceUserSql(settings)),
            cancel);
        var reset = await server.Execute(
            sql => "set session sql_log_bin = 1" + (isSealed ? $"; {sql.ReadOnlySql}" : ""), CancellationToken.None);
        _users.Reset();
        return error.Length > 0 ? error : reset;
    }

    // The shared connection is used, because it outlives the agent's own user.
    private Task<IReadOnlyList<string>?> ReadUsers() => server.QueryColumn(
        "select distinct user from mysql.user where user in "
        + $"({MariadbSession.Quoted(server.Settings.ReplicationUser)}, {MariadbSession.Quoted(server.Settings.User)})",
        CancellationToken.None);
}
