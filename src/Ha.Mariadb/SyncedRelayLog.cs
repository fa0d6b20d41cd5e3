using Ha.Databases;

namespace Ha.Mariadb;

/// <summary>Records whether a MariaDB replica syncs each event to its relay log before it acknowledges it. Such a
/// replica still has every acknowledged transaction after a power failure.</summary>
/// <remarks>The file <c>ha-synced</c> has the ID of the run for which that holds. It is a stored format.</remarks>
internal sealed class SyncedRelayLog(MariadbServer server)
{
    // With relay_log_recovery, a start discards the relay log. The agent cannot read an encrypted one.
    private const string IsSyncedSql =
        "select concat(@@global.sync_relay_log = 1 and not @@global.relay_log_recovery and not @@global.encrypt_binlog)";

    private readonly PeriodicCheck<bool?> _isSynced =
        new(server.Time, TimeSpan.FromSeconds(5), null, MariadbServer.IsExpected);

    // What the server had received when syncing was first seen. That part may be only in memory until it is applied.
    private ulong? _unsynced;
    private int _process;

    private string FilePath => Path.Combine(server.Settings.Data, "ha-synced");

    /// <summary>Updates the file for a running replica.</summary>
    public void Track(MariadbStatus status)
    {
        if (_process != server.Process.Id)
        {
            (_process, _unsynced) = (server.Process.Id, null);
            _isSynced.Reset();
        }

        if (status.Sets is not null || !server.IsComplete || _isSynced.Poll(Query) is not { } isSynced)
        {
            return;
        }

        _unsynced = isSynced ? _unsynced ?? status.Number : null;
        var wanted = status.AppliedNumber >= _unsynced ? server.RunId : "";
        if (!isSynced || wanted.Length > 0)
        {
            Write(wanted);
        }
    }

    /// <summary>True if the last run that had every acknowledged transaction also kept them on disk, and the server's
    /// start has not discarded them.</summary>
    public async Task<bool> HasSurvived() =>
        server.DataDirectory.Marker is { Run: [_, ..] run } && run == Read() && await Query() == true;

    private async Task<bool?> Query() =>
        await server.QueryColumn(IsSyncedSql, CancellationToken.None) is [var text] ? text == "1" : null;

    private string Read() =>
        server.Account.Impersonate(() => File.Exists(FilePath) ? File.ReadAllText(FilePath).TrimEnd() : "");

    private void Write(string run)
    {
        if (Read() == run || (run.Length > 0 && server.Disk().IsFull))
        {
            return;
        }

        server.Account.Impersonate(() =>
        {
            File.Delete(FilePath);
            DurableFile.SyncDirectory(server.Settings.Data);
            if (run.Length > 0)
            {
                DurableFile.Write(FilePath, run + "\n");
            }
        });
    }
}
