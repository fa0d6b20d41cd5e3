using Ha.InformationBase.Model;

namespace Ha.Actors.Membership;

/// <summary>The decision on an administrator's request to change the members.</summary>
/// <param name="Change">The change to commit; null if the request is refused.</param>
/// <param name="Refusal">Why the request is refused and what to do; empty if it is accepted.</param>
public sealed record MemberDecision(CibChange? Change, string Refusal);

/// <summary>Decides the requests of <c>ha node add</c> and <c>ha node remove</c>. An accepted request only records what
/// is wanted; <see cref="MembershipRules"/> then changes the votes.</summary>
public static class MemberRequestRules
{
    /// <summary>The start of the reason of a configuration change that removes a node.</summary>
    public const string RemovalPrefix = "removing node ";

    /// <summary>Adds a node as a learner with a new ID. This never changes the quorum.</summary>
    public static MemberDecision Add(
        Cib cib, MemberList list, string name, ValueList<string> addresses, int votes, string reason,
        bool isWitness = false)
    {
        if (list.Find(name) is not null)
        {
            return Refuse($"{name} is already a node of this cluster. If its host still has to join and needs a new join token (the secret for 'ha cluster join'), run 'ha node add {name}' without an address.");
        }

        var learner = new ClusterMember(list.LastId + 1, name, 0, addresses)
        {
            WantedVotes = votes,
            IsWitness = isWitness,
        };
        return Accept(
            cib, list.With(list.Members.Add(learner)),
            $"added {(isWitness ? "witness" : "node")} {name} ({(addresses.Count == 1 ? "address" : "addresses")} {string.Join(", ", addresses)}), which has no quorum vote until it joins the cluster", reason);
    }

    /// <summary>Turns a member into a witness. <see cref="WitnessRules"/> decides whether that is safe.</summary>
    public static MemberDecision MakeWitness(Cib cib, MemberList list, ClusterMember member, string reason) =>
        Accept(cib, list.With(member with { IsWitness = true }), $"made node {member.Name} a witness", reason);

    /// <summary>Changes the votes of a member, unless the present nodes would lose their majority.</summary>
    public static MemberDecision SetVotes(
        Cib cib, MemberList list, ClusterMember member, int votes, ValueList<string> present, string reason) =>
        member.IsLearner || MembershipRules.KeepsMajority(cib, list, member.Name, votes, present)
            ? Accept(
                cib, list.With(member with { WantedVotes = votes }), $"set the votes of node {member.Name} to {votes}", reason)
            : Refuse($"The online nodes would lose quorum if {member.Name} had {votes} votes. Start the offline nodes first.");

    /// <summary>Gives the members the addresses that they have in <paramref name="wanted"/>.</summary>
    public static MemberDecision SetAddresses(Cib cib, MemberList list, MemberList wanted, string reason)
    {
        var next = list.With(list.Members.Select(
            member => member with { Addresses = (wanted.Find(member.Name) ?? member).Addresses }));
        var changed = next.Members.Except(list.Members).Select(member => $"{member.Name} to {string.Join(", ", member.Addresses)}");
        return Accept(cib, next, $"changed the address of node {string.Join(" and of node ", changed)}", reason);
    }

    /// <summary>Invalidates all join tokens of a member.</summary>
    public static MemberDecision RevokeTokens(
        Cib cib, MemberList list, ClusterMember member, string description, string reason) =>
        Accept(cib, list.With(member with { TokenSerial = member.TokenSerial + 1 }), description, reason);

    /// <summary>Removes a node that is known to run nothing. Such a node is absent, so the present nodes keep their
    /// majority.</summary>
    public static MemberDecision Remove(Cib cib, MemberList list, string name, ValueList<string> present, string reason)
    {
        if (present.Contains(name))
        {
            return Refuse($"{name} is online. To remove it, either run 'ha cluster leave' on {name}, or run 'systemctl disable --now ha' there and then repeat this command on another node.");
        }

        if (!MembershipRules.IsDown(cib, name))
        {
            return Refuse($"{name} did not shut down cleanly and has not been fenced, so its resources may still be running. "
                + $"If you have verified that it is powered off, run 'ha node confirm-off {name}' first.");
        }

        if (list.Find(name) is { } member)
        {
            return Accept(
                cib, list.With(member with { IsLeaving = true, WantedVotes = null }), $"requested the removal of node {name}", reason);
        }

        // Only the configuration has this node. Each call takes away one of its votes.
        var votes = cib.Configuration.Nodes.FirstOrDefault(node => node.Name == name)?.Votes ?? 0;
        return new MemberDecision(
            MembershipRules.SetVotes(cib, name, votes > 1 ? votes - 1 : null, WithReason(RemovalPrefix + name, reason)), "");
    }

    private static MemberDecision Accept(Cib cib, MemberList next, string description, string reason) =>
        new(NodeKeyRules.WithRoles(cib.Configuration, next).Replacing(cib.Configuration, WithReason(description, reason)), "");

    private static string WithReason(string description, string reason) =>
        reason.Length == 0 ? description : $"{description}; reason: {reason}";

    private static MemberDecision Refuse(string why) => new(null, why);
}
