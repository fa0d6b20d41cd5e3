using Ha.Health.Facts;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy;

namespace Ha.Health.Sources;

/// <summary>Services that clients cannot reach, or whose failover would not work.</summary>
internal static class ServiceConditions
{
    public static readonly ConditionKind Unreachable = new(
        "service-unreachable", Severity.Critical, "A service runs, but other nodes cannot reach it at its address.",
        "Check the firewall and the routes of its node.");

    public static readonly ConditionKind NoSpareNode = new(
        "no-spare-node", Severity.Warning, "No other node could take over a service.",
        "Repair the standby that the text names.");

    public static readonly ConditionKind NotReady = new(
        "node-not-ready", Severity.Info, "A node could not start a service.",
        "Correct what the text names on that node.");

    public static readonly ConditionKind NodesDiffer = new(
        "nodes-differ", Severity.Info, "A service's files or version differ between nodes.",
        "Deploy the same release on all nodes.");

    public static readonly ConditionKind SecondCopy = new(
        "second-copy", Severity.Warning, "A service was started outside the cluster, and that copy still runs.",
        "Find what starts it, and disable that.");

    public static readonly ConditionKind SecondCopyStopped = new(
        "second-copy-stopped", Severity.Info, "The cluster has stopped a copy that was started outside it.",
        "Restart services only through the cluster.");

    public static IEnumerable<Condition> Of(HealthInput input) => !input.View.IsActive ? [] :
    [
        .. Unreached(input.Cib),
        .. NotReachedYet(input.Cib),
        .. input.Targets.Values.DistinctBy(one => one.Set).SelectMany(one => OfTargets(input.Cib, one)),
        .. Copies(input.Cib),
    ];

    public static IEnumerable<Condition> Unreached(Cib cib) =>
        from endpoint in ServiceEndpoint.AllOf(cib.Configuration).Values
        let result = RemoteChecks.Of(cib, endpoint)
        where result.State == RemoteChecks.Unreachable
        select Unreachable.Of(
            endpoint.Resource,
            $"{endpoint.Resource} runs on {RemoteChecks.RunOf(cib, endpoint)!.Node}, but is unreachable {result.Reason}.",
            $"Check the firewalls and routes for {endpoint.Target}. If only clients may connect there, set check.remote = false.")
            .CausedBy(ResourceConditions.Down.KeyOf(endpoint.AddressResource));

    // A move or a restart ends an outage only when another node has reached the service.
    private static IEnumerable<Condition> NotReachedYet(Cib cib) =>
        from endpoint in ServiceEndpoint.AllOf(cib.Configuration).Values
        let result = RemoteChecks.Of(cib, endpoint)
        where result.State == RemoteChecks.Pending && (result.Reason.Length > 0
            || cib.Status.Nodes.Any(node => ResourceReadiness.Of(node, endpoint.AddressResource).IsStillUnreachable))
        select Unreachable.Of(
            endpoint.Resource, $"{endpoint.Resource} runs on {RemoteChecks.RunOf(cib, endpoint)!.Node}, but no other node has reached it there yet.",
            $"ha why {endpoint.Resource}").CausedBy(ResourceConditions.Down.KeyOf(endpoint.AddressResource));

    // A node that is offline or drained has a condition of its own, and so does a clone that lacks an instance.
    private static IEnumerable<Condition> OfTargets(Cib cib, FailoverTargets targets)
    {
        static string Next(Obstacle one) => one.NeedsCleanup ? $"ha cleanup {one.Resource}" : $"ha why {one.Resource}";
        var set = targets.Set;
        var causes = set.Needs.Concat(set.Followed).SelectMany(ResourceConditions.KeysOf)
            .Concat(set.Needs.SelectMany(
                id => targets.Holders.Select(node => BalancerConditions.NoServer.KeyOf(id, node))))
            .Concat(set.Needs.Select(id => Unreachable.KeyOf(id)));
        var isAlone = targets is { Set.IsClone: false, Holders: [_], Nodes: [], Obstacles: [_, ..] };
        if (isAlone && targets.Obstacles[0] is var first)
        {
            var subject = set.Members.Any(one => one.Id == first.Resource) ? first.Resource : set.Members[0].Id;
            var advice = first.NeedsCleanup ? " Correct the cause, then clear the failure." : "";
            var text = $"{subject} cannot fail over, because {string.Join(", and ", targets.Obstacles.Take(3).Select(one => one.Text))}.{advice}";
            yield return NoSpareNode.Of(subject, text, Next(first)).CausedBy(causes);
        }

        // A problem that affects the running service is reported as its outage.
        var unready =
            from node in targets.Holders.Union(isAlone ? [] : targets.Obstacles.Select(one => one.Node))
            from member in set.Members
            where !ResourceReadiness.Of(cib.Status.Find(node), member.Id).MustLeave
            select Obstacle.OfReadiness(cib, node, member.Id);
        foreach (var one in unready.OfType<Obstacle>())
        {
            yield return NotReady.Of(one.Resource, $"{one.Text}.", Next(one)).CausedBy(causes) with { Part = one.Node };
        }

        // A node on which the service has failed still differs.
        var compared = targets.Holders.Union(targets.Nodes).Union(targets.Obstacles.Select(one => one.Node));
        foreach (var member in set.Members)
        {
            if (Differences(cib, member.Id, compared) is [_, ..] differences)
            {
                var verb = differences.Exists(one => one.IsCertain) ? "is not" : "may not be";
                var texts = differences.OrderBy(one => !one.IsCertain).Take(3).Select(one => one.Text);
                yield return NodesDiffer.Of(member.Id, $"{member.Id} {verb} the same on all nodes: {string.Join("; ", texts)}.");
            }
        }
    }

    private static List<(string Text, bool IsCertain)> Differences(
        Cib cib, string resource, IEnumerable<string> nodes) =>
    [
        .. from node in nodes.Order(StringComparer.Ordinal)
           from line in ResourceReadiness.Of(cib.Status.Find(node), resource).Digests.Split('\n')
           let parts = line.Split(' ', 2)
           where parts.Length == 2
           group (Node: node, Digest: parts[0]) by parts[1] into ofFile
           let versions = ofFile.Distinct().ToLookup(one => one.Digest, one => one.Node)
           let isNote = versions.Contains(ResourceReadiness.NotCompared)
           where versions.Count > 1 || versions.Contains(ResourceReadiness.Missing) || isNote
           select (isNote ? $"on {CauseText.Join(versions[ResourceReadiness.NotCompared])}, {ofFile.Key}"
               : versions.Contains(ResourceReadiness.Missing)
                   ? $"{ofFile.Key} is missing on {CauseText.Join(versions[ResourceReadiness.Missing])}"
                   : $"{ofFile.Key} differs between {string.Join(" and ", versions.Select(same => string.Join('+', same)))}",
               !isNote),
    ];

    private static IEnumerable<Condition> Copies(Cib cib) =>
        from node in cib.Status.Nodes
        from entry in ResourceReadiness.Report.Of(node) ?? default
        where entry.Value.SecondCopy.Length > 0
        let started = $"{entry.Key} was started on {node.Name} outside the cluster, while it ran on another node."
        select (entry.Value.SecondCopy == ReadinessStates.CopyRunning
            ? SecondCopy.Of(entry.Key, $"{started} That copy still runs, or keeps being started.", $"ha logs {entry.Key} --node {node.Name}")
            : SecondCopyStopped.Of(entry.Key, $"{started} The cluster has stopped that copy.", $"Restart it only with 'ha restart {entry.Key}'."))
            with { Part = node.Name };
}
