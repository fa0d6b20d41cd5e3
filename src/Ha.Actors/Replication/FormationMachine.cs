using System.Collections.Immutable;
using Akka.Event;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Forms a new epoch, which corresponds to leader election in Raft. All members exchange their status, one
/// proposes an epoch, the participants promise it, and the proposer closes the set of promises and becomes the leader.
/// If every member responds, no step waits for a timer.</summary>
/// <remarks>
/// <para>A node promises only an epoch higher than any that it promised before, and writes the promise to disk before
/// sending it (Raft's currentTerm and votedFor). Otherwise a node could vote twice for one epoch after a crash.</para>
/// <para>A node that promises leaves its old epoch at once and flushes its log first. Otherwise the old epoch could
/// commit an entry that is missing from the reported log, and so from the new base.</para>
/// <para>A promise names its proposer. Two nodes can propose the same epoch if one missed the other's proposal, and
/// both could otherwise count the same promises and become leader.</para>
/// <para>The proposer's <c>Close</c> message lists the promises that count, and every member checks their votes again.
/// The engine may skip a message on some nodes, so members that used the promises they happened to receive would choose
/// different bases.</para>
/// <para>An epoch needs a majority of the votes, or exactly half if all other voters are in the fence basis, that is,
/// fenced or shut down cleanly; see <see cref="VoteChecks"/>. With half of the votes, a node that has been active
/// requests the missing fencing. A node that has just booted does not, because its peer may be running the
/// resources.</para>
/// <para>The fence basis is taken only from nodes with the latest log epoch. A node that missed an epoch may remember a
/// fencing after which the target rejoined, and the target's resources would then be started twice.</para>
/// <para>A status counts for one formation only. With stale statuses, epochs would form again and again without a
/// member that is present.</para>
/// <para>A node decides nothing until its own status has been delivered back to it. Otherwise it would count itself as
/// missing and request its own fencing.</para>
/// <para>A member that is silent or cannot write its log gets time to restart before its fencing is requested. After a
/// full cluster restart, formation waits for slow nodes for the same reason.</para>
/// <para>Voters propose in order of node ID, one status timeout apart, instead of using Raft's randomized timeouts.
/// After three refused retries, a proposer restarts the status exchange. Otherwise two proposers that missed each
/// other's status would outbid each other indefinitely.</para>
/// </remarks>
internal static class FormationMachine
{
    private const int MaxAttempts = 3;

    /// <summary>Starts a formation: leaves the current epoch, sends this node's <c>Status</c> message and waits for
    /// those of the other members.</summary>
    /// <remarks>Each status counts for one formation only. A status that was used for an earlier epoch in the same view
    /// is out of date.</remarks>
    public static ReplicaState Gather(StepContext step, ReplicaState state, LinkView view)
    {
        if (state.HasLeft(step.Config.Self))
        {
            return state with { Phase = new ReplicaPhase.Unstable(EpochReasons.HasLeft, step.Now) };
        }

        state = state.IsLeaving ? state with { WasActive = false } : state;
        step.Send(FormationChecks.StatusOf(step, state, view, isQuestion: true));
        var known = state.Phase is ReplicaPhase.Gathering before && before.View.Key == view.Key
            ? before.Statuses.SetItems(state.PendingStatuses)
            : state.PendingStatuses;
        known = state.Local is { } local ? known.Remove(local.NodeId) : known;
        return state with
        {
            PendingStatuses = ImmutableSortedDictionary<uint, ClusterMessage.Status>.Empty,
            Phase = new ReplicaPhase.Gathering(
                view, known.RemoveRange(known.Where(entry => entry.Value.View != view.Key
                    || FormationChecks.IsFromOtherCluster(state, entry.Value)).Select(heard => heard.Key)),
                step.Now, [], null, step.Now),
        };
    }

