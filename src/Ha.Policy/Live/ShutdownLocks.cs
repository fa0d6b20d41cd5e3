using System.Globalization;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Policy.Live;

/// <summary>Stores shutdown locks for a running cluster. Source: Pacemaker Explained, "shutdown-lock".</summary>
/// <remarks>
/// <para>The scheduler locks a resource that is active on a node that is shutting down. Pacemaker then keeps the lock
/// in the node's history, but here a clean shutdown clears that. The coordinator therefore stores the locks in a
/// permanent node attribute, as "TIME RESOURCE...", before it proposes the stops.</para>
/// <para>A lock ends when the resource has started again or is moved, when the node is fenced, when
/// shutdown-lock-limit has passed, or when the option is turned off. This follows from the CIB alone, so a lock has no
/// effect from then on even if the attribute still lists it.</para>
/// </remarks>
public static class ShutdownLocks
{
    /// <summary>The permanent node attribute that holds a node's locks.</summary>
    public const string Attribute = "#shutdown-lock";

    /// <summary>Returns the changes that store the locks that have begun or ended.</summary>
    public static IEnumerable<CibChange> Updates(Cib cib, long now)
    {
        foreach (var node in cib.Configuration.Nodes)
        {
            var (since, resources) = Of(cib, node, now);
            var text = resources.Count == 0 ? null
                : string.Create(CultureInfo.InvariantCulture, $"{since} {string.Join(' ', resources.Select(one => one.Id))}");
            if (text != Stored(node))
            {
                yield return new CibChange.SetAttribute(node.Name, Attribute, text, IsPermanent: true, "shutdown-lock");
            }
        }
    }

    /// <summary>Returns a node's state with the locks of its stopped resources in the history, where the scheduler
    /// reads them.</summary>
    internal static NodeState AddTo(NodeState state, Node? node, Cib cib, long now)
    {
        if (node is null || Stored(node) is null)
        {
            return state;
        }

        var (since, resources) = Of(cib, node, now);
        var history = state.History.ToList();
        foreach (var resource in resources.Where(one => !IsActive(state, one.Id)))
        {
            var known = history.Find(one => one.ResourceId == resource.Id);
            history.RemoveAll(one => one.ResourceId == resource.Id);
            history.Add((known ?? new ResourceHistory { ResourceId = resource.Id, Agent = resource.Agent! }) with
            {
                ShutdownLock = since,
            });
        }

        return state with { History = history.ToValueList() };
    }

    // Returns the time of the node's shutdown, and the resources that are locked to it.
    private static (long Since, List<Primitive> Resources) Of(Cib cib, Node node, long now)
    {
        if (!OptionKeys.ShutdownLock.Of(cib.Configuration) || cib.Status.Find(node.Name) is not { } state)
        {
            return (0, []);
        }

        var stored = Stored(node)?.Split(' ') ?? [];
        var leavesAt = state is { IsMember: true, IsProcessUp: true } ? Time(state.Attributes.EffectiveValue("shutdown")) : 0;
        var since = leavesAt > 0 ? leavesAt : Time(stored.FirstOrDefault());
        var limit = (long)OptionKeys.ShutdownLockLimit.Of(cib.Configuration).TotalSeconds;
        if (since == 0 || (limit > 0 && now > since + limit) || cib.Status.Fencing.Any(record =>
            record is { State: FencingState.Succeeded, Action: not "on" } && record.Target == node.Name && record.CompletedAt >= since))
        {
            return (0, []);
        }

        // Clone instances and fence devices are never locked. Moving any part of a group releases all of it.
        return (since, cib.Configuration.Resources
            .Where(top => top is Primitive or Group && !ServiceSet.FollowsPromotable(cib.Configuration, top.Id)
                && !ResourceTree.Of(top).Any(part => cib.Status.Moves.Any(move => move.ResourceId == part.Id)))
            .SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Select(cib.Configuration.WithTemplate)
            .Where(one => one.Agent is { IsFencing: false }
                && (IsActive(state, one.Id) ? leavesAt > 0 : stored.Skip(1).Contains(one.Id))
                && !cib.Status.Nodes.Any(other => other.Name != node.Name && IsActive(other, one.Id)))
            .ToList());
    }

    // Only the runtime override is read, because an update could not remove a value that came from a file.
    private static string? Stored(Node node) => node.Attributes
        .Where(set => set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal)).FindFirst(Attribute)?.Value;

    // A probe that has not finished does not count, because every lock would otherwise end when its node rejoins.
    private static bool IsActive(NodeState state, string resource) => state.History.Any(history =>
        history.ResourceId == resource
        && history.Entries
            .Where(entry => entry is not { Status: OperationStatus.Pending, Operation: OperationName.Monitor })
            .ToValueList() is { IsEmpty: false } entries
        && ActivityChecks.Of(history with { Entries = entries }) != Activity.Stopped);

    private static long Time(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var time) ? time : 0;
}
