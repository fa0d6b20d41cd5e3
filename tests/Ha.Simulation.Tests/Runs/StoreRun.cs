using Ha.Actors.Replication;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests.Runs;

/// <summary>A way in which a witness store breaks its promises.</summary>
public enum StoreDefect
{
    /// <summary>It keeps them.</summary>
    None,

    /// <summary>It begins to ignore conditions after it has passed the nodes' tests.</summary>
    IgnoresConditions,

    /// <summary>It returns to an earlier version of its objects during an incident.</summary>
    IsRestored,
}

/// <summary>A simulation run in which two nodes with a witness store lose each other several times, while an
/// administrator changes the configuration on both. In odd seeds, the store's requests are delayed and its answers
/// dropped, and it loses its objects more often. Only safety is then checked during an incident.</summary>
public sealed class StoreRun : IDisposable
{
    private const string Service = "vip";
    private const int Incidents = 4;

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(250);

    private readonly Random _random;
    private readonly SimulatedObjectStore _store;
    private readonly StoreDefect _defect;
    private readonly bool _isNasty;
    private readonly bool _hasDevice;
    private int _requests;

    /// <summary>Creates the cluster of a seed.</summary>
    public StoreRun(int seed, StoreDefect defect = StoreDefect.None)
    {
        (_random, _isNasty, _defect) = (new SeedStreams(seed).Of("store"), seed % 2 == 1, defect);
        var lostAfter = Draw(LostAfterOption.Default, TimeSpan.FromSeconds(3));
        var engine = Knobs.Default.Engine with { DetectionTime = lostAfter };
        var knobs = new Knobs { IsEmbedded = Draw(true, true, false), Engine = engine };
        var hasWatchdog = Draw(true, true, false);
        _hasDevice = !hasWatchdog || Draw(true, false, false);
        Cluster = new SimulatedCluster(seed, Scenario.Hosts(2), knobs)
        {
            WatchdogTimeout = hasWatchdog ? TimeSpan.FromSeconds(10) : null,
        };
        Cluster.Store = _store = new SimulatedObjectStore(Cluster);
        Cluster.AdjustPorts = (host, ports) =>
            ports with { Network = new SimulatedHostNetwork(Cluster.Scheduler, host) };
    }

    /// <summary>The simulated cluster.</summary>
    public SimulatedCluster Cluster { get; }

    private bool IsWhole => Cluster.Hosts.All(host =>
        host.View is { Epoch: EpochState.Active { Members.Count: 2 } } view
        && view.Cib.Status.Nodes.All(node => node.Join == "member"));

    private bool IsReady => IsWhole && Cluster.World.CountOf(Service) == 1 && Cluster.Hosts.All(host =>
        StoreInUse.Of(host.View!.Cib.Configuration) is not null
        && StoreReport.HasPassed(host.View.Cib.Status.Find(host.Name), host.View.LogEpoch));

    /// <summary>Runs the incidents, and checks the end state.</summary>
    public StoreRun Run()
    {
        Repair();
        Cluster.Propose("n1", "setup", new CibChange.SetConfiguration(Configuration(), "", null, ""));
        for (var incident = 0; incident < Incidents; incident++)
        {
            ExpectReady();
            var before = _defect == StoreDefect.IsRestored ? _store.Objects.ToList() : [];
            (_store.IgnoresConditions, _store.FaultShare) =
                (_defect == StoreDefect.IgnoresConditions, _isNasty ? Draw(0, 0.2, 0.5) : 0);
            var faulty = Draw([.. Cluster.Hosts]);
            var sound = Cluster.Hosts.First(host => host != faulty);
            Draw<Action<SimulatedHost, SimulatedHost>>(
                CutOff, Split, Split, LosePower, ShutDown, Freeze, Stall, LoseStore)(faulty, sound);
            before.ForEach(one => _store.Objects[one.Key] = one.Value);
            Draw(SwapHosts, Flap, Flap, () => { })();
            Repair();
        }

        ExpectReady();
        return this;
    }

    /// <inheritdoc/>
    public void Dispose() => Cluster.Dispose();

    private void CutOff(SimulatedHost faulty, SimulatedHost sound)
    {
        Cluster.Record(faulty.Name, "fault: cut off");
        faulty.ReachesGateway = false;
        _store.CutOff.Add(faulty.Name);
        Cluster.Network.Split([0, 1]);
        ExpectServiceOn(sound);
    }