    /// <summary>Records a member's <c>Status</c> message. While statuses are being collected, it may lead to an epoch
    /// proposal. In a later phase, it counts as a request for a new epoch.</summary>
    public static ReplicaState OnStatus(
        StepContext step, ReplicaState before, uint sender, ClusterMessage.Status message)
    {
        // A node that has just started takes the cluster clock from the first peer that has it.
        if (before.Clock is null && message.Seconds > 0)
        {
            before = before with { Clock = ClusterClock.MiddleOf(message.Seconds) - step.Now };
        }

        var state = before with { PendingStatuses = before.PendingStatuses.SetItem(sender, message) };
        if (state.Phase.CurrentView is not { IsQuorate: true } view)
        {
            return state;
        }

        if (message.View != view.Key)
        {
            // The sender is in an earlier or later view than this node. The status is kept, and counts if this node
            // reaches the same view.
            return state;
        }

        if (FormationChecks.IsFromOtherCluster(state, message))
        {
            step.Log(
                LogLevel.WarningLevel,
                $"{state.NameOf(sender)} belongs to a different cluster (ID {message.ClusterId}, expected {state.Log.Meta.ClusterId}). "
                + "To add that node to this cluster, stop ha there, move the contents of its /var/lib/ha aside, and start ha again.");
            return state;
        }

        if (state.Phase is not ReplicaPhase.Gathering gathering)
        {
            // The sender needs a new epoch (it was late, restarted or missed an entry), unless it is part of the
            // formation in progress.
            return FormationChecks.IsParticipant(state.Phase, sender, message)
                ? state : EpochRequests.OnRequest(step, state, view, sender, message);
        }

        if (message.IsQuestion && sender != state.Local?.NodeId && gathering.Statuses.ContainsKey(sender))
        {
            step.Send(FormationChecks.StatusOf(step, state, view, isQuestion: false));
        }

        var next = before with
        {
            Phase = gathering with { Statuses = gathering.Statuses.SetItem(sender, message) },
        };
        return ProposeIfReady(step, next);
    }

    /// <summary>Records that a node is confirmed to run no resources, and retries the formation with that node in the
    /// fence basis.</summary>
    public static ReplicaState OnFenceBasis(StepContext step, ReplicaState state, BasisEntry entry)
    {
        if (entry == BasisEntry.Stopped(step.Config.Self))
        {
            // A node that cannot write its log and has stopped all resources reports that in its status. Its peers then
            // need not wait for it or fence it.
            return state.Disk != DiskState.Failed || state.HasStoppedAll ? state : state with
            {
                HasStoppedAll = true,
                HasHandedOver = true,
                WasActive = false,
                Phase = new ReplicaPhase.Unstable("This node cannot write the cluster state (CIB) to disk and has stopped all its resources.", step.Now),
            };
        }

        if (state.Log.Meta.FenceBasis.Contains(entry))
        {
            return state;
        }

        var meta = state.Log.Meta with { FenceBasis = state.Log.Meta.FenceBasis.Add(entry) };
        step.Write(new StoreWrite.SaveMeta(meta));
        var next = state with { Log = state.Log with { Meta = meta } };
        return next.Phase is ReplicaPhase.Gathering gathering ? Gather(step, next, gathering.View) : next;
    }

