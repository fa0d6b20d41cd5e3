using Ha.InformationBase.Model;
using Ha.Resources.Fencing;

namespace Ha.Simulation.Rehearsal;

/// <summary>A weak point of a configuration, found by the failure simulation.</summary>
/// <param name="Code">A machine-readable identifier of the kind of weakness.</param>
/// <param name="Subject">The node, resource or fence device concerned.</param>
/// <param name="Text">The description, as a sentence without a final period.</param>
/// <param name="Remedy">The recommended fix.</param>
public sealed record Advice(string Code, string Subject, string Text, string Remedy);

/// <summary>Finds the weak points of a configuration, as a pure function of the configuration and the simulation
/// results.</summary>
public static class RehearsalAdvice
{
    // A stop timeout above this value is reported as a weak point. A hanging stop would then cause more downtime than
    // failure detection and fencing do.
    private static readonly TimeSpan s_longStop = TimeSpan.FromSeconds(60);

    // With a monitor interval above this, users are likely to notice a failure before the cluster does.
    private static readonly TimeSpan s_longInterval = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan s_longDetection = TimeSpan.FromSeconds(20);

    /// <summary>Returns the weak points, most serious first.</summary>
    public static ValueList<Advice> Of(RehearsalSubject subject, ValueList<RehearsalOutcome> outcomes)
    {
        var found = Fencing(subject).Concat(Votes(subject)).Concat(Placement(subject)).Concat(Monitors(subject))
            .Concat(Times(subject)).Concat(NetworkLinks(subject)).ToList();
        found.AddRange(Unexplained(outcomes, found));
        return found.ToValueList();
    }

    private static IEnumerable<Advice> Fencing(RehearsalSubject subject)
    {
        if (!subject.Configuration.IsFencingEnabled)
        {
            yield return new Advice(
                "no-fencing", "the cluster", "Fencing is disabled. An unreachable node is assumed to be down, so resources can run on two nodes and corrupt data",
                "Set fencing-enabled = true and configure a fence device for every node");
            yield break;
        }

        var only = new List<(string Node, string Device)>();
        foreach (var host in subject.Hosts)
        {
            var attempts = FencingDevices.Attempts(subject.Configuration, host);
            if (attempts.IsEmpty)
            {
                yield return new Advice(
                    "no-fencing", host, $"No fence device can fence {host}. If {host} fails, its resources cannot fail over",
                    $"Add a fence device with targets = [{host}]");
            }
            else if (attempts.All(attempt => attempt.Any(RehearsalSubject.IsBmc)))
            {
                var devices = string.Join(", ", attempts.SelectMany(attempt => attempt).Select(device => device.Id)
                    .Distinct(StringComparer.Ordinal));
                yield return new Advice(
                    "fencing-shares-power", host,
                    $"Fencing of {host} depends on a device that shares {host}'s power supply ({devices}). If {host} loses power, fencing fails and its resources cannot fail over",
                    "Add a second fencing level with independent power, such as a switched PDU, or storage or hypervisor fencing");
            }
            else if (attempts.FirstOrDefault(attempt => attempt.Any(device =>
                UsesAddressOf(subject, device, host))) is { IsEmpty: false } own
                && attempts.All(attempt => attempt.Any(device => UsesAddressOf(subject, device, host))))
            {
                yield return new Advice(
                    "fencing-on-target", host, $"The fence device {own[0].Id} connects to {host}'s own address (not to a BMC or PDU), so the device is unreachable when {host} fails",
                    $"Fence {host} through something that stays reachable when {host} fails, such as its BMC (IPMI), a switched PDU or its hypervisor");
            }
            else if (attempts[0].FirstOrDefault(device => attempts.All(attempt =>
                attempt.Contains(device))) is { } single)
            {
                only.Add((host, single.Id));
            }
        }

        foreach (var device in only.GroupBy(pair => pair.Device, pair => pair.Node, StringComparer.Ordinal))
        {
            yield return new Advice(
                "single-fencing-device", device.Key,
                $"The fence device {device.Key} is a single point of failure for fencing {string.Join(", ", device)}. While it is unreachable, the resources of a failed node cannot fail over",
                "In fencing-levels, give each node a second fencing level that uses a different kind of device");
        }
    }

    private static bool UsesAddressOf(RehearsalSubject subject, Primitive device, string host)
    {
        var parameters = FencingDevices.ParametersOf(device);
        var address = parameters.GetValueOrDefault("ip") ?? parameters.GetValueOrDefault("ipaddr");
        return address is not null && subject.Configuration.Nodes.FirstOrDefault(node => node.Name == host)
            is { } node && (node.Addresses.Contains(address) || address == host);
    }

