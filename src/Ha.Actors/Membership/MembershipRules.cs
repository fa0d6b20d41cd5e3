using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Actors.Membership;

/// <summary>Computes the next entry that brings the configuration's votes in line with the committed
/// <see cref="MemberList"/>. <see cref="MemberRequestRules"/> has the requests of administrators.</summary>
/// <remarks>
/// <para>A new node is a learner until it has joined an epoch, and so has the whole log. Otherwise adding a node that
/// is not running would raise the quorum without adding a vote, which can stop a working cluster.</para>
/// <para>Each entry changes one vote and names the revision that it was computed from (Raft's single-server change).
/// Any majority before it therefore shares a node with any majority after it.</para>
/// <para>A vote is changed only if the members of the epoch still have a majority afterwards.</para>
/// <para>A node leaves the configuration only while it is known to run nothing, and the engine's list only after that.
/// Otherwise its resources would be started a second time.</para>
/// </remarks>
public static class MembershipRules
{
    /// <summary>Returns the next change, or null if there is nothing to do at present.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="engine">The node list that this node's engine uses.</param>
    /// <param name="present">The members of the active epoch.</param>
    public static CibChange? Next(Cib cib, MemberList engine, ValueList<string> present)
    {
        if (MemberList.Of(cib.Configuration) is not { } list)
        {
            return engine.Replacing(cib.Configuration, "");
        }

        if (engine.Revision > list.Revision)
        {
            return Import(cib, list, engine).Replacing(cib.Configuration, $"updated the cluster's node list from its local file nodes.conf, which had a newer revision ({engine.Revision})");
        }

        var counted = list.With(list.Members.Select(member => WithConfiguredVotes(cib.Configuration, member)));
        counted = NodeKeyRules.WithRoles(cib.Configuration, counted);
        return counted != list
            ? counted.Replacing(cib.Configuration, "")
            : list.Members
                .Select(member => member.IsLeaving ? Remove(cib, list, member) : ChangeVote(cib, list, member, present))
                .FirstOrDefault(change => change is not null) ?? NodeKeyRules.Conversion(cib, list);
    }

    /// <summary>Returns true if the node is known to run no resources: it shut down cleanly, was fenced, has never
    /// been given any, or is an absent witness.</summary>
    public static bool IsDown(Cib cib, string node) =>
        cib.Status.Find(node) is not { } state
        || (state.IsProcessUp != true && Witnesses.HiddenFrom(cib).Status.Find(node) is null)
        || (state.IsProcessUp != true && state.Expected != "member" && (state.IsMember != true || state.Join == "down"
            || state.History.IsEmpty));

    /// <summary>Returns true if the present nodes have more than half of the votes once the node has
    /// <paramref name="votes"/>.</summary>
    public static bool KeepsMajority(Cib cib, MemberList list, string node, int votes, IEnumerable<string> present)
    {
        var others = (HasNodes(cib.Configuration)
            ? cib.Configuration.Nodes.Where(one => one.Kind == NodeKind.Member).Select(one => (one.Name, one.Votes))
            : list.Members.Select(one => (one.Name, one.Votes))).Where(one => one.Name != node);
        var all = others.Append((Name: node, Votes: votes)).ToList();
        return all.Where(one => present.Contains(one.Name)).Sum(one => one.Votes) * 2 > all.Sum(one => one.Votes);
    }

    /// <summary>Returns the nodes of the configuration that are not members. Older releases accepted such
    /// names.</summary>
    public static IEnumerable<Node> Unlisted(Configuration configuration, MemberList list) =>
        configuration.Nodes.Where(node => node.Kind == NodeKind.Member && list.Find(node.Name) is null);

    /// <summary>Returns the change that gives a configured node other votes, or removes it if they are null.</summary>
    internal static CibChange.SetConfiguration SetVotes(Cib cib, string name, int? votes, string reason)
    {
        var nodes = cib.Configuration.Nodes
            .Where(node => node.Name != name || votes is not null)
            .Select(node => node.Name == name ? node with { Votes = votes!.Value } : node);
        return new CibChange.SetConfiguration(
            cib.Configuration with { Nodes = nodes.ToValueList() }, cib.SourceText, cib.Revision, reason);
    }

    private static bool HasNodes(Configuration configuration) =>
        configuration.Nodes.Any(node => node.Kind == NodeKind.Member);

    private static Node? Configured(Configuration configuration, string name) =>
        configuration.Nodes.FirstOrDefault(node => node.Kind == NodeKind.Member && node.Name == name);