    /// <summary>Promises the proposed epoch, or refuses it if this node has already promised the same or a higher
    /// one.</summary>
    public static ReplicaState OnProposal(
        StepContext step, ReplicaState state, uint sender, ClusterMessage.Propose message)
    {
        if (state.Phase.CurrentView is not { IsQuorate: true } view || message.View != view.Key
            || state.Local is not { } local || !message.Participants.Contains(local.NodeId)
                || state.Disk == DiskState.Failed || state.HasLeft(step.Config.Self))
        {
            return state;
        }

        var meta = state.Log.Meta;
        if (meta.LogEpoch > 0 && message.ClusterId != meta.ClusterId)
        {
            return state;
        }

        // Ignore a fence basis that is older than this node's log: the fenced node may have rejoined in the later
        // epoch.
        if (!message.FenceBasis.IsEmpty && message.BasisEpoch < meta.LogEpoch)
        {
            return state;
        }

        if (state.Phase is ReplicaPhase.Promising same && same.Epoch == message.Epoch && same.Proposer == sender)
        {
            return state;
        }

        // At most one promise per epoch. This is what limits an epoch to one leader.
        if (message.Epoch <= meta.Promised)
        {
            step.Send(new ClusterMessage.Refuse(view.Key, message.Epoch, meta.Promised));
            return state;
        }

        // Writes are ordered, so every entry that the promise reports reaches the disk before the promise does. The
        // promise is sent only from OnPromiseSaved.
        var flushed = CommitMachine.Flush(step, state);
        var promised = flushed.Log.Meta with { Promised = message.Epoch, ClusterId = message.ClusterId };
        Must.Hold(promised.Promised > meta.Promised);
        Must.Hold(flushed.Log.IssuedIndex == flushed.Log.LastIndex);
        step.Write(new StoreWrite.SavePromise(promised, view.Key));
        return flushed with
        {
            Log = flushed.Log with { Meta = promised },
            Phase = new ReplicaPhase.Promising(
                view, message.Epoch, sender, message.Participants, message.Learners, message.FenceBasis,
                ImmutableSortedDictionary<uint, ClusterMessage.Promise>.Empty, step.Now)
            {
                BasisEpoch = message.BasisEpoch,
                Tries = state.Phase is ReplicaPhase.Promising before && before.Proposer == sender
                    ? before.Tries + 1 : 0,
            },
        };
    }

    /// <summary>Sends the promise once it is on disk, unless the node has moved to another view or epoch
    /// meanwhile.</summary>
    public static ReplicaState OnPromiseSaved(StepContext step, ReplicaState state, StoreWrite.SavePromise saved)
    {
        if (state.Phase is ReplicaPhase.Promising promising && promising.View.Key == saved.View
            && promising.Epoch == saved.Meta.Promised)
        {
            Must.Hold(state.Log.IssuedIndex == state.Log.LastIndex);
            step.Send(new ClusterMessage.Promise(
                saved.View, promising.Epoch, promising.Proposer, step.Config.Incarnation,
                UnfencedPairRules.PromisedPosition(state.Log)));
        }

        return state;
    }

    /// <summary>Records a member's promise for the same epoch and proposer as this node's own promise. Once all
    /// participants have promised, the proposer sends the final list in a <c>Close</c> message.</summary>
    public static ReplicaState OnPromise(
        StepContext step, ReplicaState state, uint sender, ClusterMessage.Promise message)
    {
        if (state.Phase is not ReplicaPhase.Promising promising || !FormationChecks.Matches(
            promising, message.View, message.Epoch)
            || message.Proposer != promising.Proposer)
        {
            return state;
        }

        var next = promising with { Promises = promising.Promises.SetItem(sender, message) };
        if (FormationChecks.IsProposer(state, next) && next.Participants.All(next.Promises.ContainsKey))
        {
            step.Send(FormationChecks.CloseOf(state, next));
        }

        return state with { Phase = next };
    }

    /// <summary>On the proposer, retries with a higher epoch after a refusal.</summary>
    public static ReplicaState OnRefusal(StepContext step, ReplicaState state, ClusterMessage.Refuse message)
    {
        if (state.Phase is ReplicaPhase.Promising promising && FormationChecks.Matches(
            promising, message.View, message.Epoch)
            && FormationChecks.IsProposer(state, promising) && message.Promised >= Math.Max(
                promising.Epoch, promising.RetryEpoch))
        {
            if (promising.Tries >= MaxAttempts)
            {
                // Another node keeps proposing too, and neither has the other's status. Restart the status exchange.
                return Gather(step, state, promising.View);
            }

            // Several nodes may refuse at once. Remember the higher epoch, so that one new proposal answers all of
            // them.
            step.Send(new ClusterMessage.Propose(
                promising.View.Key, message.Promised + 1, state.Log.Meta.ClusterId, promising.Participants,
                promising.Learners, promising.FenceBasis, promising.BasisEpoch));
            return state with { Phase = promising with { RetryEpoch = message.Promised + 1 } };
        }

        return state;
    }

