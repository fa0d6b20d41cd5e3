using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.Model;

namespace Ha.Api.Views;

/// <summary>Adds the nodes that the scheduler does not know to a status: witnesses, learners, and members that have not
/// joined yet.</summary>
internal static class MemberStatusView
{
    public static StatusReply With(StatusReply status, ReplicaView view)
    {
        var cib = view.Cib;
        var nodes = status.Nodes.ToList();
        var list = MemberList.Of(cib.Configuration);
        var online = AddWitnesses(view, nodes);
        foreach (var member in list?.Members ?? [])
        {
            var hasJoined = cib.Status.Find(member.Name) is { Expected: not null };
            var note = member.IsLeaving ? "being removed"
                : member.IsLearner && !AbsentWitnessRules.HasLostVote(cib, member) ? "has no quorum vote until it joins the cluster"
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

        nodes = nodes.ConvertAll(node =>
            Witnesses.Contains(cib.Configuration, node.Name) ? node with { Witness = true } : node);
        return status with { Nodes = nodes, NodesOnline = status.NodesOnline + online, NodesTotal = nodes.Count };
    }

    // Returns the number of online witnesses that were added.
    private static int AddWitnesses(ReplicaView view, List<NodeReply> nodes)
    {
        var online = 0;
        foreach (var name in Witnesses.Of(view.Cib.Configuration).Where(name => !nodes.Exists(one => one.Name == name)))
        {
            var isOnline = HealthRules.IsWitnessOnline(view, name);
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
        }

        return online;
    }
}
