using System.Globalization;
using Akka.Actor;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>The part of the executor that stops this node's resources: during a shutdown, or on its own when there is
/// no active epoch.</summary>
public sealed partial class ExecutorActor
{
    private void GoOnLeaving()
    {
        if (_departure is null || _view is not { } view || _stopReason is not ("" or LeavingReason))
        {
            return;
        }

        var isBusy = _running.Values.Any(running => running.Entry.Operation != OperationName.Monitor)
            || (view.IsActive && (_results.Count > 0 || _hands.IsTelling()));
        switch (_departure.Next(new LeaveSituation(view, _alone, isBusy, default, Context.Now, Now)))
        {
            case LeaveStep.SayStopping:
                Ask(new CibChange.SetAttribute(
                    _self, LeaveMachine.Attribute, Now.ToString(CultureInfo.InvariantCulture), IsPermanent: false,
                    "the node is stopping"));
                break;
            case LeaveStep.StopAlone:
                _stopReason = LeavingReason;
                StopAlone();
                break;
            case LeaveStep.SayGone:
                Must.Hold(_departure.IsClosed);
                _recurring.Cancel(_ => true);
                _queued.Clear();
                Ask(new CibChange.LeaveNode(_self, Now));
                break;
            case LeaveStep.End end:
                Context.System.EventStream.Publish(new NodeEnding(end.IsClean, end.Text));
                break;
        }

        void Ask(CibChange change) => _replica.Tell(new ReplicaMessage.Propose(
            $"{Incarnation}-leave-{++_serial}", _self, change, s_leaveDeadline));
    }

    /// <summary>Stops resources without the cluster if quorum loss or a stop request requires it. The stops are planned
    /// from a private copy of the CIB.</summary>
    private void StopAlone()
    {
        if (_view is null || !MustStopAlone(_view))
        {
            return;
        }

        if (_alone is null)
        {
            _log.Warning(_stopReason.Length > 0
                ? "stops what runs here"
                : "no quorum: stops what runs here, as no-quorum-policy says");
            _alone = LocalStopMachine.AloneWithoutQuorum(
                _view.Cib, _self, _stopReason.Length > 0, _results.Values.Select(result => result.Change));
            _queued.Clear();
            _recurring.Cancel(_ => true);
        }

        // Skip planning if the state and the time are unchanged: the plan would contain the same stops, which are
        // already running.
        if (ReferenceEquals(_alone, _stoppedOf.Alone) && _stoppedOf.At == Now && !_stoppedOf.WasBusy)
        {
            return;
        }

        _stoppedOf = (_alone, Now, _running.Count > 0);
        var stops = LocalStopMachine.Stops(_alone, _self, ++_serial, Now);
        if (stops.IsEmpty && _running.Count == 0 && _stopReason is not ("" or LeavingReason) && !_saidStopped)
        {
            _saidStopped = true;
            Context.System.EventStream.Publish(
                new EverythingStopped(_stopReason, LeaveMachine.Remaining(_alone, _self).ToValueList()));
        }

        // Once nothing runs here, report that to the replica. If the log cannot be written, the peers can then continue
        // without fencing this node.
        if (stops.IsEmpty && _running.Count == 0 && _wasActive && !ReferenceEquals(_vouchedFor, _alone)
            && LeaveMachine.IsSurelyEmpty(_alone, _self, Now))
        {
            _vouchedFor = _alone;
            _replica.Tell(new ReplicaMessage.FenceBasisConfirmed(_self));
        }

        foreach (var intent in stops)
        {
            Must.Hold(intent.Node == _self && intent.Entry.Operation is OperationName.Stop or OperationName.Demote);
            if (!_running.Values.Any(running => running.ResourceId == intent.ResourceId))
            {
                Enqueue(intent);
            }
        }
    }

    private bool MustStopAlone(ReplicaView view)
    {
        if (_stopReason.Length > 0)
        {
            return true;
        }

        if (view.Epoch is not EpochState.Inactive inactive || !LocalStopMachine.MustStop(view.Cib))
        {
            return false;
        }

        return inactive.IsQuorate
            ? _wasActive && Context.Now - inactive.Since
                > (LocalStopMachine.MayOthersGoOn(view.Cib, view.Hosts) ? s_unsafeFormationLimit : s_formationLimit)
            : _wasActive || Context.Now > s_startGrace;
    }
}
