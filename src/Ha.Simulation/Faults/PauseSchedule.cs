using Ha.InformationBase.Model;

namespace Ha.Simulation.Faults;

/// <summary>Adds paused hosts, paused switches, hung disks and wrong power statuses to the schedules of some
/// seeds.</summary>
public static class PauseSchedule
{
    // The remainders 3 and 4 were chosen so that no seed that a regression test relies on is affected.
    private const int Period = 15;

    /// <summary>Returns true if the seed's schedule has these faults.</summary>
    public static bool IsPauseSeed(int seed) => seed % Period is 3 or 4;

    /// <summary>Returns true if the seed runs with <see cref="Timings.DefaultDetection"/>. Other seeds detect failures
    /// sooner, so that more happens in a run.</summary>
    public static bool HasDefaultDetection(int seed) => seed % Period == 4;

    /// <summary>Returns the faults with some pauses among them, in time order.</summary>
    internal static ValueList<Fault> AddTo(ValueList<Fault> faults, Random random, int hosts)
    {
        var (all, at) = (faults.ToList(), faults[0].At);
        for (var count = 2 + random.Next(5); count > 0; count--)
        {
            var kind = ((FaultKind[])[FaultKind.HostPause, FaultKind.SwitchPause, FaultKind.DiskHang])[random.Next(3)];
            var length = random.Next(4) switch { 0 => 2000, 1 => 5000, _ => 500 + random.Next(60_000) };

            // Hosts often share their storage.
            var nodes = kind == FaultKind.DiskHang && random.Next(3) == 0
                ? Enumerable.Range(1, hosts) : [1 + random.Next(hosts)];
            all.AddRange(nodes.Select(node => new Fault(at, kind, node, length, 0)));

            // The wrong status outlasts the pause, so it also meets the seed's other faults.
            if (random.Next(2) == 0)
            {
                all.Add(new Fault(at, FaultKind.WrongPowerStatus, all[^1].Node, length + random.Next(60_000), 0));
            }

            at += TimeSpan.FromMilliseconds(random.Next(30_000));
        }

        return all.OrderBy(fault => fault.At).ToValueList();
    }
}
