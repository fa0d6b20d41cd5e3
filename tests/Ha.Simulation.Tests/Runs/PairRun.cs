using Ha.Actors.Replication;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests.Runs;

/// <summary>A simulation run in which two nodes lose each other several times, while an administrator changes the
/// configuration on both. Even seeds have fencing, and odd ones fail over without it.</summary>
public sealed class PairRun : IDisposable
{
    private const string Service = "vip";
    private const string Promotable =
        "resources.store.agent = \"ocf:lab:store\", clones.copies { of = store, meta.promotable = true }\n"
        + "constraints.location.leader { rsc = copies, role = Promoted, node = n2, score = 100 }";

    private const int Incidents = 4;

    // The nodes reconnect, agree on a log, probe the service and stop it.
    private static readonly TimeSpan s_mergeTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(250);

    private readonly Random _random;
    private readonly bool _hasFencing;
    private readonly List<string> _acknowledged = [];
    private TimeSpan _splitUntil;
    private int _requests;

    /// <summary>Creates the cluster of a seed.</summary>
    public PairRun(int seed)
    {
        (_random, _hasFencing) = (new SeedStreams(seed).Of("pair"), seed % 2 == 0);
        var engine = Knobs.Default.Engine with { DetectionTime = LostAfterOption.Default };
        var knobs = new Knobs { IsEmbedded = Draw(true, false), Engine = engine };
        Cluster = new SimulatedCluster(seed, Scenario.Hosts(2), knobs)
        {
            FencingFaults = new FencingFaults { Delay = TimeSpan.FromSeconds(Draw(0.2, 1, 3)) },
        };
        Cluster.AdjustPorts = (host, ports) =>
            ports with { Network = new SimulatedHostNetwork(Cluster.Scheduler, host) };
        if (!_hasFencing)
        {
            Cluster.AllowSplitBrain();
        }
    }

    /// <summary>The simulated cluster.</summary>
    public SimulatedCluster Cluster { get; }

    private bool IsWhole => Cluster.Hosts.All(host =>
        host.View is { Epoch: EpochState.Active { Members.Count: 2 } } view
        && view.Cib.Status.Nodes.All(node => node.Join == "member"));

    /// <summary>Runs the incidents, and checks the end state.</summary>
    public PairRun Run()
    {
        Repair();
        Cluster.Propose("n1", "setup", new CibChange.SetConfiguration(Configuration(), "", null, ""));
        for (var incident = 0; incident < Incidents; incident++)
        {
            // Both nodes publish their third parties meanwhile.
            Wait(15);
            ExpectOneCopy();
            var faulty = Draw([.. Cluster.Hosts]);
            var sound = Cluster.Hosts.First(host => host != faulty);
            Draw<Action<SimulatedHost, SimulatedHost>>(CutOff, CutOff, LosePackets, Split, LosePower, ShutDown, Freeze)(
                faulty, sound);
            Flap();
            Repair();
        }

        Wait(15);
        ExpectOneCopy();
        Expect("S71: an acknowledged change is lost", 0, () => Cluster.Hosts.All(HasAllChanges));
        return this;
    }

    /// <inheritdoc/>
    public void Dispose() => Cluster.Dispose();

    private void CutOff(SimulatedHost faulty, SimulatedHost sound)
    {
        Cluster.Record(faulty.Name, "fault: cut off");
        (faulty.ReachesGateway, _splitUntil) = (false, TimeSpan.MaxValue);
        if (Draw(true, false))
        {
            // One-way loss. It makes the simulated corosync flap, so a partition follows.
            var mute = Draw(faulty, sound).Number;
            Cluster.Network.Mute(mute, isMute: true);
            Wait(Draw(5, 20, 40));
            Cluster.Network.Mute(mute, isMute: false);
        }

        Cluster.Network.Split([0, 1]);
        Wait(15);
        ExpectServiceOn(sound);
    }

    // The connection between the daemons breaks, while some pings still get through.
    private void LosePackets(SimulatedHost faulty, SimulatedHost sound)
    {
        Cluster.Record(faulty.Name, "fault: packet loss");
        (faulty.LostPingPercent, _splitUntil) = (Draw(20, 40, 90), TimeSpan.MaxValue);
        Cluster.Network.Split([0, 1]);
        Wait(15);
        ExpectServiceOn(sound);
    }

    private void Split(SimulatedHost one, SimulatedHost other)
    {
        Cluster.Record(one.Name, "fault: split");
        _splitUntil = TimeSpan.MaxValue;
        one.ReachesGateway = other.ReachesGateway = Draw(true, true, false);
        Cluster.Network.Split([0, 1]);
        Wait(Draw(2, 8, 9, 12, 40));
    }

    private void LosePower(SimulatedHost faulty, SimulatedHost sound)
    {
        Cluster.PowerOff(faulty.Name);
        ExpectServiceOn(sound);
        if (!_hasFencing && Draw(true, false))
        {
            Cluster.Record(sound.Name, $"{faulty.Name} is confirmed off");
            sound.Node?.Tell(new ReplicaMessage.FenceBasisConfirmed(faulty.Name) { IsManual = true }, null);
            Wait(5);
        }

        ReturnBehindSplit(faulty, sound);
    }

