using Ha.InformationBase.Model;

namespace Ha.Simulation.Faults;

/// <summary>Generates a seed's fault schedule before the run. It uses swarm testing: each seed enables only some kinds
/// of faults, so that common kinds do not mask rare ones.</summary>
public static class FaultSchedule
{
    /// <summary>The lowest seed that gives a "brief" run, whose fault schedule is cut off after 5 to 35 seconds. Most
    /// bugs appear after the first few faults, and many more brief runs fit into the same time. Lower seeds run their
    /// full schedules.</summary>
    public const int FirstBriefSeed = 10_000;

    // Nodes are isolated, boot alone and lose their engine while they wait for fencing that keeps failing.
    private static readonly FaultKind[] s_isolation =
    [
        FaultKind.Split, FaultKind.Split, FaultKind.Unsplit, FaultKind.EngineCrash, FaultKind.PowerLoss,
        FaultKind.PowerOn, FaultKind.ProgramKill, FaultKind.FencingTrouble, FaultKind.FencingTrouble,
        FaultKind.FencingWell, FaultKind.AddProperty, FaultKind.DiskError, FaultKind.ClockJump, FaultKind.Clog,
    ];

    // Nodes stall and miss messages while corosync's membership stays the same. A new epoch then excludes a suspended
    // daemon, which later resumes with stale state.
    private static readonly FaultKind[] s_stalls =
    [
        FaultKind.ProgramPause, FaultKind.ProgramPause, FaultKind.Skip, FaultKind.Skip, FaultKind.AddEverywhere,
        FaultKind.AddEverywhere, FaultKind.Clog, FaultKind.Alter,
    ];

    // Disks lose their contents while other nodes are down.
    private static readonly FaultKind[] s_losses =
    [
        FaultKind.PowerLoss, FaultKind.PowerLoss, FaultKind.PowerOn, FaultKind.BitRot, FaultKind.BitRot,
        FaultKind.AddEverywhere, FaultKind.AddProperty, FaultKind.Split, FaultKind.Unsplit, FaultKind.DiskError,
    ];

    // Clocks jump while resources and nodes fail.
    private static readonly FaultKind[] s_clocks =
    [
        FaultKind.ClockJump, FaultKind.ClockJump, FaultKind.ClockJump, FaultKind.AgentTrouble, FaultKind.AgentTrouble,
        FaultKind.ResourceCrash, FaultKind.ResourceCrash, FaultKind.AgentsWell, FaultKind.ProgramKill,
        FaultKind.PowerLoss, FaultKind.Split, FaultKind.Unsplit,
    ];

    // Administrators intervene while daemons are down.
    private static readonly FaultKind[] s_adminActions =
    [
        FaultKind.ProgramKill, FaultKind.ProgramKill, FaultKind.ProgramKill, FaultKind.Cleanup, FaultKind.Cleanup,
        FaultKind.Cleanup, FaultKind.Cleanup, FaultKind.Move, FaultKind.Drain, FaultKind.FenceNode,
        FaultKind.ResourceCrash, FaultKind.AgentTrouble, FaultKind.AgentsWell,
    ];

    // Nodes are fenced, rejoin, and fail again before they have sent anything.
    private static readonly FaultKind[] s_returns =
    [
        FaultKind.Ambush, FaultKind.Ambush, FaultKind.Ambush, FaultKind.FenceNode, FaultKind.FenceNode,
        FaultKind.PowerLoss, FaultKind.Unsplit, FaultKind.Unsplit, FaultKind.AddEverywhere, FaultKind.DiskSlow,
    ];

