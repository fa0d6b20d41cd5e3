using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>A node on its way out: what it was told, what it has asked the cluster, and whether it still begins
/// anything.</summary>
/// <param name="order">What it was told.</param>
internal sealed class Departure(LeaveOrder order)
{
    private TimeSpan _busyAt = order.At;
    private bool _isAsked;

    /// <summary>Nothing is begun here any more, whatever is committed: the program comes back at once, or has said that
    /// nothing runs here.</summary>
    public bool IsClosed { get; private set; } = order.KeepsResources;

    /// <summary>The end was told.</summary>
    public bool IsOver { get; private set; }

    /// <summary>The next step, or null while an answer is awaited.</summary>
    public LeaveStep? Next(LeaveSituation situation)
    {
        if (!IsOver && IsClosed && !order.KeepsResources && !situation.View.IsActive)
        {
            // Others may have taken its word, and gone on without its vote: this program must form no epoch any more.
            IsOver = true;
            return new LeaveStep.End(IsClean: true, "");
        }

        if (IsOver || _isAsked)
        {
            return null;
        }

        if (situation.IsBusy || IsSomethingUnderWay(situation.View.Cib))
        {
            _busyAt = situation.Now;
        }

        // Once it has said that nothing runs here, it stays with that until it hears that the cluster did not take it.
        var step = IsClosed && !order.KeepsResources
            ? new LeaveStep.SayGone()
            : LeaveMachine.Next(order, situation with { BusyAt = _busyAt });
        IsClosed |= step is LeaveStep.SayGone;
        IsOver = step is LeaveStep.End;
        _isAsked = step is LeaveStep.SayGone or LeaveStep.SayStopping;
        return step;
    }

    /// <summary>The cluster has answered.</summary>
    /// <returns>True when it took the word that nothing runs here: the end.</returns>
    public bool Answered(bool wasGone, ChangeOutcome outcome)
    {
        _isAsked = false;
        if (!wasGone)
        {
            return false;
        }

        IsOver = outcome is ChangeOutcome.Ok;
        IsClosed = outcome is not ChangeOutcome.Fail;
        return IsOver;
    }

    // Whoever else is at work may be what this node waits for.
    private static bool IsSomethingUnderWay(Cib cib) => cib.Status.Nodes.Any(state =>
        state.IsProcessUp is true && state.History.Any(history => history.Entries.Any(entry =>
            entry is { Status: OperationStatus.Pending, Interval.Ticks: 0 })));
}