    /// <summary>Validates the proposer's final list of promises and starts adopting the base.</summary>
    public static ReplicaState OnClose(StepContext step, ReplicaState state, uint sender, ClusterMessage.Close message)
    {
        if (state.Phase is ReplicaPhase.Working { View: var view, Epoch: var epoch } && view.Key == message.View
            && message.Epoch > epoch)
        {
            // The other members formed a later epoch without this node, so its current epoch is over.
            step.Log(LogLevel.InfoLevel, EpochReasons.LeftOut);
            return Gather(step, state, view);
        }

        if (state.Phase is not ReplicaPhase.Promising current || !FormationChecks.Matches(
            current, message.View, message.Epoch)
            || sender != current.Proposer)
        {
            return state;
        }

        // The proposer's list must contain a promise from this incarnation that describes the current log, because the
        // base and the transfer are computed from that promise.
        if (!message.Promises.Any(promise => promise.Node == state.Local!.Value.NodeId
            && promise.Incarnation == step.Config.Incarnation && promise.Log.Hash == state.Log.LastHash.Hex))
        {
            step.Log(LogLevel.InfoLevel, EpochReasons.LeftOut);
            return Gather(step, state, current.View);
        }

        var promising = current with
        {
            Promises = message.Promises.ToImmutableSortedDictionary(
                promise => promise.Node,
                promise => new ClusterMessage.Promise(
                    message.View, message.Epoch, sender, promise.Incarnation, promise.Log)),
        };
        if (!FormationChecks.MayClose(state, promising))
        {
            step.Log(LogLevel.WarningLevel, "Too few nodes accepted the new cluster membership to reach quorum. The cluster retries automatically. Run 'ha status' to see which nodes are missing.");
            return Gather(step, state, promising.View);
        }

        return AdoptionMachine.Begin(step, state, promising);
    }

    /// <summary>Handles the timeouts of a formation. Depending on the phase, it resends this node's status, sends
    /// <c>Close</c> without the slow participants, or restarts the formation.</summary>
    public static ReplicaState OnTime(StepContext step, ReplicaState state)
    {
        switch (state.Phase)
        {
            case ReplicaPhase.Gathering gathering:
                var resent = step.Now - gathering.SentAt >= step.Config.StatusTimeout * 4
                    && state.Disk != DiskState.Failed
                    ? Resend(step, state, gathering)
                    : state;
                return ProposeIfReady(step, resent);
            case ReplicaPhase.Promising promising when step.Now - promising.Since >= step.Config.StatusTimeout:
                if (FormationChecks.IsProposer(state, promising) && FormationChecks.MayClose(state, promising)
                    && step.Now - promising.Since < step.Config.StatusTimeout * 2)
                {
                    step.Send(FormationChecks.CloseOf(state, promising));
                    return state;
                }

                return step.Now - promising.Since >= step.Config.StatusTimeout * 3
                    ? Gather(step, state, promising.View)
                    : state;
            case ReplicaPhase.Adopting adopting:
                return AdoptionMachine.OnTime(step, state, adopting);
            default:
                return state;
        }
    }