    // Both reach the store, and the node that runs the service must keep it.
    private void Split(SimulatedHost one, SimulatedHost other)
    {
        var holder = one.Truth.Running.Contains(Service) ? one : other;
        Cluster.Record(one.Name, "fault: split");
        Cluster.Network.Split([0, 1]);
        MaybeLoseObjects();
        Wait(Draw(2, 8, 9, 12, 40), () => _isNasty || holder.Truth.Running.Contains(Service));
    }

    private void LosePower(SimulatedHost faulty, SimulatedHost sound)
    {
        Cluster.PowerOff(faulty.Name);
        Cluster.WithoutPowerSupply.Add(faulty.Name);
        ExpectServiceOn(sound);
    }

    private void ShutDown(SimulatedHost leaving, SimulatedHost sound)
    {
        Cluster.Leave(leaving.Name, keepsResources: false, TimeSpan.FromHours(1));
        RunUntil(120, () => leaving.Daemon is null);
        Cluster.PowerOff(leaving.Name);
        ExpectServiceOn(sound);
    }

    private void Freeze(SimulatedHost faulty, SimulatedHost sound)
    {
        Cluster.Pause(faulty.Name, TimeSpan.FromHours(1), withEngine: true);
        ExpectServiceOn(sound);
        Cluster.Resume(faulty.Name);
    }

    // The faulty node still believes in the common epoch when its peer has claimed the record.
    private void Stall(SimulatedHost faulty, SimulatedHost sound)
    {
        Cluster.Record(faulty.Name, "fault: stall");
        Cluster.Pause(faulty.Name, TimeSpan.FromHours(1), withEngine: true);
        Cluster.Network.Split([0, 1]);
        RunUntil(20, () => sound.View is { Epoch: EpochState.Active { Members.Count: 1 } });
        if (Draw(true, false))
        {
            _store.Objects.Clear();
        }

        Cluster.Resume(faulty.Name);
        Wait(30);
    }

    // Nothing stops for that alone. Once the nodes have ended its use, the loss of the standby stops nothing either.
    private void LoseStore(SimulatedHost one, SimulatedHost other)
    {
        var holder = one.Truth.Running.Contains(Service) ? one : other;
        Cluster.Record(one.Name, "fault: no store");
        _store.CutOff.UnionWith(Draw<string[]>([one.Name], [one.Name, other.Name]));
        Wait(45, () => holder.Truth.Running.Contains(Service));
        Cluster.PowerOff(holder == one ? other.Name : one.Name);
        Wait(60, () => _isNasty || holder.Truth.Running.Contains(Service));
        _store.CutOff.Clear();
    }

    // The node that was alone fails, and the one with the outdated log is the only one that runs.
    private void SwapHosts()
    {
        Cluster.Record("n1", "fault: swap");
        Cluster.Network.Split([0, 1]);
        Cluster.WithoutPowerSupply.Clear();
        _store.CutOff.Clear();
        MaybeLoseObjects();
        Cluster.Hosts.Where(host => host.View is { IsActive: true } && Draw(true, false)).ToList()
            .ForEach(host => Cluster.PowerOff(host.Name));
        Cluster.Hosts.Where(host => !host.Truth.IsPowered && Draw(true, true, false)).ToList()
            .ForEach(host => Cluster.Boot(host.Name));
        Wait(45);
    }

