using Ha.Actors.Execution;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Membership;

/// <summary>Decides whether the whole cluster may be stopped, and whether a node may leave it.</summary>
public static class ShutdownRules
{
    /// <summary>The spelling of true that marks stop-all-resources as set by <c>ha cluster stop</c>.</summary>
    public const string ClusterStopValue = "on";

    /// <summary>The transient node attribute with which <c>ha cluster leave</c> announces itself.</summary>
    public const string LeavingAttribute = "leaving-cluster";

    /// <summary>Returns the nodes that are shutting down, or are about to because they leave the cluster.</summary>
    public static IEnumerable<string> Departing(Cib cib) => cib.Status.Nodes
        .Where(node => node.IsProcessUp == true && node.Attributes.SelectMany(set => set.Values).Any(pair =>
            pair is { Name: LeavingAttribute or LeaveMachine.Attribute, Value: not (null or "0") }))
        .Select(node => node.Name);

    /// <summary>True if <c>ha cluster stop</c> is stopping the resources, or was interrupted while it did.</summary>
    public static bool IsClusterStopping(Cib cib) =>
        OptionKeys.StopAllResources.TextOf(cib.Configuration) == ClusterStopValue;

    /// <summary>Returns why the cluster cannot be stopped; empty if it can.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="present">The online nodes.</param>
    public static string StopRefusal(Cib cib, ValueList<string> present) =>
        Unclean(cib, present).FirstOrDefault() is { } lost
            ? $"{lost} is not online and did not shut down cleanly, so its resources may still be running. "
                + $"Wait until it has rejoined or is fenced. If it is powered off, run 'ha node confirm-off {lost}'."
            : UnmanagedRefusal(cib, present);

    /// <summary>Returns why a node cannot leave the cluster once the <see cref="Departing"/> nodes are gone.</summary>
    public static string LeaveRefusal(Cib cib, MemberList list, string node) => LeaveRefusal(
        cib, list,
        cib.Status.Nodes.Where(one => one is { IsMember: true, IsProcessUp: true }).Select(one => one.Name)
            .Except(Departing(cib).Where(name => name != node)).ToValueList(),
        node);

    /// <summary>Returns why an online node cannot leave the cluster; empty if it can.</summary>
    public static string LeaveRefusal(Cib cib, MemberList list, ValueList<string> present, string node)
    {
        var others = list.Members.Where(member => member.Name != node).ToList();
        var remaining = others.Where(member => present.Contains(member.Name)).Sum(member => member.Votes);
        var total = list.Members.Sum(member => member.Votes);

        if (remaining > 0 && others.TrueForAll(one => one.IsRestricted || !present.Contains(one.Name)))
        {
            return $"Without {node}, only a witness would be online, and a witness cannot change the cluster. Start or add another node first, or run 'ha cluster dissolve'.";
        }

        // Exactly half of the votes suffice if all other voters have shut down cleanly.
        var keepsQuorum = remaining * 2 > total || (remaining * 2 == total && !Unclean(cib, present).Any());
        return others.Count == 0 ? "This is the only node, so it cannot leave the cluster. Run 'ha cluster dissolve' instead, which removes the cluster itself."
            : keepsQuorum ? UnmanagedRefusal(cib, [node])
            : $"The other nodes would lose quorum without {node}. Start or remove the offline nodes first.";
    }

    /// <summary>Returns the resources that may be running or have an operation in progress, as "ID on NODE".</summary>
    public static IReadOnlyList<string> Active(Cib cib) =>
    [
        .. cib.Status.Nodes.SelectMany(state => ActivityChecks.PossiblyRunning(state)
            .Union(state.History
                .Where(history => !history.Agent.IsFencing && history.Entries.Any(
                    entry => entry.Status == OperationStatus.Pending && entry.Interval == TimeSpan.Zero))
                .Select(history => history.ResourceId))
            .Select(id => $"{id} on {state.Name}")).Order(StringComparer.Ordinal),
    ];

    private static IEnumerable<string> Unclean(Cib cib, ValueList<string> present) => cib.Status.Nodes
        .Select(state => state.Name).Where(name => !present.Contains(name) && !MembershipRules.IsDown(cib, name));

    private static string UnmanagedRefusal(Cib cib, ValueList<string> nodes)
    {
        var unmanaged = cib.Status.Nodes.Where(state => nodes.Contains(state.Name))
            .SelectMany(state => ActivityChecks.PossiblyRunning(state)
                .Where(id => MaintenanceRules.IsUnmanaged(cib, id, state.Name)))
            .Distinct().Order(StringComparer.Ordinal).ToList();
        return unmanaged.Count == 0 ? BlockedRefusal(cib, nodes)
            : $"These resources are unmanaged or in maintenance mode, and would keep running: {string.Join(", ", unmanaged)}. "
                + "Leave maintenance mode with 'ha resume', or make them managed first.";
    }

    // The time does not matter, because the coordinator removes expired failures from the CIB.
    private static string BlockedRefusal(Cib cib, ValueList<string> nodes) => PolicyEngine.Plan(cib, now: 0).Resources
        .FirstOrDefault(one => one.IsBlocked && one.ActiveOn.Any(nodes.Contains)) is { } blocked
            ? $"{blocked.Id} is blocked (for example after a failed stop), so the cluster cannot stop it. 'ha why {blocked.Id}' shows the cause. "
                + $"Stop it by hand on {string.Join(", ", blocked.ActiveOn.Where(nodes.Contains))}, run 'ha cleanup {blocked.Id}', and then repeat this command."
            : "";
}
