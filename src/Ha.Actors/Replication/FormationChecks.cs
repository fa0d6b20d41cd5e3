using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Helper predicates and message builders for <see cref="FormationMachine"/>, the protocol that creates an
/// epoch.</summary>
internal static class FormationChecks
{
    public static ClusterMessage.Close CloseOf(ReplicaState state, ReplicaPhase.Promising promising) => new(
        promising.View.Key, promising.Epoch, promising.Promises
            .Select(promise => new ClosedPromise(
                promise.Key, promise.Value.Incarnation, RoleChecks.RankedLog(state, promising, promise.Key)))
            .ToValueList());

    public static ClusterMessage.Status StatusOf(
        StepContext step, ReplicaState state, LinkView view, bool isQuestion) => new(
        view.Key, step.Config.Incarnation, state.Log.Meta.ClusterId, state.Log.Meta.Promised, state.Log.Position,
        state.WasActive && !ExpectsLateNodes(step, state, view), state.Disk,
        state is { Disk: DiskState.Failed, HasStoppedAll: true } && !DiskFailureRules.IsNeededByPeers(state)
            ? state.Log.Meta.FenceBasis.Add(BasisEntry.Stopped(step.Config.Self)) : state.Log.Meta.FenceBasis,
        isQuestion,
        state.Clock is { } clock ? (long)(clock + step.Now).TotalSeconds : 0);

    // Returns true if quorum has just returned, but some nodes have not. They are probably only a little later, as
    // after the reboot of a switch, so this node waits for them as it would after a cold start. It cannot wait
    // while its watchdog may still reset it.
    private static bool ExpectsLateNodes(StepContext step, ReplicaState state, LinkView view)
    {
        if (!state.WasInMinority
            || step.Now - state.InactiveSince < WatchdogPromise.Of(state.Log.Cib.Status.Find(step.Config.Self)))
        {
            return false;
        }

        var present = view.Members.Select(member => member.NodeId).Distinct().ToList();
        var left = VoteChecks.CleanlyLeft(state).Select(BasisEntry.Stopped);
        return VoteChecks.Votes(state, present) >= VoteChecks.Quorum(state)
            && !IsWhole(state, present, state.Log.Meta.FenceBasis.AddRange(left));
    }

    // Returns true if an epoch of these nodes would have no voter fenced. A witness is never fenced.
    public static bool IsWhole(ReplicaState state, List<uint> present, ValueList<BasisEntry> basis) =>
        basis.AssumedOff is not null || basis.HasClaim
        || VoteChecks.Missing(state, present, basis).All(name => Witnesses.Contains(state.Log.Cib.Configuration, name));

    // Returns true if the sender belongs to a different cluster. A node that has never adopted an epoch's base belongs
    // to no cluster yet, even if it has promised one.
    public static bool IsFromOtherCluster(ReplicaState state, ClusterMessage.Status message) =>
        state.Log.Meta.LogEpoch > 0 && message.Log.Epoch > 0
        && message.ClusterId != state.Log.Meta.ClusterId;

    // A node that has discarded its log since its promise has left the formation.
    public static bool IsParticipant(ReplicaPhase phase, uint sender, ClusterMessage.Status status) => phase switch
    {
        ReplicaPhase.Promising promising => promising.Participants.Contains(sender),
        ReplicaPhase.Adopting adopting => adopting.Promises.TryGetValue(sender, out var promise)
            && (promise.Log.Epoch == 0 || status.Log.Epoch > 0),
        _ => false,
    };

    public static bool MayClose(ReplicaState state, ReplicaPhase.Promising promising) =>
        VoteChecks.MayForm(state, PromisedVoters(promising), promising.FenceBasis)
        || VoteChecks.HasAllVoters(state, [.. promising.Promises.Keys], promising.Promises.Any(promise =>
            promise.Value.Log.Epoch > 0 && !promising.Learners.Contains(promise.Key)));

    // Returns the nodes whose promises count as votes. A learner may have lost earlier promises and entries, so its
    // promise proves nothing about earlier epochs.
    public static List<uint> PromisedVoters(ReplicaPhase.Promising promising) =>
        [.. promising.Promises.Keys.Where(node => !promising.Learners.Contains(node))];

