using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Faults;

/// <summary>Injects faults into a simulated cluster, and ends them all when the fault phase is over.</summary>
internal sealed class FaultInjector(SimulatedCluster cluster, Func<Random, Configuration> reconfigure)
{
    private static readonly string[] s_resources =
    [
        "web", "database", "queue", "vip", "server", "cache-clone", "store-clone",
    ];

    private int _requests;
    private bool _isHealed;

    /// <summary>The faults that wait for a cluster event before they fire. The caller must register the returned object
    /// as a checker of the cluster, so that it receives the events.</summary>
    public TriggeredFaults Triggered => field ??= new TriggeredFaults(cluster, Apply);

    /// <summary>The number of faults injected so far.</summary>
    public int Injected { get; private set; }

    public void Inject(Fault fault)
    {
        Injected++;
        var host = cluster.Hosts.ElementAt(fault.Node - 1);
        cluster.Record("", $"{fault.Kind} {host.Name}{(fault.Amount != 0 ? $" {fault.Amount}" : "")}");
        cluster.NotifyCheckers(checker => checker.FaultInjected(fault));
        Apply(fault);
    }

    /// <summary>Ends all faults: restores power, network, engines, disks, clocks, resource agents and fence
    /// devices.</summary>
    public void Heal()
    {
        cluster.Record("", "all faults end");
        Triggered.Clear();
        _isHealed = true;
        cluster.FencingFaults = FencingFaults.None;
        foreach (var host in cluster.Hosts.ToList())
        {
            host.AgentFaults = AgentFaults.None;
            host.Disk.Failure = "";
            host.Disk.FailsOnce = false;
            host.Disk.EndHang();
            host.Disk.LongestSync = TimeSpan.FromMilliseconds(4);
            host.Truth.FalselyStopped.ToList().ForEach(host.Truth.Stop);
            cluster.JumpClock(host.Name, -host.WallClockJump);
            cluster.Resume(host.Name);
        }

        cluster.Network.Heal();
        foreach (var host in cluster.Hosts.ToList())
        {
            cluster.Boot(host.Name);
        }
    }

    private void Apply(Fault fault)
    {
        var host = cluster.Hosts.ElementAt(fault.Node - 1);
        var random = new Random(fault.Salt);
        if (!TryApplyHostOrNetworkFault(fault, host, random))
        {
            ApplyAdminRequest(fault, host, random);
        }
    }

    private bool TryApplyHostOrNetworkFault(Fault fault, SimulatedHost host, Random random)
    {
        var name = host.Name;
        var length = TimeSpan.FromMilliseconds(fault.Amount);
        switch (fault.Kind)
        {
            case FaultKind.PowerLoss:
                var boots = host.Truth.Boots;
                cluster.PowerOff(name);
                if (fault.Amount > 0)
                {
                    After(length, () => BootIfStillOff(host, boots));
                }

                return true;
            case FaultKind.PowerOn:
                cluster.Boot(name);
                return true;
            case FaultKind.ProgramKill:
                cluster.KillDaemon(name);
                After(length, () => cluster.StartDaemon(name));
                return true;
            case FaultKind.Leave or FaultKind.Restart:
                cluster.Leave(name, fault.Kind == FaultKind.Restart, length);
                return true;
            case FaultKind.ProgramPause:
            case FaultKind.HostPause:
                cluster.Pause(name, length, fault.Kind == FaultKind.HostPause);
                return true;
            case FaultKind.ClockJump:
                cluster.JumpClock(name, TimeSpan.FromSeconds(fault.Amount));
                return true;
            case FaultKind.Split:
                var sides = random.Next(3) == 0 ? 3 : 2;
                cluster.Network.Split([.. cluster.Hosts.Select(other =>
                    fault.Amount > 0 ? (other == host ? 1 : 0) : random.Next(sides))]);
                return true;
            case FaultKind.Unsplit:
                cluster.Network.Split([.. cluster.Hosts.Select(_ => 0)]);
                return true;
            case FaultKind.OneWayCut:
                cluster.Network.Mute(host.Number, isMute: true);
                After(length, () => cluster.Network.Mute(host.Number, isMute: false));
                return true;
            case FaultKind.EngineCrash:
                cluster.Network.EndEngine(host.Number, "corosync is gone");
                After(length, () => StartEngine(host));
                return true;
            case FaultKind.Ambush or FaultKind.AmbushResult or FaultKind.AmbushTurn or FaultKind.AmbushFailure:
                Triggered.Arm(fault);
                return true;
            case FaultKind.Skip when fault.Amount > 0:
                foreach (var other in cluster.Hosts.Where(other => other != host))
                {
                    cluster.Network.DropMessages(host.Number, other.Number, 1 + random.Next(fault.Amount));
                }

                return true;
            case FaultKind.Skip:
                cluster.Network.DropMessages(
                    host.Number, cluster.Hosts.ElementAt(random.Next(cluster.Hosts.Count())).Number,
                        1 + random.Next(2));
                return true;
            case FaultKind.Clog:
                cluster.Network.Congest(host.Number, length);
                return true;
            default:
                return TryApplyComponentFault(fault, host, random, length);
        }
    }

