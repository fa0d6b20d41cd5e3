namespace Ha.Postgres.Server;

/// <summary>Pure checks of <c>synchronous_commit</c>. With any value below "on", a commit returns before a standby has
/// flushed it, regardless of <c>synchronous_standby_names</c>.</summary>
/// <remarks>Source: PostgreSQL's documentation, "Write Ahead Log", synchronous_commit.</remarks>
public static class CommitChecks
{
    /// <summary>True if commits wait for the synchronous standbys to flush under this <c>synchronous_commit</c>
    /// value.</summary>
    public static bool WaitsForStandbys(string setting) => setting is "on" or "remote_apply";

    /// <summary>Returns the <c>synchronous_commit</c> value to start the server with: the configured value if it is
    /// safe, otherwise "on".</summary>
    public static string SafeValue(string configured) => WaitsForStandbys(configured) ? configured : "on";

    /// <summary>A query that lists the roles and databases whose own <c>synchronous_commit</c> setting does not wait
    /// for standbys, or returns NULL if there are none. Overrides in sessions and functions cannot be
    /// detected.</summary>
    public const string OverridesSql =
        "select string_agg(concat_ws(' in ', 'role ' || r.rolname, 'database ' || d.datname) || ' (' || c || ')', ', ' order by 1) "
        + "from (select setrole, setdatabase, unnest(setconfig) as c from pg_db_role_setting) s "
        + "left join pg_roles r on r.oid = setrole left join pg_database d on d.oid = setdatabase "
        + "where c like 'synchronous_commit=%' and lower(split_part(c, '=', 2)) not in ('on', 'remote_apply', 'true', 'yes', '1')";
}