    private static IEnumerable<Advice> Votes(RehearsalSubject subject)
    {
        var total = subject.Votes.Sum();
        foreach (var (host, votes) in subject.Hosts.Zip(subject.Votes))
        {
            if (subject.Hosts.Count > 2 && total - votes < subject.Quorum)
            {
                yield return new Advice(
                    "no-quorum-spare", host, $"{host} has {votes} of {total} votes. If it fails, the other nodes lose quorum and all resources stop",
                    "Give every node one vote");
            }
        }

        if (subject.Hosts.Count == 2 && !IsSet(subject, "wait-for-all", "wait_for_all")
            && IsSet(subject, "two-node", "two_node") && IsDisabled(subject, "wait-for-all", "wait_for_all"))
        {
            yield return new Advice(
                "two-nodes-alone", "the cluster",
                "wait-for-all is disabled in a two-node cluster. A node that boots without a connection to its peer fences the healthy peer",
                "Set quorum { two-node = true, wait-for-all = true }");
        }
        else if (subject.Hosts.Count > 2 && subject.Hosts.Count % 2 == 0
            && subject.Votes.All(votes => votes == subject.Votes[0]))
        {
            yield return new Advice(
                "even-votes", "the cluster", $"A network partition can split the {subject.Hosts.Count} nodes into equal halves. Neither half then has quorum, and all resources stop",
                "Add a node, or give one node an extra vote");
        }

        if (subject.Configuration.NoQuorumPolicy == "ignore")
        {
            yield return new Advice(
                "quorum-ignored", "the cluster", "With no-quorum-policy = ignore, both sides of a network partition keep running resources (split brain)",
                "Set no-quorum-policy = stop");
        }
    }

    private static bool IsSet(RehearsalSubject subject, string name, string other) =>
        BooleanText.IsTrue(subject.Configuration.Quorum.GetValueOrDefault(name)
            ?? subject.Configuration.Quorum.GetValueOrDefault(other));

    private static bool IsDisabled(RehearsalSubject subject, string name, string other) =>
        BooleanText.IsFalse(subject.Configuration.Quorum.GetValueOrDefault(name)
            ?? subject.Configuration.Quorum.GetValueOrDefault(other));

    private static IEnumerable<Advice> Placement(RehearsalSubject subject)
    {
        if (subject.Hosts.Count < 2)
        {
            yield break;
        }

        foreach (var resource in subject.Resources.Where(resource => !resource.IsPromoted))
        {
            var places = subject.Hosts.Where(host => LocationBans.IsAllowed(subject.Configuration, resource.Id, host))
                .ToList();
            if (places.Count == 1)
            {
                yield return new Advice(
                    "single-place", resource.Id, $"{resource.Id} can run only on {places[0]}, so it cannot fail over",
                    "Allow the resource to run on a second node by removing a ban or adding a location constraint");
            }
        }
    }

    private static IEnumerable<Advice> Monitors(RehearsalSubject subject)
    {
        foreach (var resource in subject.Resources.Where(resource => !resource.IsPromoted))
        {
            if (resource.MonitorInterval is not { } interval)
            {
                yield return new Advice(
                    "no-monitor", resource.Id, $"{resource.Id} has no recurring monitor, so its failures are not detected",
                    "Remove enabled = false from the resource's monitor operation");
            }
            else if (interval > s_longInterval)
            {
                yield return new Advice(
                    "rare-monitor", resource.Id, $"{resource.Id} is monitored only every {interval.TotalSeconds:0} s, so a failure can go undetected for that long",
                    "Shorten the resource's monitor interval");
            }
        }
    }

    private static IEnumerable<Advice> Times(RehearsalSubject subject)
    {
        foreach (var resource in subject.Resources.Where(resource => !resource.IsPromoted
            && resource.StopTimeout > s_longStop))
        {
            yield return new Advice(
                "stop-timeout-dominates", resource.Id,
                $"The stop timeout of {resource.Id} is {resource.StopTimeout.TotalSeconds:0} s. If a stop hangs, fencing and failover are delayed by that long",
                "Reduce the stop timeout to 1.5 times the longest time that you have seen the resource take to stop");
        }

        if (subject.DetectionTime > s_longDetection)
        {
            yield return new Advice(
                "late-detection", "the cluster", $"Detecting a node failure takes {subject.DetectionTime.TotalSeconds:0} s, and failover cannot begin before then",
                "Reduce the cluster option lost-after, or the token timeout if the cluster uses corosync");
        }
    }

    private static IEnumerable<Advice> NetworkLinks(RehearsalSubject subject)
    {
        var single = subject.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member
            && node.Addresses.Count == 1)
            .Select(node => node.Name).ToList();
        if (subject.Hosts.Count > 1 && single.Count > 0)
        {
            yield return new Advice(
                "single-link", "the cluster", $"{string.Join(", ", single)} can be reached over only one network, so a switch failure can partition the cluster",
                "Give every node a second address on a separate network");
        }
    }

    // Reports resources that stayed down after a single fault, but only if no other advice was found.
    private static IEnumerable<Advice> Unexplained(ValueList<RehearsalOutcome> outcomes, List<Advice> found)
    {
        if (found.Count > 0)
        {
            yield break;
        }

        foreach (var lost in outcomes
            .Where(outcome => !outcome.IsRecovered && outcome.Schedule.Fault
                is not (RehearsalFault.LoseTwo or RehearsalFault.AgentHangs))
            .SelectMany(outcome => outcome.Outages.Where(outage => !outage.IsRecovered)
                .Select(outage => (outcome.Schedule, outage)))
            .GroupBy(item => item.outage.Resource, StringComparer.Ordinal))
        {
            var (schedule, outage) = lost.First();
            yield return new Advice(
                "not-recovered", lost.Key, $"{lost.Key} stayed down after a single simulated fault ({schedule.Describe()}). Reason: {outage.Why}",
                $"To investigate, replay this simulation with 'ha rehearse FILE --seed {schedule.Seed}', where FILE is the cluster configuration file");
        }
    }
}
