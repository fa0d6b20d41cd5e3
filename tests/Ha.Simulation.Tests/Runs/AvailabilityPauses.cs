using Ha.Actors.Replication;

namespace Ha.Simulation.Tests.Runs;

// The incidents in which a host, the switch or a disk stalls and then continues.
public sealed partial class AvailabilityRun
{
    private static readonly Incident[] s_pauseIncidents =
        [Incident.HostPauses, Incident.SwitchPauses, Incident.SwitchReboots, Incident.DiskHangs, Incident.AllDisksHang];

    // As long as the snapshot of a virtual machine takes, or the failover of a switch.
    private static readonly List<TimeSpan> s_ordinaryPauses = [TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(5)];

    // Covers the interval and the timeout of an idle node's test write.
    private static readonly TimeSpan s_hangNoticeTime = TimeSpan.FromSeconds(45);

    private TimeSpan RunPause(SimulatedHost host) =>
        RunIncident(s_pauseIncidents[_random.Next(s_pauseIncidents.Length)], host);

    // The default detection time of 8 s must tolerate 5 s. The rest is for the heartbeats before and after a pause.
    private bool IsTolerated(TimeSpan pause) => pause <= _timings.Detection * 0.625;

    private void PauseHost(SimulatedHost host, TimeSpan length)
    {
        // With corosync, a longer pause in a pair starts a fence race, which the paused node can still win.
        var mayFencePeer = _hosts.Count == 2 && !Cluster.Knobs.IsEmbedded;
        _witness.Allow(IsTolerated(length) ? [] : mayFencePeer ? _hosts : [host.Name], mayFencePeer ? 2 : 1);
        Cluster.Pause(host.Name, length, withEngine: true);
        Settle(length);
    }

    // Without quorum, nodes wait for the switch. Two nodes fence each other instead, and watchdogs cannot wait.
    private void PauseSwitch(TimeSpan length)
    {
        if (!IsTolerated(length) && (_hosts.Count == 2 || UsesWatchdogFencing))
        {
            return;
        }

        Cluster.Record("", $"the switch pauses for {length.TotalSeconds:0.#} s");
        Cluster.Network.Split([.. Enumerable.Range(0, _hosts.Count)]);
        Wait(length);
        Isolate(null);
        Settle(TimeSpan.Zero);
    }

    // Waits for any reaction to a pause, and for the recovery from it.
    private void Settle(TimeSpan restOfPause)
    {
        Wait(restOfPause + (_timings.Detection * 2));
        Recover(TimeSpan.Zero);
    }

    private void HangDisk(SimulatedHost host)
    {
        _witness.Allow([host.Name], fencings: 0);
        var boots = host.Truth.Boots;
        Cluster.Record(host.Name, "disk hangs");
        host.Disk.Hang();
        Expect("R1: a hung disk is not reported", s_hangNoticeTime, () =>
            Cluster.Hosts.All(other => other.View?.Unwritable.Contains(host.Name) is true));
        Expect(
            "L5: the resources of a node with a hung disk do not move", DiskFailureRules.HandoverDelay + FailoverTime,
            () => host.Truth.Running.Count == 0 && IsServed());
        Wait(FailoverTime);
        host.Disk.EndHang();
        if (host.Truth.Boots > boots || !host.Truth.IsPowered)
        {
            Cluster.Violate($"S40: {host.Name} is reset because its disk hangs");
        }
    }

    // With watchdog fencing, nodes without an epoch must stop their resources.
    private void HangAllDisks()
    {
        _witness.Allow([], fencings: 0, mayStopEverywhere: UsesWatchdogFencing);
        Cluster.Record("", "all disks hang");
        Cluster.Hosts.ToList().ForEach(host => host.Disk.Hang());
        Wait(s_hangNoticeTime + Timings.Between(_random, 1, 60));
        Cluster.Hosts.ToList().ForEach(host => host.Disk.EndHang());
    }
}
