using Ha.Databases;
using Ha.Databases.Server;
using Ha.Postgres.Data;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Processes;

namespace Ha.Postgres.Server;

/// <summary>One fast shutdown of a running server. A busy server can take minutes to write its buffers, and a killed
/// one needs crash recovery, so the wait ends only when the server stops advancing.</summary>
internal sealed class PostgresShutdown(PostgresServer server)
{
    private const int Interrupt = 2, Quit = 3;

    private static readonly TimeSpan s_graceWhenHung = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(2);

    private readonly ServerProcess _process = server.Process;
    private readonly long _began = server.Time.GetTimestamp();
    private readonly StallTimer _archiver = new(server.Time);
    private (string Progress, long At)? _drain;

    /// <summary>Returns when the remaining processes may be killed.</summary>
    public async Task<StopOutcome> Run(TimeSpan limit)
    {
        var isHung = (server.IsUnreachable && ServerProcess.IsBlocked(_process.Id))
            || (server.HasStoppedResponding(server.Settings.SilenceTimeout) && !server.IsFull
                && !_process.IsShuttingDown());
        var grace = isHung ? s_graceWhenHung : MonitorRules.GraceOf(limit);
        _process.Signal(Interrupt);
        if (await Wait(grace))
        {
            return StopOutcome.Clean;
        }

        server.Log($"the server's shutdown has made no progress for {grace.TotalSeconds:0} s. It is being killed, and will need crash recovery");
        _process.Signal(Quit);
        await Wait((limit - MonitorRules.GraceOf(limit)) / 10);
        return isHung ? StopOutcome.Aborted : StopOutcome.TimedOut;
    }

    private async Task<bool> Wait(TimeSpan limit)
    {
        var deadline = new ProgressDeadline(server, limit);
        while (_process.IsAlive() && !IsPrimaryShutDown())
        {
            if (deadline.HasPassed(() => ProcessActivity.MebibytesWritten(Children("checkpointer"))))
            {
                return false;
            }

            EndStalledSenders();
            await Task.Delay(s_pollInterval, server.Time);
        }

        return true;
    }

    private IEnumerable<int> Children(string word) => ProcessActivity.ChildrenOf(_process.Id, word);

    private void EndStalledSenders()
    {
        var limit = server.Settings.DrainTimeout;

        // The shutdown checkpoint waits for logical consumers, which can read the rest from the next primary.
        if (server.LogicalSenders.Count > 0 && server.Time.GetElapsedTime(_began) > limit)
        {
            Children("walsender").Intersect(server.LogicalSenders).ToList()
                .ForEach(id => _ = Libc.kill(id, NativeProcess.Terminate));
            server.LogicalSenders = [];
        }

        // After that checkpoint, the server waits only for its standbys. A WAL sender's process title shows its
        // progress, so an unchanged title means a stalled standby.
        if (_drain is { } last ? server.Time.GetElapsedTime(last.At) > limit
            : server.DataDirectory.Control().Control is { IsShutDown: true })
        {
            var progress = _process.TitlesOf("walsender");
            if (progress.Length > 0 && progress == _drain?.Progress)
            {
                server.Log("the shutdown is waiting for a standby that is not receiving the remaining WAL, so its WAL sender is being terminated");
                _process.SignalChildren(NativeProcess.Terminate, "walsender");
            }

            _drain = (progress, server.Time.GetTimestamp());
        }
    }

    // True once the shutdown checkpoint is written and the WAL senders have exited. The remaining processes only reject
    // clients, and do not exit as long as new ones keep connecting. PendingArchive finishes the archiver's work.
    private bool IsPrimaryShutDown() => server.DataDirectory.Control().Control is { State: DataState.PrimaryAtRest }
        && !_process.HasChild("walsender")
        && (!_process.HasChild("checkpointer", "archiver") || _archiver.Add(true) > server.Settings.SilenceTimeout);
}
