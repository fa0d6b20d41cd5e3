using Akka.Event;

namespace Ha.Actors.Replication;

/// <summary>The step of <see cref="FormationMachine"/> for a member that needs a new epoch.</summary>
internal static class EpochRequests
{
    // Starts a new formation at a member's request, with a rate limit per member. A member that missed a message needs
    // only a few new epochs. A member that keeps asking is unable to join any epoch and would keep its peers from
    // working, so it is ignored for a while and retries later.
    public static ReplicaState OnRequest(
        StepContext step, ReplicaState state, LinkView view, uint sender, ClusterMessage.Status message)
    {
        var before = state.EpochRequests.GetValueOrDefault(sender);
        var count = before.View != view.Key ? 0
            : Math.Max(0, before.Count - (int)((step.Now - before.At) / step.Config.EpochRequestInterval));
        if (count >= step.Config.MaxEpochRequests)
        {
            return state;
        }

        if (count + 1 == step.Config.MaxEpochRequests)
        {
            step.Log(
                LogLevel.WarningLevel,
                $"{state.NameOf(sender)} keeps failing to join, so its requests to join are now rate-limited. If you use corosync, check that "
                + "the node's name matches its name in corosync.conf.");
        }

        var requests = state.EpochRequests.SetItem(sender, new EpochRequestLimit(view.Key, count + 1, step.Now));
        var next = FormationMachine.Gather(step, state with { EpochRequests = requests }, view);
        return next.Phase is not ReplicaPhase.Gathering gathering ? next
            : next with { Phase = gathering with { Statuses = gathering.Statuses.SetItem(sender, message) } };
    }
}