    private bool TryApplyComponentFault(Fault fault, SimulatedHost host, Random random, TimeSpan length)
    {
        switch (fault.Kind)
        {
            case FaultKind.SwitchPause:
                PauseSwitch(length);
                return true;
            case FaultKind.BitRot when CanCorruptSafely(host):
                cluster.PowerOff(host.Name);
                host.Disk.Corrupt();
                var boots = host.Truth.Boots;
                After(TimeSpan.FromSeconds(2), () => BootIfStillOff(host, boots));
                return true;
            case FaultKind.Alter when cluster.Hosts.Count() < 3:
                return true; // With two nodes, no majority can decide which state is correct.
            case FaultKind.Alter:
                cluster.HasCorruptedEntry = true;
                cluster.Network.CorruptNextEntry(cluster.Hosts.Last().Number);
                return true;
            case FaultKind.AgentTrouble:
                host.AgentFaults = RandomAgentFaults(random);
                return true;
            case FaultKind.MonitorsSlow:
                cluster.Hosts.ToList().ForEach(
                    each => each.AgentFaults = new AgentFaults { MaxMonitorDuration = length });
                return true;
            case FaultKind.StopsFail:
                cluster.Hosts.ToList().ForEach(each => each.AgentFaults = new AgentFaults { StopFailPercent = 100 });
                return true;
            case FaultKind.AgentsWell:
                cluster.Hosts.ToList().ForEach(each => each.AgentFaults = AgentFaults.None);
                return true;
            case FaultKind.ResourceCrash when host.Truth.Running.Count > 0:
                var crashed = host.Truth.Running.ElementAt(random.Next(host.Truth.Running.Count));
                host.Truth.Stop(crashed);
                cluster.ExitNotifier.Ended(host, crashed);
                return true;
            case FaultKind.FencingTrouble when fault.Amount > 0:
                cluster.FencingFaults = new FencingFaults { IsDead = true, Delay = length };
                return true;
            case FaultKind.FencingTrouble:
                cluster.FencingFaults = new FencingFaults
                {
                    FailPercent = random.Next(4) switch { 0 => 100, 1 => random.Next(101), _ => 0 },
                    Delay = TimeSpan.FromSeconds(random.Next(2) == 0 ? random.Next(30) : 0),
                    LateReport = TimeSpan.FromSeconds(random.Next(2) == 0 ? random.Next(20) : 0),
                    IgnoresCancellation = random.Next(3) == 0,
                };
                return true;
            case FaultKind.WrongPowerStatus:
                cluster.FencingFaults = cluster.FencingFaults with { ReportsOff = host.Name };
                After(length, () => cluster.FencingFaults = cluster.FencingFaults with { ReportsOff = "" });
                return true;
            case FaultKind.FencingWell:
                cluster.FencingFaults = FencingFaults.None;
                return true;
            default:
                return fault.Kind is FaultKind.BitRot or FaultKind.ResourceCrash
                    || TryApplyDiskFault(fault, host, length);
        }
    }

    private bool TryApplyDiskFault(Fault fault, SimulatedHost host, TimeSpan length)
    {
        switch (fault.Kind)
        {
            case FaultKind.DiskError:
                host.Disk.FailsOnce = true;
                return true;
            case FaultKind.DiskFull:
                host.Disk.Failure = "database or disk is full";
                After(length, () => host.Disk.Failure = "");
                return true;
            case FaultKind.DiskHang:
                host.Disk.Hang();
                After(length, host.Disk.EndHang);
                return true;
            case FaultKind.DiskSlow:
                host.Disk.LongestSync = length;
                return true;
            default:
                return false;
        }
    }

