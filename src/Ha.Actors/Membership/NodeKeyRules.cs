using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Actors.Membership;

/// <summary>Converts a cluster from one shared key to a key for each node, and keeps the members' roles
/// current.</summary>
/// <remarks>Each daemon publishes its public key. Once all members have, one entry puts the keys into the member list.
/// A member that is offline or runs an older release therefore delays the conversion, and is never locked out by it.
/// Later keys enter the list only through a join token.</remarks>
public static class NodeKeyRules
{
    /// <summary>Returns the change that publishes this node's key, or null if none is due.</summary>
    public static CibChange? Announcement(Cib cib, MemberList? list, string self, string key) =>
        key.Length > 0 && list is { HasKeys: false } && cib.Status.Find(self) is { IsProcessUp: true, Join: "member" }
        && PublishedBy(cib, self) != key
            ? new CibChange.SetAttribute(self, AttributeKeys.NodeKey.Name, key, IsPermanent: false, "") : null;

    /// <summary>Returns the members whose keys the conversion still needs.</summary>
    public static List<string> Awaited(Cib cib, MemberList list) => list.HasKeys
        ? [] : [.. list.Members.Select(member => member.Name).Where(name => PublishedBy(cib, name).Length == 0)];

    /// <summary>Returns the change that converts the cluster, or null if none is due.</summary>
    public static CibChange? Conversion(Cib cib, MemberList list)
    {
        if (list.HasKeys || Awaited(cib, list).Count > 0)
        {
            return null;
        }

        // The revision stays, because the administrator may be about to use the next one in nodes.conf.
        var keyed = list.With(list.Members.Select(member => member with { Key = PublishedBy(cib, member.Name) }));
        return (WithRoles(cib.Configuration, keyed) with { Revision = list.Revision })
            .Replacing(cib.Configuration, "recorded that each node now authenticates with its own key");
    }

    /// <summary>Returns the list with its witnesses restricted. They are not while no other node has a vote, as after
    /// <c>ha cluster recover</c> on a witness, because no node could then lead an epoch or add a member.</summary>
    public static MemberList WithRoles(Configuration configuration, MemberList list)
    {
        bool IsWitness(ClusterMember member) =>
            member.IsWitness || configuration.Nodes.Any(node => node.Name == member.Name && Witnesses.IsMarked(node));
        var applies = list.HasKeys && list.Members.Any(member => member.Votes > 0 && !IsWitness(member));

        // A node leaves the configuration, with its mark, before it leaves the list.
        return list.With(list.Members.Select(
            member => member.IsLeaving ? member : member with { IsRestricted = applies && IsWitness(member) }));
    }

    private static string PublishedBy(Cib cib, string node) =>
        cib.Status.Find(node) is { IsProcessUp: true } state ? AttributeKeys.NodeKey.TextOf(state) ?? "" : "";
}
