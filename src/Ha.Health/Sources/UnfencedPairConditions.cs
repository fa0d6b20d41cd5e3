using Ha.Actors.Replication;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Health.Sources;

/// <summary>What follows when a node of a pair has continued without fencing.</summary>
internal static class UnfencedPairConditions
{
    public static readonly ConditionKind RanTwice = new(
        "ran-twice", Severity.Warning, "Resources ran on both nodes during a split. It is shown for ten minutes.",
        "Check the data of those resources, and find out why the nodes lost contact.");

    private const int ShownSeconds = 600;

    // Each node that was alone reports. Nothing ran twice before the later of them continued.
    public static IEnumerable<Condition> Of(HealthInput input) =>
        from report in input.Cib.Status.Nodes.Select(AttributeKeys.DoubleRun.Of).OfType<DoubleRun>()
            .OrderByDescending(one => one.Since).Take(1)
        where input.Now - report.Until < ShownSeconds
        select RanTwice.Of(
            "",
            $"{CauseText.Join(report.Resources)} ran on both nodes during a split of about {Length(report.Until - report.Since)}, because there is no fencing.",
            "The cluster keeps one copy. Check the data that clients may have written to the other, and the network between the nodes.");

    /// <summary>Returns the description of a peer that this node only assumes to be off.</summary>
    public static Condition Assumed(ConditionKind kind, ReplicaView view, string peer)
    {
        var hasDatabase = view.Cib.Configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Any(one => one.Agent is { Class: "ha", Type: var type } && UnfencedPair.DatabaseTypes.Contains(type));
        var effect = $"Until it returns, configuration changes are refused{(hasDatabase ? ", and no database is promoted" : "")}.";
        if (view.Hosts.Contains(peer))
        {
            return kind.Of(peer, $"{peer} is up, but its ha daemon has not joined. {effect}", $"Run 'systemctl start ha' on {peer}.");
        }

        if (AttributeKeys.HeldByPeer.WordsOf(view.Cib.Status.Find(view.Self)) is [_, ..] held)
        {
            return kind.Of(
                peer, $"{peer} is unreachable, but answers for {CauseText.Join(held)}, so this node leaves that to it. {effect}",
                $"Repair the cluster's link between the nodes. Run 'ha status' on {peer} to see whether it serves.");
        }

        return kind.Of(
            peer, $"{peer} is unreachable, and may still be running resources. {effect}",
            $"Power on {peer}, or repair its network. If you have verified that it is powered off, run 'ha node confirm-off {peer}'.");
    }

    private static string Length(long seconds) => seconds < 120 ? $"{Math.Max(seconds, 1)} s" : $"{seconds / 60} minutes";
}
