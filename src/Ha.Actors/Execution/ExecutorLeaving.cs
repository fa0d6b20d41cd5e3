using System.Globalization;
using Akka.Actor;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>The part of the executor that stops this node's resources: during a shutdown, or on its own when there is
/// no active epoch.</summary>
public sealed partial class ExecutorActor
{
    private void ContinueLeave()
    {
        if (_leave is null || _view is not { } view || _stopReason is not ("" or LeavingReason))
        {
            return;
        }

        var isBusy = _running.Values.Any(running => running.Entry.Operation != OperationName.Monitor)
            || (view.IsActive && (_results.OperationIds.Count > 0 || _mayNeedOwnProbes || _ports.IsSendingAlerts()));
        var inputs = new LeaveInputs(view, _localCib, isBusy, default, Context.Now, Now)
        {
            IsJoining = view.Cib.Status.Find(_self)?.Incarnation != Incarnation,
            HasShortWatchdog = _ports.Watchdog is not null && !_isWatchdogExtended,
        };
        switch (_leave.Next(inputs))
        {
            case LeaveStep.RequestShutdown:
                Propose(new CibChange.SetAttribute(
                    _self, LeaveMachine.Attribute, Now.ToString(CultureInfo.InvariantCulture), IsPermanent: false,
                    LeavingReason));
                break;
            case LeaveStep.AnnounceRestart announce:
                Propose(new CibChange.SetAttribute(
                    _self, AttributeKeys.DaemonGrace.Name, announce.Report, IsPermanent: false, ""));
                break;
            case LeaveStep.EnterMaintenance:
                Propose(new CibChange.SetAttribute(
                    _self, AttributeName.Maintenance, "true", IsPermanent: false,
                    "set automatically while ha is stopped on this node, so that its unmanaged resources (and those that they depend on) keep running; ends when ha rejoins the cluster"));
                break;
            case LeaveStep.ProbeAgain again:
                Propose(new CibChange.ForgetHistory(_self, again.ResourceId, OperationKey: null));
                break;
            case LeaveStep.StopLocally:
                _stopReason = LeavingReason;
                StopLocally();
                break;
            case LeaveStep.ProposeLeave:
                Must.Hold(_leave.IsClosed);
                _recurring.Cancel(_ => true);
                _queued.Clear();
                Propose(new CibChange.LeaveNode(_self, Now));
                break;
            case LeaveStep.End end:
                Context.System.EventStream.Publish(new NodeEnding(end.IsClean, end.Text) { MayDisarm = end.MayDisarm });
                break;
        }

        void Propose(CibChange change) => _replica.Tell(new ReplicaMessage.Propose(
            $"{RequestPrefix}-leave-{++_serial}", _self, change, s_leaveDeadline));
    }

    /// <summary>Stops this node's resources without the coordinator, if quorum loss or a stop request requires it. The
    /// stops are planned from a private copy of the CIB.</summary>
    private void StopLocally()
    {
        if (_view is null || !MustStopLocally(_view))
        {
            return;
        }

        if (_localCib is null)
        {
            _log.Warning(LocalStopWarning());
            _localCib = LocalStopRules.AloneWithoutQuorum(
                _view.Cib, _self, _stopReason.Length > 0, _results.Changes);
            _queued.Clear();
            _recurring.Cancel(_ => true);
        }

        _localCib = MustHandOver || _view.IsKeptOut ? LocalStopRules.WithAllStopping(_localCib) : _localCib;

        // Skip planning if the state and the time are unchanged: the plan would contain the same stops, which are
        // already running.
        if (ReferenceEquals(_localCib, _lastStopPlan.Alone) && _lastStopPlan.At == Now && !_lastStopPlan.WasBusy)
        {
            return;
        }

        _lastStopPlan = (_localCib, Now, _running.Count > 0);
        var stops = LocalStopRules.Stops(_localCib, _view.Cib.Configuration, _self, ++_serial, Now);
        if (stops.IsEmpty && _running.Count == 0 && _stopReason is not ("" or LeavingReason) && !_hasPublishedStopped)
        {
            _hasPublishedStopped = true;
            Context.System.EventStream.Publish(
                new EverythingStopped(_stopReason, LeaveMachine.Remaining(_localCib, _self).ToValueList()));
        }

        if (stops.IsEmpty && _running.Count == 0 && _queued.Count == 0 && !_view.IsActive
            && _ports.Watchdog is not null)
        {
            Context.Parent.Tell(new ExecutorIdle(_view.CommitIndex)
            {
                HasNoFailedStop = !LocalStopRules.HasFailedStop(_localCib, _self),
                HasOnlyRouters = LocalStopRules.HasOnlyRouters(_localCib, _self, Now)
                    && !LeaveMachine.HasUnprobed(_localCib, _self, _ports.Started),
            });
        }

        // Once this node runs no resources, notify the replica. If this node's disk has failed, the peers can then
        // continue without fencing it.
        if (stops.IsEmpty && _running.Count == 0 && _wasActive && !ReferenceEquals(_reportedEmptyFor, _localCib)
            && LeaveMachine.IsKnownEmpty(_localCib, _self, Now))
        {
            _reportedEmptyFor = _localCib;
            _replica.Tell(new ReplicaMessage.FenceBasisConfirmed(_self));
        }

        foreach (var intent in stops)
        {
            Must.Hold(intent.Node == _self && intent.Entry.Operation is OperationName.Stop or OperationName.Demote);
            PublishLocalStops([.. _localStops.Union([InstanceId.ResourceOf(intent.ResourceId)])]);
            if (_running.Values.FirstOrDefault(running => running.ResourceId == intent.ResourceId) is { } busy)
            {
                EndIfMonitor(busy);
            }
            else
            {
                Enqueue(intent);
            }
        }
    }

