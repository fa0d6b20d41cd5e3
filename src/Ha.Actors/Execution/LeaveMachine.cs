using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Execution;

/// <summary>What a node was told when it was told to end its program.</summary>
/// <param name="KeepsResources">The program comes back at once: what runs here goes on. Otherwise it goes elsewhere
/// first.</param>
/// <param name="Timeout">How long it may be idle while it waits to leave.</param>
/// <param name="At">When it was told, on the actor's clock.</param>
public sealed record LeaveOrder(bool KeepsResources, TimeSpan Timeout, TimeSpan At);

/// <summary>Where the node stands on its way out.</summary>
/// <param name="View">The committed state as it is here.</param>
/// <param name="Alone">The state as this node has it since it stops on its own; null while it does not.</param>
/// <param name="IsBusy">An operation is under way that is more than a look, or its result is not committed.</param>
/// <param name="BusyAt">When something was last under way, on the actor's clock.</param>
/// <param name="Now">The actor's clock.</param>
/// <param name="Seconds">The cluster's clock.</param>
public sealed record LeaveSituation(
    ReplicaView View, Cib? Alone, bool IsBusy, TimeSpan BusyAt, TimeSpan Now, long Seconds);

/// <summary>The next step on the way out.</summary>
public abstract record LeaveStep
{
    private LeaveStep()
    {
    }

    /// <summary>Something is on its way.</summary>
    public sealed record Wait : LeaveStep;

    /// <summary>Tell the cluster that this node is stopping: it moves away what runs here.</summary>
    public sealed record SayStopping : LeaveStep;

    /// <summary>No epoch is there to move anything: stop it here.</summary>
    public sealed record StopAlone : LeaveStep;

    /// <summary>Begin nothing any more, and tell the cluster that nothing runs here.</summary>
    public sealed record SayGone : LeaveStep;

    /// <summary>End the program.</summary>
    /// <param name="IsClean">As it was wanted.</param>
    /// <param name="Text">What stays behind, as a sentence; empty for nothing.</param>
    public sealed record End(bool IsClean, string Text) : LeaveStep;
}

/// <summary>How a node leaves. It says that nothing runs here only when that is sure: what others start rests on it.
/// Pure.</summary>
public static class LeaveMachine
{
    /// <summary>The attribute by which a node says that it is stopping.</summary>
    public const string Attribute = "shutdown";

    /// <summary>A program that comes back at once lets what is under way end for so long; longer operations go on
    /// without it, and the next program hears how they ended.</summary>
    private static readonly TimeSpan s_restartGrace = TimeSpan.FromSeconds(3);

    /// <summary>Epochs change: for so long it waits for the next one before it stops everything on its own.</summary>
    private static readonly TimeSpan s_epochGrace = TimeSpan.FromSeconds(5);

    /// <summary>The next step.</summary>
    public static LeaveStep Next(LeaveOrder order, LeaveSituation situation)
    {
        var view = situation.View;
        if (order.KeepsResources)
        {
            return situation.IsBusy && situation.Now - order.At < s_restartGrace
                ? new LeaveStep.Wait()
                : new LeaveStep.End(IsClean: true, "");
        }

        var cib = situation.Alone ?? view.Cib;
        var remaining = Remaining(cib, view.Self);
        var managed = remaining.Where(id => !HandsOffChecks.IsUnmanaged(cib, id, view.Self)).ToList();
        if (situation.IsBusy)
        {
            return new LeaveStep.Wait();
        }

        // Hands are off: what runs here was to be left alone, and the next program takes it back.
        if (managed.Count == 0 && remaining.Count > 0)
        {
            return new LeaveStep.End(IsClean: true, $"hands are off {Names(remaining)}: it goes on here");
        }

        if (situation.Now - Latest(order.At, situation.BusyAt) >= order.Timeout)
        {
            return new LeaveStep.End(
                IsClean: false,
                (managed.Count > 0 ? $"{Names(managed)} may still run here" : "the cluster does not answer")
                + "; nothing of it starts elsewhere before this host is fenced or its program is back");
        }

        if (situation.Alone is not null && managed.Count == 0)
        {
            return view.IsActive ? new LeaveStep.SayGone() : new LeaveStep.End(IsClean: true, "");
        }

        return view.Epoch switch
        {
            EpochState.Inactive inactive when situation.Alone is null
                && situation.Now - Latest(order.At, inactive.Since) >= s_epochGrace => new LeaveStep.StopAlone(),
            EpochState.Inactive => new LeaveStep.Wait(),
            _ when situation.Alone is not null => new LeaveStep.Wait(),
            _ when !IsSaid(view) => new LeaveStep.SayStopping(),
            _ when managed.Count > 0 || HasMoreToDo(view.Cib, view.Self, situation.Seconds) => new LeaveStep.Wait(),
            _ => new LeaveStep.SayGone(),
        };
    }

    /// <summary>Resources that may run on a node that speaks for itself.</summary>
    public static IReadOnlyList<string> Remaining(Cib cib, string node) =>
        cib.Status.Find(node) is { } state ? [.. ActivityChecks.MayRun(state)] : [];

    /// <summary>Nothing runs on a node that stands alone: all was looked at, and all was stopped.</summary>
    public static bool IsSurelyEmpty(Cib alone, string node, long seconds) =>
        Remaining(alone, node).Count == 0 && !HasMoreToDo(alone, node, seconds);

    // Its program must have joined for its word to count.
    private static bool IsSaid(ReplicaView view) => view.Cib.Status.Find(view.Self) is { } state
        && state.Attributes.SelectMany(set => set.Values).Any(pair => pair.Name == Attribute && pair.Value is not (null or "0"));

    // What was never looked at may run: the cluster still has to look, or to stop what it found.
    private static bool HasMoreToDo(Cib cib, string node, long seconds) =>
        cib.Status.Find(node) is not { Join: "member" }
        || PolicyEngine.Plan(cib, seconds, withReasons: false).Graph.Actions.Any(action =>
            action is { Kind: ActionKind.Operation, Agent.IsFencing: false } && action.Node == node);

    private static TimeSpan Latest(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static string Names(IReadOnlyCollection<string> ids) => string.Join(", ", ids.Order(StringComparer.Ordinal));
}
