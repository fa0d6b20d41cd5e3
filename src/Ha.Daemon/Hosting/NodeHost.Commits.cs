using Ha.Daemon.Events;
using Ha.Engine;
using Ha.Health.Facts;
using Ha.History;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Hosting;

/// <summary>Lists the parts of the daemon that follow the committed changes.</summary>
internal sealed partial class NodeHost
{
    private Action<CommitBatch>[] CreateCommitListeners()
    {
        var prefetch = new CgroupPrefetch(_cgroups, () => View, Now);
        var silences = new SilenceTimes();
        var warmUp = new WarmUp(() => View, Now);
        var attributes = new InheritedAttributes(
            Path.GetDirectoryName(_settings.Socket) ?? _settings.RunDirectory, _incarnation, Warn);
        var discarded = new DiscardedConfigurations(
            _settings.StateDirectory, text => OnHistory(new HistoryStatusMessage(IsError: true, text)));
        return
        [
            // Creating cgroups in advance comes first, because a resource cannot start until its cgroup exists.
            batch => prefetch.OnCommitted(batch.Changes),
            batch => attributes.OnCommitted(batch.Before, _settings.Name, batch.Changes)
                .FindAll(set => _routes?.Pending.Contains(set) is not true).ForEach(Restore),
            _confirmations.MarkOutdatedRecords,
            _ => _confirmations.LogConfirmations(),
            _history.OnCommitted,
            batch => _alerts.OnCommitted(batch.Before, batch.View, batch.Changes, batch.Now, batch.ClockOffset),
            batch => _metrics?.OnCommitted(batch.View, batch.Changes),
            batch => _stateTimes.OnCommitted(batch.Before, batch.View, batch.Changes),
            batch => silences
                .Step(batch.View, (_link as EmbeddedLink)?.SuspectAfter ?? default, TimeProvider.System.GetUtcNow())
                .ForEach(lost => _localEvents.AddSilence(lost.Node, lost.Since)),
            _ => _localEvents.OnStateChanged(),
            _ => warmUp.OnStateChanged(),
            batch => _guardedUnits.OnCommitted(batch.View),
            batch => _ = discarded.OnCommitted(batch),
        ];
    }

    private void Restore(CibChange.SetAttribute attribute) => _ = InheritedAttributes.Restore(
        attribute, change => Propose(change, _settings.Name, s_statusTimeout, CancellationToken.None), () => View.Cib,
        () => Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System), Warn);
}