    private string LocalStopWarning()
    {
        if (_stopReason.Length > 0)
        {
            return $"Stopping this node's resources without waiting for the coordinator (DC), because {(_stopReason == LeavingReason ? "ha is stopping on this node and no coordinator is available" : _stopReason)}.";
        }

        return _view!.IsKeptOut ? "This host is kept out of the cluster as a duplicate. Stopping its resources."
            : MustHandOver
            ? "This node cannot write the cluster state (CIB) to disk. Stopping its resources, so that other nodes can start them without fencing it."
            : "This node has no quorum. Stopping or demoting its resources as no-quorum-policy requires.";
    }

    private bool MustHandOver => _wasActive && _view is { } view && LocalStopRules.MustHandOver(view, Context.Now);

    private void PublishLocalStops(ValueList<string> resources)
    {
        _localStops = resources;
        Context.System.EventStream.Publish(new LocalStopsChanged(resources));
    }

    private bool MustStopLocally(ReplicaView view)
    {
        if (_stopReason.Length > 0)
        {
            return true;
        }

        // A copy must not run the stops of the original's resources, which could act on a shared address or disk.
        if (view.IsKeptOut)
        {
            return _wasActive || _ports.InheritsResources;
        }

        if (view.IsActive || !(LocalStopRules.MustStop(view.Cib) || MustHandOver))
        {
            return false;
        }

        // Nothing would be stopped, and the report of a new incarnation afterwards would delete the agents' attributes.
        if (_localCib is null && MaintenanceRules.IsNodeInMaintenance(view.Cib, _self)
            && LeaveMachine.Remaining(view.Cib, _self).Count > 0)
        {
            return false;
        }

        // Stops that have begun are completed, because the monitors are canceled and the rest may depend on them.
        return _isWatchdogExpiring || (_localCib is not null && view.Unwritable.Contains(_self))
            || (Context.Now >= _keptUntil
                && !LocalStopRules.MayKeepRunning(view, _wasActive, _ports.InheritsResources, Context.Now));
    }

    // Reports a local stop, or a monitor's new failure, which the log does not have.
    private void ReportIfUnlogged(OperationIntent intent, CibChange.RecordResult change)
    {
        var isNews = intent.Entry.Interval == TimeSpan.Zero
            ? _localCib is not null && intent.Entry.Operation is OperationName.Stop or OperationName.Demote
            : change.Failure is not null && _recurring.FindByIntent(intent) is { } recurring
                && !ResultRules.IsSame(recurring.Last, change.Entry);
        if (isNews && _view is { IsActive: false })
        {
            _ports.Watcher.Tell(new ReplicaEvent.Observed(new LocalEvent.OperationEnded(change)));
        }
        else if (isNews && intent.Entry.Interval > TimeSpan.Zero)
        {
            _ports.Watcher.Tell(new ReplicaEvent.MonitorFailed(change));
        }
    }
}
