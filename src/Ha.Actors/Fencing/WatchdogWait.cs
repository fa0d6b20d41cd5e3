using System.Collections.Immutable;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Actors.Fencing;

/// <summary>Since when nodes are in no epoch, as this one knows by the log: whoever is in none has not been heard by a
/// majority since. Where something of the log was not seen, nothing is known.</summary>
/// <param name="Commit">The last entry that was seen.</param>
/// <param name="Since">By node, on the actor's clock.</param>
public sealed record Absences(long Commit, ImmutableSortedDictionary<string, TimeSpan> Since)
{
    /// <summary>Nothing known.</summary>
    public static Absences None { get; } =
        new(-1, ImmutableSortedDictionary.Create<string, TimeSpan>(StringComparer.Ordinal));

    /// <summary>What is known after an event.</summary>
    public Absences After(ReplicaEvent.Moved moved, TimeSpan now)
    {
        var since = moved.View.CommitIndex == Commit + moved.Changes.Count ? Since : None.Since;
        foreach (var change in moved.Changes)
        {
            since = change.Change is CibChange.StartEpoch start
                ? since.RemoveRange(start.Members.Select(member => member.Node)) : since;
        }

        if (moved.View.Epoch is EpochState.Active active)
        {
            since = since.RemoveRange(active.Members);
            foreach (var node in moved.View.Cib.Status.Nodes)
            {
                since = active.Members.Contains(node.Name) || since.ContainsKey(node.Name)
                    ? since : since.Add(node.Name, now);
            }
        }

        return new Absences(moved.View.CommitIndex, since);
    }
}

/// <summary>What follows for a node whose own watchdog is to make it harmless.</summary>
public abstract record WatchdogNext
{
    private WatchdogNext()
    {
    }

    /// <summary>It is off, or runs nothing.</summary>
    public sealed record Over : WatchdogNext;

    /// <summary>Look again then.</summary>
    public sealed record Wait(TimeSpan Time) : WatchdogNext;

    /// <summary>Nobody can count on it.</summary>
    public sealed record Never(string Why) : WatchdogNext;
}

/// <summary>When a lost node counts as dead since its own watchdog has restarted it: pure. It must have promised that
/// before it was lost, and the whole time must have passed since it can last have been heard.</summary>
public static class WatchdogWait
{
    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(1);

    /// <summary>What is to be done now.</summary>
    /// <param name="view">What this node knows.</param>
    /// <param name="target">The lost node.</param>
    /// <param name="absences">Since when it is in no epoch.</param>
    /// <param name="now">The actor's clock.</param>
    public static WatchdogNext Next(ReplicaView view, string target, Absences absences, TimeSpan now)
    {
        if (WatchdogPromise.Asked(view.Cib.Configuration) is not { } asked)
        {
            return new WatchdogNext.Never($"{WatchdogPromise.Option} is 0 now");
        }

        if (WatchdogPromise.Of(view.Cib.Status.Find(target)) is not { } promise)
        {
            return new WatchdogNext.Never(
                $"{target} had not said that its watchdog restarts it when it has lost the others");
        }

        // A member that hears of its fencing is not patted any more, and goes soon; without an epoch nobody is counted.
        if (!view.IsActive || !absences.Since.TryGetValue(target, out var since))
        {
            return new WatchdogNext.Wait(s_look);
        }

        var left = since + (asked > promise ? asked : promise) - now;
        return left <= TimeSpan.Zero ? new WatchdogNext.Over() : new WatchdogNext.Wait(left);
    }
}