    // The engine counts the votes of the configuration. A member that the configuration lacks, because an older release
    // added it, becomes a learner.
    private static ClusterMember WithConfiguredVotes(Configuration configuration, ClusterMember member) =>
        !HasNodes(configuration) ? member
        : Configured(configuration, member.Name) is { } node ? member with { Votes = node.Votes }
        : member with { Votes = 0, WantedVotes = member.IsLeaving ? null : member.WantedVotes ?? member.Votes };

    // Takes over a nodes.conf that was edited by hand or by an older release. Addresses are taken as they are. Added
    // and missing nodes and changed votes become requests, so the same rules apply as for the commands.
    private static MemberList Import(Cib cib, MemberList list, MemberList engine)
    {
        var kept = list.Members.Select(member => engine.Find(member.Name) is { } edited
            ? member with
            {
                Id = edited.Id,
                Addresses = edited.Addresses,
                Key = edited.Key,
                WantedVotes = edited.Votes == member.Votes ? member.WantedVotes : edited.Votes,
            }
            : member with { IsLeaving = IsDown(cib, member.Name), WantedVotes = null, Key = engine.HasKeys ? member.Key : "" })
            .ToList();
        var added = engine.Members.Where(member => list.Find(member.Name) is null && member.Id > list.LastId)
            .Select(member => member with { Votes = 0, WantedVotes = member.Votes });

        // A node that has lost its ID or an address to another node cannot be put back into the engine's list.
        bool IsDisplaced(ClusterMember member) => engine.Find(member.Name) is null && engine.Members.Any(other =>
            other.Id == member.Id || other.Addresses.Any(member.Addresses.Contains));
        var members = kept.Where(member => !IsDisplaced(member)).Concat(added).ToValueList();
        var next = new MemberList(engine.Revision, Math.Max(list.LastId, engine.LastId), members);
        return next.HasSameNodes(engine) ? next : next with { Revision = engine.Revision + 1 };
    }

    private static CibChange Remove(Cib cib, MemberList list, ClusterMember member)
    {
        if (Configured(cib.Configuration, member.Name) is not { } node)
        {
            return list.With(list.Members.Where(other => other != member))
                .Replacing(cib.Configuration, $"removed node {member.Name}");
        }

        return IsDown(cib, member.Name)
            ? SetVotes(cib, member.Name, node.Votes > 1 ? node.Votes - 1 : null, $"removing node {member.Name}")
            : list.With(member with { IsLeaving = false })
                .Replacing(cib.Configuration, $"canceled the removal of node {member.Name}, because {member.Name} has rejoined");
    }

    private static CibChange? ChangeVote(Cib cib, MemberList list, ClusterMember member, ValueList<string> present)
    {
        if (member.WantedVotes is not { } wanted)
        {
            return null;
        }

        var (configuration, node) = (cib.Configuration, Configured(cib.Configuration, member.Name));
        if (member.Votes == wanted && (node is not null || !HasNodes(configuration)))
        {
            // For an absent witness, this is the first step of AbsentWitnessRules.
            return AbsentWitnessRules.AbsentVoter(configuration, present) == member.Name ? null : list
                .With(member with { WantedVotes = null })
                .Replacing(configuration, $"made node {member.Name} a member with {wanted} quorum {(wanted == 1 ? "vote" : "votes")}");
        }

        var votes = member.Votes + Math.Sign(wanted - member.Votes);
        var hasJoined = present.Contains(member.Name) && cib.Status.Find(member.Name) is { Join: "member" };
        if ((votes >= member.Votes && !hasJoined) || !KeepsMajority(cib, list, member.Name, votes, present))
        {
            return null;
        }

        // Until the first configuration is applied, the engine's votes are the ones that count.
        if (!HasNodes(configuration))
        {
            return list.With(member with { Votes = votes }).Replacing(configuration, "");
        }

        if (node is not null)
        {
            return SetVotes(cib, member.Name, votes, $"automatic change that sets the number of quorum votes of node {member.Name} to {votes}");
        }

        var added =
            configuration with { Nodes = configuration.Nodes.Add(new Node { Name = member.Name, Id = member.Name }) };
        var completed = new ClusterNodes(configuration, list, IsCommitted: true).Complete(added);
        return SetVotes(cib with { Configuration = completed }, member.Name, votes, $"automatic change that adds node {member.Name} to the configuration, because it has joined the cluster");
    }
}
