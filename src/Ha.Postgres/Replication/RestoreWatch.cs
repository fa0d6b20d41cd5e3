using Ha.Databases.Server;
using Ha.Postgres.Data;
using Ha.Postgres.Server;

namespace Ha.Postgres.Replication;

/// <summary>Detects a <c>restore_command</c> that does not return. A standby can then neither stream nor be promoted,
/// and exits if that command is killed, so it is restarted without the archive.</summary>
internal sealed class RestoreWatch(PostgresServer server)
{
    public const string Hangs = "restore_command does not return, so the server is restarted without it. Check the WAL archive";

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(10);

    private readonly StallTimer _call = new(server.Time);
    private bool _hasHung;
    private bool _isSkipped;
    private bool _isNeeded;

    /// <summary>The process of the running command; 0 for none.</summary>
    public int Command =>
        ProcessActivity.ChildrenOf(server.Process.Id, "startup").SelectMany(ProcessActivity.ChildrenOf)
            .FirstOrDefault();

    /// <summary>Returns why the standby must be restarted, or empty.</summary>
    public string WhyStuck(bool isStreaming = false)
    {
        _isNeeded &= !isStreaming;
        if (_isNeeded)
        {
            return _isSkipped ? "the standby needs WAL that the primary no longer has, so it is restarted with its restore_command" : "";
        }

        var command = isStreaming ? 0 : Command;
        _hasHung = _call.Add(command != 0, (ulong)command) > s_limit
            && server.DataDirectory.ReadText(RequiredPosition.FileName).Length == 0 && !server.IsChosen;
        return _hasHung ? Hangs : "";
    }

    /// <summary>Records that the primary lacks WAL. Returns true if the archive has yet to be tried.</summary>
    public bool RequireArchive() => _isNeeded = _isSkipped;

    /// <summary>Records a start of the server. Returns true if it may read the archive.</summary>
    public bool Launch()
    {
        (_isSkipped, _hasHung) = (_hasHung, false);
        return !_isSkipped;
    }
}
