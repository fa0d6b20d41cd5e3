using System.Collections.Immutable;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>Tracks when each absent node dropped out of the active epoch. Such a node has had no quorum contact since
/// then. If the local node skips log entries, for example by installing a snapshot, the times are reset.</summary>
/// <param name="Commit">The index of the last entry processed.</param>
/// <param name="Since">For each absent node, the time when it was first seen outside an active epoch, on the actors'
/// monotonic clock.</param>
public sealed record Absences(long Commit, ImmutableSortedDictionary<string, TimeSpan> Since)
{
    /// <summary>The initial state, with no absences.</summary>
    public static Absences None { get; } =
        new(-1, ImmutableSortedDictionary.Create<string, TimeSpan>(StringComparer.Ordinal));

    /// <summary>Returns the absences after a replica event.</summary>
    public Absences After(ReplicaEvent.StateChanged changed, TimeSpan now)
    {
        // After a gap in the changes, a node may have rejoined unnoticed, so all countdowns start again.
        var since = changed.View.CommitIndex == Commit + changed.Changes.Count ? Since : None.Since;
        foreach (var change in changed.Changes)
        {
            since = change.Change is CibChange.StartEpoch start
                ? since.RemoveRange(start.Members.Select(member => member.Node)) : since;
        }

        if (changed.View.Epoch is EpochState.Active active)
        {
            since = since.RemoveRange(active.Members);
            foreach (var node in changed.View.Cib.Status.Nodes)
            {
                since = active.Members.Contains(node.Name) || since.ContainsKey(node.Name)
                    ? since : since.Add(node.Name, changed.View.PeerSilentSince ?? now);
            }
        }

        return new Absences(changed.View.CommitIndex, since);
    }
}

/// <summary>The state of fencing a node through its own watchdog.</summary>
public closed record WatchdogNext
{
    /// <summary>The wait is over: the node has reset or runs no resources.</summary>
    public sealed record Over : WatchdogNext;

    /// <summary>Check again after the given time.</summary>
    public sealed record Wait(TimeSpan Time) : WatchdogNext;

    /// <summary>The node's watchdog cannot be relied on, for the given reason.</summary>
    public sealed record Never(string Why) : WatchdogNext;
}

/// <summary>Decides when a failed node counts as fenced by its own watchdog. Before it failed, the node must have
/// published a watchdog promise: the time within which it resets after losing quorum contact. That time, and at least
/// fencing-watchdog-timeout, must have passed since its last possible contact. Pure functions.</summary>
public static class WatchdogWait
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Returns the longest time that a request can spend on the devices that come before the
    /// watchdog.</summary>
    public static TimeSpan DeviceTime(Cib cib, FencingRecord request)
    {
        var levels = FencingDevices.Attempts(cib.Configuration, request.Target)
            .TakeWhile(level => !level.Any(FencingDevices.IsWatchdog));
        return levels.SelectMany(level => level).Select(FencingDevices.ParametersOf).Aggregate(
            TimeSpan.Zero,
            (sum, parameters) => sum + FencingDevices.DelayOf(parameters, request.Target, share: 1)
                + FencingDevices.TimeoutOf(request.Action, parameters, cib.Configuration));
    }

    /// <summary>Returns the state of the target's watchdog fencing.</summary>
    /// <param name="view">The committed state on this node.</param>
    /// <param name="target">The node to fence.</param>
    /// <param name="absences">The times since which nodes have been outside the epoch.</param>
    /// <param name="now">The current time on the actors' monotonic clock.</param>
    public static WatchdogNext Next(ReplicaView view, string target, Absences absences, TimeSpan now)
    {
        if (WatchdogPromise.ConfiguredTimeout(view.Cib.Configuration) is not { } asked)
        {
            return new WatchdogNext.Never($"watchdog fencing is disabled ({WatchdogPromise.Option} is 0)");
        }

        if (WatchdogPromise.Of(view.Cib.Status.Find(target)) is not { } promise)
        {
            return new WatchdogNext.Never(
                $"{target} had not reported a working watchdog before it became unreachable, so it cannot be assumed to have reset itself "
                + $"(a clean stop of ha also disarms the watchdog). If {target} is off or runs no resources, run 'ha node confirm-off {target}'");
        }

        // A target that is still a member stops feeding its watchdog when it sees the request, and soon drops out.
        // Without an active epoch, no countdown runs.
        if (!view.IsActive || !absences.Since.TryGetValue(target, out var since))
        {
            return new WatchdogNext.Wait(s_pollInterval);
        }

        var left = since + (asked > promise ? asked : promise) - now;
        return left <= TimeSpan.Zero ? new WatchdogNext.Over() : new WatchdogNext.Wait(left);
    }
}
