using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Membership;

/// <summary>Where a program belongs, as it tells the others.</summary>
/// <param name="Name">What it is called.</param>
/// <param name="Founder">Who began the cluster that it is a member of; null while it is in none.</param>
public sealed record Belonging(MemberName Name, MemberName? Founder);

/// <summary>What a program does to be together with the others.</summary>
internal enum JoinStep
{
    /// <summary>Nothing now.</summary>
    Wait,

    /// <summary>Begins a cluster.</summary>
    Found,

    /// <summary>Joins somebody's.</summary>
    Join,

    /// <summary>Leaves its own, which is to end in another one: two never merge.</summary>
    BeginAnew,
}

/// <summary>Who begins a cluster, who joins, and which of two that meet goes on.</summary>
internal static class JoinChecks
{
    /// <summary>What follows from whom a program hears.</summary>
    /// <param name="self">The program.</param>
    /// <param name="others">Those that it hears, one for each node.</param>
    /// <returns>What to do, and whom to join.</returns>
    public static (JoinStep Step, Belonging? Whom) Choose(Belonging self, IReadOnlyCollection<Belonging> others)
    {
        var best = others.Append(self).Where(other => other.Founder is not null).GroupBy(other => other.Founder!.Value)
            .OrderByDescending(cluster => cluster.Count()).ThenBy(cluster => cluster.Key.Program)
            .ThenBy(cluster => cluster.Key.Start).FirstOrDefault();
        return best switch
        {
            null when others.Count == 0 || others.Any(other => other.Name.Program.CompareTo(self.Name.Program) < 0) =>
                (JoinStep.Wait, null),
            null => (JoinStep.Found, null),
            _ when self.Founder is null => (JoinStep.Join, best.MinBy(other => other.Name.Program)),
            _ => (best.Key == self.Founder ? JoinStep.Wait : JoinStep.BeginAnew, null),
        };
    }

    /// <summary>Somebody of the program's own cluster is no member, as far as the program knows.</summary>
    public static bool Misses(Belonging self, IEnumerable<Belonging> others, ValueList<LinkMember> members) =>
        self.Founder is not null
        && others.Any(other => other.Founder == self.Founder && !members.Contains(other.Name.Program));

    /// <summary>A member that is no more: its node has another program now, or is none of the cluster's.</summary>
    public static bool IsOver(
        MemberName member, Belonging self, IEnumerable<Belonging> others, ValueList<uint> nodes) =>
        member != self.Name && (!nodes.Contains(member.Program.NodeId)
            || others.Any(other => other.Name.Program.NodeId == member.Program.NodeId && other.Name != member));
}
