using Ha.Databases;
using Ha.Databases.Server;

namespace Ha.Postgres.Server;

/// <summary>Detects that a primary's commits have stopped, because its disk or that of its standbys hangs. The server
/// still answers the agent then.</summary>
internal sealed class CommitStalls(TimeProvider time)
{
    private readonly StallTimer _disk = new(time);
    private readonly StallTimer _standbys = new(time);

    /// <summary>Adds a sample. Returns a warning or empty, and whether the primary has failed.</summary>
    /// <param name="timeout">The resource's <c>silence_timeout</c>.</param>
    public (string Warning, bool HasFailed) Add(PostgresStatus status, TimeSpan timeout)
    {
        var streaming = status.Standbys.Where(one => one.State == "streaming").ToList();
        var disk = _disk.Add(status is { IsPrimary: true, WaitsForDisk: true }, status.Lsn);
        var standbys = _standbys.Add(
            status.WaitsForStandby && streaming.Count > 0, streaming.Aggregate(0UL, (sum, one) => sum + one.Flushed));
        return (
            disk > timeout ? "commits are blocked, because a write to the WAL disk does not complete. Check the disk of pg_wal"
            : standbys > timeout ? "commits are blocked, because the connected standbys do not acknowledge them. Check their disks and the network" : "",
            disk > timeout * MonitorRules.BusyFactor);
    }
}
