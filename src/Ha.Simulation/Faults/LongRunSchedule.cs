using Ha.InformationBase.Model;

namespace Ha.Simulation.Faults;

/// <summary>Generates the faults of a long run: the same kinds as in a short run, but further apart. Incidents of one
/// to four faults occur minutes to hours apart and sometimes overlap. After each incident, a simulated administrator
/// eventually repairs what does not recover by itself.</summary>
public static class LongRunSchedule
{
    // Another kind would change the schedule of every seed, including those that once found a bug.
    private static readonly FaultKind[] s_kinds =
    [
        .. Enum.GetValues<FaultKind>().Except([FaultKind.SwitchPause, FaultKind.DiskHang, FaultKind.WrongPowerStatus])
            .Where(kind => !new Fault(default, kind, 1, 1000, 0).IsRepair),
    ];

    /// <summary>Returns the faults in time order.</summary>
    /// <param name="random">The seed's random stream for this schedule.</param>
    /// <param name="hosts">The number of hosts.</param>
    /// <param name="length">The simulated duration of the run.</param>
    public static ValueList<Fault> Of(Random random, int hosts, TimeSpan length)
    {
        var faults = new List<Fault>();
        for (var at = Gap(random); at < length; at += Gap(random))
        {
            var now = at;
            for (var count = 1 + random.Next(4); count > 0; count--)
            {
                var kind = s_kinds[random.Next(s_kinds.Length)];
                faults.Add(new Fault(
                    now, kind, 1 + random.Next(hosts), FaultSchedule.AmountOf(kind, random), random.Next(1_000_000)));
                now += TimeSpan.FromMilliseconds(random.Next(random.Next(2) == 0 ? 2000 : 60_000));
            }

            AddRepairs(faults, now + TimeSpan.FromSeconds(5 + random.Next(random.Next(4) == 0 ? 1800 : 120)), hosts);
        }

        return faults.OrderBy(fault => fault.At).ToValueList();
    }

    private static TimeSpan Gap(Random random) => random.Next(10) switch
    {
        0 => TimeSpan.FromSeconds(random.Next(120)),
        < 4 => TimeSpan.FromMinutes(2 + random.Next(60)),
        _ => TimeSpan.FromMinutes(30 + random.Next(360)),
    };

    private static void AddRepairs(List<Fault> faults, TimeSpan at, int hosts)
    {
        faults.AddRange(new[] { FaultKind.Unsplit, FaultKind.AgentsWell, FaultKind.FencingWell }
            .Select(kind => new Fault(at, kind, 1, 0, 0)));
        for (var node = 1; node <= hosts; node++)
        {
            faults.Add(new Fault(at, FaultKind.PowerOn, node, 0, 0));
            faults.Add(new Fault(at, FaultKind.DiskSlow, node, Fault.HealthySyncMs, 0));
        }

        // Undo the administrator requests a minute later, when all hosts have booted again.
        faults.Add(new Fault(at + TimeSpan.FromMinutes(1), FaultKind.TakeBack, 1 + (faults.Count % hosts), 0, 0));
    }
}
