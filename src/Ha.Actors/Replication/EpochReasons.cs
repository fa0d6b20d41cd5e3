using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Builds the status messages that explain why no epoch is active. They are whole sentences and include the
/// next step, because the reader is usually dealing with an outage.</summary>
internal static class EpochReasons
{
    /// <summary>The journal line of a node that the others left out of an epoch.</summary>
    public const string LeftOut = "The other nodes formed a membership without this node. Trying to rejoin.";

    /// <summary>Explains why a daemon that has recorded its clean shutdown is in no epoch.</summary>
    public const string HasLeft = "The ha daemon on this node is stopping and has left the cluster.";

    /// <summary>Returns the journal line of a node of a pair that fails over without fencing.</summary>
    public static string ContinuingAlone(string peer) =>
        $"Continuing without {peer}, which is unreachable and may still be running resources, because {UnfencedPair.Option} is set.";

    /// <summary>Explains why the engine has no quorum.</summary>
    public static string WithoutQuorum(ReplicaState state)
    {
        var present = state.Members.Select(member => member.NodeId).Distinct().ToList();
        var (missing, votes) = (VoteChecks.Missing(state, present, []), VoteChecks.Votes(state, present));
        return state is { IsTwoNode: false, Nodes.Count: 2, Members.Count: > 0 } && missing.Count == 1
            ? $"No quorum. {TwoNodeAdvice} If you have verified that {missing[0]} is powered off, run 'ha node confirm-off {missing[0]}'."
            : missing.IsEmpty ? "No quorum."
            : votes * 2 == VoteChecks.Voters(state).Values.Sum() ? WithoutVotes(
                state with { WasActive = false }, present, state.Log.Meta.FenceBasis)
            : NoQuorum(state, votes, missing);
    }

    /// <summary>The advice for a two-node cluster whose corosync.conf lacks <c>two_node: 1</c>.</summary>
    public static string TwoNodeAdvice =>
        "corosync.conf lists two nodes but does not set two_node, so a node that is alone has quorum only with the vote of a quorum device. "
        + "If you have one, check it with 'corosync-qdevice-tool -s'. Otherwise, add 'two_node: 1' to the quorum section on both hosts, then run 'corosync-cfgtool -R'.";

    /// <summary>Explains why the members have too few votes although the engine reports quorum.</summary>
    /// <param name="state">The replica's state.</param>
    /// <param name="answered">The members that sent a status and can write their log.</param>
    /// <param name="basis">The nodes that were fenced or shut down cleanly.</param>
    public static string WithoutVotes(
        ReplicaState state, IReadOnlyCollection<uint> answered, ValueList<BasisEntry> basis)
    {
        var missing = VoteChecks.Missing(state, answered, basis);
        var names = string.Join(", ", missing);
        var votes = VoteChecks.Votes(state, answered);
        var present = state.Members.Select(member => member.NodeId).Distinct().ToList();
        if (!missing.IsEmpty && state.Quorum is { IsQuorate: false }
            && VoteChecks.Missing(state, present, basis).IsEmpty
            && VoteChecks.IsAtLeastHalf(state, VoteChecks.Votes(state, present)))
        {
            var away = VoteChecks.Missing(state, present, []);
            return $"No quorum. To continue without {(away.IsEmpty ? "the unreachable nodes" : string.Join(", ", away))}, the cluster needs a manual power-off confirmation. "
                + $"It must be given on {names} (still reachable), which may have a newer cluster state (CIB) than this node. "
                + $"On {names}, run 'ha node confirm-off NODE' for each unreachable node that you have verified is powered off.";
        }

        if (missing.IsEmpty || !VoteChecks.IsAtLeastHalf(state, votes))
        {
            // Nodes that were fenced or shut down still count toward the total, and may be the easiest to start.
            return NoQuorum(state, votes, VoteChecks.Missing(state, answered, []));
        }

        var mayAct = state.WasActive || state.Phase is ReplicaPhase.Gathering { AskedForFencing.IsEmpty: false };
        if (mayAct && UnfencedPairRules.PeerToAssumeOff(state) is { } peer)
        {
            return $"{peer} is unreachable. This node continues alone as soon as it reaches its gateway or serves a client, and {peer} answers for no virtual IP. "
                + $"If this persists, check the link between the nodes, and this node's network and firewall. If you have verified that {peer} is powered off, run 'ha node confirm-off {peer}'.";
        }

        if (state.WasActive && WithoutDaemons(state, missing) is { } waiting)
        {
            return waiting;
        }

        var (verb, its, itIs) = missing.Count == 1 ? ("is", "its", "it is") : ("are", "their", "they are");
        var isConnected = state.Members.Any(member => missing.Contains(state.NameOf(member.NodeId)));
        var confirm = string.Join(" and ", missing.Select(name => $"'ha node confirm-off {name}'"));
        var cib = CommitMachine.CibWithUncommitted(state);
        var problem = !mayAct ? $"The cluster cannot manage resources without {names}, "
            + $"{(missing.Count == 1 ? "whose vote is" : "whose votes are")} needed for quorum. Start ha on {names}, or repair the network."
            : missing.Select(name => FormationChecks.WhyNotFenced(state, cib, name))
                .FirstOrDefault(why => why.Length > 0) is { } why
            ? $"The cluster cannot manage resources without {names}, which {verb} {(isConnected ? "hung or unable to write to disk" : "unreachable")} "
                    + $"and whose {(missing.Count == 1 ? "vote is" : "votes are")} needed for quorum. "
                + $"Fencing is not attempted, because {why}. {(isConnected ? $"Check the disk and restart ha on {names}" : $"Start ha on {names}")}."
            : isConnected
            ? $"{names} {verb} connected but not counted toward quorum, probably because ha is hung or cannot write to disk there. {names} must be fenced before {its} resources can fail over."
            : $"{names} {verb} unreachable and must be fenced before {its} resources can fail over.";
        var isNamedLast = mayAct && !isConnected
            && missing.All(name => FormationChecks.WhyNotFenced(state, cib, name).Length == 0);
        return $"{problem} If you have verified that {(isNamedLast ? itIs : $"{names} {verb}")} powered off, run {confirm}{(VoteChecks.Voters(state).Count > 3 ? " on this node" : "")}.";
    }

