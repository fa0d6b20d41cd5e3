using Ha.Actors.Fencing;
using Ha.Actors.Replication;
using Ha.Engine.Views;
using Ha.InformationBase.Model;
using Ha.Simulation.Engine;

namespace Ha.Simulation.Tests.Runs;

// The incidents of an availability run. Each states what it may affect, and ends its own fault.
public sealed partial class AvailabilityRun
{
    private const int AnyNumber = int.MaxValue;

    // Covers the longest pause between two rounds of fencing.
    private static readonly TimeSpan s_fencingRetry = TimeSpan.FromSeconds(120);

    private TimeSpan Exclusion => FlapRules.FirstExclusion(_timings.Detection, _hosts.Count);

    // Returns the time that the recovery may take in addition to the usual one.
    private TimeSpan RunIncident(SimulatedHost host)
    {
        // Two nodes cannot determine which of them has a network fault, so neither is known to be the healthy one.
        var hasMajority = _hosts.Count > 2;
        switch (_random.Next(14))
        {
            case 0 or 1 when hasMajority:
                Lose(host, () => Isolate(host));
                break;
            case 0 or 1:
                MeasureSlowDevice(host);
                SplitPair(host);
                break;
            case 2 when hasMajority:
                return Flap(host);
            case 3 when hasMajority && Cluster.Network is EmbeddedNetwork network:
                return DropLargeMessages(host, network);
            case 4 when hasMajority:
                RollBackDisk(host);
                break;
            case 5 when hasMajority:
                LoseMajority();
                break;
            case <= 6:
                Lose(host, () => Cluster.PowerOff(host.Name));
                break;
            case 7:
                LoseWithoutFenceDevice(host);
                break;
            case 8:
                CrashResource(host);
                break;
            case 9:
                Cluster.KillDaemon(host.Name);
                Wait(TimeSpan.FromSeconds(2));
                Cluster.StartDaemon(host.Name);
                break;
            default:
                RunAdministratorAction(host);
                break;
        }

        return TimeSpan.Zero;
    }

    private TimeSpan RunIncident(Incident incident, SimulatedHost host)
    {
        switch (incident)
        {
            case Incident.LinkFlaps:
                return Flap(host);
            case Incident.SmallMtu:
                return DropLargeMessages(host, (EmbeddedNetwork)Cluster.Network);
            case Incident.ManualFencing:
                FenceManually(host);
                break;
            case Incident.FirstSplit:
                SplitPair(host);
                break;
            case Incident.HostPauses:
                s_ordinaryPauses.ForEach(length => PauseHost(host, length));
                break;
            case Incident.SwitchPauses:
                s_ordinaryPauses.ForEach(PauseSwitch);
                break;
            case Incident.SwitchReboots:
                PauseSwitch(Timings.Between(_random, 10, 30));
                break;
            case Incident.DiskHangs:
                HangDisk(host);
                break;
            case Incident.AllDisksHang:
                HangAllDisks();
                break;
        }

        return TimeSpan.Zero;
    }

    private void RunAdministratorAction(SimulatedHost host)
    {
        switch (_random.Next(4))
        {
            case 0:
                FenceManually(host);
                break;
            case 1:
                Commit(new CibChange.SetConfiguration(_configuration, "", null, ""));
                Cluster.Leave(host.Name, keepsResources: true, TimeSpan.FromSeconds(2));
                Wait(TimeSpan.FromSeconds(4));
                break;
            case 2:
                _witness.Allow([host.Name], fencings: 0);
                Cluster.Leave(host.Name, keepsResources: false, _timings.Boot);
                Wait(TimeSpan.FromSeconds(4));
                break;
            default:
                StopDaemonsInMaintenance(_random.Next(2) == 0 ? [host.Name] : _hosts);
                break;
        }
    }

    private void FenceManually(SimulatedHost host)
    {
        var boots = host.Truth.Boots;
        Lose(host, () => Commit(new CibChange.RequestFencing(new FencingRecord
        {
            Id = $"manual-{_requests++}",
            Target = host.Name,
            Action = _action,
            Reason = "a test of the fence device",
            Origin = "alice",
            RequestedAt = host.Seconds,
        })));
        Recover(TimeSpan.Zero);
        if (host.Truth.Boots > boots + 1)
        {
            Cluster.Violate($"S40: one fencing has reset {host.Name} more than once");
        }
    }

    // The host must be fenced exactly once, its resources must fail over in time, and the log must record the fencing.
    private void Lose(SimulatedHost host, Action fail)
    {
        _witness.Allow([host.Name], fencings: 1);
        var (boots, before) = (host.Truth.Boots, LoggedFencings(host.Name));
        var unlogged = UnloggedFencings(host.Name);
        fail();
        Expect(
            "L5: the failover takes longer than detection and fencing", FailoverTime,
            () => (!host.Truth.IsPowered || host.Truth.Boots > boots) && IsServed());
        Expect("S40: the fencing is not in the log", FailoverTime, () => LoggedFencings(host.Name) > before
            || (IsFormed() && UnloggedFencings(host.Name) > unlogged));
        Isolate(null);
    }