    private void ShutDown(SimulatedHost leaving, SimulatedHost sound)
    {
        Cluster.Leave(leaving.Name, keepsResources: false, TimeSpan.FromHours(1));
        Expect("L22: a daemon does not end", 120, () => leaving.Daemon is null);
        Cluster.PowerOff(leaving.Name);
        ExpectServiceOn(sound);
        Wait(5);
        ReturnBehindSplit(leaving, sound);
    }

    private void Freeze(SimulatedHost faulty, SimulatedHost sound)
    {
        _splitUntil = TimeSpan.MaxValue;
        Cluster.Pause(faulty.Name, TimeSpan.FromHours(1), withEngine: true);
        ExpectServiceOn(sound);
        Cluster.Resume(faulty.Name);
    }

    // The node with the outdated log boots, and may be the only one that runs for a while.
    private void ReturnBehindSplit(SimulatedHost absent, SimulatedHost sound)
    {
        if (_hasFencing || Draw(true, false))
        {
            return;
        }

        _splitUntil = TimeSpan.MaxValue;
        Cluster.Network.Split([0, 1]);
        Cluster.Boot(absent.Name);
        Draw<Action<string>>(Cluster.PowerOff, Cluster.KillDaemon, _ => { })(sound.Name);
        Cluster.StartDaemon(sound.Name);
        Wait(45);
    }

    // The link fails again at a random moment while the nodes are agreeing on a log.
    private void Flap()
    {
        for (var left = _hasFencing ? 0 : Draw(0, 0, 1, 3); left > 0; left--)
        {
            var before = Cluster.Hosts.Max(host => host.Disk.Meta.Promised);
            _splitUntil = TimeSpan.MaxValue;
            Cluster.Network.Heal();
            Cluster.Scheduler.RunUntil(
                () => Cluster.Hosts.Any(host => host.Disk.Meta.Promised > before), TimeSpan.FromSeconds(20));
            Cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(_random.Next(Draw(5, 50, 2000))));
            Cluster.Record("n1", "fault: split again");
            Cluster.Network.Split([0, 1]);
            Wait(Draw(3, 15, 15));
        }
    }

    private void Repair()
    {
        Cluster.Record("n1", "repair");
        Cluster.Network.Heal();
        Cluster.Hosts.ToList().ForEach(host => (host.ReachesGateway, host.LostPingPercent) = (true, 0));
        _splitUntil = _splitUntil == TimeSpan.MaxValue ? Cluster.Scheduler.Now + s_mergeTime : _splitUntil;
        Expect("L22: the nodes do not meet again", 180, () =>
        {
            Cluster.Hosts.Where(host => !host.Truth.IsPowered).ToList().ForEach(host => Cluster.Boot(host.Name));
            return IsWhole;
        });
    }

    private void ExpectServiceOn(SimulatedHost sound)
    {
        Expect($"L22: {sound.Name} can serve, and does not", 90, () => sound.Truth.Running.Contains(Service)
            && sound.View is { Epoch: EpochState.Active { Members.Count: 1 } });
        Wait(Draw(1, 10));
    }

    private void ExpectOneCopy() =>
        Expect("L22: the service does not run once", 60, () => IsWhole && Cluster.World.CountOf(Service) == 1);

    private bool HasAllChanges(SimulatedHost host) =>
        _acknowledged.TrueForAll(name => host.View!.Cib.Configuration.Property(name) is not null);

    private void Wait(double seconds) => RunUntil(seconds, static () => false);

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
            Cluster.Evaluated("S70");
            if (Cluster.World.CountOf(Service) > 1 && (_hasFencing || Cluster.Scheduler.Now > _splitUntil))
            {
                Cluster.Violate("S70: the service runs twice, although the nodes can reach each other or have fencing");
            }
        }

        return true;
    }

    private void MaybeChange()
    {
        var host = Draw([.. Cluster.Hosts]);
        if (_random.Next(16) > 0 || host.View is not { Cib.Revision: > 0 })
        {
            return;
        }

        var name = $"change-{_requests++}";
        Cluster.Propose(host.Name, name, new CibChange.SetProperty(name, "1", ""), outcome =>
            _acknowledged.AddRange(outcome is ChangeOutcome.Ok ? [name] : []));
    }

    private Configuration Configuration()
    {
        var fencing = _hasFencing ? "fencing.power.agent = fence_lab"
            : $"cluster.properties {{ fencing-enabled = false, {UnfencedPair.Option} = true }}";
        var more = Draw("", "rsc-defaults.resource-stickiness = 100", "cluster.properties.no-quorum-policy = ignore");
        var read = ClusterFileReader.ReadText(
            $$"""
            nodes { n1.id = 1, n2.id = 2 }
            resources.{{Service}} { agent = "ocf:heartbeat:IPaddr2", params.ip = 10.0.0.100 }
            {{Draw("", Promotable)}}
            {{fencing}}
            {{more}}
            """);
        return read.Configuration ?? throw new ArgumentException(string.Join('\n', read.Diagnostics));
    }

    private T Draw<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