    // Returns null unless all missing hosts are up without a daemon, and will be fenced if none returns. Such a host
    // may be serving clients, so the text must not suggest confirming it as off.
    private static string? WithoutDaemons(ReplicaState state, ValueList<string> missing)
    {
        var cib = CommitMachine.CibWithUncommitted(state);
        bool IsWaitedFor(string node) => state.Quorum?.Nodes.Any(host => state.NameOf(host) == node) is true
            && state.Members.All(member => state.NameOf(member.NodeId) != node)
            && FormationChecks.WhyNotFenced(state, cib, node).Length == 0;
        if (!missing.All(IsWaitedFor))
        {
            return null;
        }

        var names = string.Join(", ", missing);
        var states = missing.Select(cib.Status.Find).ToList();
        return states.TrueForAll(DaemonGraceReport.IsRestarting)
            ? $"The ha daemon on {names} is restarting. Resources keep running, but the cluster manages none until that daemon is back. "
                + $"Its host is fenced if the restart takes longer than {states.Min(DaemonGraceReport.SecondsOf)} s."
            : $"The ha daemon on {names} is not responding, although its host is up. Unless the daemon returns, that host is fenced so that its resources can fail over. "
                + $"Run 'systemctl status ha' on {names}.";
    }

    private static string NoQuorum(ReplicaState state, int votes, ValueList<string> away)
    {
        var required = VoteChecks.Quorum(state);
        var count = $"{votes} of {VoteChecks.Voters(state).Values.Sum()} votes";
        return (votes < required ? $"No quorum: {count}, {required} required. "
                : $"No quorum, although {count} are present. A vote was being changed when the cluster stopped, so a missing node may have continued alone. ")
            + $"Start ha on {string.Join(required - votes <= 1 ? " or " : ", ", away)}, or repair the network. "
            + (LastHostRules.AcceptsConfirmations(state.Log.Cib)
                ? "If you have verified that all missing hosts are powered off, see 'ha node confirm-off --help'. " : "")
            + "If the missing hosts are permanently lost, see 'ha cluster recover --help'.";
    }

    /// <summary>Explains that the other hosts use a different node name for this host than it does itself.</summary>
    public static string OtherName(string self, string theirs) =>
        $"This node is named '{self}', but the other nodes know it as '{theirs}'. Set 'name: {self}' in this node's entry in corosync.conf on "
        + "all hosts, run 'corosync-cfgtool -R', then restart ha on the other nodes so that they use the new name.";

    /// <summary>Returns the journal line for the start of an epoch.</summary>
    public static string Started(CibChange.StartEpoch start) =>
        $"The cluster has quorum. Members: {string.Join(", ", start.Members.Select(member => member.Node))}. The coordinator (DC) is {start.Coordinator}.";
}