    // A known issue: both nodes are fenced if a slow device has never been used.
    private void MeasureSlowDevice(SimulatedHost host)
    {
        if (_timings.Fencing >= FenceRaceRules.UnmeasuredDelay - TimeSpan.FromSeconds(1))
        {
            Lose(host, () => Cluster.PowerOff(host.Name));
            Recover(TimeSpan.Zero);
        }
    }

    // Either node may win the fence race, but only one may be fenced.
    private void SplitPair(SimulatedHost host)
    {
        _witness.Allow(_hosts, fencings: 1);
        var boots = Cluster.Hosts.Sum(one => one.Truth.Boots);
        Isolate(host);
        Expect(
            "L5: the failover takes longer than detection and fencing", FailoverTime,
            () => Cluster.Hosts.Sum(one => one.Truth.Boots + (one.Truth.IsPowered ? 0 : 1)) > boots && IsServed());
        Isolate(null);
    }

    private void Isolate(SimulatedHost? host) =>
        Cluster.Network.Split([.. Cluster.Hosts.Select(other => other == host ? 1 : 0)]);

    private TimeSpan Flap(SimulatedHost host)
    {
        _witness.Allow([host.Name], AnyNumber);

        // Shorter cuts would keep the simulated corosync from ever forming a ring, and no daemon can repair that.
        var shortest = Cluster.Knobs.IsEmbedded ? 0.5 : 1.2;
        for (var count = 0; count < 4; count++)
        {
            Isolate(host);
            Wait(_timings.Detection * (shortest + _random.NextDouble()));
            Isolate(null);
            Wait(_timings.Detection * (0.1 + _random.NextDouble()));
        }

        return Exclusion * 2;
    }

    private TimeSpan DropLargeMessages(SimulatedHost host, EmbeddedNetwork network)
    {
        _witness.Allow([host.Name], AnyNumber);
        var others = Cluster.Hosts.Where(other => other != host).ToList();
        network.DropLargeMessages(host.Number, isDropping: true);
        var text = _random.GetHexString(8000);
        Commit(new CibChange.SetConfiguration(_configuration, text, null, ""), others[0].Name);

        // The host is fenced once it is left out, and its new daemon must then be left out again.
        var limit = (Exclusion * 2) + FailoverTime + _timings.Boot;
        var (epoch, since) = (0L, Cluster.Scheduler.Now);
        Expect("L13: the majority has no stable epoch while one node drops large messages", limit, () =>
        {
            var current = others.Min(other => other.View?.Epoch is EpochState.Active active ? active.Number : 0);
            (epoch, since) = current == epoch && current > 0 ? (epoch, since) : (current, Cluster.Scheduler.Now);
            return Cluster.Scheduler.Now - since > _timings.Detection * 3;
        });
        network.DropLargeMessages(host.Number, isDropping: false);
        return Exclusion * 2;
    }

    // The host is restored from a snapshot that was taken before the latest changes.
    private void RollBackDisk(SimulatedHost host)
    {
        var restore = host.Disk.TakeSnapshot();
        for (var count = 0; count < 3; count++)
        {
            Commit(new CibChange.SetProperty("after-the-snapshot", $"{_requests}", ""));
        }

        Lose(host, () =>
        {
            Cluster.PowerOff(host.Name);
            restore();
        });
    }

    // The survivors stop their resources, as no-quorum-policy demands, but none of them may be fenced or reset.
    private void LoseMajority()
    {
        var lost = _hosts.OrderBy(_ => _random.Next()).Take((_hosts.Count / 2) + 1).ToList();
        _witness.Allow([.. lost], AnyNumber, mayStopEverywhere: true);
        lost.ForEach(Cluster.PowerOff);
        Wait(NoticeTime + s_slack);
        lost.ForEach(Cluster.Boot);
    }

    private void LoseWithoutFenceDevice(SimulatedHost host)
    {
        _witness.Allow([host.Name], AnyNumber);
        var working = Cluster.FencingFaults;
        Cluster.FencingFaults = working with { IsDead = true };
        Cluster.PowerOff(host.Name);
        Wait(NoticeTime + s_slack);
        Cluster.FencingFaults = working;
        var limit = FailoverTime + _timings.Fencing + s_fencingRetry;
        Expect("L5: nothing fails over after the fence device is repaired", limit, IsServed);
    }

    private void CrashResource(SimulatedHost host)
    {
        _witness.Allow([host.Name], fencings: 0);
        if (host.Truth.Running.FirstOrDefault(resource => resource != "power") is { } crashed)
        {
            Cluster.Record("", $"{crashed} dies on {host.Name}");
            host.Truth.Stop(crashed);
            Cluster.ExitNotifier.Ended(host, crashed);
            Expect("L4: a failed resource is not recovered", s_monitorInterval + s_slack, IsServed);
        }
    }

    private void StopDaemonsInMaintenance(ValueList<string> hosts)
    {
        var away = Timings.Between(_random, 5, 90);
        CommitOrRetry(new CibChange.SetProperty("maintenance-mode", "true", ""));
        foreach (var host in hosts)
        {
            Cluster.Leave(host, keepsResources: false, away);
            Wait(TimeSpan.FromSeconds(1 + _random.Next(3)));
        }

        Wait(away);
        Expect("L2: the daemons do not rejoin", RecoveryTime, IsFormed);
        CommitOrRetry(new CibChange.SetProperty("maintenance-mode", null, ""));
    }
}
