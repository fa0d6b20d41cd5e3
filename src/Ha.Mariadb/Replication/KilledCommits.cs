using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>Notices when a long wait for a replica has ended. The cause is either an acknowledgment or a KILL, and the
/// server confirms the commit to its client in both cases.</summary>
/// <remarks>The status variables could tell them apart, but SHOW STATUS blocks while a commit waits.</remarks>
internal sealed class KilledCommits(MariadbServer server)
{
    // Well below the shortest timeout of a client, which is a second.
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(350);

    // A connected replica reports a new sync point within a few reconcile passes.
    private static readonly TimeSpan s_proofTimeout = TimeSpan.FromSeconds(2);

    private IReadOnlyList<string> _waiting = [];
    private long _checkedAt;
    private (long Point, long Since)? _doubt;

    /// <summary>See <see cref="SyncStandbyView.UnprovenPoint"/>.</summary>
    public long? UnprovenPoint => _doubt?.Point;

    /// <summary>See <see cref="SyncStandbyView.IsProofOverdue"/>.</summary>
    public bool IsProofOverdue => _doubt is { } doubt && server.Time.GetElapsedTime(doubt.Since) > s_proofTimeout;

    public void Reset() => (_waiting, _doubt) = ([], null);

    /// <summary>Checks the waiting commits, and whether a replica has those that wait no more.</summary>
    public async Task Track(SyncStandbyView view, ServerDialect dialect, CancellationToken cancel)
    {
        if (_doubt is { } doubt && view.HasReached(doubt.Point))
        {
            _doubt = null;
        }

        if (server.Time.GetElapsedTime(_checkedAt) < s_interval
            || await server.QueryColumn(dialect.LongWaitsSql, cancel) is not { } waiting)
        {
            return;
        }

        if (_waiting.Except(waiting).Any())
        {
            _doubt = (view.Point + 1, _doubt?.Since ?? server.Time.GetTimestamp());
        }

        (_waiting, _checkedAt) = (waiting, server.Time.GetTimestamp());
    }
}
