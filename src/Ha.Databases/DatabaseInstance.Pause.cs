using Ha.Databases.Promotion;
using Ha.Databases.Server;

namespace Ha.Databases;

/// <summary>The steps in maintenance mode, which change only the cluster state; see <see cref="PauseRules"/>.</summary>
internal sealed partial class DatabaseInstance
{
    private bool _wasPaused;

    private async Task Watch(ServerView server, DatabaseDecision decision, CancellationToken cancel)
    {
        _wasPaused = true;
        var isPrimary = _state.Role == ServerRole.Primary;
        if (decision.Action == DatabaseAction.MarkChecked)
        {
            await MarkChecked(cancel);
        }

        if (isPrimary && _facts.Record is { } record && record.Primary == _facts.Cluster.Self)
        {
            await WatchPrimary(record, server, decision, cancel);
        }

        await Adapter.Watch(_state.Role, cancel);
        if (!(isPrimary && decision.HasExited) && !MonitorRules.KeepsLastResult(_state, server))
        {
            await Publish(server, decision, "", cancel);
        }
    }

    private async Task WatchPrimary(
        SyncRecord record, ServerView server, DatabaseDecision decision, CancellationToken cancel)
    {
        if (decision.Action == DatabaseAction.WeakenRecord && (await _facts.CommitRecord(
            record, record with { Serial = record.Serial + 1, Needed = 0 }, cancel)).Length == 0)
        {
            await Announce("the primary's settings have changed so that commits no longer wait for a replica. The resource is in maintenance mode, so the agent does not correct that. "
                + "A failover could lose those commits, so the cluster will not fail over until maintenance mode has ended and a replica has caught up", cancel);
        }

        // 'ha db adopt' is refused while there is a primary.
        if (decision.HasExited || decision.Failure.Length > 0)
        {
            await _facts.ClearPrimary(cancel);
        }
        else if (server.Phase == ServerPhase.Up && _facts.PrimaryAt(record.Primary) is null)
        {
            await _facts.PublishPrimary(fork: null, isReady: false, cancel);
        }
    }

    private void EndPause()
    {
        if (_wasPaused)
        {
            _wasPaused = false;
            Adapter.Resume();
        }
    }
}