    /// <summary>Returns a seed's faults in time order.</summary>
    /// <param name="seed">The seed.</param>
    /// <param name="streams">The seed's random streams.</param>
    /// <param name="hosts">The number of hosts.</param>
    /// <param name="hasStore">True if the configuration has a promotable clone.</param>
    public static ValueList<Fault> Of(int seed, SeedStreams streams, int hosts, bool hasStore)
    {
        // The remainders 7 and 9 were chosen so that no seed that a regression test relies on gets one of the
        // RareSchedules.
        var all = seed % 13 is 7 or 9 && hosts > 1 ? RareSchedules.Of(streams.Of("scripts"), hosts, hasStore)
            : IsShutdownSeed(seed) ? ShutdownSchedule.Of(streams.Of("departures"), hosts)
            : Of(streams.Of("faults"), hosts);
        all = PauseSchedule.IsPauseSeed(seed) ? PauseSchedule.AddTo(all, streams.Of("pauses"), hosts) : all;
        if (seed < FirstBriefSeed)
        {
            return all;
        }

        var end = all[0].At + TimeSpan.FromSeconds(5 + streams.Of("length").Next(30));
        return all.Where(fault => fault.At < end).ToValueList();
    }

    /// <summary>Returns true if the seed's schedule consists of clean shutdowns and restarts.</summary>
    public static bool IsShutdownSeed(int seed) => seed >= FirstBriefSeed && seed % 13 is 1 or 5 or 8;

    private static ValueList<Fault> Of(Random random, int hosts)
    {
        var kinds = Enum.GetValues<FaultKind>().Where(kind => kind is not (FaultKind.TakeBack
            or FaultKind.AmbushResult or FaultKind.AmbushTurn or FaultKind.AmbushFailure or FaultKind.MonitorsSlow
            or FaultKind.StopsFail or FaultKind.SwitchPause or FaultKind.DiskHang or FaultKind.WrongPowerStatus
            or FaultKind.Leave or FaultKind.Restart)).ToList();
        var share = 15 + random.Next(60);
        var chosen = kinds.Where(_ => random.Next(100) < share).ToList();
        chosen.Add(FaultKind.AddProperty);
        chosen.Add(kinds[random.Next(kinds.Count)]);
        if (random.Next(2) == 0)
        {
            chosen.AddRange([FaultKind.PowerLoss, FaultKind.Split, FaultKind.Unsplit, FaultKind.ProgramKill]);
        }

        var pattern = random.Next(20);
        if (pattern < 10 && (hosts > 1 || pattern == 4))
        {
            return pattern switch
            {
                0 or 1 => Races(random, hosts),
                2 when hosts > 2 => OneOf(random, hosts, s_stalls),
                3 when hosts > 2 => OneOf(random, hosts, s_losses),
                4 => OneOf(random, hosts, s_clocks),
                5 => OneOf(random, hosts, s_adminActions),
                6 => OneOf(random, hosts, s_returns),
                7 when hosts > 2 => FaultScripts.StaleMinority(random, hosts),
                8 when hosts > 2 => FaultScripts.Stall(random, hosts),
                _ => OneOf(random, hosts, s_isolation),
            };
        }

        var length = TimeSpan.FromSeconds(10 + random.Next(110));
        var faults = new List<Fault>();
        var at = TimeSpan.Zero;
        while (at < length && faults.Count < 60)
        {
            // Half of the gaps are so short that a fault hits while the cluster is still reacting to the previous one.
            at += TimeSpan.FromMilliseconds(random.Next(2) == 0 ? random.Next(500) : random.Next(12_000));
            var kind = chosen[random.Next(chosen.Count)];
            faults.Add(new Fault(at, kind, 1 + random.Next(hosts), AmountOf(kind, random), random.Next(1_000_000)));
            if (kind == FaultKind.Split && random.Next(2) == 0)
            {
                // A partition does the most harm while changes are in flight, so submit some just before it.
                faults.Insert(faults.Count - 1, new Fault(
                    at - TimeSpan.FromMicroseconds(random.Next(8000)), FaultKind.AddEverywhere, 1, random.Next(4),
                    random.Next(1_000_000)));
            }
        }

        return faults.OrderBy(fault => fault.At).ToValueList();
    }

