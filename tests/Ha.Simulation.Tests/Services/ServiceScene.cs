using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Balancing;
using Ha.Health;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Simulation.Tests.Services;

/// <summary>A cluster with checks and readiness that runs one <see cref="SimulatedService"/>. While time passes, it
/// compares the status with what a client finds (R3), and watches where the service moves (S60).</summary>
internal sealed class ServiceScene : IDisposable
{
    public const string Application = """
        resources.app { agent = "systemd:shop", check { http = "/", port = 8080 }, op.monitor.interval = 10s }
        groups.service.members = [vip, app]

        """;

    public const string Routed = "resources.vip { params.announce = bgp, op.monitor.interval = 1s }\n";
    public const string Balanced = "balancers.web { listen = \"10.0.0.100:80\", servers.a.address = 10.1.0.21 }\n";

    // Covers the interval of readiness, or three checks that time out.
    private static readonly TimeSpan s_noticeTime = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(500);

    private TimeSpan _wellAt;
    private TimeSpan _judgedAt;
    private string? _holder;
    private int _requests;

    public ServiceScene(int seed, int nodes, string file, int warmUpSeconds = 0)
    {
        Hosts = Scenario.Hosts(nodes);
        Cluster = new SimulatedCluster(seed, Hosts, new Knobs());
        Service = new SimulatedService(Cluster, TimeSpan.FromSeconds(warmUpSeconds));
        Cluster.AdjustPorts = (host, ports) =>
        {
            var own = new ServicePorts(Cluster, Service, host, ports.Agents);
            return ports with { Agents = own, Probes = own, Network = new ServiceNetwork(Cluster, Service, host) };
        };
        Hosts.ToList().ForEach(Cluster.Boot);
        Expect("L2: no first epoch", 60, () => Cluster.Hosts.All(host => host.View is { IsActive: true }));
        Apply(file);
        Expect("L20: the service does not start", 60, () => Service.ServesClients);
        Wait(3);
    }

    public ValueList<string> Hosts { get; }

    public SimulatedCluster Cluster { get; }

    public SimulatedService Service { get; }

    /// <summary>How often the address has changed its host.</summary>
    public int Moves { get; private set; }

    /// <summary>True if the administrator or a failed host may force the service onto any node.</summary>
    public bool IsForced { get; set; }

    /// <summary>A host with the latest state.</summary>
    public SimulatedHost Member => Cluster.Hosts.MaxBy(host => (host.View?.IsActive, host.View?.CommitIndex))!;

    public HealthInput Input =>
        new(Member.View!, PolicyEngine.Plan(Member.View!.Cib, Member.Seconds), Member.Seconds, Member.Local);

    public StatusReply Status => StatusView.Of(Input);

    public void Apply(string file)
    {
        var read = ClusterFileReader.ReadText(
            $$"""
            nodes { {{string.Join(", ", Hosts.Select((host, index) => $"{host}.id = {index + 1}"))}} }
            fencing.power { agent = fence_lab, targets = [{{string.Join(", ", Hosts)}}] }
            resources.vip { agent = "ha:vip", params.ip = 10.0.0.100 }
            {{file}}
            """,
            agents: new AgentCatalog([BalancerAgent.Registration]).Validation);
        var configuration = read.Configuration ?? throw new ArgumentException(string.Join('\n', read.Diagnostics));
        Commit(new CibChange.SetConfiguration(configuration, "", null, ""));
    }

    public void Commit(CibChange change)
    {
        Cluster.Propose(Member.Name, $"request-{_requests++}", change);
        Wait(0.5);
    }

    public void Break(ServiceFault fault, params IEnumerable<string> hosts)
    {
        foreach (var host in hosts)
        {
            Cluster.Record(host, $"fault: {fault}");
            Service.Faults[(host, fault)] = Cluster.Scheduler.Now;
        }
    }

    public void Wait(double seconds) => RunUntil(seconds, static () => false);

    public void Expect(string what, double seconds, Func<bool> isReached)
    {
        Cluster.Evaluated(what);
        if (!RunUntil(seconds, isReached))
        {
            Cluster.Violate(seconds > 0 ? $"{what} within {seconds} s" : what);
        }
    }

    public void Dispose() => Cluster.Dispose();

    private bool RunUntil(double seconds, Func<bool> isReached)
    {
        var end = Cluster.Scheduler.Now + TimeSpan.FromSeconds(seconds);
        while (Cluster.World.Violation.Length == 0 && !isReached())
        {
            if (Cluster.Scheduler.Now >= end)
            {
                return false;
            }

            Cluster.Scheduler.RunFor(s_step);
            JudgeMove();
            JudgeStatus(Cluster.Scheduler.Now);
        }

        return true;
    }

    // Only these faults show on a node that does not run the service.
    private bool IsVisiblyUnready(string host, TimeSpan atLeast = default) =>
        Service.Faults.Any(one => one.Key.Host == host
        && one.Key.Fault is ServiceFault.MissingProgram or ServiceFault.NoSession or ServiceFault.NoServers
        && Cluster.Scheduler.Now - one.Value >= atLeast);

    private void JudgeMove()
    {
        if (Service.Holder is not { } holder || holder == _holder)
        {
            return;
        }

        Cluster.Evaluated("S60", _holder is not null);
        if (_holder is { } old && !IsForced && Service.Faults.Keys.All(one => one.Host != old)
            && IsVisiblyUnready(holder, s_noticeTime))
        {
            Cluster.Violate($"S60: the service has moved from {old}, which is ready, to {holder}, which is not");
        }

        (Moves, _holder) = (Moves + (_holder is null ? 0 : 1), holder);
    }

    private void JudgeStatus(TimeSpan now)
    {
        // After a restart of a daemon or the service, the checks begin again.
        var isWell = Service.ServesClients && Hosts.Any(host => host != _holder && !IsVisiblyUnready(host));
        _wellAt = isWell || _holder is null || Cluster.Hosts.Any(host => host.View is not { IsActive: true })
            ? now : _wellAt;
        if (now - _wellAt < s_noticeTime || now - _judgedAt < s_noticeTime / 3
            || now - Service.Starts[^1].At < s_noticeTime)
        {
            return;
        }

        _judgedAt = now;
        Cluster.Evaluated("R3");
        if (Status.State == "HEALTHY")
        {
            Cluster.Violate($"R3: HEALTHY, although {(Service.ServesClients ? "no standby is ready" : "no client is served")} since {_wellAt}");
        }
    }
}
