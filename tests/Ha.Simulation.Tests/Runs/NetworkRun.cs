using Ha.Actors.Replication;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests.Runs;

/// <summary>What happens to one host of a pair, or to its network.</summary>
public enum LanFault
{
    PowerOff, Hang, Unplug, RackUplink, LeaseEnds, Firewall, PortIsolation, OneWay, SilentSwitch, WithGateway,
    ClusterCable, BriefUnplug, BriefHang, BriefUplink,
}

/// <summary>A simulation run with one fault in a generated network of a pair. The judge is the world: if a host can
/// serve the clients, they are served.</summary>
internal sealed class NetworkRun : IDisposable
{
    private const string Service = SimulatedLan.Service;

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(100);

    private readonly Random _random;
    private readonly HashSet<string> _fenced = [];
    private bool _wasServed;

    /// <summary>Creates the cluster of a seed. Two of three have fencing.</summary>
    public NetworkRun(int seed, LanLayout? layout = null, bool? hasFencing = null, double? deviceSeconds = null)
    {
        (_random, HasFencing) = (new SeedStreams(seed).Of("network"), hasFencing ?? seed % 3 != 0);
        var engine = Knobs.Default.Engine with { DetectionTime = LostAfterOption.Default };
        Cluster = new SimulatedCluster(seed, Scenario.Hosts(2), new Knobs { IsEmbedded = true, Engine = engine })
        {
            FencingFaults = new FencingFaults
            {
                Delay = TimeSpan.FromSeconds(deviceSeconds ?? Draw(0.2, 1, 4, 8, 15)), IgnoresCancellation = true,
            },
        };
        Lan = new SimulatedLan(Cluster, layout ?? new LanLayout(
            Sometimes(), Sometimes(), Sometimes(), Draw(true, false), Draw(int.MaxValue, int.MaxValue, 5, 0),
            !Sometimes(), Sometimes(), Draw(true, false), !Sometimes()));
        Cluster.AdjustPorts = (host, ports) => Lan.Connect(host, ports);
        if (!HasFencing)
        {
            Cluster.AllowSplitBrain();
        }

        Cluster.Hosts.ToList().ForEach(host => Cluster.Boot(host.Name));
        RunUntil(120, () => Cluster.Hosts.All(host => host.View is { Epoch: EpochState.Active { Members.Count: 2 } }));
        var home = Draw("n1", "n2");
        Cluster.Propose("n1", "setup", new CibChange.SetConfiguration(Configuration(home), "", null, ""));
        (Active, Standby) = (Cluster[home], Cluster[home == "n1" ? "n2" : "n1"]);

        // Both nodes publish their third parties and their link meanwhile. The simulator's own heartbeats are slower
        // than the default, and so cost less.
        RunUntil(32, static () => false);
        Cluster.Network.Faults = Cluster.Network.Faults with
        {
            Heartbeat = layout is null && Sometimes() ? null : TimeSpan.FromMilliseconds(200),
        };
        RunUntil(3 + _random.NextDouble(), static () => false);
    }

    public SimulatedCluster Cluster { get; }

    public SimulatedLan Lan { get; }

    public SimulatedHost Active { get; }

    public SimulatedHost Standby { get; }

    public bool HasFencing { get; }

    public string Incident { get; private set; } = "";

    /// <summary>The hosts that a fence device has switched off.</summary>
    public IReadOnlySet<string> Fenced => _fenced;

    /// <summary>How long no host that could serve has run the service.</summary>
    public TimeSpan Outage { get; private set; }

    /// <summary>True if the active host has stopped the service at some time.</summary>
    public bool WasStopped { get; private set; }

    /// <summary>How long both hosts have run the service where clients could reach it.</summary>
    public TimeSpan Doubled { get; private set; }

    private bool IsServed => Cluster.Hosts.Any(Serves);

    /// <summary>Injects a random fault.</summary>
    public NetworkRun Run()
    {
        // With a cable of their own, the daemons stay connected, and FailedCheckTests cover the other faults.
        var fault = Lan.Layout.HasClusterCable
            ? Draw(LanFault.PowerOff, LanFault.Hang, LanFault.WithGateway, LanFault.ClusterCable, LanFault.BriefHang)
            : Draw([.. Enum.GetValues<LanFault>().Except([LanFault.ClusterCable])]);
        return Run(fault, Draw(Active, Standby));
    }

    /// <summary>Injects a fault, and judges the result.</summary>
    public NetworkRun Run(LanFault fault, SimulatedHost host)
    {
        Incident = $"{fault} of the {(host == Active ? "active host" : "standby")}, fencing {HasFencing}, {Lan.Layout}";
        Cluster.Record(host.Name, $"fault: {fault}");
        Inject(fault, host);
        RunUntil(HasFencing ? 135 : 70, static () => false);
        if (_fenced.Count > 1)
        {
            Cluster.Violate("L22: one fault has got both hosts fenced");
        }
        else if (!IsServed && Cluster.Hosts.Any(Lan.CanServe) && IsVisible(fault, host))
        {
            Cluster.Violate("L22: a host can serve the clients, and they are not served");
        }

        return this;
    }

