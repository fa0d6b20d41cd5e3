using Ha.Databases;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>Records in a <see cref="SyncedRun"/> whether a replica syncs each event to its relay log before it
/// acknowledges it.</summary>
internal sealed class SyncedRelayLog(MariadbServer server)
{
    private readonly SyncedRun _file = new(server, server.Settings.Data);
    private readonly PeriodicCheck<bool?> _isSynced =
        new(server.Time, TimeSpan.FromSeconds(5), null, MariadbServer.IsExpected);

    // What the server had received when syncing was first seen. That part may be only in memory until it is applied.
    private ulong? _unsynced;
    private int _process;

    /// <summary>Updates the file for a running replica.</summary>
    public void Track(MariadbStatus status)
    {
        if (_process != server.Process.Id)
        {
            (_process, _unsynced) = (server.Process.Id, null);
            _isSynced.Reset();
        }

        if (!server.IsComplete || _isSynced.Poll(Query) is not { } isSynced)
        {
            return;
        }

        _unsynced = isSynced ? _unsynced ?? status.Number : null;
        var wanted = status.AppliedNumber >= _unsynced ? server.RunId : "";
        if (!isSynced || wanted.Length > 0)
        {
            _file.Write(wanted);
        }
    }

    /// <summary>True if the last run that had every acknowledged transaction also kept them on disk, and the server's
    /// start has not discarded them.</summary>
    public async Task<bool> HasSurvived() =>
        server.DataDirectory.Marker is { Run: [_, ..] run } && run == _file.Read() && await Query() == true;

    private async Task<bool?> Query() =>
        await server.QueryColumn(server.Programs.Dialect.IsRelayLogSyncedSql, CancellationToken.None) is [var text]
            ? text == "1" : null;
}