    private void ApplyAdminRequest(Fault fault, SimulatedHost host, Random random)
    {
        var name = host.Name;
        var resource = s_resources[random.Next(s_resources.Length)];
        switch (fault.Kind)
        {
            case FaultKind.AddProperty:
                for (var number = 0; number < Math.Max(1, fault.Amount); number++)
                {
                    Add(name);
                }

                break;
            case FaultKind.AddEverywhere:
                for (var number = 0; number < Math.Max(1, fault.Amount); number++)
                {
                    cluster.Hosts.ToList().ForEach(each => Add(each.Name));
                }

                break;
            case FaultKind.Drain:
                Propose(name, new CibChange.SetAttribute(name, AttributeName.Standby, random.Next(2) == 0 ? "on" : null, true, ""));
                break;
            case FaultKind.TargetRole:
                Propose(name, new CibChange.SetMeta(resource, "target-role", random.Next(2) == 0 ? "Stopped" : null, ""));
                break;
            case FaultKind.Move:
                var to = cluster.Hosts.ElementAt(random.Next(cluster.Hosts.Count())).Name;
                Propose(name, new CibChange.RequestMove(resource, random.Next(3) == 0 ? null : to, "", Seconds));
                break;
            case FaultKind.Maintenance:
                Propose(name, new CibChange.SetProperty(MaintenanceRules.Option, random.Next(2) == 0 ? "true" : null, ""));
                break;
            case FaultKind.TakeBack:
                foreach (var change in UndoChanges())
                {
                    Propose(name, change);
                }

                break;
            case FaultKind.Cleanup:
                Propose(name, new CibChange.Cleanup(random.Next(2) == 0 ? resource : null, null, ""));
                break;
            case FaultKind.Configure:
                Propose(name, new CibChange.SetConfiguration(
                    reconfigure(random), "", random.Next(4) == 0 ? 1 : null, ""));
                break;
            case FaultKind.ConfirmOff when !host.Truth.IsPowered && cluster.Hosts.FirstOrDefault(other =>
                other.View is { IsActive: true }) is { } asked:
                Propose(asked.Name, new CibChange.ConfirmOff(name, "alice", "looked at it", Seconds));
                break;
            case FaultKind.FenceNode:
                Propose(name, new CibChange.RequestFencing(new FencingRecord
                {
                    Id = $"person-{_requests++}",
                    Target = cluster.Hosts.ElementAt(random.Next(cluster.Hosts.Count())).Name,
                    Action = "reboot",
                    Reason = "a person asked for it",
                    Origin = "alice",
                    RequestedAt = Seconds,
                }));
                break;
        }
    }

    /// <summary>Returns the changes that undo maintenance mode, drains and target roles, so that all resources should
    /// run again.</summary>
    public IEnumerable<CibChange> UndoChanges() =>
    [
        new CibChange.SetProperty(MaintenanceRules.Option, null, ""),
        .. cluster.Hosts.Select(host => new CibChange.SetAttribute(host.Name, AttributeName.Standby, null, true, "")),
        .. s_resources.Select(id => new CibChange.SetMeta(id, "target-role", null, "")),
    ];

    /// <summary>Returns a value for <see cref="Fault.Salt"/>, the fault's random seed, with which an administrator
    /// request such as a move picks the given resource.</summary>
    public static int SaltOf(Random random, string resource)
    {
        var salt = random.Next(1_000_000);
        while (s_resources[new Random(salt).Next(s_resources.Length)] != resource)
        {
            salt++;
        }

        return salt;
    }

    private long Seconds => cluster.Scheduler.WallClock.ToUnixTimeSeconds();

    private static AgentFaults RandomAgentFaults(Random random)
    {
        int Some(int most) => random.Next(2) == 0 ? 0 : random.Next(most);
        return new AgentFaults
        {
            StartFailPercent = Some(60),
            StopFailPercent = Some(20),
            HangPercent = Some(15),
            MonitorFailPerMille = Some(100),
            FalseStopPercent = random.Next(8) == 0 ? random.Next(20) : 0,
            FalseStartPercent = Some(15),
            MaxDuration = TimeSpan.FromMilliseconds(random.Next(3) == 0 ? 8000 : 200),
        };
    }

    private void Add(string name)
    {
        var id = $"add-{_requests++}";
        cluster.Propose(name, id, new CibChange.SetProperty(id, "1", ""));
    }

    private void Propose(string name, CibChange change) => cluster.Propose(name, $"ask-{_requests++}", change);

    private void PauseSwitch(TimeSpan length)
    {
        cluster.Network.Split([.. cluster.Hosts.Select(host => (int)host.Number)]);
        After(length, () =>
        {
            if (!_isHealed)
            {
                cluster.Network.Split([.. cluster.Hosts.Select(_ => 0)]);
            }
        });
    }

    private void After(TimeSpan length, Action action) => cluster.Scheduler.After(length, action);

    private void BootIfStillOff(SimulatedHost host, int boots)
    {
        if (host.Truth.Boots == boots && !host.Truth.IsPowered)
        {
            cluster.Boot(host.Name);
        }
    }

    private void StartEngine(SimulatedHost host)
    {
        if (host.Truth.IsPowered)
        {
            cluster.Network.StartEngine(host.Number);
        }
    }

    // Returns true if this disk can be corrupted without losing acknowledged changes, which survive as long as a
    // majority of the disks hold them.
    private bool CanCorruptSafely(SimulatedHost host)
    {
        var log = cluster.Checkers.OfType<LogChecker>().First();
        var whole = cluster.Hosts.Count(other => other != host && !other.Disk.IsCorrupted
            && other.Disk.Meta.LogEpoch >= log.LastEpoch && other.Disk.LastIndex >= log.AcknowledgedIndex);

        // It is also safe to corrupt a disk while all other disks are intact. The damaged node cannot vote, so every
        // majority of the other nodes includes one with the complete log. This requires an odd node count, because with
        // an even count half of the nodes can form an epoch by fencing the rest.
        var isFirst = cluster.Hosts.All(other => other == host
            || (!other.Disk.IsCorrupted && other.Disk.Meta.LogEpoch > 0));
        return whole > cluster.Hosts.Count() / 2
            || (whole > 0 && isFirst && cluster.Hosts.Count() % 2 == 1);
    }
}
