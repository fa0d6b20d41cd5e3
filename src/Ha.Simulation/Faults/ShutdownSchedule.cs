using Ha.InformationBase.Model;

namespace Ha.Simulation.Faults;

/// <summary>Builds fault schedules of clean shutdowns and restarts of daemons and hosts, as during administration or
/// upgrades. They overlap with failing or hanging agents, maintenance mode and the loss of other nodes.</summary>
internal static class ShutdownSchedule
{
    // Faults that may be injected while a shutdown is in progress.
    private static readonly FaultKind[] s_others =
    [
        FaultKind.ProgramKill, FaultKind.PowerLoss, FaultKind.Split, FaultKind.EngineCrash, FaultKind.FencingTrouble,
        FaultKind.Move, FaultKind.Drain, FaultKind.ResourceCrash, FaultKind.Cleanup, FaultKind.Leave, FaultKind.Restart,
    ];

    private static readonly FaultKind[] s_repairs =
        [FaultKind.AgentsWell, FaultKind.TakeBack, FaultKind.Unsplit, FaultKind.FencingWell, FaultKind.PowerOn];

    /// <summary>Returns one schedule.</summary>
    /// <param name="random">The seed's random stream for this schedule.</param>
    /// <param name="hosts">The number of hosts.</param>
    public static ValueList<Fault> Of(Random random, int hosts)
    {
        var faults = new List<Fault>();
        var at = TimeSpan.FromSeconds(random.Next(3));
        for (var rounds = 2 + random.Next(5); rounds > 0; rounds--)
        {
            var host = 1 + random.Next(hosts);
            if (random.Next(3) > 0)
            {
                Add(FaultKind.AgentTrouble, host);
            }

            if (random.Next(4) == 0)
            {
                Add(FaultKind.Maintenance, host);
                Wait(1000);
            }

            Add(random.Next(3) == 0 ? FaultKind.Restart : FaultKind.Leave, host);
            if (random.Next(3) == 0)
            {
                Wait(random.Next(2) == 0 ? 300 : 4000);
                Add(s_others[random.Next(s_others.Length)], 1 + random.Next(hosts));
            }

            Wait(random.Next(3) == 0 ? 1500 : 15_000);
            if (random.Next(2) == 0)
            {
                Add(s_repairs[random.Next(s_repairs.Length)], host);
            }
        }

        return faults.ToValueList();

        void Add(FaultKind kind, int host) => faults.Add(
            new Fault(at, kind, host, FaultSchedule.AmountOf(kind, random), random.Next(1_000_000)));
        void Wait(int maxMs) => at += TimeSpan.FromMilliseconds(random.Next(maxMs));
    }
}