    // Proposes an epoch if three conditions hold: all expected statuses have arrived or the wait has timed out, the
    // votes suffice, and it is this node's turn to propose. Without enough votes, requests fencing if that would help.
    private static ReplicaState ProposeIfReady(StepContext step, ReplicaState state)
    {
        if (state.Phase is not ReplicaPhase.Gathering gathering || state.Disk == DiskState.Failed
            || state.Local is not { } local
            || !gathering.Statuses.ContainsKey(local.NodeId))
        {
            return state; // Without its own status, this node would count itself as missing.
        }

        var waited = step.Now - gathering.Since;
        var (answered, learners) = VoteChecks.ClassifyMembers(state, gathering.Statuses);
        var voters = answered.Where(node => !learners.Contains(node)).ToList();
        var isComplete = gathering.View.Members.All(member =>
            gathering.Statuses.ContainsKey(member.NodeId) || !state.HasNode(member.NodeId));
        if ((!isComplete && waited < step.Config.StatusTimeout) || voters.Count == 0)
        {
            return state;
        }

        // Use only the fence basis of nodes with the latest log epoch. A node that missed an epoch may remember a
        // fencing after which the target rejoined.
        var latest = gathering.Statuses.Values.Select(status => status.Log.Epoch).Append(state.Log.Meta.LogEpoch).Max();
        var basis = gathering.Statuses.Values.Where(status => status.Log.Epoch == latest)
            .SelectMany(status => status.FenceBasis)
            .Concat(gathering.Statuses.Values.Any(status => status.WasActive) && state.Log.Meta.LogEpoch == latest
                ? VoteChecks.CleanlyLeft(state).Select(BasisEntry.Stopped)
                : [])
            .Where(entry => !(entry.Kind == Absence.Claimed ? answered : gathering.Statuses.Keys)
                .Any(node => state.NameOf(node) == entry.Node))
            .Concat(VoteChecks.StoppedWithoutDisk(state, gathering.Statuses, voters).Select(BasisEntry.Stopped))
            .Distinct()
            .OrderBy(entry => entry.Kind).ThenBy(entry => entry.Node, StringComparer.Ordinal)
            .ToValueList();
        var isKnown = gathering.Statuses.Any(status => status.Value.Log.Epoch > 0 && !learners.Contains(status.Key));
        if (!VoteChecks.MayForm(state, voters, basis) && !VoteChecks.HasAllVoters(state, answered, isKnown))
        {
            return AskForFencing(step, state, gathering, answered, basis);
        }

        state = WithObstacle(state, gathering, "");
        gathering = (ReplicaPhase.Gathering)state.Phase;
        // After a full cluster restart, wait for nodes that are still booting. An epoch without them would have them
        // fenced.
        var isCold = !gathering.Statuses.Values.Any(status => status.WasActive);
        var isWhole = FormationChecks.IsWhole(state, answered, basis);
        var coldTimeout = FormationChecks.ColdTimeoutOf(step, state);
        if (isCold && !isWhole && waited < coldTimeout)
        {
            return state;
        }

        // Stagger the proposals: the voter with the lowest ID goes first, and each other voter one status timeout
        // later.
        var proposers = RoleChecks.Proposers(state, voters, answered);
        var rank = proposers.Count(node => node < state.Local!.Value.NodeId);
        var turnAt = (isCold && !isWhole ? coldTimeout : isComplete ? TimeSpan.Zero
            : step.Config.StatusTimeout)
            + (step.Config.StatusTimeout * rank);
        var isOut = gathering.ProposedAt is { } at && step.Now - at < step.Config.StatusTimeout;
        return isOut || !proposers.Contains(state.Local!.Value.NodeId) || waited < turnAt
            ? state
            : Propose(step, state, gathering, answered, learners, basis);
    }

