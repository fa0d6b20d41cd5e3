using Ha.InformationBase.Model;

namespace Ha.Simulation.Faults;

/// <summary>Builds fault schedules that aim at races which random faults rarely hit. The number of repetitions, the
/// timing and the affected nodes are random.</summary>
internal sealed class RareSchedules
{
    private readonly List<Fault> _faults = [];
    private readonly Random _random;
    private readonly int _hosts;
    private TimeSpan _at;

    private RareSchedules(Random random, int hosts)
    {
        (_random, _hosts) = (random, hosts);
        _at = TimeSpan.FromSeconds(random.Next(3));
    }

    /// <summary>Returns one schedule.</summary>
    /// <param name="random">The seed's random stream for this schedule.</param>
    /// <param name="hosts">The number of hosts; at least two.</param>
    /// <param name="hasStore">True if the configuration has a promotable clone.</param>
    public static ValueList<Fault> Of(Random random, int hosts, bool hasStore)
    {
        var all = new RareSchedules(random, hosts);
        var choice = random.Next(6);
        if (hasStore && choice < 5)
        {
            all.Add(FaultKind.MonitorsSlow, 1, 4000 + random.Next(5000));
            Repeat(5 + random.Next(5), all.Promote);
        }
        else if (hosts == 2 && choice is 0 or 1 or 4)
        {
            Repeat(1 + random.Next(3), all.FailOnRejoin);
        }
        else if (hosts == 2 && choice is 2 or 3)
        {
            Repeat(1 + random.Next(2), all.PartitionWithoutFencing);
        }
        else if (choice is 1 or 3)
        {
            Repeat(3 + random.Next(4), all.CleanUpBeforeFencing);
        }
        else
        {
            Repeat(2 + random.Next(5), all.LoseResults);
        }

        return all._faults.ToValueList();
    }

    private static void Repeat(int count, Action round)
    {
        for (; count > 0; count--)
        {
            round();
        }
    }

    // Moves the promoted role while monitors are slow, and ends the epoch while the promotion waits for a monitor.
    private void Promote()
    {
        Add(FaultKind.AmbushTurn, 1, _random.Next(500));
        _faults.Add(new Fault(
            _at, FaultKind.Move, RandomNode(), 0, FaultInjector.SaltOf(_random, "store-clone")));
        Wait(3000, 9000);
    }

    // A node is fenced, reboots, and fails again just as it rejoins, before it has sent anything.
    private void FailOnRejoin()
    {
        Add(FaultKind.Ambush, RandomNode(), _random.Next(_random.Next(3) == 0 ? 20_000 : 3000));
        Add(FaultKind.PowerLoss, RandomNode(), 0);
        Wait(15_000, 30_000);
        Add(FaultKind.Unsplit, 1, 0);
        Wait(500, 5000);
    }

    // Two nodes are partitioned and no fence device works. Then an engine crashes, so it no longer remembers having
    // seen its peer (corosync's wait_for_all).
    private void PartitionWithoutFencing()
    {
        Add(FaultKind.FencingTrouble, 1, 100 + _random.Next(3000));
        Add(FaultKind.Split, RandomNode(), 1);
        Wait(2000, 9000);
        Add(FaultKind.EngineCrash, RandomNode(), 200 + _random.Next(3000));
        Wait(1000, 9000);
        Add(FaultKind.EngineCrash, RandomNode(), 200 + _random.Next(3000));
        Wait(6000, 15_000);
        Add(_random.Next(2) == 0 ? FaultKind.FencingWell : FaultKind.Unsplit, 1, 0);
        Wait(1000, 9000);
    }

    // Operation results are lost, and no later event would cause them to be sent again.
    private void LoseResults()
    {
        FaultKind[] kinds = [FaultKind.ResourceCrash, FaultKind.Move, FaultKind.TargetRole, FaultKind.Drain];
        Add(FaultKind.AmbushResult, 1, 0);
        Add(kinds[_random.Next(kinds.Length)], RandomNode(), 0);
        Wait(500, 9000);
    }

    // A stop fails, and an administrator clears the failure just before the node is fenced for it.
    private void CleanUpBeforeFencing()
    {
        Add(FaultKind.StopsFail, 1, 0);
        Add(FaultKind.AmbushFailure, RandomNode(), _random.Next(3000));
        Add(FaultKind.Move, RandomNode(), 0);
        Wait(500, 4000);
        Add(FaultKind.AgentsWell, 1, 0);
        Wait(500, 12_000);
    }

    private int RandomNode() => 1 + _random.Next(_hosts);

    private void Wait(int minMs, int maxMs) => _at += TimeSpan.FromMilliseconds(_random.Next(minMs, maxMs));

    private void Add(FaultKind kind, int node, int amount) =>
        _faults.Add(new Fault(_at, kind, node, amount, _random.Next(1_000_000)));
}
