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

    public static readonly ConditionKind CheckFails = new(
        "remote-check-failing", Severity.Warning, "A node cannot reach a service, although clients may be served.",
        "Admit the nodes to the service's port, or repair the network of the node that fails.");

    public static readonly ConditionKind AddressConflict = new(
        "address-conflict", Severity.Warning, "Another machine uses a virtual IP.",
        "Find the machine by its MAC address, and remove the address there.");

    public static readonly ConditionKind NoSpareNode = new(
        "no-spare-node", Severity.Warning, "No other node could take over a service.",
        "Repair the standby that the text names.");

    public static readonly ConditionKind NotReady = new(
        "node-not-ready", Severity.Info, "A node could not start a service.",
        "Correct what the text names on that node.");

    public static readonly ConditionKind NodesDiffer = new(
        "nodes-differ", Severity.Info, "A service's files or version differ between nodes.",
        "Deploy the same release on all nodes.");

    public static readonly ConditionKind StateOnOneNode = new(
        "local-state", Severity.Info, "A service keeps data on its node's own disk, which a failover would leave behind.",
        "Put the directory on replicated or shared storage, or [acknowledge it](applications.md#data-that-stays-on-one-node).");

    public static readonly ConditionKind SecondCopy = new(
        "second-copy", Severity.Warning, "A service was started outside the cluster, and that copy still runs.",
        "Find what starts it, and disable that.");

    public static readonly ConditionKind SecondCopyStopped = new(
        "second-copy-stopped", Severity.Info, "The cluster has stopped a copy that was started outside it.",
        "Restart services only through the cluster.");

    public static IEnumerable<Condition> Of(HealthInput input) => !input.View.IsActive ? [] :
    [
        // A service may have several addresses, and an address several services.
        .. Unreached(input.Cib).Concat(NotReachedYet(input.Cib)).Concat(NoLongerChecked(input.Cib))
            .Concat(Unconfirmed(input.Cib)).Concat(Conflicts(input.Cib)).DistinctBy(one => one.Key),
        .. input.Targets.Values.DistinctBy(one => one.Set).SelectMany(one => OfTargets(input.Cib, one)),
        .. Copies(input.Cib),
        .. input.Targets.Values.DistinctBy(one => one.Set).SelectMany(one => LeftBehind(input.Cib, one)),
    ];

    public static IEnumerable<Condition> Unreached(Cib cib) =>
        from endpoint in ServiceEndpoint.AllOf(cib.Configuration).Values
        let result = RemoteChecks.Of(cib, endpoint)
        where result.State == RemoteChecks.Unreachable
        let run = RemoteChecks.RunOf(cib, endpoint)!
        let conflict = ConflictOf(cib, endpoint)
        let text = $"{endpoint.Resource} runs on {run.Node}, but is unreachable {result.Reason}."
        select (conflict is null
            ? Unreachable.Of(
                endpoint.Resource, text,
                $"Check the firewalls and routes for {endpoint.Target}.{AdviceToOmit(endpoint)}")
            : Unreachable.Of(endpoint.Resource, $"{text} {conflict.Text}", conflict.Next) with { Trigger = conflict.Key })
            .CausedBy(ResourceConditions.Down.KeyOf(endpoint.AddressResource));

    private static string AdviceToOmit(ServiceEndpoint endpoint) => endpoint switch
    {
        { IsImplied: false } => " If only clients may connect there, set check.remote = false.",
        { Check.IsHalfOpen: false } => " If the service no longer uses that address, set check.address to the one that it uses.",
        _ => "",
    };

    // A failed check that another node or the service's own node does not confirm.
    private static IEnumerable<Condition> Unconfirmed(Cib cib) =>
        from endpoint in RemoteChecks.HasAnyFailure(cib) ? ServiceEndpoint.AllOf(cib.Configuration).Values : []
        let run = RemoteChecks.RunOf(cib, endpoint)
        where run is not null && RemoteChecks.Of(cib, endpoint).State != RemoteChecks.Unreachable
        from one in RemoteChecks.ResultsOf(cib, endpoint, run)
        where one.Result is { IsFailure: true }
        let why = WhyUnconfirmed(run.Node, one.Node, one.Result, HolderFinding.Of(cib, endpoint, run))
        select CheckFails.Of(
            endpoint.Resource, $"{one.Node} cannot reach {endpoint.Resource} on {run.Node}: {one.Result.Reason}. {why.Text}",
            why.Next).CausedBy(Unreachable.KeyOf(endpoint.Resource)) with { Part = one.Node };

    private static (string Text, string Next) WhyUnconfirmed(
        string holder, string checker, RemoteResult result, HolderFinding? finding)
    {
        const string admit = "Admit the nodes to that port in each firewall, or set check.remote = false.";
        if (result.FailsAlone)
        {
            return ($"Another node's check passed meanwhile, so the fault is probably on {checker}.",
                $"Check the firewall, the MTU and the switch port of {checker}.");
        }

        return finding?.Verdict switch
        {
            HolderFinding.Serves => ("Clients are served, so the service stays.", $"Check the network of {checker}. {admit}"),
            HolderFinding.Filtered =>
                ($"{checker} blocks that port too, and no client has failed, so the service stays.", admit),
            _ => ("It is not known yet whether clients are served.", ""),
        };
    }

    private static IEnumerable<Condition> Conflicts(Cib cib) =>
        from endpoint in ServiceEndpoint.AllOf(cib.Configuration).Values
        let conflict = ConflictOf(cib, endpoint)
        where conflict is not null
        select conflict.CausedBy(Unreachable.KeyOf(endpoint.Resource));

    private static Condition? ConflictOf(Cib cib, ServiceEndpoint endpoint) =>
        HolderFinding.Of(cib, endpoint, RemoteChecks.RunOf(cib, endpoint)) is { Verdict: HolderFinding.Duplicate } found
            ? AddressConflict.Of(
                endpoint.AddressResource,
                $"Another machine, with the MAC address {found.Mac}, also uses the IP address {endpoint.Check.Address}.",
                "Find that machine in your switch's MAC address table, and remove the IP address there.")
            : null;

    // A move or a restart ends an outage only when another node has reached the service.
    private static IEnumerable<Condition> NotReachedYet(Cib cib) =>
        from endpoint in ServiceEndpoint.AllOf(cib.Configuration).Values
        let result = RemoteChecks.Of(cib, endpoint)
        where result.State == RemoteChecks.Pending && (result.Reason.Length > 0
            || cib.Status.Nodes.Any(node => ResourceReadiness.Of(node, endpoint.AddressResource).IsStillUnreachable))
        select Unreachable.Of(
            endpoint.Resource, $"{endpoint.Resource} runs on {RemoteChecks.RunOf(cib, endpoint)!.Node}, but no other node has reached it there yet.",
            $"ha why {endpoint.Resource}").CausedBy(ResourceConditions.Down.KeyOf(endpoint.AddressResource));

    private static IEnumerable<Condition> NoLongerChecked(Cib cib) =>
        from endpoint in ServiceEndpoint.AllOf(cib.Configuration).Values
        let run = RemoteChecks.RunOf(cib, endpoint)
        where run is not null && RemoteChecks.HasLostCheckers(cib, endpoint, run)
            && HolderFinding.Of(cib, endpoint, run) is not { Verdict: HolderFinding.Serves }
        select Unreachable.Of(
            endpoint.Resource,
            $"{endpoint.Resource} runs on {run.Node}, but was unreachable when another node last checked it, and no client has been served since.",
            $"Check the firewalls and routes for {endpoint.Target}, then connect to it from a client.");

    // A node that is offline or drained has a condition of its own, and so does a clone that lacks an instance.
    private static IEnumerable<Condition> OfTargets(Cib cib, FailoverTargets targets)
    {
        static string Next(Obstacle one) => one.NeedsCleanup ? $"ha cleanup {one.Resource}" : $"ha why {one.Resource}";
        var set = targets.Set;
        var causes = set.Needs.Concat(set.Followed).SelectMany(ResourceConditions.KeysOf)
            .Concat(set.Needs.SelectMany(
                id => targets.Holders.Select(node => BalancerConditions.NoServer.KeyOf(id, node))))
            .Concat(set.Needs.Select(id => Unreachable.KeyOf(id)))
            .Concat(set.Needs.SelectMany(id => targets.Obstacles.Select(one => CheckFails.KeyOf(id, one.Node))));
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

    private static IEnumerable<Condition> LeftBehind(Cib cib, FailoverTargets targets) =>
        from one in targets.LeftBehind(cib).DistinctBy(one => one.Resource)
        select StateOnOneNode.Of(
            one.Resource, $"{one.Resource} keeps data in {string.Join(", ", one.Paths)} on {one.Node}, and a failover would leave it behind.",
            $"Put it on replicated or shared storage, or set meta.{LocalState.Accept} = true for {one.Resource} in cluster.conf.");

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
