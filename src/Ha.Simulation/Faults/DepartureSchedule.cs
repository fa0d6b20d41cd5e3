using Ha.InformationBase.Model;

namespace Ha.Simulation.Faults;

/// <summary>Programs and hosts that are stopped and started in order, as by people and upgrades: while agents there
/// fail and hang, while hands are off, and while others are lost.</summary>
internal static class DepartureSchedule
{
    // What happens in the middle of it.
    private static readonly FaultKind[] s_others =
    [
        FaultKind.ProgramKill, FaultKind.PowerLoss, FaultKind.Split, FaultKind.EngineCrash, FaultKind.FencingTrouble,
        FaultKind.Move, FaultKind.Drain, FaultKind.ResourceCrash, FaultKind.Cleanup, FaultKind.Leave, FaultKind.Restart,
    ];

    private static readonly FaultKind[] s_repairs =
        [FaultKind.AgentsWell, FaultKind.TakeBack, FaultKind.Unsplit, FaultKind.FencingWell, FaultKind.PowerOn];

    /// <summary>One schedule.</summary>
    /// <param name="random">The seed's stream for it.</param>
    /// <param name="hosts">How many hosts there are.</param>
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
        void Wait(int mostMs) => at += TimeSpan.FromMilliseconds(random.Next(mostMs));
    }
}
