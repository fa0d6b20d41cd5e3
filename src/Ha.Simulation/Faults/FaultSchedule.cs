using Ha.InformationBase.Model;

namespace Ha.Simulation.Faults;

/// <summary>The faults of a seed, made before the run: a swarm, in which each seed has only some kinds of faults, so
/// that
/// rare ones are not drowned by common ones.</summary>
public static class FaultSchedule
{
    /// <summary>From this seed on faults end early, so that many more clusters fit into the same time: what goes wrong
    /// mostly does so after the first few. None of the seeds before it changes.</summary>
    public const int FirstBriefSeed = 10_000;

    // Nodes that are cut off, boot alone and lose their engine while they wait for fencing that does not succeed.
    private static readonly FaultKind[] s_lonely =
    [
        FaultKind.Split, FaultKind.Split, FaultKind.Unsplit, FaultKind.EngineCrash, FaultKind.PowerLoss,
        FaultKind.PowerOn, FaultKind.ProgramKill, FaultKind.FencingTrouble, FaultKind.FencingTrouble,
        FaultKind.FencingWell, FaultKind.AddProperty, FaultKind.DiskError, FaultKind.ClockJump, FaultKind.Clog,
    ];

    // Epochs that form anew under the same ring, without one that stands still and goes on by what it knew.
    private static readonly FaultKind[] s_stalls =
    [
        FaultKind.ProgramPause, FaultKind.ProgramPause, FaultKind.Skip, FaultKind.Skip, FaultKind.AddEverywhere,
        FaultKind.AddEverywhere, FaultKind.Clog, FaultKind.Alter,
    ];

    // Disks that lose everything while others are away.
    private static readonly FaultKind[] s_losses =
    [
        FaultKind.PowerLoss, FaultKind.PowerLoss, FaultKind.PowerOn, FaultKind.BitRot, FaultKind.BitRot,
        FaultKind.AddEverywhere, FaultKind.AddProperty, FaultKind.Split, FaultKind.Unsplit, FaultKind.DiskError,
    ];

    // Clocks that are wrong while something fails.
    private static readonly FaultKind[] s_clocks =
    [
        FaultKind.ClockJump, FaultKind.ClockJump, FaultKind.ClockJump, FaultKind.AgentTrouble, FaultKind.AgentTrouble,
        FaultKind.ResourceCrash, FaultKind.ResourceCrash, FaultKind.AgentsWell, FaultKind.ProgramKill,
        FaultKind.PowerLoss, FaultKind.Split, FaultKind.Unsplit,
    ];

    // Persons who put things right while programs are away.
    private static readonly FaultKind[] s_hands =
    [
        FaultKind.ProgramKill, FaultKind.ProgramKill, FaultKind.ProgramKill, FaultKind.Cleanup, FaultKind.Cleanup,
        FaultKind.Cleanup, FaultKind.Cleanup, FaultKind.Move, FaultKind.Drain, FaultKind.FenceNode,
        FaultKind.ResourceCrash, FaultKind.AgentTrouble, FaultKind.AgentsWell,
    ];

    // Nodes that are fenced, come back, and are lost again before they have spoken.
    private static readonly FaultKind[] s_returns =
    [
        FaultKind.Ambush, FaultKind.Ambush, FaultKind.Ambush, FaultKind.FenceNode, FaultKind.FenceNode,
        FaultKind.PowerLoss, FaultKind.Unsplit, FaultKind.Unsplit, FaultKind.AddEverywhere, FaultKind.DiskSlow,
    ];

    /// <summary>The faults of a seed in the order of their times.</summary>
    /// <param name="seed">The seed.</param>
    /// <param name="streams">Its random numbers.</param>
    /// <param name="hosts">How many hosts there are.</param>
    /// <param name="hasStore">There is something to be promoted.</param>
    public static ValueList<Fault> Of(int seed, SeedStreams streams, int hosts, bool hasStore)
    {
        // None of the seeds that are pinned is one of those with schedules of their own.
        var all = seed % 13 is 7 or 9 && hosts > 1 ? Coincidences.Of(streams.Of("scripts"), hosts, hasStore)
            : IsOfDepartures(seed) ? DepartureSchedule.Of(streams.Of("departures"), hosts)
            : Of(streams.Of("faults"), hosts);
        if (seed < FirstBriefSeed)
        {
            return all;
        }

        var end = all[0].At + TimeSpan.FromSeconds(5 + streams.Of("length").Next(30));
        return all.Where(fault => fault.At < end).ToValueList();
    }

    /// <summary>True for seeds in which programs are stopped and started in order.</summary>
    public static bool IsOfDepartures(int seed) => seed >= FirstBriefSeed && seed % 13 is 1 or 5 or 8;

    private static ValueList<Fault> Of(Random random, int hosts)
    {
        var kinds = Enum.GetValues<FaultKind>().Where(kind => kind is not (FaultKind.TakeBack
            or FaultKind.AmbushResult or FaultKind.AmbushTurn or FaultKind.AmbushFailure or FaultKind.MonitorsSlow
            or FaultKind.StopsFail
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
                5 => OneOf(random, hosts, s_hands),
                6 => OneOf(random, hosts, s_returns),
                7 when hosts > 2 => FaultScripts.Relay(random, hosts),
                8 when hosts > 2 => FaultScripts.Stall(random, hosts),
                _ => OneOf(random, hosts, s_lonely),
            };
        }

        var length = TimeSpan.FromSeconds(10 + random.Next(110));
        var faults = new List<Fault>();
        var at = TimeSpan.Zero;
        while (at < length && faults.Count < 60)
        {
            // Half of the gaps are so short that one fault falls into what the one before set going.
            at += TimeSpan.FromMilliseconds(random.Next(2) == 0 ? random.Next(500) : random.Next(12_000));
            var kind = chosen[random.Next(chosen.Count)];
            faults.Add(new Fault(at, kind, 1 + random.Next(hosts), AmountOf(kind, random), random.Next(1_000_000)));
            if (kind == FaultKind.Split && random.Next(2) == 0)
            {
                // A split is worst in the middle of something.
                faults.Insert(faults.Count - 1, new Fault(
                    at - TimeSpan.FromMicroseconds(random.Next(8000)), FaultKind.AddEverywhere, 1, random.Next(4),
                    random.Next(1_000_000)));
            }
        }

        return faults.OrderBy(fault => fault.At).ToValueList();
    }

    // Views that break in the middle of many changes and heal when the other side has just formed: where logs part.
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
                // All of it is asked for where it is lost: the others have little to do, and a shorter log.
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
