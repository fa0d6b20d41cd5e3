using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>Tracks a node's shutdown: the request, the proposal that is in flight, and whether the node may still start
/// operations.</summary>
internal sealed class LeaveProgress(LeaveRequest request)
{
    private TimeSpan _busyAt = request.At;
    private bool _isProposing;
    private bool _hasProbedAgain;
    private bool _hasAnnounced;
    private bool _mayHaveLeft;

    /// <summary>True if the node must not start any operation, even a committed one. Either the daemon is restarting,
    /// or the node has proposed <c>LeaveNode</c>, which declares that it runs no resources.</summary>
    public bool IsClosed { get; private set; } = request.KeepsResources;

    /// <summary>True once the shutdown has finished and the daemon may exit.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Returns the next step, or null if a proposal is in flight or the shutdown has finished.</summary>
    public LeaveStep? Next(LeaveInputs inputs)
    {
        if (!IsOver && IsClosed && !request.KeepsResources && !inputs.View.IsActive
            && !LeaveMachine.MayStillRecordLeave(inputs.View, inputs.Now))
        {
            IsOver = true;
            return new LeaveStep.End(IsClean: true, "");
        }

        // An announcement cannot be committed without an epoch, as when all daemons restart together.
        if (IsOver || (_isProposing && (inputs.View.IsActive || !request.KeepsResources)))
        {
            return null;
        }

        if (inputs.IsBusy || (inputs.View.IsActive && IsSomethingUnderWay(inputs.View.Cib)))
        {
            _busyAt = inputs.Now;
        }

        // Once the node has proposed LeaveNode, it repeats the proposal until the change is committed or definitely
        // fails.
        var step = IsClosed && !request.KeepsResources
            ? new LeaveStep.ProposeLeave()
            : LeaveMachine.Next(
                request,
                inputs with { BusyAt = _busyAt, HasProbedAgain = _hasProbedAgain, HasAnnounced = _hasAnnounced });
        _hasAnnounced |= step is LeaveStep.AnnounceRestart;
        _hasProbedAgain |= step is LeaveStep.ProbeAgain;
        IsClosed |= step is LeaveStep.ProposeLeave;
        IsOver = step is LeaveStep.End;
        _isProposing = step is LeaveStep.ProposeLeave or LeaveStep.RequestShutdown or LeaveStep.EnterMaintenance
            or LeaveStep.ProbeAgain or LeaveStep.AnnounceRestart;
        return step;
    }

    /// <summary>Records the outcome of a shutdown proposal.</summary>
    /// <returns>True if the node's <c>LeaveNode</c> change was committed, which finishes the shutdown.</returns>
    public bool OnAnswer(bool isLeaveNode, ChangeOutcome outcome, ReplicaView? view)
    {
        _isProposing = false;
        if (!isLeaveNode)
        {
            return false;
        }

        // If this node has joined an epoch since the change was appended, it must propose the change again.
        IsOver |= outcome is ChangeOutcome.Ok && view?.Cib.Status.Find(view.Self) is not { Join: "pending" };
        IsClosed = _mayHaveLeft |= outcome is not ChangeOutcome.Fail;
        return IsOver;
    }

    // Returns true if an operation is pending on any live node. The shutdown may depend on it, so that time does not
    // count toward the timeout. Without an epoch, the CIB is stale and its pending entries never end.
    private static bool IsSomethingUnderWay(Cib cib) => cib.Status.Nodes.Any(state =>
        state.IsProcessUp is true && state.History.Any(history => history.Entries.Any(entry =>
            entry is { Status: OperationStatus.Pending, Interval.Ticks: 0 })));
}
