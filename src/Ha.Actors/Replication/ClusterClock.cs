using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Replication;

/// <summary>The cluster-wide clock. The first entry of each epoch carries the time over from the previous epoch. A
/// host's wall clock is read only when no member has the cluster time, as after a full cluster restart.</summary>
/// <remarks>A wrong clock is not set, but gets a <see cref="ClockCorrection"/>.</remarks>
internal static class ClusterClock
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    // Returns the offset from the local monotonic clock to the cluster clock after an epoch starts. The StartEpoch
    // entry has whole seconds, and the leader read them some time before this commit. A node whose clock showed that
    // time in between keeps its own offset. Otherwise every epoch would add a rounding error, and set the clock back by
    // the duration of the commit.
    public static TimeSpan ClockAfter(
        StepContext step, ReplicaState state, ReplicaPhase.Working working, CibChange.StartEpoch start)
    {
        var named = MiddleOf(start.At);
        return state.Clock is { } clock
            && clock + working.AdoptionBeganAt <= named + s_second && clock + step.Now >= named - s_second
                ? clock : named - working.BeganAt;
    }

    /// <summary>Returns the middle of the given second, which is the best estimate of a time that was truncated to
    /// whole seconds.</summary>
    public static TimeSpan MiddleOf(long second) => TimeSpan.FromSeconds(second) + (s_second / 2);

    // Returns the cluster time for a new epoch, in Unix seconds. The clock continues from the previous epoch. After a
    // full cluster restart it is this host's wall clock, but never earlier than the membership times in the log. A
    // wrong or jumping wall clock therefore expires nothing and causes no fencing.
    public static long ClockOf(StepContext step, ReplicaState state)
    {
        if (state.Clock is { } clock)
        {
            return (long)(clock + step.Now).TotalSeconds;
        }

        var cib = CommitMachine.CibWithUncommitted(state);
        // A restricted member reports one of these times itself.
        var nodes = cib.Status.Nodes.Where(node => !state.Nodes.Any(one => one.IsRestricted && one.Name == node.Name));
        return Math.Max(
            ClockCorrection.ToCluster(cib, step.Config.WallSeconds(step.Now)),
            nodes.SelectMany(node => (long[])[node.MemberSince, node.ProcessSince]).DefaultIfEmpty(0).Max());
    }
}
