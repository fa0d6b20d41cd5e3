using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Why there is no epoch, as a sentence with the next step: whoever reads it has a service that is down.
/// </summary>
internal static class EpochReasons
{
    /// <summary>What the engine's lack of quorum comes from.</summary>
    public static string WithoutQuorum(ReplicaState state)
    {
        var missing = VoteChecks.Missing(state, state.Members.Select(member => member.NodeId), []);
        return state is { IsTwoNode: false, Nodes.Count: 2, Members.Count: > 0 } && missing.Count == 1
            ? $"no quorum: {OneOfTwo}; or, if {missing[0]} is surely off: ha node confirm-off {missing[0]}"
            : "no quorum";
    }

    /// <summary>What two nodes without the engine's rule for two have before them.</summary>
    public static string OneOfTwo =>
        "corosync.conf has two nodes and no two_node: 1 in its quorum section, so one of them alone may do nothing; "
        + "write it on both hosts, and run corosync-cfgtool -R";

    /// <summary>The engine has quorum, and those that are here do not have the votes.</summary>
    /// <param name="state">The replica.</param>
    /// <param name="answered">Who is here.</param>
    /// <param name="basis">Who is known to be harmless.</param>
    public static string WithoutVotes(ReplicaState state, IReadOnlyCollection<uint> answered, ValueList<string> basis)
    {
        var missing = VoteChecks.Missing(state, answered, basis);
        var names = string.Join(", ", missing);
        var votes = VoteChecks.Votes(state, answered);
        if (missing.IsEmpty || !VoteChecks.IsHalf(state, votes))
        {
            // Those that are harmless have votes, too.
            var away = missing.IsEmpty ? string.Join(", ", VoteChecks.Missing(state, answered, [])) : names;
            var total = VoteChecks.Voters(state).Values.Sum();
            return $"{votes} of {total} votes {(votes == 1 ? "is" : "are")} here, and an epoch needs {VoteChecks.Quorum(state)}, "
                + $"whatever corosync says: start ha on {away}";
        }

        var confirm = string.Join("; ", missing.Select(name => $"ha node confirm-off {name}"));
        return $"no epoch can form without {names}: "
            + $"{(state.WasActive ? "fencing comes first" : "start ha there")}; or, if surely off: {confirm}";
    }

    /// <summary>The others have a name for this host that is not its own.</summary>
    public static string OtherName(string self, string theirs) =>
        $"the other hosts know this one as '{theirs}', and its own name is '{self}': corosync.conf must say name: {self} for it on "
        + "all hosts; then run corosync-cfgtool -R, and restart ha on those that go on without it";
}
