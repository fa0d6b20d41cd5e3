using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Builds the status messages that explain why no epoch is active. They include the next step, because the
/// reader is usually dealing with an outage.</summary>
internal static class EpochReasons
{
    /// <summary>Explains why the engine has no quorum.</summary>
    public static string WithoutQuorum(ReplicaState state)
    {
        var present = state.Members.Select(member => member.NodeId).Distinct().ToList();
        var (missing, votes) = (VoteChecks.Missing(state, present, []), VoteChecks.Votes(state, present));
        return state is { IsTwoNode: false, Nodes.Count: 2, Members.Count: > 0 } && missing.Count == 1
            ? $"no quorum: {TwoNodeAdvice}; or, if {missing[0]} is surely off: ha node confirm-off {missing[0]}"
            : missing.IsEmpty ? "no quorum"
            : votes * 2 == VoteChecks.Voters(state).Values.Sum() ? WithoutVotes(
                state with { WasActive = false }, present, [])
            : NoQuorum(state, votes, missing);
    }

    /// <summary>The advice for a two-node cluster whose corosync.conf lacks <c>two_node: 1</c>.</summary>
    public static string TwoNodeAdvice =>
        "corosync.conf has two nodes and no two_node: 1 in its quorum section, so one of them alone may do nothing; "
        + "write it on both hosts, and run corosync-cfgtool -R";

    /// <summary>Explains why the members have too few votes although the engine reports quorum.</summary>
    /// <param name="state">The replica's state.</param>
    /// <param name="answered">The members that sent a status and can write their log.</param>
    /// <param name="basis">The nodes that were fenced or shut down cleanly.</param>
    public static string WithoutVotes(ReplicaState state, IReadOnlyCollection<uint> answered, ValueList<string> basis)
    {
        var missing = VoteChecks.Missing(state, answered, basis);
        var names = string.Join(", ", missing);
        var votes = VoteChecks.Votes(state, answered);
        if (missing.IsEmpty || !VoteChecks.IsAtLeastHalf(state, votes))
        {
            // Fenced nodes still count toward the total, so name them if no other node is missing.
            return NoQuorum(state, votes, missing.IsEmpty ? VoteChecks.Missing(state, answered, []) : missing);
        }

        var confirm = string.Join("; ", missing.Select(name => $"ha node confirm-off {name}"));
        var cib = CommitMachine.CibWithUncommitted(state);
        var next = !state.WasActive ? "start ha there"
            : missing.Select(name => FormationChecks.WhyNotFenced(state, cib, name))
                .FirstOrDefault(why => why.Length > 0) is { } why ? $"{why}, so start ha there"
            : "it must be fenced first";
        return $"the cluster cannot continue without {names}: {next}. If you are sure that it is off, run {confirm}";
    }

    private static string NoQuorum(ReplicaState state, int votes, ValueList<string> away) =>
        $"no quorum: {votes} of {VoteChecks.Voters(state).Values.Sum()} votes present, {VoteChecks.Quorum(state)} needed. "
        + $"Start ha on {string.Join(", ", away)}, or repair the network. If those hosts are destroyed, see ha cluster recover --help";

    /// <summary>Explains that the other hosts use a different node name for this host than it does itself.</summary>
    public static string OtherName(string self, string theirs) =>
        $"the other hosts know this one as '{theirs}', and its own name is '{self}': corosync.conf must say name: {self} for it on "
        + "all hosts; then run corosync-cfgtool -R, and restart ha on those that go on without it";
}
