using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Api.Views;

/// <summary>Adds what the scheduler does not know to a status: witnesses, learners, members that have not joined yet,
/// configured nodes that are not members, and a failed patch.</summary>
internal static class MemberStatusView
{
    public static StatusReply With(StatusReply status, ReplicaView view)
    {
        var cib = view.Cib;
        var attention = new List<AttentionReply>();
        var nodes = status.Nodes.ToList();
        var list = MemberList.Of(cib.Configuration);
        var online = AddWitnesses(view, nodes, attention);
        foreach (var member in list?.Members ?? [])
        {
            var hasJoined = cib.Status.Find(member.Name) is { Expected: not null };
            var note = member.IsLeaving ? "being removed"
                : member.IsLearner ? "has no quorum vote until it joins the cluster"
                : hasJoined ? "" : "has never joined";
            var at = nodes.FindIndex(node => node.Name == member.Name);
            if (at < 0)
            {
                var state = view.LinkMembers.Contains(member.Name) ? "pending" : "offline";
                nodes.Add(
                    new NodeReply { Name = member.Name, State = state, Coordinator = false, Tasks = 0, Note = note });
            }
            else if (note.Length > 0 && nodes[at].State == "offline")
            {
                nodes[at] = nodes[at] with { Note = note };
            }

            if (!view.LinkMembers.Contains(member.Name) && !member.IsLeaving && (member.IsLearner || !hasJoined))
            {
                attention.Add(new AttentionReply(
                    $"{member.Name} has not joined the cluster yet. Run 'ha cluster join' on {member.Name} with its join token, or remove the node with 'ha node remove {member.Name}'.",
                    $"ha node add {member.Name}  (run this on a cluster member; for a node that was already added, it prints the full join command with a new token)"));
            }
        }

        // Until the first epoch, only the engine knows the members.
        if (cib.Configuration.Nodes.IsEmpty && list is null && !view.IsActive)
        {
            nodes.AddRange(view.EngineNodes.Where(known => status.Nodes.All(node => node.Name != known.Name))
                .Select(known => new NodeReply
                {
                    Name = known.Name, State = "offline", Coordinator = false, Tasks = 0, Note = "not connected yet",
                }));
        }

        attention.AddRange(Unlisted(view, list));
        if (PatchLock.Of(cib) is { Phase: PatchPhase.Failed } failed)
        {
            attention.Add(new AttentionReply(failed.FailureText, failed.Advice));
        }
        else if (PatchLock.Of(cib) is { Phase: PatchPhase.Running or PatchPhase.Rebooting } held)
        {
            attention.Add(new AttentionReply(
                $"{held.Node} is being patched by 'ha node patch'.", "If 'ha node patch' was interrupted, run 'ha node patch --unlock' to release the lock that keeps 'ha node patch' from running on other nodes."));
        }

        return attention.Count == 0 && nodes.SequenceEqual(status.Nodes) ? status : status with
        {
            State = status.State == "HEALTHY" && attention.Count > 0 ? "DEGRADED" : status.State,
            Attention = [.. status.Attention, .. attention],
            Nodes = nodes,
            NodesOnline = status.NodesOnline + online,
            NodesTotal = nodes.Count,
        };
    }

    /// <summary>True if a witness's daemon is connected to this node.</summary>
    public static bool IsOnline(ReplicaView view, string witness) => view.Epoch is EpochState.Active active
        ? active.Members.Contains(witness) : view.LinkMembers.Contains(witness);

    // Returns the number of online witnesses that were added.
    private static int AddWitnesses(ReplicaView view, List<NodeReply> nodes, List<AttentionReply> attention)
    {
        var online = 0;
        foreach (var name in Witnesses.Of(view.Cib.Configuration).Where(name => !nodes.Exists(one => one.Name == name)))
        {
            var isOnline = IsOnline(view, name);
            online += isOnline ? 1 : 0;
            nodes.Add(new NodeReply
            {
                Name = name,
                State = isOnline ? "online" : view.IsActive ? "offline" : "unseen",
                Coordinator = view.Epoch is EpochState.Active active && active.Coordinator == name,
                Tasks = 0,
                Note = "witness",
                Version = NodeBuild.Of(view.Cib.Status.Find(name)),
            });
            if (!isOnline && view.IsActive && view.Cib.Status.Find(name) is { Expected: not null })
            {
                attention.Add(new AttentionReply(
                    $"The witness {name} is offline. No resource is affected, because a witness only votes"
                        + (NodeExplanations.SpareVotes(view) <= 2 ? ", but the cluster can lose quorum if another node fails." : "."),
                    $"Power on {name} if it is off, and run 'systemctl start ha' there."));
            }
        }

        return online;
    }

    private static IEnumerable<AttentionReply> Unlisted(ReplicaView view, MemberList? list)
    {
        var configuration = view.Cib.Configuration;
        if (list is not null)
        {
            return MembershipRules.Unlisted(configuration, list).Select(node => new AttentionReply(
                $"{node.Name} is in the cluster configuration but not in the node list (nodes.conf), so it can never join. To keep {node.Name}, add it to that list with 'ha node add {node.Name}=ADDRESS'.",
                $"ha node remove {node.Name}  (run this instead to remove {node.Name} from the configuration)"));
        }

        // No member list is committed while the configured votes belong to nodes that do not exist.
        var unknown = configuration.Nodes
            .Where(node => node.Kind == NodeKind.Member && view.EngineNodes.All(known => known.Name != node.Name))
            .Select(node => node.Name).ToList();
        return view.IsActive || view.EngineNodes.IsEmpty || unknown.Count == 0 ? [] :
        [
            new AttentionReply(
                $"This node has no quorum. The cluster configuration includes {string.Join(", ", unknown)}, but the node list in nodes.conf (or in corosync.conf, if you use corosync) has only "
                + $"{string.Join(", ", view.EngineNodes.Select(node => node.Name))}. If the missing nodes still exist, add them to that list. "
                + "If they are permanently lost, run 'ha cluster recover' on one node, which makes it the cluster's only node, and then add the other surviving nodes again.",
                "ha cluster recover --help"),
        ];
    }
}