    /// <summary>Lets time pass.</summary>
    public void Wait(double seconds) => RunUntil(seconds, static () => false);

    public void Dispose() => Cluster.Dispose();

    private bool Serves(SimulatedHost host) => Lan.CanServe(host) && host.Truth.Running.Contains(Service);

    // A host cannot see that its rack is cut off if nothing outside the rack has ever answered it, or that its firewall
    // drops everything if nobody has. Nor can it tell a dead gateway from its own isolation, unless a neighbor or a
    // client shows that.
    private bool IsVisible(LanFault fault, SimulatedHost host) => (fault, Lan.Layout) switch
    {
        (LanFault.RackUplink, { HasRouterInRack: true, HasNextHop: false }) => !HasFencing,
        (LanFault.Firewall, { PingLimit: 0, HasNeighbors: false }) => host == Standby,
        (LanFault.WithGateway, { HasNeighbors: false, PingLimit: > 0 }) =>
            HasFencing || (host == Standby && Lan.Layout.HasClients),
        _ => true,
    };

    private void Inject(LanFault fault, SimulatedHost host)
    {
        var other = host == Active ? Standby : Active;
        var brief = TimeSpan.FromSeconds(6 + (6 * _random.NextDouble()));
        Lan.IsGatewayDead = fault == LanFault.WithGateway;
        Lan[other] = new LanPort
        {
            MissesPeer = fault == LanFault.PortIsolation, IsSilent = fault == LanFault.SilentSwitch,
        };
        Lan[host] = new LanPort
        {
            IsUnplugged = fault is LanFault.Unplug or LanFault.BriefUnplug,
            IsSilent = fault == LanFault.SilentSwitch,
            LacksUplink = fault is LanFault.RackUplink or LanFault.BriefUplink,
            LacksAddress = fault == LanFault.LeaseEnds,
            LacksRoute = fault == LanFault.LeaseEnds,
            DropsIp = fault == LanFault.Firewall,
            MissesPeer = fault is LanFault.PortIsolation or LanFault.OneWay,
        };
        switch (fault)
        {
            case LanFault.PowerOff:
                Cluster.PowerOff(host.Name);
                break;
            case LanFault.Hang or LanFault.WithGateway or LanFault.BriefHang:
                Cluster.Pause(host.Name, fault == LanFault.BriefHang ? brief : TimeSpan.FromHours(1), withEngine: true);
                break;
            case LanFault.ClusterCable:
                Lan.CutClusterCable();
                break;
            case LanFault.BriefUnplug or LanFault.BriefUplink or LanFault.SilentSwitch:
                RunUntil(fault == LanFault.SilentSwitch ? 27 : brief.TotalSeconds, static () => false);
                Cluster.Record(host.Name, "repair");
                (Lan[host], Lan[other]) = (new LanPort(), new LanPort());
                break;
        }
    }

    private void RunUntil(double seconds, Func<bool> isReached)
    {
        var end = Cluster.Scheduler.Now + TimeSpan.FromSeconds(seconds);
        while (Cluster.World.Violation.Length == 0 && Cluster.Scheduler.Now < end && !isReached())
        {
            Cluster.Scheduler.RunFor(s_step);
            if (Active is { } active && _wasServed)
            {
                Outage += IsServed ? TimeSpan.Zero : s_step;
                Doubled += Cluster.Hosts.All(Serves) ? s_step : TimeSpan.Zero;
                WasStopped |= !active.Truth.Running.Contains(Service);
                _fenced.UnionWith(Cluster.Hosts.Where(host => !host.Truth.IsPowered).Select(host => host.Name));
            }

            _wasServed |= IsServed;
            if (HasFencing && Cluster.World.CountOf(Service) > 1)
            {
                Cluster.Violate("S70: the service runs twice, although the nodes can reach each other or have fencing");
            }
        }
    }

    private Configuration Configuration(string home)
    {
        var fencing = HasFencing ? "fencing { one { agent = fence_lab, targets = [n1] }, two { agent = fence_lab, targets = [n2] } }"
            : $"cluster.properties {{ fencing-enabled = false, {UnfencedPair.Option} = true }}";
        var read = ClusterFileReader.ReadText(
            $$"""
            nodes { n1.id = 1, n2.id = 2 }
            resources.{{Service}} { agent = "ocf:heartbeat:IPaddr2", params.ip = "{{Lan.Layout.Address(SimulatedLan.ServiceNumber)}}" }
            constraints.location.home { rsc = {{Service}}, node = {{home}}, score = 100 }
            rsc-defaults.resource-stickiness = 200
            {{fencing}}
            """);
        return read.Configuration ?? throw new ArgumentException(string.Join('\n', read.Diagnostics));
    }

    private bool Sometimes() => _random.Next(4) == 0;

    private T Draw<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
