using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using static Ha.Cli.Commands.Takeover.TakeoverFinding;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Compares what Pacemaker and HaCluster do when hosts fail. Pacemaker takes its quorum from corosync, whereas
/// HaCluster also counts votes itself. Pure functions.</summary>
internal static class FailoverChecks
{
    private const string ThirdNode = "add a third node to the cluster";

    /// <summary>Returns the failures after which HaCluster would not manage the resources.</summary>
    /// <param name="configuration">The imported configuration, without maintenance mode and other state.</param>
    /// <param name="quorum">corosync's running configuration.</param>
    /// <param name="now">Unix time in seconds.</param>
    public static IReadOnlyList<TakeoverFinding> OfQuorum(Configuration configuration, CorosyncQuorum quorum, long now)
    {
        var names = quorum.Nodes.Select(node => node.Name).ToList();
        if (names.Count < 2)
        {
            return [];
        }

        var forecast = new LossForecast(configuration, quorum.Nodes, now);
        var ignoresQuorum = configuration.NoQuorumPolicy == "ignore";
        Loss Judge(ValueList<string> lost)
        {
            var isQuorate = quorum.IsQuorateWithout(lost);
            return new Loss(lost, isQuorate, isQuorate || ignoresQuorum, forecast.After(lost, isQuorate));
        }

        var single = names.Select(name => Judge([name])).Where(one => one.Ours != LossOutcome.Continues).ToList();
        var findings = single.GroupBy(one => (one.DoesPacemakerContinue, one.Ours))
            .Select(same => OfOneHost(same.First(), string.Join(" or ", same.Select(one => one.Lost[0])))).ToList();
        if (findings.TrueForAll(one => one.Kind == DifferenceKind))
        {
            findings.AddRange(Series(names)
                .Select(series => series.Select(Judge).FirstOrDefault(one => one.Ours != LossOutcome.Continues))
                .OfType<Loss>().Where(one => one is { DoesPacemakerContinue: true, Lost.Count: > 1 })
                .OrderByDescending(one => one.IsQuorate).ThenBy(one => one.Lost.Count).Take(1).Select(OfSeveralHosts));
        }

        if (quorum.Nodes.Any(node => node.Votes != 1))
        {
            findings.Add(Difference("HaCluster gives each node one vote, whatever its quorum_votes in corosync.conf, and needs corosync's quorum as well as its own"));
        }

        return findings;
    }

    /// <summary>Compares where the two schedulers would run the resources after a node has failed.</summary>
    /// <param name="node">The node.</param>
    /// <param name="theirs">Pacemaker's placement, as <see cref="PacemakerTools.PlacedIn"/> returns it.</param>
    /// <param name="ours">HaCluster's placement.</param>
    public static IEnumerable<TakeoverFinding> OfPlacement(
        string node, IReadOnlyList<Placed> theirs, IReadOnlyList<Placed> ours)
    {
        static string Only(IEnumerable<Placed> one, IEnumerable<Placed> other) =>
            string.Join(", ", one.Except(other).Select(placed => placed.ToString()).DefaultIfEmpty("it stopped"));
        static int Count(IEnumerable<Placed> all, Placed like) => all.Count(one =>
            one.Resource == like.Resource && !one.HasFailed && (one.IsPromoted || !like.IsPromoted));

        if (theirs.SequenceEqual(ours))
        {
            return [];
        }

        var text = $"If {node} fails, Pacemaker would have {Only(theirs, ours)}, and HaCluster {Only(ours, theirs)}";
        return theirs.Any(one => Count(ours, one) < Count(theirs, one))
            ? [Required(text, "change the resource's constraints in Pacemaker until both would run it")]
            : [Difference(text)];
    }

    // Without a fence device there is no failover, whatever Pacemaker would do.
    private static TakeoverFinding OfOneHost(Loss loss, string hosts)
    {
        if (loss.Ours == LossOutcome.NoFenceDevice)
        {
            return Required($"If {hosts} fails, no resource would fail over, because {Reason(loss)}", Fix(loss));
        }

        return loss.DoesPacemakerContinue
            ? Required($"If {hosts} fails, Pacemaker continues, but HaCluster would not fail over and may stop healthy resources, because {Reason(loss)}", Fix(loss))
            : Difference($"If {hosts} fails, the other nodes have no quorum, and its resources fail over neither with Pacemaker nor with HaCluster");
    }

    // Many clusters have no-quorum-policy = ignore only because a guide for two nodes had it. The options that keep
    // corosync's quorum were chosen to survive these failures.
    private static TakeoverFinding OfSeveralHosts(Loss loss)
    {
        var text = $"If {string.Join(" and ", loss.Lost)} fail one after another, Pacemaker continues, but HaCluster would not fail over, because {Reason(loss)}";
        return loss.IsQuorate ? Required(text, Fix(loss)) : Difference(text);
    }

    private static string Reason(Loss loss) => loss.Ours switch
    {
        LossOutcome.EngineWithoutQuorum =>
            "corosync would have no quorum. With no-quorum-policy = ignore, HaCluster then keeps resources running, but starts none",
        LossOutcome.Minority =>
            "fewer than half of the nodes would remain. HaCluster's quorum does not follow last_man_standing, quorum_votes or a quorum device",
        LossOutcome.HalfWithoutFencing =>
            "half of the nodes have quorum only after they have fenced the other half, and fencing is disabled. "
                + "Only a pair without a file system on a shared disk can continue without fencing",
        _ => "no remaining node has a fence device that it may use for the failed node",
    };

    private static string Fix(Loss loss) => loss.Ours switch
    {
        LossOutcome.EngineWithoutQuorum =>
            $"in corosync.conf, give each node one vote and remove expected_votes. With two nodes, also set 'two_node: 1' in place of auto_tie_breaker, or {ThirdNode}",
        LossOutcome.Minority =>
            "to accept that, remove the setting from corosync.conf. For a quorum device, 'algorithm: ffsplit' with one vote is enough",
        LossOutcome.HalfWithoutFencing => loss.Lost.Count == 1
            ? $"set up fencing in Pacemaker first, or {ThirdNode}" : "set up fencing in Pacemaker first, or add a node",
        _ => "add a fence device for that node, and check that no location constraint bans the device from the other nodes",
    };

    // Returns orders in which all hosts but one can fail, each as its growing list of failed hosts. Every host is the
    // first in two of them. The order of the others matters only to a tie breaker and to unequal votes.
    private static IEnumerable<IEnumerable<ValueList<string>>> Series(List<string> names) =>
        from first in names
        from others in new[] { names, Enumerable.Reverse(names) }
        let order = others.Where(name => name != first).Prepend(first).ToList()
        select Enumerable.Range(1, names.Count - 1).Select(count => order.Take(count).ToValueList());

    private sealed record Loss(ValueList<string> Lost, bool IsQuorate, bool DoesPacemakerContinue, LossOutcome Ours);
}