    // The link fails again at a random moment while the nodes are agreeing on a log, or on the record.
    private void Flap()
    {
        Cluster.WithoutPowerSupply.Clear();
        _store.CutOff.Clear();
        for (var left = Draw(1, 3); left > 0; left--)
        {
            var before = Cluster.Hosts.Max(host => host.Disk.Meta.Promised);
            BootAll();
            Cluster.Network.Heal();
            Cluster.Scheduler.RunUntil(
                () => Cluster.Hosts.All(host => host.Disk.Meta.Promised > before), TimeSpan.FromSeconds(30));
            Cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(_random.Next(Draw(5, 50, 2000))));
            Cluster.Record("n1", "fault: split again");
            Cluster.Network.Split([0, 1]);
            Wait(Draw(3, 15, 45));
        }
    }

    private void MaybeLoseObjects()
    {
        if (_isNasty && Draw(true, false, false))
        {
            Cluster.Scheduler.After(TimeSpan.FromMilliseconds(_random.Next(12_000)), _store.Objects.Clear);
        }
    }

    private void Repair()
    {
        Cluster.Record("n1", "repair");
        Cluster.Network.Heal();
        Cluster.WithoutPowerSupply.Clear();
        Cluster.Hosts.ToList().ForEach(host => host.ReachesGateway = true);
        _store.CutOff.Clear();
        _store.FaultShare = 0;
        Expect("L23: the nodes do not meet again", 240, () => BootAll() && IsWhole);
    }

    private bool BootAll()
    {
        Cluster.Hosts.Where(host => !host.Truth.IsPowered).ToList().ForEach(host => Cluster.Boot(host.Name));
        return true;
    }

    // The watchdogs' promises and the third parties are published within the wait.
    private void ExpectReady()
    {
        Expect("L23: the store is not used again", 240, () => BootAll() && IsReady);
        Wait(25);
        Expect("L23: the store is not used again", 240, () => BootAll() && IsReady);
    }

    // A host that its watchdog has reset can be back before it counts as fenced, and may then run the service again.
    private void ExpectServiceOn(SimulatedHost sound)
    {
        var faulty = Cluster.Hosts.First(host => host != sound);
        var faultyBoots = faulty.Truth.Boots;
        bool Serves() => faulty.Truth.Boots > faultyBoots && IsWhole ? Cluster.World.CountOf(Service) == 1
            : sound.Truth.Running.Contains(Service) && sound.View is { Epoch: EpochState.Active { Members.Count: 1 } };
        var (boots, seconds) = (sound.Truth.Boots, 60);
        if (_isNasty)
        {
            RunUntil(seconds, Serves);
        }
        else
        {
            Expect($"L23: {sound.Name} can serve, and does not", seconds, () => Serves() && sound.Truth.Boots == boots);
        }

        Wait(Draw(1, 10));
    }

    private void Wait(double seconds, Func<bool>? holds = null)
    {
        if (RunUntil(seconds, () => holds?.Invoke() == false) && Cluster.World.Violation.Length == 0)
        {
            Cluster.Violate("L23: the service has stopped without need");
        }
    }

    private void Expect(string what, double seconds, Func<bool> isReached)
    {
        Cluster.Evaluated(what);
        if (!RunUntil(seconds, isReached))
        {
            Cluster.Violate(what);
        }
    }

    private bool RunUntil(double seconds, Func<bool> isReached)
    {
        var end = Cluster.Scheduler.Now + TimeSpan.FromSeconds(seconds);
        while (Cluster.World.Violation.Length == 0 && !isReached())
        {
            if (Cluster.Scheduler.Now >= end)
            {
                return false;
            }

            MaybeChange();
            Cluster.Scheduler.RunFor(s_step);
            Cluster.Evaluated("S72");
            if (Cluster.Hosts.All(host => host.View is { Epoch: EpochState.Active { Members.Count: 1 } }))
            {
                Cluster.Violate("S72: both nodes continue alone");
            }
        }

        return true;
    }

    private void MaybeChange()
    {
        var host = Draw([.. Cluster.Hosts]);
        if (_random.Next(16) == 0 && host.View is { Cib.Revision: > 0 })
        {
            var name = $"change-{_requests++}";
            Cluster.Propose(host.Name, name, new CibChange.SetProperty(name, "1", ""));
        }
    }

    private Configuration Configuration()
    {
        var read = ClusterFileReader.ReadText(
            $$"""
            nodes { n1.id = 1, n2.id = 2 }
            resources.{{Service}} { agent = "ocf:heartbeat:IPaddr2", params.ip = 10.0.0.100 }
            rsc-defaults.resource-stickiness = 100
            cluster.properties.{{StoreWitness.Option}} = "https://store.example/bucket"
            {{(Cluster.WatchdogTimeout is null ? "" : $"cluster.properties.{WatchdogPromise.Option} = 20s")}}
            {{(_hasDevice ? "fencing.power.agent = fence_lab" : "")}}
            """);
        return read.Configuration ?? throw new ArgumentException(string.Join('\n', read.Diagnostics));
    }

    private T Draw<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
