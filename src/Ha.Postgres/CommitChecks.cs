namespace Ha.Postgres;

/// <summary>What synchronous_commit is worth: with anything less than "on" a client hears of its row before a standby
/// has it on its disk, whatever the list of synchronous standbys says. Pure.</summary>
/// <remarks>Source: PostgreSQL's documentation, "Write Ahead Log", synchronous_commit.</remarks>
public static class CommitChecks
{
    /// <summary>Commits wait for the standbys of the list.</summary>
    public static bool IsPromised(string setting) => setting is "on" or "remote_apply";

    /// <summary>What a server is started with, whose configuration says this.</summary>
    public static string Promised(string configured) => IsPromised(configured) ? configured : "on";

    /// <summary>Asks a server which roles and databases have a setting of their own with which their commits do not
    /// wait; null for none. What a session or a function sets cannot be seen.</summary>
    public const string ExceptionsText =
        "select string_agg(concat_ws(' in ', 'role ' || r.rolname, 'database ' || d.datname) || ' (' || c || ')', ', ' order by 1) "
        + "from (select setrole, setdatabase, unnest(setconfig) as c from pg_db_role_setting) s "
        + "left join pg_roles r on r.oid = setrole left join pg_database d on d.oid = setdatabase "
        + "where c like 'synchronous_commit=%' and lower(split_part(c, '=', 2)) not in ('on', 'remote_apply', 'true', 'yes', '1')";
}
