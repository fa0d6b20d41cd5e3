using System.Collections.Concurrent;
using Ha.Actors.Replication;
using Ha.Daemon.Api;
using Ha.Health.Facts;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Hosting;

/// <summary>Handles an administrator's confirmation that a node is off while this node has no quorum.</summary>
internal sealed class OffConfirmations(INodeGateway gateway, Action<ReplicaMessage> tellReplica)
{
    private static readonly TimeSpan s_markDeadline = TimeSpan.FromSeconds(10);

    // The commit index at each node's last confirmation without quorum.
    private readonly ConcurrentDictionary<string, long> _confirmedAt = new(StringComparer.Ordinal);

    // The confirmations that did not restore quorum, with their principals. They are logged once quorum returns.
    private readonly ConcurrentQueue<(CibChange.ConfirmOff Change, string Principal)> _unloggedConfirmations = new();

    // True from a confirmation in a minority, or before this daemon's first epoch, until the next epoch starts.
    private volatile bool _mayHaveOutdatedLog;

    // The peers whose power status this daemon has asked for since its last epoch.
    private ValueList<string> _askedAbout;
    private bool _wasActive;

    // The batch with the start of the latest epoch, until that epoch is active.
    private CommitBatch? _epochStart;

    private ReplicaView View => gateway.View;

    /// <summary>Returns the outcome of a confirmation that does not restore quorum yet, and otherwise null.</summary>
    public ChangeOutcome? Intercept(CibChange change, string principal)
    {
        if (change is CibChange.ConfirmOff { Node: var peer } && View.AssumedOff?.Node == peer)
        {
            tellReplica(new ReplicaMessage.FenceBasisConfirmed(peer) { IsManual = true });
            return null;
        }

        if (change is not CibChange.ConfirmOff off || View.IsActive || ConfirmWithoutQuorum(off.Node) is not { } next)
        {
            return null;
        }

        _unloggedConfirmations.Enqueue((off, principal));
        return new ChangeOutcome.Fail(next);
    }

    // The confirmation cannot be committed yet. The replica actor counts that node as fenced, and may then be able to
    // form an epoch. Returns the next step if other nodes must be confirmed too, and otherwise null.
    private string? ConfirmWithoutQuorum(string node)
    {
        var view = View;
        _confirmedAt[node] = view.CommitIndex;
        var isMinority = NodeExplanations.IsInMinority(view);
        _mayHaveOutdatedLog |= !gateway.Local.WasActive || isMinority || view.DueClaim is not null;
        tellReplica(new ReplicaMessage.FenceBasisConfirmed(node) { IsManual = true });
        if (isMinority && !view.AcceptsConfirmations)
        {
            return $"Your confirmation that {node} is powered off is stored on this node, but less than half of the votes cannot continue with watchdog fencing. "
                + "Start ha on the missing hosts, or see 'ha cluster recover --help'.";
        }

        bool MayBeRunning(string name) => view.Cib.Status.Find(name) is { Expected: "member" }
            && !view.UnloggedFencing.Any(one => one.Target == name && one.State == FencingState.Succeeded);
        var others = view.Cib.Configuration.Nodes.Where(one => one.Votes > 0).Select(one => one.Name)
            .Where(name => !NodeExplanations.IsConnected(view, name)
                && _confirmedAt.GetValueOrDefault(name, -1) != view.CommitIndex && (isMinority || MayBeRunning(name)))
            .ToList();
        return others.Count == 0 || NodeExplanations.SpareVotes(view) > 0 ? null
            : $"Your confirmation that {node} is powered off is stored on this node, but to regain quorum you must also confirm the power-off of {string.Join(", ", others)}. "
                + $"If you have verified that {others[0]} is powered off, run 'ha node confirm-off {others[0]}' on this node."
                + (others.Count > 1 ? $" Then verify and confirm {string.Join(", ", others.Skip(1))} in the same way." : "");
    }

    // Only a node that the CIB already shows as down is confirmed, and the short deadline keeps the confirmation from
    // applying to a later absence.
    public void LogConfirmations()
    {
        while (View.IsActive && _unloggedConfirmations.TryDequeue(out var confirmed))
        {
            if (View.Cib.Status.Find(confirmed.Change.Node) is { IsMember: false, Expected: "down" })
            {
                _ = gateway.Propose(
                    confirmed.Change, confirmed.Principal, TimeSpan.FromSeconds(2), CancellationToken.None);
            }
        }
    }

    public ChangeOutcome Explained(CibChange change, ChangeOutcome outcome)
    {
        if (View.IsActive || outcome is not ChangeOutcome.Fail { IsLate: true } late)
        {
            return outcome;
        }

        if (change is CibChange.ConfirmOff off)
        {
            return late with { Reason = $"Your confirmation that {off.Node} is powered off is stored on this node, but the cluster still has no quorum. Run 'ha status' for the next step." };
        }

        return MaintenanceRules.IsResume(change) && View.UnloggedFencing is [.., var fencing]
            && fencing.State != FencingState.Succeeded
            ? late with { Reason = $"Maintenance mode is still on, because the fencing of {fencing.Target} has not succeeded yet. The fencing continues. When 'ha status' shows quorum, run 'ha resume' again." }
            : outcome;
    }

    // The confirmed node may have continued alone while this one was down. These changes precede every promotion in
    // the log, because a promotion needs the results of probes first.
    public void MarkOutdatedRecords(CommitBatch batch)
    {
        _epochStart = batch.Changes.Any(one => one.Change is CibChange.StartEpoch) ? batch : _epochStart;
        if (View.Epoch is not EpochState.Active active)
        {
            _askedAbout = [.. _askedAbout.Union(View.PeersToAskAbout)];
            return;
        }

        // A peer that is off may have been started alone by an administrator before.
        var isOutdated = _mayHaveOutdatedLog || _askedAbout.Any(peer => !active.Members.Contains(peer))
            || (!_wasActive && View.AssumedOff is not null);
        var before = isOutdated && _epochStart is { } start
            ? OutdatedRecordRules.BeforeEpoch(start.Before, [.. start.Changes.Select(one => one.Change)]) : null;
        (_mayHaveOutdatedLog, _askedAbout, _wasActive, _epochStart) = (false, [], true, null);
        foreach (var change in isOutdated ? OutdatedRecordRules.Marks(before, View.Cib, active.Members) : [])
        {
            _ = gateway.Propose(change, View.Self, s_markDeadline, CancellationToken.None);
        }
    }
}
