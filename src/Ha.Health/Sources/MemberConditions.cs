using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Health.Facts;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Health.Sources;

/// <summary>Nodes that the scheduler does not see as missing: witnesses, members that have not joined yet, and
/// configured nodes that are not members. Also reports the state of the members' keys.</summary>
internal static class MemberConditions
{
    public static readonly ConditionKind NotJoined = new(
        "node-not-joined", Severity.Warning, "A node was added, but has never joined.",
        "Run its join command there, or remove the node.");

    public static readonly ConditionKind NotListed = new(
        "node-not-listed", Severity.Warning, "A configured node is missing from the node list.",
        "Add it to the list, or remove it from the configuration.");

    public static readonly ConditionKind Rotation = new(
        "key-rotation-unfinished", Severity.Warning, "Some nodes still accept the old cluster key.",
        "Bring all nodes online, and repeat the rotation.");

    public static readonly ConditionKind KeysPending = new(
        "node-keys-pending", Severity.Info, "The nodes still share one key.",
        "Bring all members online.");

    public static IEnumerable<Condition> Of(HealthInput input) => OfflineWitnesses(input.View).Concat(
        MemberList.Of(input.Cib.Configuration) is { } list ? OfList(input.View, list) : WithoutList(input.View))
        .Concat(UnfinishedRotation(input.Cib));

    private static IEnumerable<Condition> OfflineWitnesses(ReplicaView view) =>
        from name in Witnesses.Of(view.Cib.Configuration)
        where view.IsActive && !HealthRules.IsWitnessOnline(view, name)
            && view.Cib.Status.Find(name) is { Expected: not null }
        select NodeConditions.Down.Of(
            name,
            $"The witness {name} is offline. No resource is affected, because a witness only votes"
                + EffectOfAbsence(view, name),
            $"Power on {name} if it is off, and run 'systemctl start ha' there.")
            .CausedBy(QuorumConditions.ObstaclesOf(view, name));

    private static string EffectOfAbsence(ReplicaView view, string witness) =>
        view.Cib.Configuration.Nodes.Any(node => node.Name == witness && node.Votes == 0)
            ? ". It has no vote until it returns, so a node that fails is fenced as in a cluster without a witness."
        : NodeExplanations.SpareVotes(view) <= 2 ? ", but the cluster can lose quorum if another node fails." : ".";

    private static IEnumerable<Condition> OfList(ReplicaView view, MemberList list) =>
    [
        .. from member in list.Members
           let name = member.Name
           where !view.LinkMembers.Contains(name) && !member.IsLeaving
               && !AbsentWitnessRules.HasLostVote(view.Cib, member)
               && (member.IsLearner || view.Cib.Status.Find(name) is not { Expected: not null })
           select NotJoined.Of(
               name,
               $"{name} has not joined the cluster yet. Run 'ha cluster join' on {name} with its join token, or remove the node with 'ha node remove {name}'.",
               $"ha node add {name}  (run this on a cluster member; for a node that was already added, it prints the full join command with a new token)"),
        .. from node in MembershipRules.Unlisted(view.Cib.Configuration, list)
           select NotListed.Of(
               node.Name,
               $"{node.Name} is in the cluster configuration but not in the node list (nodes.conf), so it can never join. To keep {node.Name}, add it to that list with 'ha node add {node.Name}=ADDRESS'.",
               $"ha node remove {node.Name}  (run this instead to remove {node.Name} from the configuration)"),
        .. PendingKeys(view.Cib, list),
    ];

    private static IEnumerable<Condition> PendingKeys(Cib cib, MemberList list)
    {
        // While no member has published a key, the daemons are starting or the engine has no node keys.
        var awaited = NodeKeyRules.Awaited(cib, list);
        if (awaited.Count > 0 && awaited.Count < list.Members.Count)
        {
            yield return KeysPending.Of(
                "",
                "The nodes do not use their own keys yet, so the cluster key gives full control, also to a witness or "
                + $"a removed node. The cluster is waiting for {string.Join(", ", awaited)}.",
                "Bring every member online. The cluster then converts by itself.");
        }
    }

    private static IEnumerable<Condition> UnfinishedRotation(Cib cib)
    {
        var nodes = cib.Status.Nodes
            .Where(node => node is { IsMember: true, IsProcessUp: true })
            .Where(node => node.Attributes.FindFirst(AttributeKeys.KeyRotation.Name) is not null)
            .Select(node => node.Name).ToList();
        if (nodes.Count > 0)
        {
            yield return Rotation.Of(
                "",
                $"A rotation of the cluster key has not finished, so the old key still works on {string.Join(", ", nodes)}.",
                "Bring every node online, and run 'ha cluster rotate-key' again.");
        }
    }

    // No member list is committed while the configured votes belong to nodes that do not exist.
    private static IEnumerable<Condition> WithoutList(ReplicaView view)
    {
        var unknown = view.Cib.Configuration.Nodes
            .Where(node => node.Kind == NodeKind.Member && view.EngineNodes.All(known => known.Name != node.Name))
            .Select(node => node.Name).ToList();
        if (!view.IsActive && !view.EngineNodes.IsEmpty && unknown.Count > 0)
        {
            yield return NotListed.Of(
                "",
                $"This node has no quorum. The cluster configuration includes {string.Join(", ", unknown)}, but the node list in nodes.conf (or in corosync.conf, if you use corosync) has only "
                + $"{string.Join(", ", view.EngineNodes.Select(node => node.Name))}. If the missing nodes still exist, add them to that list. "
                + "If they are permanently lost, run 'ha cluster recover' on one node, which makes it the cluster's only node, and then add the other surviving nodes again.",
                "ha cluster recover --help");
        }
    }
}
