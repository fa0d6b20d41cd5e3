using Ha.Actors.Execution;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>What a node has reported about its current outage.</summary>
/// <param name="Members">The members of this node's last active epoch; empty before the first.</param>
/// <param name="IsReported">True if <see cref="LocalEvent.QuorumLost"/> was reported since that epoch.</param>
/// <param name="Lost">The members that were reported as lost since that epoch.</param>
public sealed record OutageState(ValueList<string> Members, bool IsReported, ValueList<string> Lost)
{
    /// <summary>The state of a daemon that has not been in an epoch yet.</summary>
    public static OutageState None { get; } = new([], false, []);
}

/// <summary>Decides when a time without an active epoch is an outage that must be reported. Short gaps between epochs
/// are normal, and so is the gap while the other daemon of a pair restarts.</summary>
public static class OutageMachine
{
    /// <summary>The time that quick fencing and a new epoch may take after a host is lost.</summary>
    private static readonly TimeSpan s_failoverTime = TimeSpan.FromSeconds(3);

    /// <summary>The engine reports lost quorum before the new membership. The reason and the lost nodes are known only
    /// after both.</summary>
    private static readonly TimeSpan s_settleTime = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a daemon that has just started waits for the other hosts to boot.</summary>
    private static readonly TimeSpan s_bootTime = TimeSpan.FromMinutes(2);

    /// <summary>Returns the new state and the events to report.</summary>
    /// <param name="state">What has been reported so far.</param>
    /// <param name="view">The replica's current view.</param>
    /// <param name="restartTime">The time that a peer's daemon may take to restart.</param>
    /// <param name="now">The time on the monotonic clock.</param>
    public static (OutageState Next, ValueList<LocalEvent> Events) Step(
        OutageState state, ReplicaView view, TimeSpan restartTime, TimeSpan now)
    {
        if (view.Epoch is EpochState.Active active)
        {
            return state.IsReported ? (new OutageState(active.Members, false, []), [new LocalEvent.QuorumRegained()])
                : (state.Members == active.Members ? state : state with { Members = active.Members }, []);
        }

        // A node without an engine has no list of reachable hosts, so it cannot say that any of them is lost.
        var inactive = (EpochState.Inactive)view.Epoch;
        var lost = state.Members.Where(node => !view.Hosts.IsEmpty && !view.Hosts.Contains(node)).ToList();
        var grace = state.Members.IsEmpty ? s_bootTime
            : !inactive.IsQuorate && !LocalStopRules.IsOtherHalfDown(view) ? s_settleTime
            : lost.Count > 0 ? s_failoverTime : restartTime;
        if ((state.Members.IsEmpty && view.Cib.Revision == 0) || (!state.IsReported && now - inactive.Since < grace))
        {
            return (state, []);
        }

        var added = lost.Where(node => !state.Lost.Contains(node)).ToList();
        ValueList<LocalEvent> events = state.IsReported ? [] : [new LocalEvent.QuorumLost(inactive.Reason)];
        return (
            new OutageState(state.Members, true, state.Lost.AddRange(added)),
            events.AddRange(added.Select(node => new LocalEvent.NodeLost(node))));
    }
}
