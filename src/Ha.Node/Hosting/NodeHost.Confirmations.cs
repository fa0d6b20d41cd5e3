using System.Globalization;
using Akka.Actor;
using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.Resources.Database;

namespace Ha.Node.Hosting;

/// <summary>Handles an administrator's confirmation that a node is off while this node has no quorum.</summary>
internal sealed partial class NodeHost
{
    // True from a confirmation before this daemon's first epoch until that epoch starts.
    private volatile bool _mayHaveOutdatedLog;

    // The confirmation cannot be committed yet. The replica actor counts that node as fenced, and may then be able to
    // form an epoch.
    private void ConfirmWithoutQuorum(string node)
    {
        _mayHaveOutdatedLog |= !_localEvents.Facts.WasActive;
        _node.Tell(new ReplicaMessage.FenceBasisConfirmed(node));
    }

    private ChangeOutcome Explained(CibChange change, ChangeOutcome outcome) =>
        change is CibChange.ConfirmOff off && !View.IsActive && outcome is ChangeOutcome.Fail { IsLate: true } late
            ? late with { Reason = $"The confirmation for {off.Node} is stored on this node, but the cluster still has no quorum. Run 'ha status' for the next step." }
            : outcome;

    // The confirmed node may have continued alone while this one was down. These changes precede every promotion in
    // the log, because a promotion needs the results of probes first.
    private void MarkOutdatedRecords()
    {
        if (!_mayHaveOutdatedLog || !View.IsActive)
        {
            return;
        }

        _mayHaveOutdatedLog = false;
        foreach (var database in DatabaseView.All(View.Cib).Where(one => one.Record is not null))
        {
            var change = new CibChange.SetProperty(
                DatabaseNames.Of(database.Type, DatabaseNames.Outdated, database.Id),
                database.Record!.Serial.ToString(CultureInfo.InvariantCulture), "");
            _ = Propose(change, _settings.Name, s_coldTimeout, CancellationToken.None);
        }
    }
}
