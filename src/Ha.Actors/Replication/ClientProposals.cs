using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>The client side of <see cref="CommitMachine"/>: forwards a local client's change to the leader, and answers
/// the client once the outcome is known.</summary>
internal static class ClientProposals
{
    /// <summary>Accepts a change from a local client. The change waits until it is committed or its deadline passes,
    /// across epochs if necessary.</summary>
    public static ReplicaState OnPropose(StepContext step, ReplicaState state, ReplicaInput.Propose propose)
    {
        var waiting = new WaitingProposal(
            propose.RequestId, propose.Principal, propose.Change, propose.DeadlineAt, WasSent: false)
        {
            OnlyInEpoch = propose.OnlyInEpoch,
            IsOwnLeave = propose.IsOwnLeave,
            NeedsProof = propose.NeedsProof,
        };
        if (TryAnswer(step, state, waiting) || TryFailStale(step, state, waiting))
        {
            return state;
        }

        var next = state with
        {
            Waiting = state.Waiting.SetItem(waiting.RequestId, waiting),
            IsResuming = state.IsResuming || (propose.EndsMaintenance && state.Phase is ReplicaPhase.Gathering),
        };
        return SendWaiting(step, next, waiting);
    }

    /// <summary>Answers a proposal if its entry is committed and this node is active. Returns true if it was
    /// answered.</summary>
    public static bool TryAnswer(StepContext step, ReplicaState state, WaitingProposal waiting)
    {
        if (waiting.NeedsProof && UnfencedPairRules.AssumptionOf(state) is { Node: var peer })
        {
            // A change that was sent before the split may be in either log, and either may win.
            step.Answer(waiting.RequestId, waiting.WasSent || state.Log.Requests.ContainsKey(waiting.RequestId)
                ? new ChangeOutcome.Unknown(waiting.RequestId)
                : new ChangeOutcome.Fail(UnfencedPairRules.Refusal(peer)));
            return true;
        }

        if (!state.Log.Requests.TryGetValue(waiting.RequestId, out var index)
            || index > state.Log.CommitIndex
            || state.Epoch is not EpochState.Active active)
        {
            return false;
        }

        step.Answer(waiting.RequestId, state.Log.Refusals.TryGetValue(index, out var refusal)
            ? new ChangeOutcome.Fail(refusal)
            : new ChangeOutcome.Ok(active.Number, index));
        return true;
    }

    // Fails a proposal whose OnlyInEpoch has ended, unless the proposal is already in the log. Such a change can never
    // be committed. Returns true if the proposal was failed.
    public static bool TryFailStale(StepContext step, ReplicaState state, WaitingProposal waiting)
    {
        if (waiting.OnlyInEpoch == 0 || state.Log.Requests.ContainsKey(waiting.RequestId)
            || (state.Phase is ReplicaPhase.Working working && working.Epoch == waiting.OnlyInEpoch))
        {
            return false;
        }

        step.Answer(waiting.RequestId, new ChangeOutcome.Fail("the cluster membership changed before the requested change took effect, so it was not applied") { IsLate = true });
        return true;
    }

    public static ReplicaState SendWaiting(StepContext step, ReplicaState state, WaitingProposal waiting)
    {
        if (state.Phase is not ReplicaPhase.Working { Start: not null } working
            || state.Log.Requests.ContainsKey(waiting.RequestId))
        {
            return state;
        }

        var sent = state with
        {
            Waiting = state.Waiting.SetItem(waiting.RequestId, waiting with { WasSent = true }),
            IsLeaving = state.IsLeaving || waiting.IsOwnLeave,
        };
        if (working.Leader == state.Local!.Value.NodeId)
        {
            return CommitMachine.AssignIndex(step, sent, waiting.RequestId, waiting.Principal, waiting.Change);
        }

        step.Send(new ClusterMessage.Operation(
            working.View.Key, working.Epoch, waiting.RequestId, waiting.Principal, waiting.Change));
        return sent;
    }

    public static string WhyNot(ReplicaState state) =>
        state.Epoch is EpochState.Inactive inactive ? $"this node cannot accept changes. {inactive.Reason}" : "the cluster did not accept the change in time, so it was not applied";
}
