using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Simulation;

/// <summary>The last phase of a simulation run. It injects one more fault into the recovered, idle cluster and checks
/// that the cluster recovers again within a time limit. The seed selects one of the liveness invariants L4, L5 and L7
/// to L10, which <c>InvariantTable</c> lists.</summary>
internal sealed class LivenessCheck(SimulatedCluster cluster, Random random, Func<bool> isServed, Func<bool> isFormed)
{
    private static readonly TimeSpan s_recovery = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_expiry = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_failover = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan s_drain = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_diskBack = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_catchUp = TimeSpan.FromSeconds(25);

    private static readonly string[] s_unique = ["vip", "server", "database", "queue"];

    private int _requests;

    private bool IsBroken => cluster.World.Violation.Length > 0;

    /// <summary>Picks one fault at random, injects it and waits for the recovery.</summary>
    public void Run()
    {
        var hosts = cluster.Hosts.ToList();
        ReleaseBlocked(hosts[0]);
        var coordinator = hosts.FirstOrDefault(host => host.View is { IsCoordinator: true }) ?? hosts[0];
        var other = hosts.FirstOrDefault(host => host != coordinator) ?? coordinator;
        switch (random.Next(6))
        {
            case 0:
                CheckResourceCrash();
                break;
            case 1 when hosts.Count > 1:
                CheckNodeLoss(other, "L5: the resources of a failed node have not failed over");
                break;
            case 2 when hosts.Count > 1:
                CheckNodeLoss(coordinator, "L7: some resources are still down following the failure of the coordinator");
                break;
            case 3 when hosts.Count > 1 && !IsNeededForDatabase(other):
                CheckDrain(other);
                break;
            case 4 when hosts.Count > 2:
                CheckCatchUp(other, coordinator);
                break;
            default:
                CheckFullDisk(other);
                break;
        }
    }

    // A resource whose stop fails again after each fencing is blocked until an administrator intervenes, and so is the
    // recovery of the resources that it depends on.
    private void ReleaseBlocked(SimulatedHost host)
    {
        Plan PlanNow() => PolicyEngine.Plan(host.View!.Cib, host.Seconds);
        if (host.View is { IsActive: true } && PlanNow().Resources.Any(one => one.IsBlocked))
        {
            Propose(new CibChange.Cleanup(null, null, ""));
            ExpectWithin(s_recovery, "L4: a blocked resource is not released by a cleanup", () => isServed()
                && PlanNow() is { IsSettled: true } plan && !plan.Resources.Any(one => one.IsBlocked));
        }
    }

    // With three hosts, the database may be banned from n2 and also kept apart from the "server" resource. Draining n1
    // or n3 then leaves one candidate host, which "server" may occupy, so the database is not guaranteed to run.
    private bool IsNeededForDatabase(SimulatedHost host) => host.Name != "n2"
        && Witnesses.OtherNodes(host.View!.Cib.Configuration).Count == 3 && host.View!.Cib.Configuration.Constraints.Count(constraint => constraint.Id is "not-there" or "never") == 2;

    private void CheckResourceCrash()
    {
        var running = cluster.World.Hosts.SelectMany(host => host.Running.Select(resource => (host, resource)))
            .Where(pair => s_unique.Contains(pair.resource)).ToList();
        if (running.Count > 0)
        {
            var (host, resource) = running[random.Next(running.Count)];
            cluster.Record("", $"{resource} dies on {host.Name}");
            host.Stop(resource);
            // In a single-node cluster, a resource that has reached its migration threshold restarts only after the
            // failure timeout, so allow more time.
            ExpectWithin(cluster.Hosts.Count() > 1 ? s_recovery : s_expiry, "L4: a failed resource is not recovered", isServed);
        }
    }

    // If the surviving nodes have no majority, resources can run only after the lost node is back. The node comes back
    // because its fencing action, a reboot, powers it on. Storage fencing leaves it off, so a host that the constraints
    // cannot do without is powered on here.
    private void CheckNodeLoss(SimulatedHost host, string what)
    {
        if (IsNeededForDatabase(host) && !StorageFencing.DevicesOf(host.View!.Cib.Configuration, host.Name).IsEmpty)
        {
            cluster.Scheduler.After(s_recovery, () => cluster.Boot(host.Name));
        }

        cluster.PowerOff(host.Name);
        ExpectWithin(s_failover, what, isServed);
    }

    private void CheckDrain(SimulatedHost host)
    {
        Propose(new CibChange.SetAttribute(host.Name, AttributeName.Standby, "on", true, ""));
        ExpectWithin(s_drain, "L8: a drained node does not become empty", () =>
            host.Truth.Running.All(resource => resource == "power") && isServed());
    }

    private void CheckFullDisk(SimulatedHost host)
    {
        host.Disk.Failure = "database or disk is full";
        for (var count = 0; count < 10; count++)
        {
            Propose(new CibChange.SetProperty($"full-{count}", "1", ""));
        }

        cluster.Scheduler.RunUntil(() => IsBroken, TimeSpan.FromSeconds(5));
        host.Disk.Failure = "";
        ExpectWithin(s_diskBack, "L10: a node whose disk is writable again has not rejoined", isFormed);
    }

    // The node's daemon is down while changes are committed, and restarts while more changes keep arriving.
    private void CheckCatchUp(SimulatedHost host, SimulatedHost coordinator)
    {
        cluster.KillDaemon(host.Name);
        for (var count = 0; count < 300; count++)
        {
            var number = count;
            cluster.Scheduler.After(TimeSpan.FromMilliseconds(number * 20), () => cluster.Propose(
                coordinator.Name, $"load-{_requests++}", new CibChange.SetProperty($"load-{number % 20}", $"{number}", "")));
        }

        cluster.Scheduler.RunUntil(() => IsBroken, TimeSpan.FromSeconds(3));
        cluster.StartDaemon(host.Name);
        ExpectWithin(s_catchUp, "L9: a node does not catch up under load", isFormed);
    }

    private void Propose(CibChange change) => cluster.Propose(
        cluster.Hosts.First(host => host.View is { IsActive: true }).Name, $"exam-{_requests++}", change);

    private void ExpectWithin(TimeSpan bound, string what, Func<bool> isReached)
    {
        // Let a moment pass first: right after the fault, the condition may still be true from before.
        cluster.Scheduler.RunUntil(() => IsBroken, TimeSpan.FromMilliseconds(10));
        cluster.Evaluated(what);
        if (!IsBroken && !cluster.Scheduler.RunUntil(() => IsBroken || isReached(), bound))
        {
            cluster.Violate($"{what} after {bound.TotalSeconds:0} s: {string.Join("; ", cluster.Hosts.Select(host => $"{host.Name} [{string.Join(',', host.Truth.Running)}]"))}");
        }
    }
}