    // The network splits during a burst of changes and heals just after the other side has formed an epoch. This is
    // when logs diverge.
    private static ValueList<Fault> Races(Random random, int hosts)
    {
        var faults = new List<Fault>();
        var at = TimeSpan.FromSeconds(random.Next(5));
        if (random.Next(2) == 0)
        {
            Add(FaultKind.FencingTrouble, 0);
        }

        for (var count = 3 + random.Next(6); count > 0; count--)
        {
            at += TimeSpan.FromMilliseconds(random.Next(random.Next(2) == 0 ? 1500 : 12_000));
            if (random.Next(2) == 0)
            {
                // Submit all changes on the node that is about to be isolated, so that the other nodes end up with a
                // shorter log.
                var node = random.Next(2) == 0 ? 1 : 1 + random.Next(hosts);
                faults.Add(new Fault(at, FaultKind.AddProperty, node, 10 + random.Next(50), 0));
                at += TimeSpan.FromMicroseconds(random.Next(10_000));
                faults.Add(new Fault(at, FaultKind.Split, node, 1, 0));
            }
            else
            {
                Add(FaultKind.AddEverywhere, 1 + random.Next(random.Next(2) == 0 ? 6 : 40));
                at += TimeSpan.FromMicroseconds(random.Next(25_000));
                var kind = random.Next(6) switch
                {
                    0 => FaultKind.PowerLoss,
                    1 => FaultKind.OneWayCut,
                    _ => FaultKind.Split,
                };
                Add(kind, kind == FaultKind.Split ? 0 : 1000 + random.Next(8000));
            }

            at += TimeSpan.FromMilliseconds(900 + random.Next(5000));
            Add(random.Next(4) == 0 ? FaultKind.Split : FaultKind.Unsplit, 0);
        }

        return faults.ToValueList();

        void Add(FaultKind kind, int amount) =>
            faults.Add(new Fault(at, kind, 1 + random.Next(hosts), amount, random.Next(1_000_000)));
    }

    private static ValueList<Fault> OneOf(Random random, int hosts, FaultKind[] kinds)
    {
        var faults = new List<Fault>();
        var at = TimeSpan.Zero;
        for (var count = 10 + random.Next(20); count > 0; count--)
        {
            var kind = kinds[random.Next(kinds.Length)];
            faults.Add(new Fault(at, kind, 1 + random.Next(hosts), AmountOf(kind, random), random.Next(1_000_000)));
            at += TimeSpan.FromMilliseconds(random.Next(random.Next(3) == 0 ? 500 : 9000));
        }

        return faults.ToValueList();
    }

    internal static int AmountOf(FaultKind kind, Random random) => kind switch
    {
        FaultKind.PowerLoss => random.Next(2) == 0 ? 0 : 1000 + random.Next(40_000),
        FaultKind.ProgramKill => 100 + random.Next(random.Next(3) == 0 ? 40_000 : 3000),
        FaultKind.Ambush => random.Next(20_000),
        FaultKind.ProgramPause or FaultKind.HostPause => 50 + random.Next(random.Next(2) == 0 ? 3000 : 30_000),
        FaultKind.ClockJump => random.Next(-1, 2) * (random.Next(2) == 0 ? 1 + random.Next(100) : 40_000_000),
        FaultKind.OneWayCut => 500 + random.Next(15_000),
        FaultKind.EngineCrash => 200 + random.Next(random.Next(2) == 0 ? 3000 : 30_000),
        FaultKind.Clog => 100 + random.Next(random.Next(6) == 0 ? 60_000 : 8000),
        FaultKind.AddEverywhere => 1 + random.Next(4),
        FaultKind.DiskFull => 100 + random.Next(30_000),
        FaultKind.Leave => random.Next(2) == 0 ? 0 : 500 + random.Next(30_000),
        FaultKind.Restart => 200 + random.Next(random.Next(4) == 0 ? 20_000 : 3000),
        FaultKind.DiskSlow => 10 + random.Next(random.Next(3) == 0 ? 3000 : 200),
        _ => 0,
    };
}