    public static bool IsProposer(ReplicaState state, ReplicaPhase.Promising promising) =>
        state.Local?.NodeId == promising.Proposer;

    public static bool Matches(ReplicaPhase.Promising promising, string view, long epoch) =>
        promising.View.Key == view && promising.Epoch == epoch;

    // Returns true if the node has announced a restart of its daemon, and the time for that has not run out.
    public static bool IsRestarting(ReplicaState state, string node, TimeSpan waited) =>
        CommitMachine.CibWithUncommitted(state).Status.Find(node) is var known
        && DaemonGraceReport.IsRestarting(known) && waited.TotalSeconds < DaemonGraceReport.SecondsOf(known);

    // Returns the reason why a missing voter must not be fenced, or an empty string. These are the scheduler's reasons.
    // A request that is already in the log is carried out in any case.
    public static string WhyNotFenced(ReplicaState state, Cib cib, string node)
    {
        var isHostUp = state.Quorum?.Nodes.Any(host => state.NameOf(host) == node) is true;
        return cib.Status.Fencing.Any(record => record.Target == node && record.State == FencingState.Pending) ? ""
            : !cib.Configuration.IsFencingEnabled ? "fencing is disabled"
            : Witnesses.Contains(cib.Configuration, node) ? $"{node} is a witness (a node that only votes and runs no resources)"
            : (cib.Configuration.IsInMaintenance && (isHostUp || !state.IsResuming))
                || (isHostUp && MaintenanceRules.IsNodeInMaintenance(cib, node))
                ? $"maintenance mode is on{(isHostUp ? "" : $" ('ha resume' ends it, and fences {node})")}"
            : isHostUp && RunsOnlyUnmanaged(cib, node) ? $"the cluster must not stop the resources on {node}, which are all unmanaged" : "";
    }

    private static bool RunsOnlyUnmanaged(Cib cib, string node) => cib.Status.Find(node) is { } known
        && ActivityChecks.PossiblyRunning(known).ToList() is [_, ..] running
        && running.TrueForAll(id => MaintenanceRules.IsUnmanaged(cib, id, node));

    // Returns how long the first epoch after a full cluster restart waits for missing nodes. Administrators raise
    // dc-deadtime so that hosts that boot slowly are not fenced.
    public static TimeSpan ColdTimeoutOf(StepContext step, ReplicaState state) =>
        HoconUnits.Duration(OptionKeys.DcDeadtime.TextOf(state.Log.Cib.Configuration), "s") ?? step.Config.ColdTimeout;

    /// <summary>Returns the number of the epoch to propose, which is above all that the participants have
    /// promised.</summary>
    /// <remarks>If newly started daemons continue with half of the votes, or any with less, an administrator may have
    /// confirmed that the missing voters are off. Those may have formed any number of epochs meanwhile, and their log
    /// would win when they return. A number from the clock makes the log that was in use last win.</remarks>
    public static long NextEpoch(
        StepContext step, ReplicaState state, ReplicaPhase.Gathering gathering, List<uint> voters,
        ValueList<BasisEntry> basis)
    {
        const long year2020 = 1_577_836_800;
        var statuses = gathering.Statuses.Values;
        var next = 1 + statuses.Select(status => status.Promised).Append(state.Log.Meta.Promised).Max();
        var clock = step.Config.WallSeconds(step.Now) - year2020;
        if (basis.IsEmpty || VoteChecks.MayForm(state, voters, []))
        {
            return next;
        }

        if (basis.AssumedOff is { } peer)
        {
            return UnfencedPairRules.AssumedEpoch(state, step.Config.Self, peer, next);
        }

        if (ClaimRules.IsNeeded(state))
        {
            return basis.HasClaim ? next : Math.Max(next, UnfencedPairRules.Scaled(clock, next));
        }

        var hasFenced = statuses.Any(status => status.WasActive) && (VoteChecks.IsAtLeastHalf(
            state, VoteChecks.Votes(state, voters)) || !LastHostRules.AreOthersConfirmed(state, voters, basis));
        return UnfencedPairRules.ProvenEpoch(state, next, clock)
            ?? (hasFenced ? next : Math.Max(next, UnfencedPairRules.Scaled(clock, next)));
    }
}