    private static ReplicaState Propose(
        StepContext step, ReplicaState state, ReplicaPhase.Gathering gathering, List<uint> answered,
        ValueList<uint> learners,
        ValueList<BasisEntry> basis)
    {
        Must.Hold(state.Disk != DiskState.Failed);
        Must.Hold(!learners.Contains(state.Local!.Value.NodeId) || RoleChecks.HasRestricted(state));
        var clusterId = gathering.Statuses.Values.Select(status => (status.Log.Epoch, Id: status.ClusterId))
            .Append((Epoch: state.Log.Meta.LogEpoch, Id: state.Log.Meta.ClusterId))
            .Where(known => known.Id.Length > 0)
            .OrderByDescending(known => known.Epoch)
            .ThenBy(known => known.Id, StringComparer.Ordinal)
            .Select(known => known.Id)
            .FirstOrDefault() ?? step.Config.NewClusterId;
        var epoch = FormationChecks.NextEpoch(step, state, gathering, [.. answered.Except(learners)], basis);
        var basisEpoch = gathering.Statuses.Values.Select(status => status.Log.Epoch)
            .Append(state.Log.Meta.LogEpoch).Max();
        step.Send(new ClusterMessage.Propose(
            gathering.View.Key, epoch, clusterId, answered.ToValueList(), learners, basis, basisEpoch));
        return state with { Phase = gathering with { ProposedAt = step.Now } };
    }

    /// <summary>Records why no epoch can form, and requests fencing of the missing voters if that would let the present
    /// ones proceed.</summary>
    private static ReplicaState AskForFencing(
        StepContext step, ReplicaState state, ReplicaPhase.Gathering gathering, List<uint> answered,
        ValueList<BasisEntry> basis)
    {
        // A node that is in the view but is silent or cannot write, or whose host is up without a daemon, may be
        // restarting. Give it time before fencing it. That time begins again when a host boots, or a slow fence device
        // would reset the host after each boot. When a partition heals, the other nodes reconnect one by one.
        var waited = step.Now - TimeSpan.FromTicks(Math.Max(state.InactiveSince.Ticks, state.HostAppearedAt.Ticks));
        bool MayBeRestarting(string name) =>
            (state.WasInMinority && waited < FormationChecks.ColdTimeoutOf(step, state))
            || (waited < step.Config.SilentMemberTimeout
                && gathering.View.Members.Any(member => state.NameOf(member.NodeId) == name))
            || ((waited < step.Config.AbsentDaemonTimeout || FormationChecks.IsRestarting(state, name, waited))
                && state.Quorum?.Nodes.Any(host => state.NameOf(host) == name) is true);
        state = WithObstacle(state, gathering, EpochReasons.WithoutVotes(state, answered, basis));
        gathering = (ReplicaPhase.Gathering)state.Phase;
        if (ClaimRules.IsNeeded(state))
        {
            return state;
        }

        if (UnfencedPairRules.PeerToAssumeOff(state) is { } peer)
        {
            return UnfencedPairMachine.AskToContinue(step, state, gathering, peer);
        }

        var missing = VoteChecks.Missing(state, answered, basis)
            .Where(name => name != step.Config.Self && !MayBeRestarting(name))
            .Where(name => !DiskFailureRules.MayBeStopping(step, state, name))
            .Where(
                name => FormationChecks.WhyNotFenced(state, CommitMachine.CibWithUncommitted(state), name).Length == 0)
            .ToValueList();
        // Never fence from a minority, or from a host that has not been in an epoch since its boot: the missing nodes
        // may be the working cluster.
        if (!(state.WasActive || InheritedEpochRules.MayFence(step, state, waited)) || missing.IsEmpty
            || missing == gathering.AskedForFencing || !VoteChecks.MayFence(state, answered))
        {
            return state;
        }

        step.NeedsFencing(missing);
        return state with { Phase = gathering with { AskedForFencing = missing } };
    }

    private static ReplicaState Resend(StepContext step, ReplicaState state, ReplicaPhase.Gathering gathering)
    {
        step.Send(FormationChecks.StatusOf(step, state, gathering.View, isQuestion: true));
        return state with { Phase = gathering with { SentAt = step.Now } };
    }

    private static ReplicaState WithObstacle(ReplicaState state, ReplicaPhase.Gathering gathering, string obstacle) =>
        gathering.Obstacle == obstacle ? state : state with { Phase = gathering with { Obstacle = obstacle } };
}
