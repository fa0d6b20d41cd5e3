using Ha.Postgres.Server;
using Ha.Resources.Agents;

namespace Ha.Postgres.Data;

/// <summary>Finds out whether a running standby has all the data that its WAL position implies, and no more.</summary>
internal sealed class StandbyData(PostgresServer server)
{
    // Replay recreates a missing directory and the files that it writes to, but not PG_VERSION. 1663 is pg_default, and
    // the connection limit -2 marks a database that is being dropped.
    private const string MissingSql =
        "select string_agg(datname::text, ', ' order by datname) from pg_database where dattablespace = 1663 and datconnlimit <> -2 "
        + "and (pg_stat_file('base/' || oid::text || '/PG_VERSION', true)).size is null";

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private int _process;
    private long? _checkedAt;
    private bool _hasReplayed;

    /// <summary>Names the databases whose files are gone; empty if there are none.</summary>
    public string Missing { get; private set; } = "";

    /// <summary>True if the latest status has the end of the server's WAL. A restarted standby reports only how far it
    /// has replayed, although its disk may have more acknowledged transactions.</summary>
    public bool IsPositionFinal => server.LastStatus is { IsPrimary: true } or { Progress.Received: > 0 }
        || (_hasReplayed && _process == server.Process.Id);

    /// <summary>Updates the findings. A query that fails leaves them as they are.</summary>
    public async Task Examine(PostgresStatus status, CancellationToken cancel)
    {
        if (_process != server.Process.Id || status.IsPrimary)
        {
            (_process, _checkedAt, _hasReplayed, Missing) = (server.Process.Id, null, false, "");
        }

        if (status.IsPrimary || await server.Session(cancel) is not { } session)
        {
            return;
        }

        try
        {
            _hasReplayed = IsPositionFinal || !await server.IsReplaying(cancel);
            if (_checkedAt is not { } at || server.Time.GetElapsedTime(at) >= s_interval)
            {
                _checkedAt = server.Time.GetTimestamp();
                Missing = await session.QueryText(MissingSql, cancel) is { Length: > 0 } names
                    ? SafeText.Of($"the files of the {(names.Contains(", ", StringComparison.Ordinal) ? "databases" : "database")} {names} are missing") : "";
            }
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            // The next status query reports the error if the connection cannot be opened again.
        }
    }
}
