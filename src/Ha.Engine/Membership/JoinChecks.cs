using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Membership;

/// <summary>A daemon's Akka.Cluster join status, which it announces to its peers.</summary>
/// <param name="Name">The daemon's member name.</param>
/// <param name="Founder">The member that founded the daemon's Akka cluster, which identifies that cluster; null if it
/// has not joined one.</param>
public sealed record JoinStatus(MemberName Name, MemberName? Founder);

/// <summary>The next step of a daemon toward sharing one Akka cluster with its peers.</summary>
internal enum JoinStep
{
    /// <summary>Do nothing for now.</summary>
    Wait,

    /// <summary>Found a new Akka cluster.</summary>
    Found,

    /// <summary>Join a peer's Akka cluster.</summary>
    Join,

    /// <summary>Leave the current Akka cluster and restart in order to join another, because two Akka clusters cannot
    /// merge.</summary>
    BeginAnew,
}

/// <summary>Decides which daemon founds an Akka cluster, which daemons join it, and which of two clusters survives when
/// they meet.</summary>
internal static class JoinChecks
{
    /// <summary>Chooses the next step. The largest visible cluster wins, with ties going to the lowest founder. If
    /// there is no cluster, the daemon with the lowest ID founds one once it sees a peer.</summary>
    /// <param name="self">This daemon's status.</param>
    /// <param name="others">The statuses received from peers, one per node.</param>
    /// <returns>The step, and the peer to join through.</returns>
    public static (JoinStep Step, JoinStatus? Whom) Choose(JoinStatus self, IReadOnlyCollection<JoinStatus> others)
    {
        var best = others.Append(self).Where(other => other.Founder is not null).GroupBy(other => other.Founder!.Value)
            .OrderByDescending(cluster => cluster.Count()).ThenBy(cluster => cluster.Key.Daemon)
            .ThenBy(cluster => cluster.Key.Start).FirstOrDefault();
        return best switch
        {
            null when others.Count == 0 || others.Any(other => other.Name.Daemon.CompareTo(self.Name.Daemon) < 0) =>
                (JoinStep.Wait, null),
            null => (JoinStep.Found, null),
            _ when self.Founder is null => (JoinStep.Join, best.MinBy(other => other.Name.Daemon)),
            _ => (best.Key == self.Founder ? JoinStep.Wait : JoinStep.BeginAnew, null),
        };
    }

    /// <summary>Returns true if a peer reports being in this daemon's Akka cluster but is missing from the local member
    /// list.</summary>
    public static bool HasUnknownMember(
        JoinStatus self, IEnumerable<JoinStatus> others, ValueList<LinkMember> members) =>
        self.Founder is not null
        && others.Any(other => other.Founder == self.Founder && !members.Contains(other.Name.Daemon));

    /// <summary>Returns true if a member is stale: its node has restarted under another member name or was removed from
    /// the node list.</summary>
    public static bool IsStale(
        MemberName member, JoinStatus self, IEnumerable<JoinStatus> others, ValueList<uint> nodes) =>
        member != self.Name && (!nodes.Contains(member.Daemon.NodeId)
            || others.Any(other => other.Name.Daemon.NodeId == member.Daemon.NodeId && other.Name != member));
}
